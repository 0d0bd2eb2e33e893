"""Queued tasks of a job order a box of a pool, on real agents."""

import unittest

from pool_machines import PATIENCE, Site, needs_sshd
from support import long_only


@needs_sshd
@long_only
class QueuedTasks(unittest.TestCase):
    def test_they_order_a_box_that_runs_them_and_the_results_outlive_it(self):
        site = self.enterContext(Site(2, 1))

        def cli(*words):
            done = site.standing[0].run("/usr/local/lib/homeostat/homeostat", *words)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout

        site.follow(site.ordered)
        site.add_pool("--max", "1", "--idle", "3s")
        site.wait(lambda: site.calls("list"), "the program runs")
        self.assertEqual(site.ordered(), {})
        job = cli("run", "--detach", "--tasks", "20000", "--copies", "1", "--to", "out", "--",
                  "sh", "-c", "sleep 5; echo $TASK").strip()
        site.wait(site.serving, "a box has joined")
        self.assertIn("tasks of jobs", cli("why", "burst-1"))
        site.wait(lambda: "burst-1" in cli("jobs", "show", job), "it runs a task")
        site.wait(lambda: "out/" in cli("data", "ls"), "there are results")
        cli("jobs", "stop", job)
        results = set(cli("data", "ls", "out/").split())
        site.wait(lambda: not site.ordered(), "the machine is given back", 2 * PATIENCE)
        names = sorted(word for word in results if word.startswith("out/"))
        self.assertTrue(names)
        for name in names[-10:]:
            self.assertTrue(cli("data", "get", name, "-").strip().isdigit(), name)
