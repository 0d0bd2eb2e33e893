#!/usr/bin/env python3
"""Up to 200 nodes with all their programs on one machine: what a box costs, and how the cluster takes blows.

See bench/README.md. Replicas make a file as their first act, so their starts are counted without asking the cluster.
"""

import argparse
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import box_costs  # noqa: E402
from fleet import ROOT, Table, alone  # noqa: E402
from cluster import Cluster, Timeout  # noqa: E402
from load import Load  # noqa: E402

PARTS = ("cost", "work", "regions")
BLOWS = ("starve", "kill")
JOINING_AT_ONCE = 10
AGENT_NICENESS = 15
NEWS_PER_NODE_S = 0.8  # gossip repeats the last news of every member for longer in a larger cluster
QUOTA_PERIOD_US = 100_000


class Boxes:
    """A cluster with default settings, and the questions that this bench asks it."""

    def __init__(self, cluster: Any) -> None:
        self.cluster, self.has_requests = cluster, False
        self.marks = os.path.join(cluster.directory, "marks")
        os.chmod(cluster.directory, 0o755)
        os.mkdir(self.marks)
        os.chmod(self.marks, 0o777)

    def timed(self, condition: Callable[[], object], seconds: float, every: float = 0.25) -> float | None:
        """Seconds until the condition holds; None where it did not."""
        began = time.monotonic()
        try:
            self.cluster.wait(condition, seconds, "", every=every)
        except Timeout:
            return None
        return round(time.monotonic() - began, 2)

    def grow(self, size: int) -> None:
        cluster = self.cluster
        if cluster.token is None:
            first = cluster.nodes[0].start()
            cluster.token = cluster.wait(lambda: first.cli("token", "show").strip(), 60, "the first node has a join token")
        waiting = [node for node in cluster.nodes[:size] if node.process is None]
        for at in range(0, len(waiting), JOINING_AT_ONCE):
            wave = [node.start(join=cluster.token) for node in waiting[at:at + JOINING_AT_ONCE]]
            for node in wave:
                self.make_room_for_requests(node)
                cluster.wait(node.answers, 120, f"{node.name} answers")
            self.timed(self.has_cpu_to_spare, 20, every=0)

    def make_room_for_requests(self, node: Any) -> None:
        """On a box of its own a door shares the CPU with one agent. Here it would get a 200th of the machine."""
        if self.has_requests:
            with contextlib.suppress(OSError), open(f"/proc/{node.process.pid}/autogroup", "w", encoding="ascii") as file:
                file.write(str(AGENT_NICENESS))

    def has_cpu_to_spare(self) -> bool:
        """The agents use less than half of the machine, for 0.3 s."""
        pids = [node.process.pid for node in self.cluster.up_nodes()]
        before, began = sum(map(box_costs.cpu_ms, pids)), time.monotonic()
        time.sleep(0.3)
        return (sum(map(box_costs.cpu_ms, pids)) - before) / 1e3 / (time.monotonic() - began) < (os.cpu_count() or 1) / 2

    def is_steady(self) -> bool:
        """Every running agent says so, and counts exactly the running agents."""
        nodes = self.cluster.up_nodes()
        return all((status := self.cluster.status(node))["steady"] and status["nodes"] == len(nodes) for node in nodes)

    def started(self) -> set[int]:
        return set(map(int, os.listdir(self.marks)))

    def running(self) -> set[int]:
        return set(filter(box_costs.is_running, self.started()))

    def deploy(self, service: str) -> "subprocess.Popen[bytes]":
        path = os.path.join(self.cluster.directory, "compose.yaml")
        with open(path, "w", encoding="utf-8") as file:
            file.write("name: bench\nservices:\n" + service)
        return subprocess.Popen([self.cluster.binary, "deploy", "-f", path, "--json", "--data", self.cluster.any_node().data],
                                stdout=subprocess.DEVNULL)

    def deploy_sleepers(self, replicas: int) -> "subprocess.Popen[bytes]":
        return self.deploy(f"  sleeper:\n    command: [sh, -c, ': >{self.marks}/$$$$; exec sleep 100000']\n"
                           f"    healthcheck: {{disable: true}}\n    deploy: {{replicas: {replicas}}}\n")

    def deploy_web(self, replicas: int) -> None:
        shutil.copytree(os.path.join(ROOT, "bench", "changes_app"), os.path.join(self.cluster.directory, "app"))
        service = ("  web:\n    x-process: {bundle: app, command: [python3, -S, -E, app.py]}\n    x-http: {path: /}\n"
                   f"    deploy: {{replicas: {replicas}}}\n")
        if self.deploy(service).wait(120) != 0:
            sys.exit("the web service was not deployed")

    def measure(self, seconds: float) -> tuple[box_costs.Costs, float]:
        addresses = {os.path.basename(node.data): str(node.ip) for node in self.cluster.up_nodes()}
        return box_costs.measure(self.cluster.directory, addresses, seconds)

    def kill(self, nodes: list[Any]) -> None:
        """All their processes in one sweep, the agents first."""
        boxes = {os.path.basename(node.data) for node in nodes}
        pids = [pid for pid, process in box_costs.processes(self.cluster.directory).items() if process.box in boxes]
        for pid in [node.process.pid for node in nodes] + pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


@contextlib.contextmanager
def boxes_of(size: int, options: argparse.Namespace) -> Iterator[Boxes]:
    with Cluster(size, first="127.1.0.1", keep=options.keep) as cluster:
        if options.keep:
            print("logs stay in", cluster.directory, file=sys.stderr)
        yield Boxes(cluster)


@contextlib.contextmanager
def starved(pids: list[int], cores: float) -> Iterator[None]:
    """These processes get so many cores together, by a quota of cgroups version 1 or 2."""
    version_1 = os.path.exists("/sys/fs/cgroup/cpu/cpu.cfs_quota_us")
    top = "/sys/fs/cgroup/cpu" if version_1 else "/sys/fs/cgroup"
    group, quota = f"{top}/hs-starved-{os.getpid()}", max(1000, round(cores * QUOTA_PERIOD_US))

    def write(path: str, value: object) -> None:
        with contextlib.suppress(ProcessLookupError), open(path, "w", encoding="ascii") as file:
            file.write(str(value))

    limit, none = (f"{group}/cpu.cfs_quota_us", -1) if version_1 else (f"{group}/cpu.max", "max")
    os.mkdir(group)
    try:
        for pid in pids:
            write(f"{group}/cgroup.procs", pid)
        write(limit, quota)
        yield
    finally:
        write(limit, none)
        while left := box_costs.read(f"{group}/cgroup.procs").split():
            for member in left:
                write(f"{top}/cgroup.procs", member)
        os.rmdir(group)


def show_costs(table: Any, title: str, costs: box_costs.Costs, each: bool) -> box_costs.Cost:
    """A row for each program, as the mean over all boxes. Returns the mean of whole boxes."""
    def row(what: str, cost: box_costs.Cost) -> None:
        more = {f"{name} {unit}".strip(): round(cost[name], 1) for name, unit in box_costs.COLUMNS.items() if name != "cpu"}
        table.row(f"{title}: {what}", round(cost["cpu"], 2), "CPU ms/s", **more)

    for program in sorted({program for programs in costs.values() for program in programs}):
        row(program, box_costs.mean([of[program] for of in costs.values() if program in of], len(costs)))
    totals = [box_costs.total(programs) for programs in costs.values()]
    whole = box_costs.mean(totals, len(totals))
    row("a box, mean", whole)
    row("the greatest of any box", {column: max(cost[column] for cost in totals) for column in box_costs.COLUMNS})
    for box, programs in costs.items() if each else ():
        for program, cost in sorted(programs.items()):
            row(f"{box} {program}", cost)
    return whole


def cost(table: Any, options: argparse.Namespace) -> None:
    """One cluster grows from size to size, with two sleeping replicas for each box."""
    means = []
    with boxes_of(max(options.sizes), options) as boxes:
        if options.route:
            boxes.grow(1)
            boxes.deploy_web(3)
        for size in sorted(options.sizes):
            boxes.grow(size)
            deploy = boxes.deploy_sleepers(2 * size)
            steady = boxes.timed(lambda: len(boxes.running()) == 2 * size and boxes.is_steady(), 240, every=1)
            deploy.kill()
            deploy.wait()
            if steady is None:
                table.row(f"{size} nodes: not steady", None, "")
                return
            time.sleep(options.quiet + size * NEWS_PER_NODE_S)
            costs, _ = boxes.measure(options.seconds)
            means.append(show_costs(table, f"{size} nodes", costs, options.each))
    for column in box_costs.COLUMNS if len(means) > 1 else ():
        table.row(f"a box of {max(options.sizes)} beside one of {min(options.sizes)}: {column}",
                  round(means[-1][column] / means[0][column], 2), "times", "1.5")


def starve(table: Any, options: argparse.Namespace, boxes: Boxes) -> None:
    for cores in options.cores:
        before, running = boxes.started(), boxes.running()
        with starved([node.process.pid for node in boxes.cluster.up_nodes()], cores):
            time.sleep(options.starve)
        steady = boxes.timed(boxes.is_steady, 120, every=1)
        time.sleep(3)
        table.row(f"agents had {cores:g} cores for {options.starve:g} s: steady after", steady, "s", "30")
        table.row("  replicas started", len(boxes.started() - before), "", "0", ended=len(running - boxes.running()))


def kill(table: Any, _: argparse.Namespace, boxes: Boxes) -> None:
    cluster = boxes.cluster
    roles = {member["name"]: member["roles"] for member in cluster.members()}
    order = sorted(cluster.up_nodes(), key=lambda node: ("controller" not in roles[node.name], node.number % 3))
    victims, before, wanted = order[:len(order) // 3], boxes.started(), len(boxes.running())
    boxes.kill(victims)
    began = time.monotonic()
    for node in victims:
        node.process.wait()
    done = boxes.timed(lambda: len(boxes.running()) >= wanted and boxes.started() != before, 120, every=0.1)
    took = None if done is None else round(time.monotonic() - began, 2)
    table.row(f"{len(victims)} boxes killed: all replaced after", took, "s", "10",
              controllers=sum("controller" in roles[node.name] for node in victims))
    boxes.timed(lambda: boxes.is_steady() and len(boxes.running()) == wanted, 120, every=1)
    table.row("  steady after", round(time.monotonic() - began, 1), "s", lost=len(before - boxes.running()),
              started=len(boxes.started() - before), running=len(boxes.running()))


def work(table: Any, options: argparse.Namespace) -> None:
    size, replicas = options.nodes, 2 * options.nodes
    with boxes_of(size, options) as boxes:
        began = time.monotonic()
        boxes.grow(size)
        steady = boxes.timed(boxes.is_steady, 120, every=1)
        table.row(f"{size} nodes: joined and steady after", steady and round(time.monotonic() - began, 1), "s")
        deploy = boxes.deploy_sleepers(replicas)
        took = boxes.timed(lambda: len(boxes.started()) >= replicas and len(boxes.running()) >= replicas, 150, every=0.05)
        table.row(f"from deploy until {replicas} replicas run", took, "s", "15", started=len(boxes.started()))
        if boxes.timed(lambda: deploy.poll() == 0 and boxes.is_steady(), 150, every=1) is None:
            deploy.kill()
            table.row("not steady after the deploy", None, "")
            return
        time.sleep(options.quiet)
        costs, machine = boxes.measure(options.seconds)
        own = show_costs(table, "at rest", costs, options.each)["cpu"] * size / 10 / (os.cpu_count() or 1)
        table.row("at rest: the whole machine is busy", round(100 * machine, 1), "%", "25", nodes=round(own, 1))
        for blow in options.blows:
            {"starve": starve, "kill": kill}[blow](table, options, boxes)


def regions(table: Any, options: argparse.Namespace) -> None:
    """Requests enter at the first box's door all the time."""
    size, staying = max(options.sizes), max(3, max(options.sizes) // 8)
    with boxes_of(size, options) as boxes:
        cluster = boxes.cluster

        def phase(what: str, act: Callable[[], None]) -> None:
            began = time.monotonic()
            with Load(f"http://{cluster.nodes[0].door}/", rate=options.rate, timeout=10) as load:
                act()
                steady = boxes.timed(boxes.is_steady, 180, every=1)
                result = load.stop()
            table.row(f"{what}: steady after", steady and round(time.monotonic() - began, 1), "s",
                      regions=cluster.status()["regions"], replicas=len(cluster.healthy("web")))
            table.row("  failed requests", result["failed"], "", "0", sent=result["sent"], p99_ms=result["p99_ms"],
                      reasons=result["reasons"] or None)

        def leave() -> None:
            leaving = cluster.nodes[staying:]
            for at in range(0, len(leaving), JOINING_AT_ONCE):
                wave = [subprocess.Popen([cluster.binary, "leave", "--data", node.data], stdout=subprocess.DEVNULL)
                        for node in leaving[at:at + JOINING_AT_ONCE]]
                if any([command.wait(180) for command in wave]):
                    sys.exit("a box could not leave")
                boxes.timed(boxes.has_cpu_to_spare, 20, every=0)

        boxes.grow(3)
        boxes.deploy_web(8)
        boxes.has_requests = True
        phase(f"3 nodes grow to {size}", lambda: boxes.grow(size))
        phase(f"{size - staying} leave", leave)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--sizes", nargs="+", type=int, default=[25, 50, 100, 200], help="of `cost`; the last is of `regions`")
    parser.add_argument("--route", action="store_true", help="`cost` with a routed service, so that every box runs HAProxy")
    parser.add_argument("--nodes", type=int, default=100, help="of `work`")
    parser.add_argument("--blows", nargs="*", choices=BLOWS, default=BLOWS, help="of `work`")
    parser.add_argument("--starve", type=float, default=60, help="seconds")
    parser.add_argument("--cores", nargs="+", type=float, default=[0.05], help="what all starved agents get together")
    parser.add_argument("--quiet", type=float, default=65, help="seconds before a measurement; agents free memory once a minute")
    parser.add_argument("--seconds", type=float, default=15, help="of a measurement at rest")
    parser.add_argument("--rate", type=float, default=100, help="requests/s in `regions`")
    parser.add_argument("--each", action="store_true", help="a row for each program of each box")
    parser.add_argument("--keep", action="store_true", help="leave data directories and logs")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    alone()  # type: ignore[no-untyped-call]
    box_costs.count_bytes()
    table = Table(options.json)  # type: ignore[no-untyped-call]
    for part in options.only:
        {"cost": cost, "work": work, "regions": regions}[part](table, options)


if __name__ == "__main__":
    main()
