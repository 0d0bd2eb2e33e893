#!/usr/bin/env python3
"""Requests through the door, beside a bare HAProxy before the same nginx. See bench/README.md.

Two boxes on loopback addresses. `wrk` asks with 64 connections, and the ways take turns in short runs, so that whatever else
the machine does meets all of them. Where the replica is on another box, the bare way is two HAProxies with TLS between them.

With --rules, copies of the door's HAProxy take turns instead. Each leaves one group of rules out, which shows what it costs.
With --released, our door and that of the last release take turns, also with requests that all fail.
With --beside PROGRAM, that program's door takes turns with ours, and with ours while it keeps an access log.
With --peers, the door at its defaults and with headers of 16 KB take turns with Traefik, Caddy and nginx, each on one thread.
"""

import argparse
import contextlib
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import typing

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from door_peers import PEERS, start_peer  # noqa: E402
from door_rules import variants  # noqa: E402
from fleet import Table, alone  # noqa: E402
from cluster import Cluster, binary_path  # noqa: E402
from released import V0_5  # noqa: E402

COMPOSE = """\
name: bench
services:
  near:
    x-process: &nginx {{bundle: app, command: [sh, start.sh]}}
    x-http: {{host: near.test, {keys}}}
    deploy: {{placement: {{constraints: [node.hostname == {near}]}}}}
  far:
    x-process: *nginx
    x-http: {{host: far.test, {keys}}}
    deploy: {{placement: {{constraints: [node.hostname == {far}]}}}}
"""
START = """\
cat > nginx.conf <<END
daemon off; worker_processes 1; pid nginx.pid; error_log stderr;
events { worker_connections 4096; }
http {
  access_log off; keepalive_requests 1000000;
  server { listen $HOST:$PORT; location / { return 200 hello; } location /fails { return 502 sorry; } }
}
END
exec nginx -p . -c nginx.conf
"""
# The least that does the same: one server, no rules.
BARE = """\
global
  nbthread {threads}
defaults
  mode http
  timeout connect 1s
  timeout client 1m
  timeout server 1m
listen near
  bind {box}:6001
  server replica {near}
listen far
  bind {box}:6002
  server box {other}:6003 ssl crt {pem} ca-file {ca} verify required sni str({node})
"""
BARE_FAR = """\
global
  nbthread {threads}
defaults
  mode http
  timeout connect 1s
  timeout client 1m
  timeout server 1m
listen far
  bind {other}:6003 ssl crt {pem} ca-file {ca} verify required
  server replica {far}
"""


class Run(typing.NamedTuple):
    """What `wrk` saw, and what HAProxy took for a request."""

    requests_s: float
    p99_ms: float
    refused: int
    cpu_us: float


def cpu_ns(words: str) -> int:
    """Of all proxies whose command line has these words."""
    pattern = f"(haproxy|{'|'.join(PEERS)}).*{words}"
    found = subprocess.run(["pgrep", "-f", pattern], capture_output=True, text=True, check=False).stdout
    total = 0
    for pid in found.split():
        for task in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{task}/schedstat", encoding="ascii") as file:
                total += int(file.read().split()[0])
    return total


def ask(address: str, host: str, seconds: float, haproxy: str, path: str = "/") -> Run:
    before = cpu_ns(haproxy)
    argv = ["wrk", "-t1", "-c64", f"-d{int(seconds) + 10}s", "--latency", "-H", f"Host: {host}", f"http://{address}{path}"]
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as wrk:
        time.sleep(seconds)  # wrk itself knows only whole seconds
        wrk.send_signal(signal.SIGINT)
        told = wrk.communicate()[0]
    rate = re.search(r"Requests/sec:\s+([0-9.]+)", told)
    count = re.search(r"(\d+) requests in", told)
    late = re.search(r"99%\s+([0-9.]+)(us|ms|s)", told)
    bad = re.search(r"Non-2xx or 3xx responses: (\d+)", told)
    assert count and rate and late and int(count[1]), told
    scale = {"us": 0.001, "ms": 1.0, "s": 1000.0}[late[2]]
    return Run(float(rate[1]), float(late[1]) * scale, int(bad[1]) if bad else 0,
               (cpu_ns(haproxy) - before) / 1000 / int(count[1]))


def start_bare(cluster: Cluster, threads: int) -> "list[subprocess.Popen[bytes]]":
    box, other = cluster.nodes
    replicas = {row["service"]: row["address"] for row in cluster.replicas()}
    with open(os.path.join(other.data, "identity"), encoding="utf-8") as file:
        node = re.search(r"^node ([0-9a-f]+)", file.read(), re.M)
    assert node
    started = []
    for name, text, home in (("bare", BARE, box), ("bare-far", BARE_FAR, other)):
        path = os.path.join(cluster.directory, name + ".cfg")
        with open(path, "w", encoding="utf-8") as config:
            config.write(text.format(threads=threads, box=box.ip, other=other.ip, node=node[1], **replicas,
                                     pem=os.path.join(home.data, "door.pem"), ca=os.path.join(home.data, "ca.crt")))
        started.append(subprocess.Popen(["haproxy", "-db", "-f", path], stderr=subprocess.DEVNULL,
                                        start_new_session=True))  # where the door's is: sessions share the cores
    return started


def deploy(cluster: Cluster, route_keys: str = "") -> None:
    folder = tempfile.mkdtemp(prefix="compose-", dir=cluster.directory)
    os.mkdir(os.path.join(folder, "app"))
    for name, text in (("app/start.sh", START),
                       ("compose.yaml", COMPOSE.format(near=cluster.nodes[0].name, far=cluster.nodes[1].name,
                                                       keys=route_keys))):
        with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
            file.write(text)
    cluster.deploy(os.path.join(folder, "compose.yaml"))
    cluster.wait_steady()


def await_answer(cluster: Cluster, address: str, host: str) -> None:
    argv = ["curl", "-sf", "-H", f"Host: {host}", f"http://{address}/"]
    cluster.wait(lambda: subprocess.run(argv, capture_output=True, check=False).returncode == 0, 20, f"{address} answers")


def compare(cluster: Cluster, table: typing.Any, place: str, threads: int, seconds: float, rounds: int) -> float:
    """The door's CPU for a request."""
    near = place == "same box"
    host = "near.test" if near else "far.test"
    bare = f"{cluster.nodes[0].ip}:{6001 if near else 6002}"
    await_answer(cluster, bare, host)
    ours: list[Run] = []
    theirs: list[Run] = []
    for _ in range(rounds):
        ours.append(ask(cluster.nodes[0].door, host, seconds, f"{cluster.directory}/n"))
        theirs.append(ask(bare, host, seconds, f"{cluster.directory}/bare"))

    def ratio(of: typing.Callable[[Run], float]) -> float:
        return round(statistics.median(of(mine) / of(other) for mine, other in zip(ours, theirs)), 3)

    def middle(runs: list[Run], of: typing.Callable[[Run], float]) -> float:
        return round(statistics.median(of(run) for run in runs), 1)

    words = f"{place}, {threads} thread{'s' * (threads > 1)}"
    table.row(f"{words}: requests/s, door / bare", ratio(lambda run: run.requests_s), "", "0.7",
              door=middle(ours, lambda run: run.requests_s), bare=middle(theirs, lambda run: run.requests_s),
              refused=sum(run.refused for run in ours))
    table.row(f"{words}: p99, door / bare", ratio(lambda run: run.p99_ms), "", "1.15",
              door_cpu_us=middle(ours, lambda run: run.cpu_us), bare_cpu_us=middle(theirs, lambda run: run.cpu_us))
    return middle(ours, lambda run: run.cpu_us)


def measure(table: typing.Any, threads: int, seconds: float, rounds: int) -> dict[str, float]:
    with Cluster(2, binary=binary_path(), extra=["--door-threads", str(threads)]) as cluster:
        cluster.start()
        deploy(cluster)
        bare = start_bare(cluster, threads)
        try:
            return {place: compare(cluster, table, place, threads, seconds, rounds)
                    for place in ("same box", "other box")}
        finally:
            for process in bare:
                process.terminate()
                process.wait()


def measure_released(table: typing.Any, seconds: float, rounds: int) -> None:
    with contextlib.ExitStack() as stack:
        released = V0_5.program(stack.enter_context(tempfile.TemporaryDirectory(prefix="hs-released-")))
        both = [stack.enter_context(Cluster(2, first=first, binary=program, extra=["--door-threads", "1"]))
                for first, program in (("127.0.0.11", binary_path()), ("127.0.0.21", released))]
        for cluster in both:
            deploy(cluster.start())
        for place, host, path in (("same box", "near.test", "/"), ("other box", "far.test", "/"),
                                  ("same box, all fail", "near.test", "/fails"), ("other box, all fail", "far.test", "/fails")):
            for cluster in both:
                await_answer(cluster, cluster.nodes[0].door, host)
            ours, theirs = zip(*([ask(cluster.nodes[0].door, host, seconds, f"{cluster.directory}/n", path) for cluster in both]
                                 for _ in range(rounds)))
            ratio = statistics.median(mine.requests_s / other.requests_s for mine, other in zip(ours, theirs))
            table.row(f"{place}: requests/s, door / {V0_5.commit}", round(ratio, 3), "", "0.95",
                      cpu_us=round(statistics.median(run.cpu_us for run in ours), 1),
                      released_cpu_us=round(statistics.median(run.cpu_us for run in theirs), 1),
                      refused=sum(run.refused for run in ours))


def measure_beside(table: typing.Any, program: str, seconds: float, rounds: int) -> None:
    with contextlib.ExitStack() as stack:
        clusters = []
        for number, (binary, keys) in enumerate(((program, ""), (binary_path(), ""), (binary_path(), "access_log: true"))):
            clusters.append(stack.enter_context(Cluster(2, first=f"127.0.{number}.11", binary=binary,
                                                        extra=["--door-threads", "1"])))
            deploy(clusters[-1].start(), keys)
        for place, host in (("same box", "near.test"), ("other box", "far.test")):
            for cluster in clusters:
                await_answer(cluster, cluster.nodes[0].door, host)
            turns = [[ask(cluster.nodes[0].door, host, seconds, f"{cluster.directory}/n") for cluster in clusters]
                     for _ in range(rounds)]
            for at, name, bar in ((1, "door", "0.97"), (2, "with an access log", "0.8")):
                table.row(f"{place}: requests/s, {name} / other",
                          round(statistics.median(turn[at].requests_s / turn[0].requests_s for turn in turns), 3), "", bar,
                          cpu_us=round(statistics.median(turn[at].cpu_us for turn in turns), 1),
                          other_cpu_us=round(statistics.median(turn[0].cpu_us for turn in turns), 1))


def measure_peers(table: typing.Any, seconds: float, rounds: int) -> None:
    if missing := [program for program in PEERS if not shutil.which(program)]:
        sys.exit(f"not in PATH: {', '.join(missing)}. conda-forge has traefik and caddy")
    with contextlib.ExitStack() as stack:
        def keep(process: "subprocess.Popen[bytes]") -> None:
            stack.callback(stack.enter_context(process).kill)
        ways = {}
        for name, first, more in (("door", "127.0.0.11", ""), ("door with 16 KB", "127.0.0.21", "--door-headers 16k")):
            cluster = stack.enter_context(Cluster(2, first=first, binary=binary_path(), extra=f"--door-threads 1 {more}".split()))
            deploy(cluster.start())
            ways[name] = (cluster.nodes[0].door, f"{cluster.directory}/n")
        for process in start_bare(cluster, 1):
            keep(process)
        ways["bare"] = (f"{cluster.nodes[0].ip}:6001", f"{cluster.directory}/bare")
        for port, program in enumerate(PEERS, 6200):
            address, folder = ways[program] = (f"{cluster.nodes[0].ip}:{port}", f"{cluster.directory}/peer-{program}")
            keep(start_peer(program, folder, address, cluster.replicas("near")[0]["address"]))
        for address, _ in ways.values():
            await_answer(cluster, address, "near.test")
        turns = [{name: ask(address, "near.test", seconds, words) for name, (address, words) in ways.items()}
                 for _ in range(rounds)]
    for ours, theirs, bar in (("door with 16 KB", "bare", "0.75"), ("door", "bare", ""), ("door", "traefik", "1.8"),
                              ("door", "caddy", ""), ("door", "nginx", "")):
        ratio = statistics.median(turn[ours].requests_s / turn[theirs].requests_s for turn in turns)
        table.row(f"requests/s, {ours} / {theirs}", round(ratio, 3), "", bar,
                  cpu_us=round(statistics.median(turn[ours].cpu_us for turn in turns), 1),
                  peer_cpu_us=round(statistics.median(turn[theirs].cpu_us for turn in turns), 1),
                  refused=sum(turn[ours].refused + turn[theirs].refused for turn in turns))


def start_variants(cluster: Cluster, started: "list[subprocess.Popen[bytes]]") -> dict[str, tuple[str, str]]:
    """Name -> its address, and the file of its configuration."""
    box = cluster.nodes[0]
    with open(os.path.join(box.data, "door", "haproxy.pid"), encoding="ascii") as file:
        master = file.read().split()[0]
    with open(f"/proc/{master}/cmdline", encoding="utf-8") as file:
        flags = [word for word in file.read().split("\0") if word.startswith("-dM")]
    with open(os.path.join(box.data, "door", "haproxy.cfg"), encoding="utf-8") as file:
        config = file.read()
    replica = next(row["address"] for row in cluster.replicas() if row["service"] == "near")
    ways = {}
    for port, variant in enumerate(variants(config, flags, "near", replica), 6100):
        address, path = f"{box.ip}:{port}", os.path.join(cluster.directory, f"variant-{port}.cfg")
        with open(path, "w", encoding="utf-8") as file:
            file.write(variant.config.replace("BIND", address))
        started.append(subprocess.Popen(["haproxy", "-db", *variant.flags, "-f", path], start_new_session=True))
        ways[variant.name] = (address, path)
    return ways


def measure_rules(table: typing.Any, seconds: float, rounds: int) -> None:
    with Cluster(2, binary=binary_path(), extra=["--door-threads", "1"]) as cluster:
        cluster.start()
        deploy(cluster)
        await_answer(cluster, cluster.nodes[0].door, "near.test")
        started = start_bare(cluster, 1)
        try:
            ways = start_variants(cluster, started)
            ways["bare"] = (f"{cluster.nodes[0].ip}:6001", f"{cluster.directory}/bare.cfg")
            for address, _ in ways.values():
                await_answer(cluster, address, "near.test")
            turns = [{name: ask(address, "near.test", seconds, path) for name, (address, path) in ways.items()}
                     for _ in range(rounds)]
        finally:
            for process in started:
                process.terminate()
                process.wait()
    for name in ways:
        saved = statistics.median(turn["the whole door"].cpu_us - turn[name].cpu_us for turn in turns)
        share = statistics.median(turn[name].requests_s / turn["bare"].requests_s for turn in turns)
        table.row(name, round(statistics.median(turn[name].cpu_us for turn in turns), 1), "us", saved_us=round(saved, 1),
                  of_bare=round(share, 2), refused=sum(turn[name].refused for turn in turns))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=3, help="of each run")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--threads", type=int, choices=(1, 2), help="beside a bare HAProxy, only with so many threads")
    parser.add_argument("--rules", action="store_true", help="CPU for a request without each group of rules")
    parser.add_argument("--released", action="store_true", help=f"beside the door of {V0_5.commit}")
    parser.add_argument("--beside", metavar="PROGRAM", help="beside the door of another build")
    parser.add_argument("--peers", action="store_true", help="beside Traefik, Caddy and nginx")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    alone()  # type: ignore[no-untyped-call]
    os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    table: typing.Any = Table(options.json)  # type: ignore[no-untyped-call]
    if options.rules:
        measure_rules(table, options.seconds, options.rounds)
        return
    if options.beside:
        measure_beside(table, options.beside, options.seconds, options.rounds)
        return
    if options.peers:
        measure_peers(table, options.seconds, options.rounds)
        return
    if options.released:
        measure_released(table, options.seconds, options.rounds)
        return
    if options.threads:
        measure(table, options.threads, options.seconds, options.rounds)
        return
    one = measure(table, 1, options.seconds, options.rounds)
    two = measure(table, 2, options.seconds, options.rounds)
    for place, cpu_us in one.items():
        table.row(f"{place}: CPU for a request, 2 threads / 1", round(two[place] / cpu_us, 3), "", "1.15")


if __name__ == "__main__":
    main()
