"""Backups of a service whose numbered replicas each have a volume. The replicas' own files judge."""

import concurrent.futures
import os

import test_folders
from support import LONG, PATIENCE, PATIENT, long_only, run

REGISTRY = "127.63.172.200:5000"
# Notes the machine's uptime when it begins to serve and when it stops.
SCRIPT = ('note() { cut -d" " -f1 /proc/uptime >>/data/$$1; }; trap "note stops; exit" TERM; sleep 1; note starts; '
          'touch /dev/shm/up; httpd -f -p 80 & wait')
NUMBERS = (1, 2, 3)


class NumberedBackups(test_folders.FolderCase):
    SIZE, FIRST, IMAGES_AT = 3, "127.63.172.1", REGISTRY
    EXTRA = (*test_folders.FolderCase.EXTRA, *PATIENT, "--allow-host-paths")

    def deploy(self, copies: str) -> None:
        self.send(f"  ring: {{image: '{REGISTRY}/busybox:1', command: [sh, -c, '{SCRIPT}'], volumes: ['own:/data'],\n"
                  "    healthcheck: {test: 'test -e /dev/shm/up', interval: 500ms, start_period: 60s, start_interval: 500ms},\n"
                  "    deploy: {replicas: 3}}\n"
                  f"volumes: {{own: {{name: '{self.stack}-{{{{.Task.Slot}}}}', x-copies: {{{copies}}}}}}}\n",
                  "deploy", "--no-wait")

    def backups(self, number: int) -> list[str]:
        return [row["name"] for row in self.cluster.cli("backup", "ls", f"{self.stack}-{number}", parse=True)]

    def back_up(self, number: int) -> None:
        self.cluster.cli("backup", "now", f"{self.stack}-{number}", "--yes", timeout=300)

    def await_first_backups(self) -> None:
        for number in NUMBERS:
            self.cluster.wait(lambda n=number: self.backups(n), 6 * PATIENCE, f"a backup of number {number}", every=0.5)

    def assert_stops_are_apart(self, count: int) -> None:
        stops = []
        for number in NUMBERS:
            self.wait_healthy(f"ring-{number}", 1)
            began, ended = (self.sh(f"ring-{number}", f"cat /data/{name}").split() for name in ("stops", "starts"))
            stops += zip(map(float, began), map(float, ended[1:]))
        stops.sort()
        self.assertGreaterEqual(len(stops), count)
        for former, following in zip(stops, stops[1:]):
            self.assertLessEqual(former[1], following[0], f"two numbers were down at once: {stops}")

    def test_plan_and_deploy_warn_of_a_shared_volume_and_of_another_first_slot(self) -> None:
        for first, warning in ((1, f"all write to the volume {self.stack}_all"), (0, f"no longer mounts {self.stack}-2")):
            with open(self.at("slots.yaml"), "w", encoding="utf-8") as file:
                file.write(f"name: {self.stack}\nservices:\n"
                           f"  pair: {{image: '{REGISTRY}/busybox:1', command: sleep 1000, stop_grace_period: 0s,\n"
                           f"    x-first-slot: {first}, volumes: ['own:/data', 'all:/all'], deploy: {{replicas: 2}}}}\n"
                           f"volumes: {{all: {{}}, own: {{name: '{self.stack}-{{{{.Task.Slot}}}}'}}}}\n")
            for code, words in ((2, ["plan"]), (0, ["deploy", "--no-wait"])):
                done = run(self.cluster, "--data", self.cluster.any_node().data, *words, "-f", file.name)
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertIn(warning, done.stdout + done.stderr)

    def test_one_number_stops_at_a_time(self) -> None:
        self.deploy("every: 1h")
        self.await_first_backups()
        self.assert_stops_are_apart(3)

    @long_only
    def test_requests_take_turns_and_a_lost_box_only_delays_them(self) -> None:
        self.deploy("every: 1h")
        self.await_first_backups()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(self.back_up, NUMBERS))
        self.assert_stops_are_apart(6)
        self.sh("ring-2", "touch /data/late")
        self.anew("ring-2", "backup", "restore", f"{self.stack}-2", "--yes")
        self.assertNotIn("late", self.sh("ring-2", "ls /data"))
        boxes = {self.cluster.healthy(f"ring-{number}")[0]["node"]: number for number in NUMBERS}
        self.assertEqual(len(boxes), 3)
        self.deploy("every: 1m")
        self.cluster.nodes[2].kill_box()
        self.back_up(boxes[self.cluster.nodes[0].name])

    def test_the_dump_of_a_number_is_listed_and_restored(self) -> None:
        os.mkdir(self.at("outside"))
        self.deploy("every: 1h, test: never, by: [sh, -c, 'cat /data/row || echo 0'], back: [sh, -c, 'cat >/data/row'], "
                    f"to: {self.at('outside')}")
        for number in NUMBERS:
            self.wait_healthy(f"ring-{number}", 1, 3 * PATIENCE)
        self.sh("ring-2", "echo 1 >/data/row")
        self.back_up(2)
        for number in (1, 2):
            self.sh(f"ring-{number}", "echo 2 >/data/row")
        self.assertIn("ring-2 has read", self.cluster.cli("backup", "restore", f"{self.stack}-2", "--yes", timeout=300))
        self.wait_healthy("ring-2", 1)
        self.assertEqual([self.sh(f"ring-{number}", "cat /data/row") for number in (1, 2)], ["2\n", "1\n"])
        self.assertTrue(any(name.startswith(self.at("outside")) for name in self.backups(2)))
        if LONG:
            self.assertEqual(self.cluster.cli("backup", "test", f"{self.stack}-2", timeout=300, parse=True)["result"], "passed")
