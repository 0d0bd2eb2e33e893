#!/usr/bin/env python3
"""Real sites under many times their capacity, on three boxes with a size and with nothing configured.

Only whole visits that finish in time count. Each run has a new cluster. The exit code is 1 if a row misses its bar,
or if the load generator fell behind. See bench/README.md.
"""

import argparse
import os
import sys
import traceback
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from fleet import INSIDE, Table, alone  # noqa: E402
from cluster import binary_path  # noqa: E402
from registry import Registry, build  # noqa: E402
from storm_cases.cases import CASES, Case  # noqa: E402
from storm_cases.crowd import NORMAL_SECONDS, generator_path  # noqa: E402
from storm_cases.run import SETTLING_S, Run  # noqa: E402
from storm_cases.sites import REGISTRY  # noqa: E402
from storm_cases.stage import Stage  # noqa: E402


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=CASES, default=list(CASES), metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--factor", nargs="+", type=float, help="the storm, in times the capacity (5 and 20, or only 5)")
    parser.add_argument("--calm", type=int, default=30, help="seconds before the storm (30)")
    parser.add_argument("--storm", type=int, default=40, help="seconds of the storm (40)")
    parser.add_argument("--after", type=int, default=15, help="seconds after the storm (15)")
    parser.add_argument("--usual", type=float, default=0.1, help="the load before and after, as a share of the capacity (0.1)")
    parser.add_argument("--patience", type=float, default=5, help="seconds until a visitor gives up (5)")
    parser.add_argument("--reloads", type=int, default=1, help="of a visitor who was not served (1)")
    parser.add_argument("--connections", type=int, default=1, help="over which a visitor loads the assets (1)")
    parser.add_argument("--door-cores", type=float, default=0.05, help="HAProxy's CPU limit in door-cpu (0.05)")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--binary", default=binary_path(), help="another homeostat to measure")
    parser.add_argument("--verbose", action="store_true", help="every second, the events and `why` on stderr")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.calm < 1 or options.storm <= SETTLING_S or options.after < NORMAL_SECONDS:
        parser.error(f"give --calm from 1, --storm from {SETTLING_S + 1}, and --after from {NORMAL_SECONDS}")
    options.binary = os.path.abspath(options.binary)
    for program in (options.binary, generator_path()):
        if not os.access(program, os.X_OK):
            parser.error(f"{program} is not built: run tools/build with the targets homeostat and storm_load")
    return options


def measure(name: str, case: Case, factor: float, options: argparse.Namespace, table: Any) -> bool:
    """Returns whether all rows met their bars."""
    try:
        with Stage(case.site, options.binary) as stage:
            run = Run(name, stage, factor, options, table)
            case.play(run)
            run.report_interventions()
            if options.verbose:
                print(stage.cluster.cli("events", "-n", "200"), stage.cluster.cli("why", "web", check=False), file=sys.stderr)
        return run.passed
    except Exception as error:  # the other cases still run
        traceback.print_exc()
        table.row(name, None, "", not_measured=str(error).partition("\n")[0])
        return False


def main() -> int:
    options = parse_options()
    images = sorted({image for name in options.only for image in CASES[name].site.images()})
    if not os.environ.get(INSIDE):
        build(*images)  # from Debian's packages, once
    alone()  # type: ignore[no-untyped-call]
    os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    table, passed = Table(options.json), True  # type: ignore[no-untyped-call]
    with Registry(REGISTRY) as registry:
        registry.push(*images)
        for name in options.only:
            case = CASES[name]
            for factor in (options.factor or case.factors) if case.factors else [0]:
                passed &= measure(f"{name} x{factor:g}" if factor else name, case, factor, options, table)
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
