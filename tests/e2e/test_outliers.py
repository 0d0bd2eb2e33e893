"""Replicas that pass their health check and answer badly are ejected and replaced. The judge is a client at one door."""

import concurrent.futures
import http.client
import itertools
import os
import pathlib
import shutil
import tempfile
import threading
import time
import unittest

from support import ClusterCase, HERE, PATIENCE, get, long_only, metric, settle


class Client:
    """40 requests a second, whatever the answers take. `answers` has (sent at, status, replica, seconds)."""

    def __init__(self, door, paths=("/",), headers=None, timeout=10):
        self.door, self.headers, self.timeout, self.answers = door, headers or {}, timeout, []
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run, args=(paths,))
        self.thread.start()

    def run(self, paths):
        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            for path in itertools.cycle(paths):
                if self.ended.wait(0.025):
                    return
                pool.submit(self.ask, path)

    def ask(self, path):
        sent, connection = time.monotonic(), http.client.HTTPConnection(self.door, timeout=self.timeout)
        try:
            connection.request("GET", path, headers=self.headers)
            answer = connection.getresponse()
            status, replica = answer.status, answer.getheader("X-Replica")
        except (OSError, http.client.HTTPException):
            status, replica = 0, None
        connection.close()
        self.answers.append((sent, status, replica, time.monotonic() - sent))

    def stop(self):
        self.ended.set()
        self.thread.join()

    def is_served_without(self, replica):
        """The last 60 answers were good, and came from others."""
        last = self.answers[-60:]
        return len(last) == 60 and all(status == 200 and by != replica for _, status, by, _ in last)


class OutlierCase(ClusterCase):
    def setUp(self):
        self.sickness = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs-sick-")))
        self.sickness.chmod(0o755)
        self.began_ms = time.time() * 1000

    def service(self, name="web", replicas=3, more="x-http: {path: /}", environment=""):
        return f"""
  {name}:
    x-process: {{bundle: ailing, command: [python3, -S, -E, ailing.py]}}
    environment: {{SICKNESS: {self.sickness}{environment}}}
    deploy: {{replicas: {replicas}}}
    x-health: {{http: /healthz, interval: 500ms, timeout: 5s}}
    {more}
"""

    def deploy(self, *services):
        path = self.compose(*(services or [self.service()]))
        shutil.copytree(os.path.join(HERE, "apps", "ailing"), os.path.join(os.path.dirname(path), "ailing"))
        self.cluster.deploy(path)
        self.wait_healthy("web", 3)
        self.wait_door(self.cluster.nodes[0])

    def client(self, **options):
        client = Client(self.cluster.nodes[0].door, **options)
        self.addCleanup(client.stop)
        self.cluster.wait(lambda: len(client.answers) >= 100, PATIENCE, "the client is served")
        return client

    def sicken(self, name, sickness):
        (self.sickness / name).write_text(sickness)
        return time.monotonic()

    def told(self, kind):
        return [event for event in self.events() if event["kind"] == kind and event["at_ms"] >= self.began_ms]

    def last_replica(self):
        return max(self.cluster.replicas("web"), key=lambda row: row["node"])

    def wait_ejected(self, client, replica, since):
        self.cluster.wait(lambda: self.told("replica.ejected"), PATIENCE, "it is ejected")
        ejected = self.told("replica.ejected")[0]
        self.assertEqual(ejected["subject"], replica, ejected)
        print(f"\nafter {ejected['at_ms'] / 1000 - time.time() + time.monotonic() - since:.2f} s: {ejected['cause']}")
        self.cluster.wait(lambda: client.is_served_without(replica), PATIENCE, "the others serve")

    def wait_replaced(self, replica, seconds=2 * PATIENCE):
        self.cluster.wait(lambda: replica not in self.pids("web"), seconds, f"{replica} is replaced")
        self.wait_healthy("web", 3)


class ThreeBoxes(OutlierCase):
    FIRST = "127.60.1.1"

    def test_a_replica_that_fails_is_ejected_tried_again_and_replaced(self):
        self.deploy()
        client, before, sick = self.client(), self.pids("web"), self.last_replica()["replica"]
        self.wait_ejected(client, sick, self.sicken(sick, "fails"))
        node = self.cluster.nodes[0]
        self.assertRegex(node.cli("why", "web"), rf"^{sick} on .* ejected.*: \d+ of \d+ requests failed, against \d+ of \d+")
        self.assertRegex(node.cli("status"), f"(?m)^sick .*: {sick}")
        self.assertEqual(metric(node, "homeostat_outlier_replicas"), 1)
        self.wait_replaced(sick)
        del before[sick]
        self.assertLessEqual(before.items(), self.pids("web").items(), "the others run on")
        self.assertGreaterEqual(len(self.told("replica.on-trial")), 2)
        self.cluster.wait(lambda: len({by for _, status, by, _ in client.answers[-30:] if status == 200}) == 3, PATIENCE,
                          "three replicas serve")
        print(sum(status != 200 for _, status, _, _ in client.answers), "requests failed")

    def test_when_the_database_is_away_nothing_is_ejected_and_why_names_it(self):
        self.deploy(self.service(more="x-http: {path: /}\n    depends_on: [db]", environment=", DATABASE: db.internal"),
                    self.service("db", 1, more=""))
        self.client()
        before = self.pids("web")
        self.cluster.cli("scale", "db=0")
        for node in self.cluster.nodes:
            self.cluster.wait(lambda node=node: "the likely cause is db" in node.cli("why", "web"), PATIENCE, "why names db")
        print("\n" + self.cluster.cli("why", "web").splitlines()[0])
        self.assertEqual(self.told("replica.ejected"), [])
        self.assertEqual(self.pids("web"), before)

    def test_a_replica_that_gets_the_slow_pages_by_its_turn_stays(self):
        self.deploy()
        door = self.cluster.nodes[0].door
        self.client().stop()
        self.cluster.wait(lambda: len({get(door, "/report")[1]["x-replica"] for _ in range(3)}) == 3, PATIENCE,
                          "the replicas take turns")
        answers = [get(door, path) for path in ("/report", "/", "/") * 16]
        self.assertEqual(self.told("replica.ejected"), [])
        self.assertEqual({answer[0] for answer in answers}, {200})

    @long_only
    def test_a_box_whose_replicas_fall_sick_twice_is_left(self):
        self.deploy()
        client, box = self.client(), self.last_replica()["node"]
        self.sicken(box, "fails")
        self.cluster.wait(lambda: box not in {row["node"] for row in self.cluster.replicas("web")}, 4 * PATIENCE, "it is left")
        self.assertEqual(len(self.told("plan.replace")), 2)
        self.cluster.wait(lambda: client.is_served_without(None), PATIENCE, "all requests are served")

    @long_only
    def test_a_replica_that_resets_or_is_slow_is_replaced_and_one_that_hangs_is_avoided(self):
        self.deploy()
        client = self.client(timeout=1)
        for sickness in ("resets", "slow"):
            settle(5)  # the successor shows that it is quick
            self.began_ms, sick = time.time() * 1000, self.last_replica()["replica"]
            self.wait_ejected(client, sick, self.sicken(sick, sickness))
            self.wait_replaced(sick, 4 * PATIENCE)
        sick = self.last_replica()["replica"]
        since = self.sicken(sick, "hangs")
        self.cluster.wait(lambda: any(sent > since and status == 0 for sent, status, _, _ in client.answers), PATIENCE,
                          "a request hangs")
        self.cluster.wait(lambda: client.is_served_without(sick), PATIENCE, "the others serve")

    @long_only
    def test_a_path_that_fails_everywhere_replaces_nobody(self):
        self.deploy()
        before = self.pids("web")
        client = self.client(paths=("/", "/", "/broken"))  # in step with the turns of three replicas
        settle(25)
        print("\n", [event["cause"] for event in self.told("replica.ejected") + self.told("replica.returned")])
        self.assertEqual(self.told("replica.on-trial"), [])
        self.assertEqual(self.pids("web"), before)
        self.assertLessEqual(set(before), {by for _, _, by, _ in client.answers[-200:]})

    @long_only
    def test_a_sticky_client_that_provokes_errors_ejects_nobody(self):
        self.deploy(self.service(more="x-http: {path: /, sticky: {cookie: stay}}"))
        cookies = set()

        def has_all_cookies():
            cookies.add(get(self.cluster.nodes[0].door, "/")[1]["set-cookie"].split(";")[0])
            return len(cookies) == 3
        self.cluster.wait(has_all_cookies, PATIENCE, "each replica has a client")
        for cookie in cookies:
            self.client(headers={"Cookie": cookie})
        provoker = self.client(paths=("/broken",), headers={"Cookie": min(cookies)})
        settle(10)
        self.assertEqual(len({by for _, _, by, _ in provoker.answers}), 1)
        self.assertEqual(self.told("replica.ejected"), [])


class OneBox(OutlierCase):
    SIZE, FIRST = 1, "127.60.2.1"

    @long_only
    def test_a_sticky_user_with_slow_reports_moves_nobody(self):
        self.deploy(self.service(more="x-http: {path: /, sticky: {cookie: stay}}"))
        cookies = set()

        def has_all_cookies():
            cookies.add(get(self.cluster.nodes[0].door, "/")[1]["set-cookie"].split(";")[0])
            return len(cookies) == 3
        self.cluster.wait(has_all_cookies, PATIENCE, "each replica has a user")
        users = [self.client(headers={"Cookie": cookie}) for cookie in cookies]
        users[0].stop()
        users.append(self.client(paths=("/report",), headers=users[0].headers))
        settle(10)
        self.assertEqual([len({by for _, _, by, _ in user.answers if by}) for user in users], [1] * 4)
        self.assertEqual(self.told("replica.ejected"), [])

    def test_a_slow_replica_is_ejected_until_the_key_turns_that_off(self):
        self.deploy()
        client, before, sick = self.client(), self.pids("web"), self.last_replica()["replica"]
        self.wait_ejected(client, sick, self.sicken(sick, "slow"))
        self.deploy(self.service(more="x-http: {path: /}\n    x-outliers: off"))
        self.assertIn("web is in the desired state", self.cluster.cli("why", "web"))
        self.cluster.wait(lambda: not client.is_served_without(sick), PATIENCE, "it gets requests again")
        self.assertEqual(self.pids("web"), before)


if __name__ == "__main__":
    unittest.main()
