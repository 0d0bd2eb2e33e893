"""`logs --requests` and `why` list the requests that failed or were slow. The client's own account is the judge."""

import http.client
import json
import os
import pathlib
import re
import socket
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster
from released import V0_4
from support import HERE, PATIENCE, PATIENT, get, long_only, run
from test_disk import small_disk
from test_logs import Follower

COMPOSE = """\
name: shop
services:
  web:
    x-process: {{bundle: {app}, command: [python3, outcomes.py]}}
    x-outliers: off
    x-http:
      - {{host: shop.test}}
      - {{host: office.test, from: [203.0.113.0/24]}}
      - {{host: hasty.test, timeout: 1s}}
    deploy: {{replicas: 2, placement: {{constraints: [node.hostname == {box}]}}}}
"""


def send(node, target: bytes, host: bytes = b"shop.test", more: bytes = b"Connection: close", patience=PATIENCE) -> bytes:
    """Returns the answer, as far as it came within `patience`."""
    ip, _, port = node.door.rpartition(":")
    answer = b""
    with socket.create_connection((ip, int(port)), PATIENCE) as client:
        client.sendall(b"GET %s HTTP/1.1\r\nHost: %s\r\n%s\r\n\r\n" % (target, host, more))
        client.settimeout(patience)
        try:
            while piece := client.recv(4096):
                answer += piece
        except (TimeoutError, ConnectionResetError):
            pass
    return answer


class RequestsCase(unittest.TestCase):
    def deploy(self, cluster: Cluster) -> None:
        self.cluster = cluster.start()
        cluster.wait_members(len(cluster.nodes), PATIENCE)
        path = os.path.join(cluster.directory, "compose.yaml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(COMPOSE.format(app=os.path.join(HERE, "apps", "outcomes"), box=cluster.nodes[0].name))
        cluster.deploy(path)
        for node in cluster.nodes:
            cluster.wait(lambda: get(node.door, "/200", "shop.test")[0] == 200, PATIENCE, "the door serves")

    def logs(self, *words: str):
        return run(self.cluster, "logs", "--requests", *words, "--data", self.cluster.nodes[0].data)

    def rows(self, text: str, *words: str) -> list[dict]:
        return [json.loads(line) for line in self.logs("web", "--json", "--grep", text, *words).stdout.splitlines()]

    def wait_rows(self, text: str, count: int = 1) -> list[dict]:
        self.cluster.wait(lambda: len(self.rows(text)) == count, PATIENCE, f"{count} of '{text}' are listed")
        return self.rows(text)

    def accounted(self) -> int:
        done = self.logs("web", "-n", "all")
        return len(done.stdout.splitlines()) + sum(map(int, re.findall(r"left out: about (\d+)", done.stderr)))


class Requests(RequestsCase):
    def test_failed_and_slow_requests_of_all_doors_are_kept(self) -> None:
        with Cluster(2, first="127.37.65.1", extra=PATIENT) as cluster:
            self.deploy(cluster)
            self.check_outcomes()
            self.check_failures()
            self.check_why_and_roles()
            self.check_restart()

    def check_outcomes(self) -> None:
        for node in self.cluster.nodes:
            self.assertIn(b" 404 ", send(node, b"/404"))
            self.assertIn(b" 403 ", send(node, b"/private", b"office.test"))
        asked = [(b"/slow",), (b"/events",), (b"/hang", b"hasty.test"),
                 (b"/socket", b"shop.test", b"Connection: upgrade\r\nUpgrade: chat")]
        with ThreadPoolExecutor(8) as pool:
            answers = [pool.submit(send, node, *words) for node in self.cluster.nodes for words in asked]
        self.assertEqual([answer.result()[9:12] for answer in answers], [b"200", b"200", b"504", b"101"] * 2)
        for path, status, outcome, least_ms in (("/private", 403, "refused", 0), ("/slow", 200, "slow", 1000),
                                                ("/hang", 504, "timeout", 900)):
            for row in self.wait_rows(path, 2):
                self.assertEqual((row["status"], row["outcome"]), (status, outcome), row)
                self.assertGreaterEqual(row["duration_ms"], least_ms)
        self.assertEqual(self.rows("/events") + self.rows("/socket"), [])
        self.assertEqual([row for row in self.rows("/404") if row["duration_ms"] < 999], [])

    def check_failures(self) -> None:
        follower = Follower(self, [self.cluster.binary, "logs", "--requests", "-f", "shop", "--data", self.cluster.nodes[0].data])
        follower.wait("/slow")
        names = {row["address"].rpartition(":")[2]: row["replica"] for row in self.cluster.replicas("web")}
        expected = []
        for node in self.cluster.nodes * 2:
            answer = send(node, b"/500/cart?password=hunter2").decode()
            self.assertNotIn("homeostat", answer.lower())
            expected.append(["GET", "shop.test", "/500/cart", 500, names[answer.split()[-1]], node.name])
        self.assertCountEqual([[row[key] for key in ("method", "host", "path", "status", "replica", "door")]
                               for row in self.wait_rows("/cart", 4)], expected)
        self.assertEqual(len(self.rows("/cart", "-n", "3")), 3)
        send(self.cluster.nodes[1], b"/500/%41" + b"a" * 3000)
        follower.wait("aaa... 500")
        self.assertNotIn("hunter2", "".join(follower.seen))
        self.assertNotIn("/cart", self.cluster.cli("logs", "web"))
        self.assertIn("--grep", self.logs(expected[0][4]).stderr)

    def check_why_and_roles(self) -> None:
        node = self.cluster.nodes[0]
        self.assertIn("4 x GET shop.test/500/cart 500 failed", node.cli("why", "web", "--at", "0s"))
        paths = node.cli("why", "web", parse=True)["requests"]["paths"]
        self.assertNotIn(paths[2]["path"], ("/slow", "/private"), "one failure comes before two of these")
        for role, may in ((["read"], False), (["deploy"], True), (["deploy", "--stack", "other"], False)):
            token = node.cli("token", "create", "--api", "--role", *role).strip()
            env = {"HOMEOSTAT_ADDR": node.address, "HOMEOSTAT_TOKEN": token}
            why = run(self.cluster, "why", "web", env=env)
            self.assertEqual((why.returncode, "/cart" in why.stdout), (0, may), (role, why))
            self.assertEqual("/cart" in run(self.cluster, "logs", "--requests", "web", env=env).stdout, may, role)

    def check_restart(self) -> None:
        second = self.cluster.nodes[1]
        second.kill_agent()
        done = self.logs("web", "--grep", "/cart")
        self.assertEqual(len(done.stdout.splitlines()), 2)
        self.assertIn(f"{second.name} does not answer", done.stderr)
        second.start()
        self.wait_rows("/cart", 4)
        send(second, b"/private", b"office.test")
        self.wait_rows("/private", 3)


class Departures(RequestsCase):
    def test_a_client_that_leaves_is_logged_and_one_that_half_closes_is_served(self) -> None:
        with Cluster(1, first="127.76.10.1", extra=PATIENT) as cluster:
            self.deploy(cluster)
            node = cluster.nodes[0]
            ip, _, port = node.door.rpartition(":")

            def half_close(_: int) -> bytes:
                with socket.create_connection((ip, int(port)), PATIENCE) as hasty:
                    hasty.sendall(b"GET /200 HTTP/1.1\r\nHost: shop.test\r\n\r\n")
                    hasty.shutdown(socket.SHUT_WR)
                    return hasty.recv(4096)[:12]
            with ThreadPoolExecutor(3) as clients:  # A busy door reads a request together with its end.
                self.assertEqual(set(clients.map(half_close, range(300))), {b"HTTP/1.1 200"})
            with socket.create_connection((ip, int(port)), PATIENCE, ("127.76.10.99", 0)) as client:
                client.sendall(b"GET /late/stays HTTP/1.1\r\nHost: shop.test\r\n\r\n")
                client.shutdown(socket.SHUT_WR)

                def leave() -> bool:  # The door samples its sockets, so a busy box may miss a client.
                    send(node, b"/late/leaves", patience=1)
                    return any((row["outcome"], row["status"]) == ("abandoned", None) for row in self.rows("/leaves"))
                cluster.wait(leave, PATIENCE, "a request is logged as abandoned")
                self.assertIn(b" 200 ", client.recv(4096))
            self.assertNotIn("abandoned", [row["outcome"] for row in self.wait_rows("/stays")])
            stored = [path.read_bytes() for path in pathlib.Path(node.data, "requests").rglob("*") if path.is_file()]
            self.assertIn(b"/stays", b"".join(stored))
            self.assertNotIn(b"127.76.10.99", b"".join(stored))


@long_only
class Limits(RequestsCase):
    def test_a_flood_is_counted_and_a_rare_failure_among_many_requests_is_kept(self) -> None:
        with Cluster(1, first="127.37.65.11") as cluster:
            self.deploy(cluster)
            connection = http.client.HTTPConnection(cluster.nodes[0].door, timeout=PATIENCE)
            self.addCleanup(connection.close)
            before = self.accounted()
            for path in (["/200"] * 500 + ["/500/rare"]) * 20 + ["/500/flood"] * 5000:
                connection.request("GET", path, headers={"Host": "shop.test"})
                connection.getresponse().read()
            cluster.wait(lambda: abs(self.accounted() - before - 5020) < 10, PATIENCE, "all are listed or counted", every=0.5)
            self.assertGreater(len(self.rows("/rare")), 14, "a busy agent loses only some lines")
            self.assertLess(len(self.rows("/flood")), 2500)

    def test_a_full_disk_gets_no_requests_and_their_number_is_told_later(self) -> None:
        with Cluster(1, first="127.37.65.21") as cluster, small_disk(cluster.nodes[0], "100m"):
            self.deploy(cluster)
            node, before = cluster.nodes[0], self.accounted()
            disk = os.statvfs(node.data)
            with open(os.path.join(node.data, "filler"), "wb") as filler:
                os.posix_fallocate(filler.fileno(), 0, disk.f_bavail * disk.f_frsize - 200_000)
            for _ in range(3):
                self.assertIn(b" 500 ", send(node, b"/500/full"))
            send(node, b"/events")
            os.unlink(filler.name)
            cluster.wait(lambda: self.accounted() == before + 3, PATIENCE, "they are counted")
            self.assertEqual(self.rows("/full"), [])

    def test_a_box_of_a_released_version_is_named(self) -> None:
        with Cluster(2, first="127.37.65.31") as cluster:
            new, old = cluster.nodes
            old.binary = V0_4.program(os.path.join(cluster.directory, "released"))
            self.deploy(cluster)
            for node in cluster.nodes:
                self.assertIn(b" 500 ", send(node, b"/500/mixed"))
            self.assertEqual(self.wait_rows("/mixed")[0]["door"], new.name)
            self.assertIn(f"{old.name} runs version 0.4.0, which has no access log", self.logs("web").stderr)
            self.assertEqual(run(cluster, "logs", "--requests", "web", "--data", old.data).returncode, 1)
            self.assertEqual(run(cluster, "why", "web", "--data", old.data).returncode, 0)
