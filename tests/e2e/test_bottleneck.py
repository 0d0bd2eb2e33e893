"""A storm on an autoscaled service whose replicas share a database, on real processes."""

import os
import pathlib
import shutil
import time
import unittest

from support import ClusterCase, HERE, get, long_only

SECONDS = 180  # for a verdict or a retry, which take 10 s to a minute


class Bottleneck(ClusterCase):
    SIZE, FIRST = 2, "127.76.41.1"

    def deploy(self, database):
        path = self.write_compose(f"""
            name: test
            services:
              web:
                x-process: {{bundle: querier, command: [python3, -S, -E, -u, querier.py]}}
                environment: {{DATABASE: "{database}"}}
                x-scale: {{min: 1, max: 8}}
                x-http: {{path: /}}
                x-health: {{http: /healthz, interval: 500ms, timeout: 5s}}
        """)
        shutil.copytree(os.path.join(HERE, "apps", "querier"), os.path.join(os.path.dirname(path), "querier"))
        self.cluster.deploy(path)

    def scale_events(self, kind):
        return [event["cause"] for event in self.events("web") if event["kind"] == "scale." + kind]

    @long_only
    def test_replicas_that_do_not_help_go_and_return_when_the_database_has_grown(self):
        database = pathlib.Path(self.cluster.directory, "database")
        database.mkdir()
        (database / "0").touch()
        self.deploy(database)
        door = self.cluster.nodes[0]
        self.wait_door(door)
        for _ in range(20):
            self.assertEqual(get(door.door)[0], 200)
            time.sleep(0.25)
        with self.load(door, rate=120) as load:
            self.cluster.wait(lambda: self.scale_events("futile"), SECONDS, "the verdict", every=1)
            self.assertTrue(self.scale_events("up"), "more replicas were tried")
            self.cluster.wait(lambda: len(self.cluster.replicas("web")) <= 4, SECONDS, "the replicas go", every=1)
            for node in self.cluster.nodes:
                why = node.cli("why", "web", parse=True)
                self.assertRegex(why["cause"], r"^more replicas do not help web.* outside the cluster")
                self.assertIn("scaling-futile", [condition["type"] for condition in why["conditions"]])
            for number in range(1, 200):
                (database / str(number)).touch()
            self.cluster.wait(lambda: len(self.cluster.healthy("web")) >= 6, SECONDS, "the replicas return", every=1)
            self.assertTrue(self.scale_events("resumed"))
            self.assertNotIn("do not help", door.cli("why", "web", parse=True)["cause"])
            load.stop()


if __name__ == "__main__":
    unittest.main()
