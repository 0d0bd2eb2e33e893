"""Which failed requests count: not those of a stopped service, but those of one path. The judges are clients and a webhook."""

import contextlib
import http.client
import itertools

import test_failing
from support import PATIENCE, get, long_only, settle


@long_only
class Stopped(test_failing.FailingCase):
    SIZE, FIRST = 1, "127.154.1.1"

    def test_visitors_of_a_stopped_service_raise_no_alert_after_its_start(self):
        alerts = self.subscribe()
        self.deploy(self.service("web", True), self.service("each", True, more="deploy: {mode: global}"))
        self.cluster.cli("stop", "test")
        for _ in range(45):
            self.assertEqual([self.ask("web"), self.ask("each")], [503, 503])
            settle(2)
        self.cluster.cli("start", "test")
        settle(20)  # The controller looks for alerts every 5 s.
        self.assertEqual(alerts(), [])
        self.assertNotIn("service.failing", self.cluster.cli("events"))
        self.assertEqual([self.ask("web"), self.ask("each")], [200, 200])


@long_only
class OnePath(test_failing.FailingCase):
    SIZE, FIRST = 3, "127.154.1.11"

    def test_a_path_that_always_fails_is_reported_until_it_works(self):
        self.deploy(self.service("web", True, mood="fails orders"))
        for node in self.cluster.nodes:
            self.wait_door(node, host="web.test")
        numbers = itertools.count()

        def visit():
            number = next(numbers)
            with contextlib.suppress(OSError, http.client.HTTPException):
                get(self.cluster.nodes[number % 3].door, "/" if number % 8 else f"/orders/{number}?key=x", "web.test")

        def reported():
            return [(row["what"].partition(":")[0], len(row["nodes"]))
                    for row in self.cluster.status()["trouble"] if row.get("code") == "path-fails"]

        self.every(0.1, visit)
        self.cluster.wait(lambda: reported() == [("requests to /orders/{id} of web keep failing", 3)], 130 + PATIENCE,
                          "all doors report the path", every=1)
        (self.moods / "web").write_text("")
        self.cluster.wait(lambda: not reported(), 50 + PATIENCE, "the trouble ends", every=1)
        kinds = [line.split()[3] for line in self.cluster.cli("events").splitlines() if "keep failing" in line]
        self.assertEqual(kinds, ["node.trouble"] * 3 + ["alert.raised"])
