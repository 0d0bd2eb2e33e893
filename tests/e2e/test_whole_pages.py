"""A deploy breaks no page whose files are named by their version. Chromium is the judge."""

import json
import os
import subprocess
import unittest

from hashed_site import HashedSite, curl
from support import HERE, PATIENCE, PATIENT, long_only
from test_dashboard import CHROMIUM, READY, setUpModule  # noqa: F401


class Rollouts(HashedSite):
    SIZE, FIRST, EXTRA = 3, "127.79.1.1", PATIENT

    def roll_out(self, replicas, times, route="{path: /}"):
        def deploy(version):
            self.cluster.deploy(self.site(f"x-http: {route}\ndeploy: {{replicas: {replicas}}}", f"v{version}"))
        deploy(0)
        urls = [f"http://{node.door}/" for node in self.cluster.nodes[:2]]
        with subprocess.Popen(["node", os.path.join(HERE, "hashed_pages.mjs"), CHROMIUM, *urls], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as browser:
            self.assertEqual(browser.stdout.readline(), "ready\n")
            for version in range(1, times + 1):
                deploy(version)
            seen = json.loads(browser.communicate(timeout=2 * PATIENCE)[0])
        print(f"{times} rollouts of {replicas}: {len(seen['broken'])} of {seen['pages']} pages were broken")
        self.assertEqual((seen["broken"], seen["versions"]), ([], times + 1))

    def serving(self):
        return {row["replica"] for row in self.cluster.healthy("web")}

    @unittest.skipUnless(READY, "needs chromium")
    def test_no_page_breaks(self):
        self.roll_out(3, 1)

    @long_only
    def test_no_page_breaks_in_20_rollouts_of_one_replica(self):
        self.roll_out(1, 20)

    @long_only
    def test_no_page_breaks_in_20_rollouts_of_three_replicas(self):
        self.roll_out(3, 20)

    def test_each_door_finds_the_files_of_both_versions_and_a_version_without_pages_is_reported(self):
        route = "x-http: {path: /}\ndeploy: {replicas: 2}"
        self.cluster.deploy(self.site(route, "old"))
        load = self.load(self.cluster.nodes[0], rate=30).start()
        self.addCleanup(load.stop)
        self.cluster.wait(lambda: any(row.get("completions_s", 0) > 0 for row in self.cluster.cli("top", parse=True)["services"]),
                          PATIENCE, "the site has visitors")
        old = self.serving()
        self.cluster.cli("deploy", "--no-wait", "-f", self.site(route, "new", "BROKEN: 1"))
        self.cluster.wait(lambda: self.serving() - old, PATIENCE, "a new replica serves")
        for node in self.cluster.nodes:
            self.assertEqual([curl(node, "/app-old.js").status for _ in range(12)], [200] * 12)
            self.assertEqual(curl(node, "/app-none.js").status, 404)
        self.cluster.wait(lambda: "version.worse" in self.cluster.cli("events"), 3 * PATIENCE, "it is reported", every=0.5)

    def test_files_that_no_version_has_are_not_held_against_the_new_one_and_keep_their_timeout(self):
        route = "x-http: {path: /, timeout: 1s}\ndeploy: {replicas: 4}"
        self.cluster.deploy(self.site(route, "old"))
        node, late, old = self.cluster.nodes[0], set(), self.serving()
        with subprocess.Popen([self.cluster.binary, "deploy", "-f", self.site(route, "new"), "--data", node.data],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as deploy:
            while deploy.poll() is None:
                self.assertEqual([curl(node, path).status for path in ("/", "/tile.png")], [200, 404])
                if not late and self.serving() - old:
                    late.add(curl(node, "/slow.csv").status)
            self.assertEqual((deploy.returncode, late), (0, {504}), deploy.stdout.read() + self.cluster.cli("events"))
