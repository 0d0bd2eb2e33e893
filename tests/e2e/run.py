#!/usr/bin/env python3
"""Runs the end-to-end tests: real agents, HAProxy and work, on loopback addresses.

    python3 tests/e2e/run.py                      # all of tests/e2e/test_*.py
    python3 tests/e2e/run.py changes faults       # files by name
    python3 tests/e2e/run.py faults.Losses        # a class or a single test, as unittest names it

Each file runs in a process of its own, scheduled by times.txt. The tests of alone.txt run last, with nothing beside them.
The last lines say what was skipped or failed and why, then "N passed, N failed, N skipped".
Exits with 1 when anything failed. Needs `tools/build quick` first; HOMEOSTAT_PRESET names another build.
"""

import argparse
import os
import signal
import sys
import time

from runner.child import Outcome, interrupt_once
from runner.processes import Run, run_jobs
from runner.schedule import Times, capacity_here, expected_seconds, phases, read_times, write_times
from runner.selection import Selection
from runner.skips import print_skips, unlisted
from runner.subjects import test_files
from runner.tables import Refused, file_of

CAUSE_LENGTH = 1500  # characters of each traceback that are repeated at the end
ERROR_LENGTH = 300
os.environ.setdefault("HOMEOSTAT_PRESET", "quick")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", help="files, classes or tests; all without")
    parser.add_argument("--for", dest="changed", nargs="*", metavar="FILE",
                        help="the tests of these changed files, whose paths start at the repository's root")
    part, company = parser.add_mutually_exclusive_group(), parser.add_mutually_exclusive_group()
    part.add_argument("--smoke", action="store_true", help="one path through each feature of subjects.ini")
    part.add_argument("--rest", action="store_true", help="all but those")
    company.add_argument("--alone", action="store_true", help="the tests of alone.txt")
    company.add_argument("--beside", action="store_true", help="all but those")
    parser.add_argument("--quarter", type=int, choices=range(1, 5), help="only every fourth file, from this one on")
    parser.add_argument("--listed-skips", action="store_true", help="with full rights, a skip fails unless in tests/skips.txt")
    parser.add_argument("--record", action="store_true", help="update times.txt for the files that pass")
    parser.add_argument("--list", action="store_true", help="print the chosen tests, and run none")
    parser.add_argument("--check", action="store_true", help="compare subjects.ini and alone.txt with the tree, and run no test")
    parser.add_argument("--jobs", type=int, help="the most files at a time; by default it follows processors and memory")
    parser.add_argument("--verbose", action="store_true", help="print the output of files that pass too, as giving names does")
    return parser.parse_args()


class Progress:
    """Prints each file's result, and adds them up."""

    def __init__(self, jobs: int, verbose: bool) -> None:
        self.jobs, self.verbose, self.ended, self.total = jobs, verbose, 0, Outcome()
        self.times: Times = {}

    def add(self, run: Run) -> None:
        self.ended += 1
        self.times |= run.times()
        self.total.passed |= run.outcome.passed
        self.total.failed |= run.outcome.failed
        self.total.skipped |= run.outcome.skipped
        print(f"== {self.ended} of {self.jobs}: {file_of(run.job.tests[0])} ({run.took.wall_s:.0f} s, "
              f"{run.took.cpu_s:.0f} s of CPU): {run.outcome.counts()}", flush=True)
        if run.output and (self.verbose or run.outcome.failed):
            print(run.output, flush=True)


def record(measured: Times, selection: Selection) -> None:
    """Keeps the times of tests that did not run, as long as they exist."""
    unseen = (test_files() - selection.files) | set(selection.known)  # a file that cannot be imported is known by its name
    write_times({test: old for test, old in read_times().items() if test in selection.known or file_of(test) in unseen}
                | measured)


def error_of(cause: str) -> str:
    """One line of a traceback: the exception, without the frames before it and the logs after it."""
    return next((line for line in cause.splitlines() if not line.startswith((" ", "Traceback"))), "")[:ERROR_LENGTH]


def summarize(total: Outcome, seconds: float) -> None:
    for cause in dict.fromkeys(total.failed.values()):
        print(*(f"== {test} failed" for test in total.failed if total.failed[test] == cause), cause[:CAUSE_LENGTH], sep="\n")
    print("-" * 70)
    print(f"Ran {len(total.passed) + len(total.failed) + len(total.skipped)} tests in {seconds:.3f}s\n")
    notes = [f"{key}={len(tests)}" for key, tests in (("failures", total.failed), ("skipped", total.skipped)) if tests]
    print(("FAILED" if total.failed else "OK") + (f" ({', '.join(notes)})" if notes else ""), *total.failed)
    print_skips(total.skipped)
    for test, cause in total.failed.items():
        print(f"failed: {test}: {error_of(cause)}")
    print(total.counts())


def main() -> int:
    options, began = parse(), time.monotonic()
    signal.signal(signal.SIGTERM, interrupt_once)  # a plain kill must clean up as Ctrl-C does
    selection = Selection(options)
    if options.check:
        return 0
    work = (selection.tests, selection.alone, selection.times, capacity_here(options.jobs))
    print(f"# {len(selection.tests)} tests, about {expected_seconds(*work) / 60:.1f} min", flush=True)
    if options.list:
        sys.stdout.writelines(test + "\n" for test in selection.tests)
        return 0
    plan = phases(*work)
    progress = Progress(sum(len(jobs) for jobs, _ in plan), options.verbose or bool(options.names))
    for jobs, capacity in plan:
        run_jobs(jobs, capacity, progress.add, sampling=options.record)
    if options.record:
        record(progress.times, selection)
    total = progress.total
    if options.listed_skips:
        total.failed |= unlisted(total.skipped)
        total.skipped = {test: reason for test, reason in total.skipped.items() if test not in total.failed}
    summarize(total, time.monotonic() - began)
    return 1 if total.failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Refused as refusal:
        sys.exit(str(refusal))
    except KeyboardInterrupt:
        sys.exit(130)
