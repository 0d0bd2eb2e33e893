"""Single replicas without a health check fail their users. The judges are clients, a webhook and the replicas' process ids."""

import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import select
import shutil
import signal
import socket
import tempfile
import threading

import test_notify
from support import ClusterCase, HERE, PATIENCE, PATIENT, get, long_only, settle


class FailingCase(ClusterCase):
    EXTRA = (*ClusterCase.EXTRA, *PATIENT)

    def setUp(self):
        self.moods = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs-mood-")))
        self.moods.chmod(0o755)
        self.ports, self.ended = {}, threading.Event()
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(400))
        self.addCleanup(self.ended.set)

    def service(self, name, routed=False, mood="", more=""):
        (self.moods / name).write_text(mood)
        if not routed:
            self.ports[name] = 18600 + len(self.ports)
        reach = f"x-http: {{host: {name}.test}}" if routed else f'ports: ["{self.ports[name]}:80"]'
        return f"""
  {name}:
    x-process: {{bundle: moody, command: [python3, -S, -E, moody.py]}}
    environment: {{MOOD: {self.moods / name}}}
    healthcheck: {{disable: true}}
    stop_grace_period: 1s
    {reach}
    {more}
"""

    def deploy(self, *services, name="test"):
        path = self.compose(*services, name=name)
        shutil.copytree(os.path.join(HERE, "apps", "moody"), os.path.join(os.path.dirname(path), "moody"))
        self.cluster.deploy(path)

    def ask(self, name, path="/", timeout=3):
        address = f"{self.FIRST}:{self.ports[name]}" if name in self.ports else self.cluster.nodes[0].door
        with contextlib.suppress(OSError, http.client.HTTPException):
            return get(address, path, f"{name}.test", timeout=timeout)[0]
        return 0

    def send(self, name, message, stays=0, source=None):
        with socket.create_connection((self.FIRST, self.ports[name]), 5, source) as connection:
            connection.sendall(message)
            self.ended.wait(stays)

    def stay(self, name, path, after=0, uploads=False):
        """A client that never gives up, and asks again after each response."""
        door, _, port = self.cluster.nodes[0].door.rpartition(":")
        head = f"POST {path} HTTP/1.1\r\nHost: {name}.test\r\nContent-Length: {10**7 if uploads else 0}\r\n\r\n"
        self.ended.wait(after)
        while not self.ended.is_set():
            with socket.create_connection((door, self.ports.get(name, int(port))), 5) as connection:
                connection.sendall(head.encode())
                while not self.ended.wait(1) and not select.select([connection], [], [], 0)[0]:
                    connection.sendall(b"x" * 2000 if uploads else b"")

    def every(self, seconds, call, *arguments):
        def repeat():
            while not self.ended.wait(seconds):
                self.pool.submit(call, *arguments)
        self.pool.submit(repeat)

    def wait_served(self, name, seconds=PATIENCE):
        self.cluster.wait(lambda: self.ask(name) == 200, seconds, f"{name} answers")

    def why(self, name):
        return self.cluster.any_node().get(f"/v1/why/{name}")["cause"]

    def wait_why(self, name, text, seconds=PATIENCE):
        self.cluster.wait(lambda: text in self.why(name), seconds, f"why {name} says '{text}'")

    def subscribe(self):
        hook = test_notify.Hook((self.FIRST, 0))
        self.addCleanup(hook.close)
        self.cluster.cli("notify", "add", hook.url)
        return lambda: sorted(key for event, key in hook.events() if event == "begun")


class Ports(FailingCase):
    SIZE, FIRST = 1, "127.2.243.1"

    def test_failures_behind_a_published_port_are_seen_and_scans_are_not(self):
        self.deploy(*map(self.service, ("closes", "fails", "scanned")), self.service("sink", mood="listens"),
                    self.service("broken", mood="closes"))
        for name in ("closes", "fails", "scanned"):
            self.wait_served(name)
        self.every(0.1, self.send, "scanned", b"")
        self.every(0.1, self.send, "sink", b"hello")
        for name in ("closes", "fails"):
            (self.moods / name).write_text(name)
        for name in ("closes", "fails", "broken"):
            self.every(0.1, self.ask, name)
            self.wait_why(name, "answers with errors")
        for name in ("scanned", "sink"):
            self.wait_why(name, "is in the desired state")
        (self.moods / "closes").write_text("")
        self.wait_why("closes", "is in the desired state")


class Lasting(FailingCase):
    SIZE, FIRST = 2, "127.2.243.11"

    @long_only
    def test_each_cause_gets_one_alert_and_only_a_plain_hang_a_restart(self):
        alerts = self.subscribe()
        near, far = (f"deploy: {{placement: {{constraints: [node.hostname == {node.name}]}}}}" for node in self.cluster.nodes)
        self.deploy(self.service("route", True, more=near), self.service("far-route", True, more=far),
                    self.service("port", more=near), self.service("far-port", more=far),
                    self.service("rare", True), self.service("closer"), self.service("held", True),
                    self.service("db", more="volumes: ['rows:/rows']"), self.service("shop", True, more="depends_on: [db]"),
                    self.service("scanned"), self.service("polled", True), self.service("sink", mood="listens"),
                    self.service("inbox", mood="takes one message"), self.service("partly", True),
                    self.service("api-route", True), self.service("api-port"), "volumes: {rows: {}}\n")
        self.deploy("\n  worker: {command: [sh, -c, 'sleep 20; exit 1'], healthcheck: {disable: true}}\n", name="jobs")
        frozen, moods = ("route", "far-route", "port", "far-port"), {
            "rare": "fails", "closer": "closes", "held": "hangs", "db": "hangs", "shop": "hangs"}
        for name in (*frozen, *moods, "scanned", "partly", "polled"):
            self.wait_served(name)
        for name in (*frozen, *moods, "partly", "polled"):
            self.every(10 if name == "rare" else 2, self.ask, name)
        self.every(2, self.ask, "polled", "/poll", 25)
        settle(30)
        for name in ("api-route", "api-port"):  # These respond to the path /, but to none of their users.
            self.wait_served(name)
            self.every(3, self.ask, name, "/never")
        self.cluster.cli("hold", "held", "--for", "1h")
        spared = {name: self.pids(name) for name in (*moods, "scanned", "polled", "sink", "inbox", "api-route", "api-port")}
        for name in frozen:
            os.kill(self.cluster.replicas(name)[0]["pid"], signal.SIGSTOP)
        for name, mood in moods.items():
            (self.moods / name).write_text(mood)
        self.every(2, self.ask, "partly", "/never")
        for name, message, stays in (("scanned", b"", 0), ("scanned", b"", 9), ("sink", b"x", 9), ("inbox", b"x", 0)):
            self.every(1, self.send, name, message, stays)

        failing = (*frozen, "rare", "closer", "held", "db", "partly", "api-route", "api-port")
        expected = sorted(["service/worker", *(f"answers/{name}" for name in failing)])
        self.cluster.wait(lambda: len(alerts()) >= len(expected), 180, "all alerts are sent")
        for name in frozen:
            self.wait_served(name, 60)
        settle(30)
        self.assertEqual(alerts(), expected)
        for name, reason in (("held", "on hold"), ("db", "writes a volume"), ("shop", "likely cause is db"), ("rare", "fail")):
            self.assertIn(reason, self.why(name))
            self.assertRegex(self.cluster.cli("status"), f"losing .*{name}.*{reason}")
        self.assertEqual({name: self.pids(name) for name in spared}, spared)


class LookAlikes(FailingCase):
    SIZE, FIRST = 1, "127.2.243.31"

    @long_only
    def test_polls_uploads_and_scanners_raise_no_alert_and_quiet_hangs_do(self):
        alerts = self.subscribe()
        routed, ported = ("polls", "uploads", "few", "late", "early"), ("port-polls", "port-uploads", "port-few", "scanned")
        self.deploy(*(self.service(name, name in routed) for name in routed + ported))
        for name in (routed + ported) * 20:
            self.wait_served(name)
        before = {name: self.pids(name) for name in routed + ported}
        for name, mood in (("few", "hangs"), ("port-few", "hangs"), ("late", "is late")):
            (self.moods / name).write_text(mood)
        clients = []
        for prefix in ("", "port-"):
            clients += [self.pool.submit(self.stay, prefix + "few", "/") for _ in range(2)]
            clients += [self.pool.submit(self.stay, prefix + "polls", "/poll", 4 * i) for i in range(15)]
            clients += [self.pool.submit(self.stay, prefix + "uploads", "/upload", 8 * i, True) for i in range(20)]
        self.every(2, self.send, "scanned", b"\x16\x03\x01", 1, ("127.2.243.39", 0))
        for name, path in (("late", "/"), ("early", "/"), ("early", "/never")):
            self.every(3, self.ask, name, path)

        settle(200)  # The long polls end after 130 s, and begin again.
        self.cluster.wait(lambda: len(alerts()) >= 4, 60, "all alerts are sent")
        self.assertEqual(alerts(), [f"answers/{name}" for name in ("early", "few", "late", "port-few")])
        self.assertEqual([client.exception() for client in clients if client.done()], [])
        self.assertEqual({name: self.pids(name) for name in before}, before)


class SmallSites(FailingCase):
    SIZE, FIRST = 1, "127.76.11.1"

    @long_only
    def test_a_hang_late_answers_and_a_failing_replica_are_found_and_a_storm_restarts_nothing(self):
        checked = self.service("storm", mood="has one worker").replace(
            "healthcheck: {disable: true}", "x-health: {http: /, interval: 1s, timeout: 1s}")
        pair = self.service("pair", True, more="deploy: {replicas: 2}")
        self.deploy(self.service("only", True), self.service("late", True), pair, checked)
        for name in ("only", "late", "pair", "storm"):
            self.wait_served(name)
        self.wait_healthy("pair", 2)
        before = {name: self.pids(name) for name in ("only", "late", "storm")}
        sick = self.cluster.replicas("pair")[0]
        os.kill(self.cluster.replicas("only")[0]["pid"], signal.SIGSTOP)
        (self.moods / "late").write_text("takes 4 s")
        (self.moods / "pair").write_text(f"fails in process {sick['pid']}")
        self.every(1, self.ask, "only", "/", 1)
        self.every(1, self.ask, "late", "/", 1)
        self.every(2, self.ask, "pair")
        for _ in range(40):
            self.pool.submit(self.stay, "storm", "/")

        self.wait_why("only", "only hangs", 60)
        self.cluster.wait(lambda: "replica.ejected" in self.cluster.cli("events"), 60, "a replica is ejected")
        ejected = [line for line in self.cluster.cli("events").splitlines() if "replica.ejected" in line]
        self.assertEqual([line for line in ejected if sick["replica"] not in line], [])
        self.wait_served("only", 90)
        self.assertNotEqual(self.pids("only"), before.pop("only"))
        self.wait_why("late", "no response in time", 90)
        self.assertEqual({name: self.pids(name) for name in before}, before)
        self.assertNotIn("health checks in a row failed", self.cluster.cli("events"))


class Containers(FailingCase):
    SIZE, FIRST, IMAGES_AT = 1, "127.2.243.21", "127.2.243.29:5000"

    @long_only
    def test_a_frozen_container_is_found_by_its_port_or_its_name(self):
        alerts = self.subscribe()
        common = f"image: '{self.IMAGES_AT}/busybox:1', stop_grace_period: 1s, healthcheck: {{disable: true}}"
        serves = f"{common}, command: [sh, -c, 'mkdir -p /w; echo hi > /w/index.html; exec httpd -f -p 80 -h /w']"
        self.ports["outer"] = 18650
        self.deploy(f"""
  outer: {{{serves}, ports: ['18650:80']}}
  inner: {{{serves}}}
  caller: {{{common}, command: [sh, -c, 'while sleep 1; do timeout 3 wget -qO- http://inner/; done']}}
""")
        self.wait_served("outer")
        self.cluster.wait(lambda: "hi\n" in self.cluster.cli("logs", "caller"), PATIENCE, "the caller is served")
        self.every(2, self.ask, "outer")
        before = self.pids("inner")
        for name in ("outer", "inner"):
            os.kill(self.cluster.replicas(name)[0]["pid"], signal.SIGSTOP)
        self.cluster.wait(lambda: alerts() == ["answers/inner", "answers/outer"], 150, "both alerts are sent")
        self.wait_served("outer", 60)
        self.wait_why("inner", "is in the desired state", 60)
        self.assertNotEqual(self.pids("inner"), before)
