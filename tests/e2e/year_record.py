"""The record of a run of tests/e2e/year: what was done when, and where the product and a judge disagreed."""

import collections
import contextlib
import math
import threading
import time

SHOWN_MAX = 2  # disagreements of one judge in one step


class Record:
    """Several threads may use it."""

    def __init__(self, path):
        self.path, self.began = path, time.time()
        self.step = "start"
        self.disagreements = collections.defaultdict(list)  # by (step, judge)
        self.excuses = []  # [what may fail, from, until], by the calendar, as the database has it too
        self.lock = threading.Lock()

    def note(self, text, shown=False):
        line = f"{time.time() - self.began:7.1f}  {text}"
        with self.lock, open(self.path, "a", encoding="utf-8") as file:
            print(time.strftime("%H:%M:%S", time.gmtime()), line, file=file)
            if shown:
                print(line, flush=True)

    def begin(self, step):
        self.step = step
        self.note(step, shown=True)

    def disagree(self, judge, text):
        found = self.disagreements[self.step, judge]
        found.append(text)
        self.note(f"    BROKEN {judge}: {text}", shown=len(found) <= SHOWN_MAX)

    def expect(self, judge, holds, text):
        if not holds:
            self.disagree(judge, text)
        return holds

    def expect_soon(self, judge, objection, seconds):
        """Asks `objection` until it returns nothing. What it still returns after `seconds` is a disagreement."""
        until = time.monotonic() + seconds
        while (text := objection()) and time.monotonic() < until:
            time.sleep(0.3)
        return self.expect(judge, not text, f"after {seconds} s: {text}")

    @contextlib.contextmanager
    def excusing(self, *kinds):
        """While the test itself breaks something, these may fail: "requests", "sockets", "schedule"."""
        excuses = [[kind, time.time(), math.inf] for kind in kinds]
        self.excuses += excuses
        try:
            yield
        finally:
            for excuse in excuses:
                excuse[2] = time.time()

    def is_excused(self, kind, since, until):
        return any(what == kind and begin <= until and since <= end for what, begin, end in self.excuses)
