#!/usr/bin/env python3
"""How long `run --service` takes. See bench/README.md.

Start: from the start of the command line program until the command's first output has arrived. End: from then until the
program has ended, with all removed. Two nodes on loopback; the service has a volume and a secret, and the other box is
asked. Needs root.
"""
import argparse
import os
import statistics
import subprocess
import sys
import time
import typing

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from fleet import Table  # noqa: E402
from cluster import Cluster  # noqa: E402
from registry import Registry, missing  # noqa: E402

REGISTRY = "127.37.13.200:5000"
STACK = """\
name: bench
services:
  container:
    image: {registry}/busybox:1
    command: sleep 100000
    secrets: [word]
    volumes: ["data:/data"]
    deploy: {{placement: {{constraints: ["node.hostname == {box}"]}}}}
  process:
    x-process: {{command: [sleep, "100000"]}}
    healthcheck: {{disable: true}}
    deploy: {{placement: {{constraints: ["node.hostname == {box}"]}}}}
volumes: {{data: {{}}}}
secrets: {{word: {{file: ./compose.yaml}}}}
"""


def once(cluster: Cluster, service: str) -> tuple[float, float]:
    """Milliseconds until the command runs, and from then until the end."""
    argv = [cluster.binary, "--data", cluster.nodes[0].data, "run", "--service", service, "--", "echo", "runs"]
    began = time.monotonic()
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        line = process.stdout.readline()
        runs = time.monotonic()
        if line != b"runs\n" or process.wait() != 0:
            raise RuntimeError(f"{service}: the command did not run")
    return (runs - began) * 1000, (time.monotonic() - runs) * 1000


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--runs", type=int, default=20)
    options = parser.parse_args()
    table = typing.cast(typing.Any, Table)(options.json)
    if missing():
        print(missing(), file=sys.stderr)
        return 1
    with Registry(REGISTRY) as registry, typing.cast(typing.Any, Cluster)(2, first="127.37.13.1") as cluster:
        registry.push("busybox")
        cluster.start()
        cluster.wait_members(2)
        path = os.path.join(cluster.directory, "compose.yaml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(STACK.format(registry=REGISTRY, box=cluster.nodes[1].name))
        cluster.deploy(path)
        for service in ("container", "process"):
            starts, ends = zip(*(once(cluster, service) for _ in range(options.runs)))
            table.row(f"run --service until the command runs: {service}", round(statistics.median(starts)), "ms", "300",
                      worst=round(max(starts)), end_ms=round(statistics.median(ends)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
