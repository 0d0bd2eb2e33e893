"""What is alive and hurts in a chaos run: replicas of `web` that fail or are slow, and versions of `api` that answer 500.

Their health checks pass. Each sickness has a service of its own, so the client can tell by path and answer which one hurt it.
"""

import collections
import pathlib
import time

SLOW_S = (0.4, 0.6)  # what an answer of a slow replica takes
# Of the requests for `web` while one of its three replicas is sick. Unhealed, a third fails. Trials of the replica hurt some.
HURT_SHARE_MAX = 0.1
FAILED_BY_VERSION_MAX = 50


class Sickness:
    def __init__(self, directory, timeline):
        self.folder, self.timeline = pathlib.Path(directory, "sickness"), timeline
        self.folder.mkdir()
        self.spans = []  # [from, to, kind]; `to` is None while it lasts
        self.bad_versions = 0

    def lasts(self):
        return bool(self.spans) and self.spans[-1][1] is None

    def infect(self, replica, kind):
        """`kind`: fails or slow. Returns what heals it."""
        self.timeline.add("inject", f"{replica} is sick: {kind}")
        span = [time.monotonic(), None, kind]
        self.spans.append(span)
        (self.folder / replica).write_text(kind, encoding="ascii")

        def heal():
            self.timeline.add("heal", f"{replica} is well")
            (self.folder / replica).unlink()
            span[1] = time.monotonic()
        return heal

    def _kind_at(self, due, took=0.0):
        return next((kind for began, ended, kind in self.spans if began <= due + took and due <= ended), None)

    def cause_of(self, due, took, reason, path):
        """The sickness that made a request fail, or None."""
        if reason != "status 500":
            return None
        if path == "/api" and self.bad_versions:
            return "version"
        return "replica" if path == "/web" and self._kind_at(due, took) == "fails" else None

    def rows(self, results, paths):
        """The lines of the table, and whether their targets hold. `results`: of the loads, which ask for `paths` in turn."""
        hurt, sent = collections.Counter(), 0.0
        for result in results:
            hurt.update(self.cause_of(*failure) for failure in result["failures"])
            hurt["replica"] += sum(path == "/web" and SLOW_S[0] <= took < SLOW_S[1] and self._kind_at(due) == "slow"
                                   for due, took, path in result["slow"])
            sent += sum(bucket["sent"] for bucket in result["buckets"] if self._kind_at(bucket["t"])) / len(paths)
        good = hurt["replica"] <= HURT_SHARE_MAX * sent and hurt["version"] <= FAILED_BY_VERSION_MAX * self.bad_versions
        return [("hurt by sick replicas", f"{hurt['replica']} of {sent:.0f} requests, while {len(self.spans)} were sick"),
                ("failed by bad versions", f"{hurt['version']} requests, by {self.bad_versions} versions")], good
