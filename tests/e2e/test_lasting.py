"""Connections that last are no work: all are let in, pages are served beside them, and an overload is still shed."""

import collections
import concurrent.futures
import os
import resource
import selectors
import socket
import time

from support import HERE, LONG, PATIENCE, ClusterCase, get, long_only, settle

STACK = """
name: chat
services:
  app:
    x-process: {{command: [python3, -S, {program}]}}
    environment: {{VERSION: "{version}"}}
    x-http: {{path: /}}
    stop_grace_period: 1s
    {more}
"""
UPGRADE = {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13",
           "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA=="}
REQUESTS = {
    "socket": ("GET", UPGRADE),
    "events": ("GET", {"Accept": "text/event-stream"}),
    "download": ("GET", {}),
    "poll": ("GET", {}),
    "upload": ("POST", {"Content-Length": "1000000"}),
}


class Lasting(ClusterCase):
    SIZE, FIRST = 2, "127.32.10.1"

    def setUp(self):
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.clients = []
        self.addCleanup(self.hang_up)

    def deploy(self, version=1, more=""):
        program = os.path.join(HERE, "apps", "holder", "holder.py")
        self.cluster.deploy(self.write_compose(STACK.format(program=program, version=version, more=more)))
        self.cluster.wait(lambda: self.cluster.healthy("app"), PATIENCE, "a replica")
        for node in self.cluster.nodes:
            self.wait_door(node)

    def calm(self):
        """A few pages bring the limit down to its least."""
        for _ in range(80):
            self.page()
            time.sleep(0.06)

    def page(self, number=0, kind=""):
        status, _, body = get(self.cluster.nodes[number % self.SIZE].door, "/held" + kind)
        self.assertEqual(status, 200, f"a page beside {len(self.clients)} connections")
        return int(body)

    def send(self, kind, count, host="chat.test"):
        """Through both doors at once."""
        method, headers = REQUESTS[kind]
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        for number in range(count):
            ip, _, port = self.cluster.nodes[number % self.SIZE].door.rpartition(":")
            self.clients.append(socket.create_connection((ip, int(port)), PATIENCE))
            self.clients[-1].sendall(f"{method} /{kind} HTTP/1.1\r\nHost: {host}\r\n{lines}\r\n".encode())

    def connect(self, kind, count, host="chat.test"):
        """The app says how many it has."""
        before = self.page(0, f"/{kind}")
        self.send(kind, count, host)
        end = time.monotonic() + PATIENCE
        while min(self.page(0, f"/{kind}"), self.page(1, f"/{kind}")) < before + count and time.monotonic() < end:
            time.sleep(0.05)
        self.assertEqual(self.page(0, f"/{kind}"), before + count, f"{kind}: {self.statuses()}")

    def statuses(self):
        """What the clients have heard."""
        with selectors.DefaultSelector() as selector:
            for client in self.clients:
                selector.register(client, selectors.EVENT_READ)
            return collections.Counter(key.fileobj.recv(12, socket.MSG_PEEK) for key, _ in selector.select(0))

    def hang_up(self):
        while self.clients:
            self.clients.pop().close()

    def test_all_are_let_in_and_come_back_at_once_after_a_deploy(self):
        self.deploy()
        self.calm()
        for kind in REQUESTS:
            self.connect(kind, 300 if LONG or kind in ("socket", "poll") else 100)
        self.connect("events", 100, host="app.internal")
        for number in range(40):
            self.assertEqual(self.page(number), len(self.clients))
            time.sleep(0.06)
        self.deploy(version=2)
        self.wait_healthy("app", 1)
        self.hang_up()
        self.connect("socket", 300)

    def test_an_overload_is_shed_beside_them_whatever_its_headers_say(self):
        self.deploy()
        self.calm()
        self.connect("socket", 300)
        self.calm()
        door, end = self.cluster.nodes[0].door, time.monotonic() + PATIENCE
        refusals = []

        def client(_):
            while len(refusals) < 50 and time.monotonic() < end:
                if get(door, "/work", headers={**UPGRADE, "Accept": "text/event-stream"}, timeout=PATIENCE)[0] == 503:
                    refusals.append(1)
                    time.sleep(0.1)
        with concurrent.futures.ThreadPoolExecutor(200) as clients:
            list(clients.map(client, range(200)))
        self.assertGreaterEqual(len(refusals), 50)
        self.cluster.wait(lambda: get(door, "/held/socket")[2] == b"300", PATIENCE, "no web socket was cut")

    @long_only
    def test_they_get_replicas_only_where_the_file_asks_for_that(self):
        self.deploy(more="x-scale: {min: 1, max: 3}")
        self.send("socket", 40)
        settle(8)
        self.assertEqual(self.statuses(), {b"HTTP/1.1 101": 40})
        self.assertEqual(len(self.cluster.replicas("app")), 1)
        self.hang_up()
        self.deploy(more="x-scale: {min: 1, max: 3, target: {in-flight: 20}}")
        self.send("socket", 40)
        self.cluster.wait(lambda: len(self.cluster.healthy("app")) > 1, PATIENCE, "more replicas")
