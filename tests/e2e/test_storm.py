"""Visitors who load a page and its assets, at five times the capacity: whole visits are served, by a route and by a port."""

import contextlib
import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import binary_path
from load import Load
from support import HERE, PATIENCE, ClusterCase, get, long_only

CAPACITY = 20  # pages a second
CALM, STORM, AFTER = 4, 7, 4  # seconds
STACK = """
name: shop
services:
  web:
    x-process: {{command: [python3, -S, {program}]}}
    environment: {{VERSION: "{version}"}}
    stop_grace_period: 1s
    {entrance}
"""
WITH_DATABASE = """
name: shop
services:
  {app}:
    x-process: {{command: [python3, -S, {program}]}}
    environment: {{DATABASE: {socket}}}
    x-http: {{path: /}}
    depends_on: [db]
    deploy: {{placement: {{constraints: [node.hostname == {first.name}]}}}}
  db:
    x-process: {{command: [python3, -S, {program}]}}
    environment: {{DATABASE: {socket}, IS_DATABASE: "1"}}
    deploy: {{placement: {{constraints: [node.hostname == {second.name}]}}}}
"""
PROGRAM = os.path.join(HERE, "apps", "holder", "holder.py")


class Storm(ClusterCase):
    SIZE, FIRST = 2, "127.76.50.1"

    def deploy(self, entrance, version=1):
        self.cluster.deploy(self.write_compose(STACK.format(program=PROGRAM, entrance=entrance, version=version)))
        self.wait_healthy("web", 1)

    def visitors(self, doors, *words):
        program = os.path.join(os.path.dirname(binary_path()), "storm_load")
        assets = [word for number in range(5) for word in ("--asset", f"/files/{number}.css:1")]
        return self.enterContext(subprocess.Popen(
            [program, "--doors", ",".join(doors), "--from", "127.76.52.1", "--addresses", "200", "--page", "/page", *assets,
             "--patience", "3", *words], stdout=subprocess.PIPE, text=True))

    @staticmethod
    def seconds_of(visitors):
        return [json.loads(line) for line in visitors.communicate(timeout=PATIENCE)[0].splitlines()]

    def assert_survives(self, doors, *words):
        seconds = self.seconds_of(self.visitors(doors, *words, f"4:{CALM}", f"{5 * CAPACITY}:{STORM}", f"4:{AFTER}"))
        during, after = seconds[CALM + 3:CALM + STORM], seconds[CALM + STORM + 2:]
        self.assertGreater(sum(second["served"] for second in during), 0.7 * CAPACITY * len(during), seconds)
        self.assertEqual(sum(second["first_try"] for second in after), sum(second["arrived"] for second in after), seconds)

    def routed_doors(self):
        self.deploy("x-http: {path: /}")
        for node in self.cluster.nodes:
            self.wait_door(node)
        return [node.door for node in self.cluster.nodes]

    def published_door(self):
        self.deploy("ports: ['7650']")
        door = self.cluster.nodes[0].door.rpartition(":")[0] + ":7650"
        self.cluster.wait(lambda: get(door, "/slow")[0] == 200, PATIENCE, "the port answers")
        return door

    def test_whole_visits_are_served_by_a_route(self):
        self.assert_survives(self.routed_doors(), "--connections", "3")

    def test_a_published_port_is_protected_and_passes_bytes_unchanged_in_calm(self):
        self.deploy("ports: ['7650']")
        doors = [node.door.rpartition(":")[0] + ":7650" for node in self.cluster.nodes]

        def head(door):
            return subprocess.run(["curl", "-si", "-m", "5", f"http://{door}/held"], capture_output=True).stdout
        for door in doors:
            self.cluster.wait(lambda: b"\r\nContent-Length: 1\r\n" in head(door), PATIENCE, "the app's own spelling")
        self.assert_survives(doors)

    def test_a_published_port_holds_no_request_back_in_calm(self):
        """The port waits up to 1 s for a connection's first bytes. /slow takes less than that."""
        door = self.published_door()
        for path in ("/slow", "/files/1.css", "/slow?" + "x" * 600):
            seconds = []
            for _ in range(3):
                began = time.monotonic()
                self.assertEqual(get(door, path)[0], 200)
                seconds.append(time.monotonic() - began)
            self.assertLess(min(seconds), 1, path)

    def assert_serves_bursts(self, door, path):
        with ThreadPoolExecutor(40) as clients:
            for _ in range(3):
                self.assertEqual(list(clients.map(lambda _: get(door, path)[0], range(40))), [200] * 40)

    @long_only
    def test_bursts_for_a_known_slow_page_that_the_app_can_serve_are_not_refused(self):
        door = self.published_door()
        self.assertEqual(get(door, "/wait")[0], 200)
        self.assert_serves_bursts(door, "/wait")

    @long_only
    def test_bursts_for_a_new_slow_page_that_the_app_can_serve_are_not_refused(self):
        self.assert_serves_bursts(self.published_door(), "/wait/new")

    @long_only
    def test_a_page_that_has_become_slower_is_not_refused_below_capacity_behind_a_port(self):
        door = self.published_door()
        paths = ["/cache/600", *["/query"] * 100, "/cache/0", *["/query"] * 3]
        self.assertEqual({get(door, path)[0] for path in paths}, {200})
        with Load(f"http://{door}/query", rate=20, timeout=10) as load:
            time.sleep(15)
            self.assert_none_failed(load.stop(), least=200)

    def assert_serves_a_slowdown(self, door):
        self.assertEqual(get(door, "/cache/8")[0], 200)
        with Load(f"http://{door}/query", rate=30, timeout=10) as load:
            time.sleep(20)
            self.assert_none_failed(load.stop(), least=500)

    @long_only
    def test_steady_traffic_is_not_refused_when_its_page_becomes_slower_by_a_route(self):
        self.assert_serves_a_slowdown(self.routed_doors()[0])

    @long_only
    def test_steady_traffic_is_not_refused_when_its_page_becomes_slower_behind_a_port(self):
        self.assert_serves_a_slowdown(self.published_door())

    def test_a_new_page_whose_requests_share_a_processor_is_no_long_poll(self):
        doors = self.routed_doors()
        for _ in range(4):
            self.assertEqual(get(doors[0], "/compute")[0], 200)
        seconds = self.seconds_of(self.visitors(doors, "--page", "/compute/viral", "--patience", "5", "50:12"))
        self.assertGreater(sum(second["served"] for second in seconds[6:12]), 0.5 * 6 / 0.3, seconds)

    def deploy_with_database(self, app):
        """Returns the door of the app's box, and the database's socket. A box remembers storms by the name `app`."""
        first, second = self.cluster.nodes
        socket = os.path.join(self.cluster.directory, "db.sock")
        stack = WITH_DATABASE.format(app=app, program=PROGRAM, socket=socket, first=first, second=second)
        self.cluster.deploy(self.write_compose(stack))
        self.wait_healthy(app, 1)
        self.wait_door(first)
        return first.door, socket

    def test_new_pages_that_share_the_processor_of_a_database_on_another_box_are_no_long_polls(self):
        door, _ = self.deploy_with_database("reports")
        for _ in range(4):
            self.assertEqual(get(door, "/report")[0], 200)
        seconds = self.seconds_of(self.visitors([door], "--page", "/report/viral", "--patience", "5", "50:14"))
        self.assertGreater(sum(second["served"] for second in seconds[7:14]), 0.5 * 7 / 0.3, seconds)

    @long_only
    def test_a_database_with_other_work_costs_an_app_with_room_no_request(self):
        door, socket = self.deploy_with_database("forum")
        job = self.enterContext(subprocess.Popen(["curl", "-s", "--unix-socket", socket, "http://db/compute?[1-150]"],
                                                 stdout=subprocess.DEVNULL))
        self.addCleanup(job.kill)
        with Load(f"http://{door}/other", rate=5, timeout=10) as pages:
            time.sleep(12)
            with Load(f"http://{door}/wait/new", rate=20, timeout=10) as slow:
                time.sleep(15)
                self.assert_none_failed(slow.stop(), least=200)
            self.assert_none_failed(pages.stop(), least=100)
        self.assertIsNone(job.poll())

    def test_an_endpoint_that_hangs_keeps_no_healthy_page_out(self):
        doors = self.routed_doors()
        self.assertEqual(get(doors[0], "/cache/6")[0], 200)
        self.visitors(doors, "--page", "/api", "--patience", "15", "5:26")
        seconds = self.seconds_of(self.visitors(doors, "--page", "/other", "--patience", "5", "4:26"))
        served, arrived = (sum(second[key] for second in seconds) for key in ("first_try", "arrived"))
        self.assertGreater(served, 0.95 * arrived, seconds)

    @long_only
    def test_a_storm_under_the_path_of_long_polls_has_the_limit(self):
        doors = self.routed_doors()
        for _ in range(4):
            self.assertEqual(get(doors[0], "/compute")[0], 200)
        self.visitors(doors, "--listeners", "10", "--page", "/poll", "--patience", "60", "0:1", "0:44")
        storm = self.visitors(doors, "--page", "/poll", "--header", "X-Compute: 1", "--patience", "5", "0:15", "20:30")
        time.sleep(30)
        seconds = self.seconds_of(storm)
        self.assertGreater(sum(second["served"] for second in seconds[27:45]), 0.5 * 18 / 0.3, seconds)

    @long_only
    def test_a_crowd_of_polls_under_the_path_of_a_page_keeps_nobody_out(self):
        doors = self.routed_doors()
        visitors = self.visitors(doors, "--page", "/feed", "8:40")
        time.sleep(15)
        polls = self.visitors(doors, "--listeners", "200", "--page", "/feed", "--header", "X-Poll: 1", "--patience", "30",
                              "0:2", "0:23")
        after = self.seconds_of(visitors)[25:40] + self.seconds_of(polls)[10:25]
        self.assertGreater(sum(second["served"] for second in after), 150, after)
        self.assertEqual(sum(second["refused"] for second in after), 0, after)

    @long_only
    def test_new_long_polls_that_are_often_answered_early_get_places(self):
        door = self.routed_doors()[0]
        visitors = self.visitors([door], "--page", "/work", "5:60")
        time.sleep(8)
        began, refused_at = time.monotonic(), []

        def poll(_):
            while time.monotonic() < began + 50:
                with contextlib.suppress(TimeoutError):
                    if get(door, "/chat", timeout=25)[0] != 200:
                        refused_at.append(round(time.monotonic() - began))
                        time.sleep(1)
        with ThreadPoolExecutor(160) as clients:
            list(clients.map(poll, range(160)))
        self.assertLess(max(refused_at, default=0), 35)
        after = self.seconds_of(visitors)[43:]
        self.assertEqual(*(sum(second[key] for second in after) for key in ("first_try", "arrived")), after)

    @long_only
    def test_a_crowd_in_calm_does_not_spoil_the_storm_behind_a_port(self):
        doors = [self.published_door(), self.cluster.nodes[1].door.rpartition(":")[0] + ":7650"]
        for door in doors * 3:
            self.cluster.wait(lambda: get(door, "/compute")[0] == 200, PATIENCE, "the port answers")  # noqa: B023
        with ThreadPoolExecutor(6) as clients:
            self.assertEqual(list(clients.map(lambda door: get(door, "/compute")[0], doors * 3)), [200] * 6)
        seconds = self.seconds_of(self.visitors(doors, "--page", "/compute", "20:25"))
        self.assertGreater(sum(second["served"] for second in seconds[10:25]), 0.7 * 15 / 0.3, seconds)

    def test_a_flooding_address_is_refused_before_other_visitors(self):
        doors = self.routed_doors()
        ordinary = self.visitors(doors, f"{CAPACITY // 2}:{CALM + STORM}")
        flood = self.visitors(doors, "--from", "127.76.53.1", "--addresses", "1", f"0:{CALM}", f"{10 * CAPACITY}:{STORM}")
        during = self.seconds_of(ordinary)[CALM + 3:]
        self.assertGreater(sum(second["refused"] for second in self.seconds_of(flood)), 5 * CAPACITY * STORM)
        self.assertGreater(sum(second["first_try"] for second in during), 0.85 * sum(second["arrived"] for second in during))

    @long_only
    def test_a_storm_for_a_missing_file_that_the_app_renders_keeps_no_page_out(self):
        doors = self.routed_doors()
        ordinary = self.visitors(doors, "--patience", "5", "4:36")
        self.visitors(doors, "--from", "127.76.53.1", "--page", "/files/404.css", "0:12", f"{5 * CAPACITY}:16")
        seconds = self.seconds_of(ordinary)
        self.assertGreater(sum(second["served"] for second in seconds[18:28]), 0, seconds)
        self.assertEqual(*(sum(second[key] for second in seconds[31:]) for key in ("first_try", "arrived")), seconds)

    @long_only
    def test_a_storm_for_a_file_that_the_app_always_renders_keeps_no_page_out(self):
        doors = self.routed_doors()
        ordinary = self.visitors(doors, "--patience", "5", "4:36")
        self.visitors(doors, "--from", "127.76.53.1", "--page", "/thumbs/1.jpg", "4:12", f"{5 * CAPACITY}:24")
        seconds = self.seconds_of(ordinary)
        self.assertGreater(sum(second["served"] for second in seconds[20:35]), 0, seconds)

    @long_only
    def test_some_seconds_of_quick_answers_do_not_end_the_protection(self):
        doors = self.routed_doors()
        for upset in ("fail", "cache"):
            with self.subTest(upset):
                visitors = self.visitors(doors, "4:12", f"{5 * CAPACITY}:30")
                time.sleep(17)
                self.cluster.wait(lambda: get(doors[0], f"/{upset}/5")[0] == 200, PATIENCE, "the app is upset")
                seconds = self.seconds_of(visitors)
                self.assertGreater(sum(second["served"] for second in seconds[29:42]), 0.7 * CAPACITY * 13, seconds)

    @long_only
    def test_a_box_that_never_had_the_replica_knows_its_long_polls(self):
        """Unknown long polls are let in after 1.5 s, and known ones at once."""
        first, second = self.cluster.nodes
        entrance = "x-http: {{path: /}}\n    deploy: {{placement: {{constraints: [node.hostname == {}]}}}}"
        polls = ("--listeners", "100", "--page", "/poll", "--patience", "60", "0:1")
        self.deploy(entrance.format(first.name))
        self.wait_door(first)
        self.seconds_of(self.visitors([first.door], *polls, "0:20"))
        self.deploy(entrance.format(second.name), version=2)
        self.wait_door(second)
        self.visitors([second.door], *polls, "0:3")
        waits, end = [], time.monotonic() + 2.5
        while (began := time.monotonic()) < end:
            held = get(second.door, "/held/poll")[2]
            waits.append(time.monotonic() - began)
        self.assertEqual(held, b"100")
        self.assertLess(max(waits), 0.9)
