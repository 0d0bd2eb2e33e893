"""One run of storm_load, and the figures that its rows give. storm_load/tally.h explains the keys of a row."""

import json
import os
import subprocess
from typing import Any

from cluster import binary_path

FAILURES = ("refused", "broken", "wrong", "gave_up")
NORMAL_SECONDS = 3  # a run must end with so many, or it has not recovered
SLOWER_MS = 1000  # than in calm: a backlog that is still served in time is not normal yet

Phases = list[tuple[float, int]]  # visitors a second, and seconds


def generator_path() -> str:
    return os.path.join(os.path.dirname(binary_path()), "storm_load")


class Crowd:
    def __init__(self, name: str, words: list[str], phases: Phases) -> None:
        self.name, self.seconds = name, sum(seconds for _, seconds in phases)
        self.rows: list[dict[str, Any]] = []
        self.complaint = ""  # of a generator that fell behind
        # Real visitors do not wait for the site's CPU.
        self.process = subprocess.Popen(["chrt", "--rr", "1", generator_path(), *words, *(f"{r}:{s}" for r, s in phases)],
                                        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def finish(self) -> None:
        output, complaint = self.process.communicate(timeout=self.seconds + 120)
        if not output or self.process.returncode not in (0, 1):
            raise RuntimeError(f"the load generator ended with {self.process.returncode}: {complaint}")
        self.rows, self.complaint = [json.loads(line) for line in output.splitlines()], complaint.strip()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def total(self, key: str, seconds: range | None = None) -> int:
        return sum(row[key] for row in self.rows if seconds is None or row["second"] in seconds)

    def failures(self, seconds: range | None = None) -> dict[str, int]:
        return {key: self.total(key, seconds) for key in FAILURES}

    def normal_after(self, calm: range, end: int) -> int | None:
        """Seconds from `end` until each new visitor is served at the first try, and about as fast as in `calm`."""
        limit_ms = SLOWER_MS + max(row["slowest_ms"] for row in self.rows if row["second"] in calm)
        normal_from = max((row["second"] + 1 for row in self.rows[end:]
                           if row["first_try"] < row["arrived"] or row["slowest_ms"] > limit_ms), default=end)
        observed = normal_from + NORMAL_SECONDS <= self.seconds and self.total("arrived", range(normal_from, self.seconds))
        return normal_from - end if observed else None

    def as_text(self) -> str:
        lines = [list(self.rows[0]), *(list(row.values()) for row in self.rows)]
        return "\n".join([f"{self.name}:", *(" ".join(f"{item:>{len(key) + 1}}" for key, item in zip(lines[0], line))
                                             for line in lines)])
