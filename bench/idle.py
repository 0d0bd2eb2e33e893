#!/usr/bin/env python3
"""The processor time of an idle box whose container calls one on another box, beside the last release. See bench/README.md."""

import argparse
import os
import pathlib
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from fleet import Table, alone  # noqa: E402
from cluster import binary_path, descendants_of, processes_of  # noqa: E402
from container_boxes import on, service  # noqa: E402
from namespaces import Net, NetCluster  # noqa: E402
from overlay import REGISTRY  # noqa: E402
from registry import Registry  # noqa: E402
from released import V0_5  # noqa: E402

SETTLING_S = 15


def cpu_seconds(data: str) -> float:
    """Of the processes of a box, and of the children that they have waited for."""
    pids = set(processes_of(data))
    ticks = 0
    for pid in pids | set(descendants_of(pids)):
        try:
            ticks += sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
        except OSError:
            continue
    return ticks / os.sysconf("SC_CLK_TCK")


def percent_of_a_core(program: str, seconds: float) -> float:
    with Net(2) as net, NetCluster(net, binary=program) as cluster:
        cluster.start().wait_members(2)
        path = pathlib.Path(cluster.directory, "compose.yaml")
        path.write_text("name: bench\nservices:\n" + "".join(service(name, on(node))
                                                             for name, node in zip(("app", "db"), cluster.nodes)))
        cluster.deploy(str(path))
        time.sleep(SETTLING_S)
        before = sum(cpu_seconds(node.data) for node in cluster.nodes)
        time.sleep(seconds)
        return 100 * (sum(cpu_seconds(node.data) for node in cluster.nodes) - before) / seconds / len(cluster.nodes)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=60, help="of each run")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    alone()  # type: ignore[no-untyped-call]
    os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    os.environ["TEST_REGISTRY"] = REGISTRY
    with Registry(REGISTRY) as registry, tempfile.TemporaryDirectory(prefix="hs-released-") as folder:
        registry.push("busybox")
        ours, theirs = (percent_of_a_core(program, options.seconds) for program in (binary_path(), V0_5.program(folder)))
    Table(options.json).row(  # type: ignore[no-untyped-call]
        f"an idle box, above {V0_5.commit}", round(ours - theirs, 2), "% of a core", "0.3",
        ours=round(ours, 2), released=round(theirs, 2))


if __name__ == "__main__":
    main()
