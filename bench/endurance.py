#!/usr/bin/env python3
"""WordPress on three small boxes for an hour: do the memory, descriptors and disk of Homeostat's programs level off?

Each round has a storm, a deploy, a backup and a fault, under steady visitors. The exit code is 1 if a row misses its bar.
See bench/README.md.
"""

import argparse
import collections
import dataclasses
import os
import sys
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from fleet import INSIDE, Table, alone  # noqa: E402
from cluster import Node, binary_path  # noqa: E402
from registry import Registry, build  # noqa: E402
from small_box import SmallBox  # noqa: E402
from storm_cases.run import Run  # noqa: E402
from storm_cases.sites import REGISTRY, WORDPRESS  # noqa: E402
from storm_cases.stage import PATIENCE, Stage  # noqa: E402
from year_footprint import GROWTH_MAX, UNITS, measure  # noqa: E402

SITE = dataclasses.replace(WORDPRESS.with_keys("db", {"volumes": ["data:/var/lib/mysql"]}),
                           volumes={"data": {"x-copies": {"every": "24h", "dump": "mariadb", "keep": 3}}})
ROUND_S, STORM_S, DOWN_S = 240, 20, 15
VISITORS, STORM_VISITORS = 1, 40  # a second
OURS = ("homeostat", "haproxy")

Footprint = dict[tuple[str, str], collections.Counter[str]]  # by box and figure, the amount of each part


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=15, help=f"of {ROUND_S} s each (15)")
    parser.add_argument("--mebibytes", type=int, default=1024, help="the memory of each box (1024)")
    parser.add_argument("--binary", default=binary_path(), help="another homeostat to measure")
    parser.add_argument("--verbose", action="store_true", help="the footprint of every round, and the events, on stderr")
    parser.add_argument("--json", action="store_true")
    parser.set_defaults(calm=0, storm=0, after=0, seed=1, patience=5, reloads=1, connections=1)  # for Run
    options = parser.parse_args()
    if options.rounds < 3:
        parser.error("give --rounds from 3")
    options.binary = os.path.abspath(options.binary)
    return options


def footprint(boxes: list[Node]) -> Footprint:
    """Leaves out the site's processes and volumes."""
    def is_ours(figure: str, part: str) -> bool:
        return part != "volumes" if figure == "disk" else part.startswith(OURS)

    found = measure(boxes)
    return {(box, figure): collections.Counter({part: size for part, size in parts.items() if is_ours(figure, part)})
            for (box, figure), parts in found.items()}


def strike(stage: Stage, number: int) -> None:
    """Spares the first box, since a restart would hide a leak."""
    box = stage.cluster.nodes[1 + number % 2]
    (box.kill_agent if number % 3 == 0 else box.kill_box)()
    time.sleep(DOWN_S)
    box.start()
    stage.cluster.wait_members(len(stage.cluster.nodes))
    stage.cluster.wait_steady(PATIENCE)


def play_round(run: Run, number: int) -> Footprint:
    stage, ends = run.stage, time.monotonic() + ROUND_S
    run.visitors("storm", [(STORM_VISITORS, STORM_S)], "--from", "127.200.0.1", "--seed", str(number + 1)).finish()
    stage.deploy(SITE.with_keys("web", {"environment": {**SITE.services["web"]["environment"], "VERSION": str(number)}}))
    stage.cluster.cli("backup", "now", "storm_data", "--test", timeout=PATIENCE)
    strike(stage, number)
    stage.await_doors()
    time.sleep(max(0.0, ends - time.monotonic() - 5))
    return footprint(stage.cluster.nodes)


def report_growth(run: Run, rounds: list[Footprint]) -> None:
    """Replicas move, so each figure is the highest of a third of the rounds."""
    third = len(rounds) // 3
    for box, figure in rounds[0]:
        first, middle, last = (max((one[box, figure] for one in part), key=collections.Counter.total)
                               for part in (rounds[:third], rounds[third:-third], rounds[-third:]))
        run.row(f"{box}: {figure}, highest", last.total(), UNITS[figure], most=round(middle.total() * (1 + GROWTH_MAX)),
                first_third=first.total(), middle_third=middle.total(), grew=dict((last - middle).most_common(3)) or None)


def endure(stage: Stage, options: argparse.Namespace, table: Any) -> bool:
    run = Run("endurance", stage, 0, options, table)
    run.doors = run.doors[:1]
    visitors = run.visitors("visitors", [(VISITORS, options.rounds * ROUND_S)])
    rounds = []
    for number in range(options.rounds):
        rounds.append(play_round(run, number))
        if options.verbose:
            print(*(f"round {number} {box} {figure}: {parts.total()} {dict(parts.most_common(6))}"
                    for (box, figure), parts in rounds[-1].items()), sep="\n", file=sys.stderr, flush=True)
    visitors.finish()
    report_growth(run, rounds)
    run.row("processes that the kernel killed for memory", stage.kernel_kills(), "", most=0)
    run.row("steady visitors served", visitors.total("served"), "", arrived=visitors.total("arrived"), **visitors.failures())
    if options.verbose:
        print(stage.cluster.cli("events", "-n", "2000"), file=sys.stderr)
    return run.passed


def main() -> int:
    options = parse_options()
    if not os.environ.get(INSIDE):
        build(*SITE.images())
    alone()  # type: ignore[no-untyped-call]
    os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    with Registry(REGISTRY) as registry:
        registry.push(*SITE.images())
        with Stage(SITE, options.binary, (options.mebibytes,) * 3, SmallBox) as stage:
            passed = endure(stage, options, Table(options.json))  # type: ignore[no-untyped-call]
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
