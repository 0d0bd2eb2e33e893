"""Runs the end-to-end tests: real agents, HAProxy and work, on loopback addresses.

    python3 tests/e2e/run.py                      # all of tests/e2e/test_*.py
    python3 tests/e2e/run.py changes faults       # files by name
    python3 tests/e2e/run.py faults.BoxLost       # a class or a single test, as unittest names it
    --jobs N    files at a time (default 5: they mostly wait); a file of BUSY counts as three
    --strict    no second try

Each file runs in a process of its own. Prints each file's output when it has ended. A test that second-tries.txt names
runs once more, alone, if it failed; those that pass then are named. Ends with
unittest's closing lines over all files, then "N passed, N failed" as the last line. Exits with 1 when anything failed.
Needs `tools/build quick` first; HOMEOSTAT_PRESET names another build.
"""

import argparse
import glob
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
# These keep a processor busy, or judge what a load does.
BUSY = {"test_pools", "test_overload", "test_scaling", "test_loads", "test_dashboard", "test_simulated", "test_package"}
CAUSE_LENGTH = 1500  # characters of each traceback that are repeated at the end
sys.path.insert(0, HERE)
os.environ.setdefault("HOMEOSTAT_PRESET", "quick")


class TimedResult(unittest.TextTestResult):
    """Says how long each test took, and counts what passed."""

    passed = 0

    def startTest(self, test):
        self.began = time.monotonic()
        super().startTest(test)

    def addSuccess(self, test):
        self.passed += 1
        self.stream.write(f"({time.monotonic() - self.began:.1f} s) ")
        super().addSuccess(test)


def name_of(test):
    """What loads a failed test again: itself, or the class or file whose preparation failed."""
    whole = getattr(test, "test_case", test).id()
    return whole.split("(")[-1].rstrip(")") if whole.startswith("setUp") else whole


def classes_in(suite):
    found = set()
    for part in suite:
        found |= classes_in(part) if isinstance(part, unittest.TestSuite) else {type(part)}
    return found


def run_one(names, report):
    """In the child: runs the tests and leaves the counts in `report`."""
    suite = unittest.defaultTestLoader.loadTestsFromNames(names)
    classes = classes_in(suite)
    try:
        result = unittest.TextTestRunner(verbosity=2, resultclass=TimedResult, stream=sys.stdout).run(suite)
    except KeyboardInterrupt:
        for case in classes:
            case.doClassCleanups()  # ends its cluster, which unittest does not after this
        raise
    failed = [test for test, _ in result.failures + result.errors] + result.unexpectedSuccesses
    counts = {"passed": result.passed, "skipped": len(result.skipped), "failed": sorted({name_of(test) for test in failed})}
    counts["causes"] = [[name_of(test), trace[:CAUSE_LENGTH]] for test, trace in result.failures + result.errors]
    with open(report, "w", encoding="utf-8") as file:
        json.dump(counts, file)
    return 0 if result.wasSuccessful() else 1


def groups_of(names):
    """File -> unittest names in it, in a fixed order."""
    files = sorted(os.path.basename(path)[:-3] for path in glob.glob(os.path.join(HERE, "test_*.py")))
    if not names:
        return {file: [file] for file in files}
    groups = {}
    for name in names:
        full = name if name.startswith("test_") else "test_" + name
        groups.setdefault(full.split(".")[0], []).append(full)
    unknown = [file for file in groups if file not in files]
    if unknown:
        sys.exit(f"no such file: {', '.join(unknown)}; there are: {', '.join(files)}")
    return groups


class Child:
    """One file under way. Its output waits in a file until it has ended."""

    def __init__(self, file, names, directory):
        self.file, self.names, self.report = file, names, os.path.join(directory, file + ".json")
        self.output = open(os.path.join(directory, file + ".out"), "w+", encoding="utf-8", errors="replace")
        argv = [sys.executable, os.path.abspath(__file__), "--report", self.report, *names]
        self.began = time.monotonic()
        self.process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=self.output, stderr=subprocess.STDOUT, cwd=HERE)

    def finish(self):
        """Prints what it said and returns its counts."""
        self.output.seek(0)
        print(f"== {self.file} ({time.monotonic() - self.began:.0f} s)", self.output.read().rstrip(), sep="\n", flush=True)
        self.output.close()
        try:
            with open(self.report, encoding="utf-8") as file:
                return json.load(file)
        except (OSError, ValueError):  # it did not live to say
            return {"passed": 0, "skipped": 0, "failed": self.names}


def weight(file):
    return 3 if file in BUSY else 1


def run_all(groups, jobs, directory):
    """How many passed and were skipped, and the names of what failed."""
    total = {"passed": 0, "skipped": 0, "failed": [], "causes": []}
    # The busy ones first, then the long ones, so that no long file is left to run alone at the end.
    waiting = sorted(groups.items(), key=lambda group: (-weight(group[0]), -os.path.getsize(f"{HERE}/{group[0]}.py")))
    under_way = []
    try:
        while waiting or under_way:
            for group in list(waiting):
                if not under_way or sum(weight(child.file) for child in under_way) + weight(group[0]) <= jobs:
                    waiting.remove(group)
                    under_way.append(Child(*group, directory))
            for child in [c for c in under_way if c.process.poll() is not None]:
                under_way.remove(child)
                for key, value in child.finish().items():
                    total[key] += value
            time.sleep(0.1)
    finally:
        for child in under_way:
            child.process.send_signal(signal.SIGTERM)  # it ends its clusters
            child.process.wait(60)
    return total


def second_tries():
    """The tests of second-tries.txt. Each line there has the name of one test that exists, a colon, and the reason."""
    with open(os.path.join(HERE, "second-tries.txt"), encoding="utf-8") as file:
        rows = [line.partition(":") for line in file if line.strip() and not line.startswith("#")]
    for name, _, reason in rows:
        found = unittest.defaultTestLoader.loadTestsFromName(name)
        if not reason.strip() or [test.id() for test in found] != [name]:
            sys.exit(f"second-tries.txt: {name.strip()} is not one test with a reason")
    return {name for name, _, _ in rows}


def try_again(total, allowed, directory):
    """Runs those of `allowed` that failed once more, a test at a time."""
    names = [name for name in total["failed"] if name in allowed]
    total["failed"] = [name for name in total["failed"] if name not in allowed]
    for name in names:
        second = run_all({name.split(".")[0]: [name]}, 1, directory)
        total["passed"] += second["passed"]
        total["failed"] += second["failed"]
        if not second["failed"]:
            print(f"== {name} failed beside others and passed alone")


def main():
    parser = argparse.ArgumentParser(description="end-to-end tests")
    parser.add_argument("names", nargs="*", help="files, classes or tests; all without")
    parser.add_argument("--jobs", type=int, default=5, help="files at a time")
    parser.add_argument("--strict", action="store_true", help="no second try for what failed")
    parser.add_argument("--report", help=argparse.SUPPRESS)
    options = parser.parse_args()
    # A plain kill must clean up as Ctrl-C does.
    signal.signal(signal.SIGTERM, lambda *_: (_ for _ in ()).throw(KeyboardInterrupt()))
    if options.report:
        sys.exit(run_one(options.names, options.report))
    began, allowed = time.monotonic(), set() if options.strict else second_tries()
    with tempfile.TemporaryDirectory(prefix="hs-e2e-") as directory:
        total = run_all(groups_of(options.names), options.jobs, directory)
        try_again(total, allowed, directory)
    bad, skipped = len(total["failed"]), total["skipped"]
    for name, trace in total["causes"]:
        if name in total["failed"]:
            print(f"== {name} failed", trace, sep="\n")
    print("-" * 70)
    print(f"Ran {total['passed'] + bad + skipped} tests in {time.monotonic() - began:.3f}s\n")
    notes = [f"{key}={count}" for key, count in (("failures", bad), ("skipped", skipped)) if count]
    print(("FAILED" if bad else "OK") + (f" ({', '.join(notes)})" if notes else ""), *total["failed"])
    print(f"{total['passed']} passed, {bad} failed")
    sys.exit(1 if bad else 0)


if __name__ == "__main__":
    main()
