#!/usr/bin/env python3
"""`logs` over a million lines on three boxes: time and memory. See bench/README.md.

One replica on each box prints a third of the lines, of 100 bytes each. Time: from the start of the command to its end, with
the output going to a file. Memory: the peak resident size of the command, and of the largest agent.
"""
import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import time
import typing

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from fleet import Table  # noqa: E402
from cluster import Cluster  # noqa: E402

BOXES = 3
LINE = "GET /shop/items/%09.0f 200 12 ms agent=Mozilla/5.0 (X11; Linux x86_64) referer=/shop/search?q=a"


def peak_mb(pid: int) -> float:
    with open(f"/proc/{pid}/status", encoding="utf-8") as status:
        return int(re.findall(r"VmHWM:\s+(\d+)", status.read())[0]) / 1000


def timed(cluster: Cluster, words: list[str], expected: int) -> tuple[float, float]:
    """Seconds and megabytes of one command, which must print `expected` lines and no note."""
    path = os.path.join(cluster.directory, "printed")
    argv = [cluster.binary, "logs", "web", *words, "--data", cluster.nodes[0].data]
    with open(path, "wb") as out:
        began = time.monotonic()
        command = subprocess.Popen(argv, stdout=out, stderr=out, cwd="/")
        _, status, usage = os.wait4(command.pid, 0)
        seconds = time.monotonic() - began
        command.returncode = status
    with open(path, "rb") as printed:
        count = sum(1 for _ in printed)
    if status != 0 or count != expected:
        sys.exit(f"{' '.join(argv)}: status {status}, {count} lines instead of {expected}")
    return seconds, usage.ru_maxrss / 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--lines", type=int, default=1_000_000)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    table = typing.cast(typing.Any, Table)(options.json)
    each = -(-options.lines // BOXES)
    with Cluster(BOXES, first="127.37.45.1") as cluster:
        cluster.start()
        cluster.wait_members(BOXES)
        path = os.path.join(cluster.directory, "compose.yaml")
        command = json.dumps(["sh", "-c", f"seq -f '{LINE}' {each}; exec sleep 100000"])
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"name: bench\nservices:\n  web:\n    x-process: {{command: {command}}}\n"
                       "    healthcheck: {disable: true}\n    deploy: {mode: global}\n")
        cluster.deploy(path)
        last = f"/{each:09} "
        cluster.wait(lambda: cluster.cli("logs", "web", "--grep", last).count("\n") == BOXES, 300, "all is printed", every=1)
        cases: list[tuple[str, list[str], int]] = [("--grep, 3 lines match", ["--grep", last], BOXES),
                                                   ("--grep, all lines match", ["--grep", "GET"], BOXES * each),
                                                   ("without options", [], 100)]
        for what, words, expected in cases:
            runs = [timed(cluster, words, expected) for _ in range(options.runs)]
            table.row(f"logs {what}", round(statistics.median(seconds for seconds, _ in runs), 2), "s", "2",
                      lines=BOXES * each)
            table.row("  memory of the command", max(memory for _, memory in runs), "MB", "100")
        agents = [peak_mb(node.process.pid) for node in cluster.nodes if node.process]
        table.row("memory of the largest agent", max(agents), "MB", "100")


if __name__ == "__main__":
    main()
