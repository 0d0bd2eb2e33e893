#!/usr/bin/env python3
"""iperf3 and small queries to a service name on another box: over the kernel path, and through the proxy. See bench/README.md.

The two take turns in short runs, on an idle machine and beside one busy loop for each core.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from fleet import Table, alone  # noqa: E402
from container_boxes import on, service  # noqa: E402
from container_sockets import Place, containers  # noqa: E402
from namespaces import Net, NetCluster  # noqa: E402
from overlay import REGISTRY, background, gbit_per_s  # noqa: E402
from registry import Registry  # noqa: E402

ECHO_PORT = 7000
ECHO = f"""import socket
server = socket.create_server(("", {ECHO_PORT}))
while True:
    with server.accept()[0] as client:
        while query := client.recv(100):
            client.sendall(query)
"""


def queries_per_s(client: Place, address: str, seconds: int, per_connection: int) -> float:
    """One query at a time, as a page asks its database."""
    began, answered = time.monotonic(), 0
    while time.monotonic() < began + seconds:
        with client.open(timeout=10) as connection:
            connection.connect((address, ECHO_PORT))
            for _ in range(per_connection):
                connection.sendall(b"?")
                if connection.recv(1) != b"?":
                    raise RuntimeError(f"{address} closed a connection")
        answered += per_connection
    return answered / (time.monotonic() - began)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=int, default=2, help="of each run")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    alone()  # type: ignore[no-untyped-call]
    os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    os.environ["TEST_REGISTRY"] = REGISTRY
    table = Table(options.json)  # type: ignore[no-untyped-call]
    with Registry(REGISTRY) as registry, Net(2) as net, NetCluster(net) as cluster, contextlib.ExitStack() as cleanups:
        registry.push("busybox")
        cluster.start().wait_members(2)
        here, there = cluster.nodes
        path = pathlib.Path(cluster.directory, "compose.yaml")
        path.write_text("name: bench\nservices:\n" + service("app", on(here)) + service("kernel", on(there))
                        + service("proxy", on(there), "x-inner-ports: ['1:2']"))
        cluster.deploy(str(path))
        app, *servers = (containers(cluster, name)[0] for name in ("app", "kernel", "proxy"))
        for server in servers:
            background(cleanups, server, "iperf3", "--server")
            background(cleanups, server, sys.executable, "-c", ECHO)
        cluster.wait(lambda: "app kernel kernel" in pathlib.Path(here.data, "network/call-paths").read_text()
                     and all(f":{ECHO_PORT}" in server.run("ss", "-Hltn") for server in servers), 30, "both paths are ready")
        addresses = [app.look_up(name)[0] for name in ("kernel", "proxy")]
        # iperf3 takes the port check before the first connection for its client.
        cluster.wait(lambda: subprocess.call(["nsenter", f"--net={app.netns}", "iperf3", "-n", "1", "-c", addresses[1]],
                                             stdout=subprocess.DEVNULL) == 0, 30, "the proxy carries it")
        for per_connection in (1000, 10):
            runs = [[queries_per_s(app, address, options.seconds, per_connection) for address in addresses]
                    for _ in range(options.rounds)]
            table.row(  # type: ignore[no-untyped-call]
                f"{per_connection} queries a connection: kernel path / proxy",
                round(statistics.median(a / b for a, b in runs), 2), "",
                kernel_per_s=round(statistics.median(a for a, _ in runs)),
                proxy_per_s=round(statistics.median(b for _, b in runs)))
        for state, loops in (("idle", 0), ("busy", len(os.sched_getaffinity(0)))):
            for _ in range(loops):
                background(cleanups, app, "setsid", "sh", "-c", "while :; do :; done")
            runs = []
            for _ in range(options.rounds):
                # iperf3's data connection gets no answer, which would hand its port to the proxy.
                net.run(0, "sh", "-c", "nft flush set ip $(nft list tables | grep -o 'hs_.*_calls') unanswered")
                runs.append([gbit_per_s(app, address, options.seconds) for address in addresses])
            table.row(  # type: ignore[no-untyped-call]
                f"{state} machine: kernel path / proxy", round(statistics.median(a / b for a, b in runs), 2), "", "1",
                kernel_gbit_s=round(statistics.median(a for a, _ in runs), 2),
                proxy_gbit_s=round(statistics.median(b for _, b in runs), 2))


if __name__ == "__main__":
    main()
