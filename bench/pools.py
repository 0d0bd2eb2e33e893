#!/usr/bin/env python3
"""How soon a pool orders a box for load that does not fit, and how soon that box serves.

Three boxes get load for four in one step. The new machine's image has Homeostat, so no installation is counted. The second
figure includes the 0.5 s that the app takes for each answer. See bench/README.md."""

import argparse
import concurrent.futures
import os
import socket
import sys
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import fleet  # noqa: E402
import load  # noqa: E402
import pool_machines  # noqa: E402

# They have no types.
FLEET: Any = fleet
LOAD: Any = load
MACHINES: Any = pool_machines
PATIENCE_S = 120
LOOK_S = 0.02
REST_S = 15  # a new cluster orders nothing at first


def answers_ssh(ip: str) -> bool:
    with socket.create_connection((ip, 22), timeout=1) as connection:
        return connection.recv(4) == b"SSH-"


def measure() -> tuple[float, float]:
    with MACHINES.Site(3, 1, tunables=()) as site, concurrent.futures.ThreadPoolExecutor(64) as clients:
        cluster = site.cluster
        site.follow(site.ordered)
        site.deploy_web(2, 4)
        site.add_pool("--max", "1")
        time.sleep(REST_S)
        if site.calls("create"):
            sys.exit("a box was ordered before the load")
        answers: list[concurrent.futures.Future[str]] = []

        def new_box_serves() -> bool:
            answers.append(clients.submit(site.answering_box))
            return any(each.done() and not each.exception() and each.result() == "burst-1" for each in answers)

        with LOAD.Load(f"http://{cluster.nodes[0].door}/", rate=30):
            began = time.monotonic()
            cluster.wait(lambda: site.calls("create"), PATIENCE_S, "create is called", LOOK_S)
            ordered = time.monotonic()
            cluster.wait(lambda: answers_ssh(site.running["burst-1"].node.ip), PATIENCE_S, "ssh answers", LOOK_S)
            booted = time.monotonic()
            cluster.wait(new_box_serves, PATIENCE_S, "the new box serves")
            return ordered - began, time.monotonic() - booted


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    table = FLEET.Table(options.json)
    runs = [measure() for _ in range(options.runs)]
    for column, what in enumerate(("from load that does not fit to create", "from ssh's first answer to a served request")):
        times = FLEET.summary([run[column] for run in runs])
        table.row(what, times.pop("median"), "s", "5 s", **times)


if __name__ == "__main__":
    main()
