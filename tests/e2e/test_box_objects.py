"""Objects that only one box has: `nodes rm`, `leave`, and a box that stays dead until membership forgets it."""

import contextlib
import json
import os
import unittest

from cluster import Cluster, Node, UnixConnection
from data_boxes import wait_all_known
from skew import Clocks
from support import PATIENCE, PATIENT, run


class BoxObjects(unittest.TestCase):
    def begin(self, size, first):
        self.cluster = self.enterContext(Cluster(size, first=first, extra=PATIENT))
        self.clocks = Clocks(self.cluster.directory)
        for node in self.cluster.nodes:
            node.env = self.clocks.env("all")
        self.cluster.start()
        self.cluster.wait_members(size, PATIENCE)
        self.cluster.wait(lambda: all(self.hs(n, "data", "ls").returncode == 0 for n in self.cluster.nodes), PATIENCE, "lists")
        wait_all_known(self.cluster)

    def hs(self, node, *words):
        return run(self.cluster, words[0], "--data", node.data, *words[1:], timeout=2 * PATIENCE)

    def put(self, name, copies):
        """The boxes that have it, then the others."""
        path = os.path.join(self.cluster.directory, os.path.basename(name))
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"text of {name}")
        self.cluster.cli("data", "put", path, "--to", os.path.dirname(name), "--copies", str(copies))
        names = {row["node"] for row in self.cluster.cli("data", "stat", name, parse=True)["boxes"] if row["copy"]}
        return [n for n in self.cluster.nodes if n.name in names], [n for n in self.cluster.up_nodes() if n.name not in names]

    def refused(self, done, *words):
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        for word in words:
            self.assertIn(word, done.stderr)

    def states(self, node):
        return {row["name"]: row["state"] for row in self.cluster.members(node)}

    def kill(self, *boxes):
        for box in boxes:
            box.kill_box()
        for node in self.cluster.up_nodes():
            self.cluster.wait(lambda n=node: all(self.states(n)[box.name] == "dead" for box in boxes), PATIENCE, "they are dead")

    def test_the_only_copy_goes_with_a_box_only_when_a_person_confirms(self):
        self.begin(3, "127.44.1.1")
        (holder,), (other, empty) = self.put("scratch/only", 1)
        self.refused(self.hs(other, "nodes", "rm", "--force", holder.name), "only copy of 1 object", "scratch/only", "--yes")
        self.refused(self.hs(holder, "leave", "--now"), "scratch/only", "--yes")
        with contextlib.closing(UnixConnection(os.path.join(other.data, "api.sock"), PATIENCE)) as api:
            api.request("DELETE", f"/v1/nodes/{holder.name}?force=1")
            self.assertEqual(api.getresponse().status, 409)
        self.kill(empty)
        other.cli("nodes", "rm", empty.name)

        other.cli("drain", holder.name)
        if self.hs(other, "nodes", "rm", holder.name).returncode != 0:
            other.cli("drain", "--wait", holder.name)
            other.cli("nodes", "rm", holder.name)
        holder.kill_box()
        self.assertEqual(other.cli("data", "get", "scratch/only", "-"), "text of scratch/only")
        self.refused(self.hs(other, "leave"), "No other box", "--yes")
        other.cli("leave", "--now", "--yes")

    def test_two_dead_boxes_with_both_copies_each_need_a_confirmation(self):
        self.begin(3, "127.44.2.1")
        (first, second), (other,) = self.put("logs/monday", 2)
        self.kill(first, second)
        self.refused(self.hs(other, "nodes", "rm", first.name), second.name, "--yes")
        other.cli("nodes", "rm", first.name, "--yes")
        self.cluster.wait(lambda: first.name not in self.hs(other, "data", "ls").stderr, PATIENCE, "it is not awaited")
        self.refused(self.hs(other, "data", "ls", "logs/"), second.name)
        self.refused(self.hs(other, "nodes", "rm", second.name), "only copy")
        second.start()
        self.cluster.wait(lambda: self.hs(other, "nodes", "rm", "--force", second.name).returncode == 0, PATIENCE, "repair")
        second.kill_box()
        self.assertEqual(other.cli("data", "get", "logs/monday", "-"), "text of logs/monday")

    def test_a_forgotten_box_fails_lists_until_its_objects_are_given_up(self):
        self.begin(4, "127.44.3.1")
        self.put("logs/monday", 3)
        (holder,), (harmless, *rest) = self.put("scratch/only", 1)
        self.kill(holder, harmless)
        # Two members that wake at once would tell each other of the dead again.
        self.kill(rest[1])
        self.clocks.set("all", 0, passed=73 * 3600)
        self.cluster.wait(lambda: len(self.states(rest[0])) == 1, PATIENCE, "they are forgotten")
        rest[0].kill_box()
        self.clocks.set("all", 0)
        for node in rest:
            node.start()

        def check(node):
            self.cluster.wait(lambda: self.hs(node, "data", "ls", "logs/").returncode == 0, PATIENCE, "other lists succeed")
            command = f"homeostat nodes rm {holder.name} --yes"
            self.cluster.wait(lambda: holder.name in self.hs(node, "data", "ls", "scratch/").stderr, PATIENCE, "it is named")
            self.refused(self.hs(node, "data", "ls", "scratch/"), "homeostat nodes rm")
            self.refused(self.hs(node, "data", "get", "scratch/only", "-"), holder.name)
            self.refused(self.hs(node, "run", "--over", "scratch/*", "--to", "out", "--", "cat"), holder.name)
            self.assertIn(command, self.hs(node, "status").stdout)
            self.assertIn("logs/monday", node.cli("data", "ls", "logs/"))
        check(rest[0])
        late = Node(self.cluster, 9, self.cluster.nodes[0].ip + 9, {})
        self.cluster.nodes.append(late)
        late.start(join=rest[0].cli("token", "create").strip())
        self.cluster.wait(late.answers, PATIENCE, "a new box answers")
        self.refused(self.hs(late, "data", "ls", "scratch/"), holder.name)
        check(late)
        self.refused(self.hs(late, "data", "ls"), f"homeostat nodes rm {holder.name} --yes")

        self.refused(self.hs(late, "nodes", "rm", holder.name), "scratch/only")
        late.cli("nodes", "rm", holder.name, "--yes")
        self.cluster.wait(lambda: self.hs(late, "data", "ls").returncode == 0, PATIENCE, "the other box blocks nothing")
        self.assertEqual([row["name"] for row in json.loads(late.cli("data", "ls", "--json"))], ["logs/monday"])
        late.cli("nodes", "rm", harmless.name)


if __name__ == "__main__":
    unittest.main()
