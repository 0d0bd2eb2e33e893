#!/usr/bin/env python3
"""Messages a second through the bus, beside NATS clusters that are set up by hand; the pause when a server's box is killed.

Three boxes on loopback addresses, and libnats as the client. See bench/README.md."""

import argparse
import collections
import contextlib
import os
import resource
import statistics
import subprocess
import sys
import time
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), "tests", "e2e")]
import cluster as clusters  # noqa: E402
import fleet  # noqa: E402
import nats_client  # noqa: E402

FLEET: Any = fleet  # these have no types
CLUSTERS: Any = clusters
NATS: Any = nats_client
PROGRAMS = ("bus_client", "nats-server", "homeostat-tunnel")
STACK = """name: bench
services:
  idle: {command: [sleep, "100000"], healthcheck: {disable: true}, deploy: {mode: global}, x-bus: true}
"""


def by_hand(directory: str, port: int, tls: bool) -> list[str]:
    """Starts two servers with a route, and returns their URLs. The cluster ends all that runs in its directory."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                    "/CN=nats", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", f"{port}.key", "-out", f"{port}.crt"],
                   cwd=directory, check=True, capture_output=True)
    secure = f'tls {{cert_file: "{port}.crt", key_file: "{port}.key", ca_file: "{port}.crt"}}' if tls else ""
    for own, other in ((port, port + 1), (port + 1, port)):
        with open(f"{directory}/{own}.conf", "w", encoding="utf-8") as file:
            file.write(f'listen: "127.0.0.1:{own}"\ncluster {{\nname: hand\nlisten: "127.0.0.1:{own + 2000}"\n'
                       f'routes: ["nats://127.0.0.1:{other + 2000}"]\n{secure}\n}}\n')
        subprocess.Popen([NATS.SERVER, "-c", file.name], cwd=directory, stderr=subprocess.DEVNULL)
    return [f"nats://127.0.0.1:{port}", f"nats://127.0.0.1:{port + 1}"]


def url_on(cluster: Any, node: Any) -> str:
    return str(cluster.wait(lambda: next((NATS.environment_of(row["pid"])["NATS_URL"] for row in cluster.healthy("idle", node)
                                          if row["node"] == node.name), None), 120, "a replica runs"))


def server_boxes(cluster: Any) -> list[Any]:
    def two() -> list[Any]:
        nodes = [node for node in cluster.up_nodes() if os.path.exists(node.data + "/tunnel/bus.server.clients.offer")]
        return nodes if len(nodes) == 2 and all(map(NATS.servers_on, nodes)) else []
    cluster.wait(two, 120, "two servers serve")
    time.sleep(3)  # every box knows it
    return two()


def cpu_seconds(cluster: Any) -> dict[tuple[str, int], float]:
    """By program and pid, with the threads that have ended. Linux has a clock for each process: clock_getcpuclockid(3)."""
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    used = {("bus_client", 0): children.ru_utime + children.ru_stime}
    for pid in CLUSTERS.processes_of(cluster.directory):
        with contextlib.suppress(OSError):
            used[os.path.basename(os.readlink(f"/proc/{pid}/exe")), pid] = time.clock_gettime(~pid << 3 | 2)
    return used


def run_client(cluster: Any, words: list[str]) -> tuple[float, dict[str, float]]:
    """Its figure, and the CPU seconds of each program meanwhile."""
    before = cpu_seconds(cluster)
    figure = float(subprocess.check_output(words))
    used: dict[str, float] = collections.defaultdict(float)
    for process, seconds in cpu_seconds(cluster).items():
        used[process[0] if process[0] in PROGRAMS else "others"] += seconds - before.get(process, 0)
    return figure, used


def compare(table: Any, cluster: Any, runs: int, messages: int) -> None:
    client = cluster.directory + "/bus_client"
    subprocess.run(["cc", "-O2", "-o", client, os.path.join(HERE, "bus_client.c"), "-lnats"], check=True)
    ways = {"by hand": by_hand(cluster.directory, 4222, False), "by hand with TLS": by_hand(cluster.directory, 4232, True),
            "the bus": [url_on(cluster, node) for node in server_boxes(cluster)]}
    for mode, count, what, unit in (("rate", messages, "messages of 128 bytes", "1/s"),
                                    ("round", max(messages // 1000, 1), "request and reply", "us")):
        found: dict[str, list[float]] = {way: [] for way in ways}
        used: dict[str, list[dict[str, float]]] = {way: [] for way in ways}
        for _ in range(runs):
            for way, urls in ways.items():
                figure, seconds = run_client(cluster, [client, mode, *urls, str(count)])
                found[way].append(figure)
                used[way].append(seconds)
        for way, values in found.items():
            table.row(f"{what}: {way}", round(statistics.median(values)), unit, least=min(values), most=max(values))
        if mode != "rate":
            continue
        for way in ("by hand", "by hand with TLS"):
            ratio = statistics.median(ours / theirs for ours, theirs in zip(found["the bus"], found[way]))
            table.row(f"the bus / {way}", round(ratio, 2), "", "0.9")
        for way, profiles in used.items():
            each = {name: round(statistics.median(one[name] for one in profiles) * 1e6 / count, 3)
                    for name in (*PROGRAMS, "others")}
            table.row(f"CPU for a million messages: {way}", round(sum(each.values()), 3), "s", **each)


def pause_after_kill(cluster: Any, which: int) -> float:
    """The longest gap at a client on the box without a server. It sends to itself every 5 ms."""
    servers = server_boxes(cluster)
    client = NATS.Client(url_on(cluster, next(node for node in cluster.nodes if node not in servers)))
    heard, victim = client.subscribe("tick"), servers[which]
    began = victim.kill_box()
    arrivals = [began]
    while time.monotonic() < arrivals[-1] + 30 and arrivals[-1] < began + 2:
        client.publish("tick", "")
        if client.take(heard, 5):
            arrivals.append(time.monotonic())
            time.sleep(0.005)
    moved = client.reconnects() > 0
    client.close()
    victim.start()
    cluster.wait_members(3, 60)
    if len(arrivals) == 1:
        sys.exit("no message came for 30 s")
    return float(max(later - earlier for earlier, later in zip(arrivals, arrivals[1:]))) if moved else -1


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--messages", type=int, default=3_000_000, help="in each run")
    parser.add_argument("--only", choices=("rate", "kill"))
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if not NATS.SERVER or not NATS.LIBRARY:
        sys.exit("NATS is missing: apt-get install nats-server libnats-dev")
    FLEET.alone()
    table = FLEET.Table(options.json)
    with CLUSTERS.Cluster(3, extra=("--set", "quarantine_base=1000", "--set", "quarantine_max=1000")) as cluster:
        cluster.start()
        cluster.wait_members(3)
        with open(cluster.directory + "/compose.yaml", "w", encoding="utf-8") as file:
            file.write(STACK)
        cluster.deploy(file.name)
        if options.only != "kill":
            compare(table, cluster, options.runs, options.messages)
        if options.only != "rate":
            # Each server in turn; only the kills of the client's own server count.
            pauses = [pause_after_kill(cluster, run % 2) for run in range(2 * options.runs)]
            times = FLEET.summary([pause for pause in pauses if pause >= 0])
            table.row("a server's box is killed: messages flow again", times.pop("median"), "s", "1 s", **times)


if __name__ == "__main__":
    main()
