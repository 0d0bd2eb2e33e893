"""A lone box whose calendar is a day ahead for a moment. The judge is the file that the runs write."""

import os
import tempfile
import unittest

from cluster import Cluster
from skew import Clocks
from support import PATIENCE, run

STACK = """
name: test
services:
  report:
    x-process: {{command: [sh, -c, "echo run >> {runs}"]}}
    x-cron: "@every 2s"
  web:
    x-process: {{command: [sh, -c, "{web}"]}}
    environment: {{VERSION: "{version}"}}
"""
SERVES = "exec busybox httpd -f -p $$HOST:$$PORT"


class WrongCalendar(unittest.TestCase):
    def test_schedules_and_deploys_go_on_when_it_is_right_again(self):
        with Cluster(1, first="127.32.5.1") as cluster, tempfile.NamedTemporaryFile(prefix="hs-runs-") as runs:
            os.chmod(runs.name, 0o666)
            clocks, node = Clocks(cluster.directory), cluster.nodes[0]
            node.env = clocks.env("box")
            cluster.start()

            def deploy(version, web=SERVES):
                path = os.path.join(cluster.directory, "compose.yaml")
                with open(path, "w", encoding="utf-8") as file:
                    file.write(STACK.format(runs=runs.name, web=web, version=version))
                return run(cluster, "deploy", "-f", path, "--data", node.data, timeout=2 * PATIENCE)

            def wait_for_runs(when):
                before = os.path.getsize(runs.name)
                cluster.wait(lambda: os.path.getsize(runs.name) >= before + 2 * len("run\n"), PATIENCE, f"two runs {when}")

            clocks.set("box", 86400)
            self.assertEqual(deploy(1).returncode, 0)
            wait_for_runs("tomorrow")
            clocks.set("box", 0)
            wait_for_runs("today")
            self.assertEqual(deploy(2).returncode, 0)
            failed = deploy(3, web="exit 3")
            self.assertEqual(failed.returncode, 1, failed.stdout + failed.stderr)
            node.kill_agent()
            node.start()
            wait_for_runs("under the next agent")
