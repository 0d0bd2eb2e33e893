"""What people with a token may do: roles, changes that name their author, and streams that end with their token."""

import os
import subprocess
import unittest

from cluster import Cluster
from support import ClusterCase, PATIENCE, run


class Rights(ClusterCase):
    SIZE, FIRST = 2, "127.2.52.1"

    def make(self, role):
        """(id, environment of a person with a new token of that role)."""
        node = self.cluster.nodes[0]
        before = {row["id"] for row in node.cli("token", "ls", parse=True)}
        token = node.cli("token", "create", "--api", "--role", role).strip()
        made = next(row for row in node.cli("token", "ls", parse=True) if row["id"] not in before)
        self.assertEqual((made["use"], made["role"]), ("api", role))
        env = {"HOMEOSTAT_ADDR": self.cluster.nodes[1].address, "HOMEOSTAT_TOKEN": token}
        self.cluster.wait(lambda: run(self.cluster, "ls", env=env).returncode == 0, PATIENCE, "the other box knows it")
        return made["id"], env

    def assert_refused(self, env, *words):
        done = run(self.cluster, *words, env=env)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("has the role", done.stderr)

    def test_each_role_does_its_part_and_no_more(self):
        self.deploy_echo(replicas=1, version="careful-7")
        self.wait_healthy("echo", 1)
        _, reader = self.make("read")
        for words in (["ps"], ["status"], ["events"], ["why", "echo"]):
            self.assertIn(run(self.cluster, *words, env=reader).returncode, (0, 2), words)
        self.assertNotIn("careful-7", run(self.cluster, "inspect", "echo", env=reader).stdout)
        for words in (["scale", "echo=2"], ["logs", "echo"], ["rm", "test"], ["token", "ls"]):
            self.assert_refused(reader, *words)

        name, deployer = self.make("deploy")
        self.assertIn("careful-7", run(self.cluster, "inspect", "echo", env=deployer).stdout)
        self.assertEqual(run(self.cluster, "logs", "echo", env=deployer).returncode, 0)
        self.assertEqual(run(self.cluster, "scale", "echo=2", env=deployer).returncode, 0)
        self.wait_healthy("echo", 2)
        causes = self.cluster.wait(lambda: [e["cause"] for e in self.events() if e["kind"] == "intent.scale"], PATIENCE,
                                   "the other box has heard of it")
        self.assertEqual(causes[-1:], [f"asked for 2 replicas, by token {name}"])
        for words in (["token", "create"], ["exec", "echo", "true"], ["drain", "127.2.52.2"], ["leave"]):
            self.assert_refused(deployer, *words)

    def test_roles_hold_for_objects_and_jobs(self):
        _, reader = self.make("read")
        _, deployer = self.make("deploy")
        done = lambda env, *words: run(self.cluster, *words, env=env)  # noqa: E731
        self.cluster.wait(lambda: done(deployer, "data", "put", "/etc/hostname", "--to", "etc").returncode == 0, PATIENCE,
                          "the box's data program knows the token")
        self.assertEqual(done(deployer, "run", "--over", "etc/*", "--to", "size", "--", "wc", "-c").returncode, 0)
        self.assertEqual(done(reader, "data", "get", "size/hostname", "-").returncode, 0)
        self.assertEqual(done(reader, "jobs").returncode, 0)
        for words in (["data", "put", "/etc/hostname"], ["data", "rm", "size/hostname"], ["run", "--", "true"]):
            self.assert_refused(reader, *words)
        self.assert_refused(deployer, "data", "key", "create")

    def test_what_a_token_opened_ends_with_it(self):
        self.deploy_echo(replicas=1)
        self.wait_healthy("echo", 1)
        name, deployer = self.make("deploy")
        follower = subprocess.Popen([self.cluster.binary, "events", "-f"], env=deployer, cwd="/", text=True,
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        try:
            self.assertTrue(follower.stdout.readline())
            self.cluster.nodes[0].cli("token", "revoke", name)
            _, errors = follower.communicate(timeout=PATIENCE)
            self.assertNotEqual(follower.returncode, 0)
            self.assertIn("not known here", errors)
        finally:
            follower.kill()
            follower.wait()


class JoinTokens(ClusterCase):
    """Where the token that lets boxes in can be seen, and where not."""

    SIZE, FIRST = 2, "127.2.52.11"

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(cls.SIZE, first=cls.FIRST, extra=cls.EXTRA)
        cls.addClassCleanup(cls.cluster.close)
        first = cls.cluster.nodes[0].start()
        cls.cluster.wait(first.answers, PATIENCE, "the first node answers")
        cls.cluster.token = cls.cluster.wait(lambda: first.cli("token", "show").strip(), PATIENCE, "there is a token")

    def test_it_stands_in_no_journal_and_no_command_line_and_can_be_forgotten(self):
        first, second = self.cluster.nodes
        self.cluster.wait(lambda: "homeostat token show" in first.log(1000), PATIENCE, "the log says how to get it")
        self.assertNotIn("hs1.", first.log(1000))
        path = os.path.join(self.cluster.directory, "token")
        with open(path, "w", encoding="utf-8") as file:
            file.write(self.cluster.token + "\n")
        second.start(extra=["--join-file", path])
        self.cluster.wait_members(2, PATIENCE)
        self.assertIn("hs1.", second.cli("token", "show"))
        second.cli("token", "forget")
        self.assertIn("forget", run(self.cluster, "token", "show", "--data", second.data).stderr)
        self.assertIn("hs1.", first.cli("token", "show"))
        os.remove(path)
        second.stop_agent()
        second.start(extra=["--join-file", path])  # as its service does
        self.cluster.wait_members(2, PATIENCE)


if __name__ == "__main__":
    unittest.main()
