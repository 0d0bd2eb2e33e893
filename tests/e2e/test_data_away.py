"""What the last of three boxes says about objects that were put while it was away."""
import test_job_reruns


class LastBox(test_job_reruns.RerunCase):
    SIZE, FIRST = 3, "127.33.111.1"

    def test_it_hides_nothing_without_a_word(self) -> None:
        a, b, c = self.cluster.nodes
        a.cli("data", "put", self.file("k", b"v1"), "--to", "three", "--copies", "3")
        a.cli("data", "put", self.file("k", b"v1"), "--to", "mixed", "--copies", "3")
        a.cli("data", "put", self.file("other", b"v1"), "--to", "mixed", "--copies", "2")
        a.stop_agent()
        a.kill_box()  # its data program outlives the agent, and would answer on open connections
        b.cli("data", "put", self.file("k", b"v2"), "--to", "mixed", "--copies", "2")
        for _ in range(2):
            with self.assertRaisesRegex(Exception, "first object with fewer than 3 copies"):
                b.cli("data", "put", self.file("new", b"v2"), "--to", "three", "--copies", "2")
        b.kill_box()
        c.kill_box()
        a.start()
        self.cluster.wait(lambda: self.homeostat("data", "get", "three/k", "-").stdout == "v1", 60, "the box serves objects")
        self.assertEqual(self.homeostat("data", "get", "three/k", "-").stderr, "")
        self.assertEqual(self.homeostat("data", "ls", "three/").returncode, 0)
        stale = self.homeostat("data", "get", "mixed/k", "-")
        self.assertEqual((stale.returncode, stale.stdout), (0, "v1"))
        self.assertIn("'mixed/k' may have a newer version", stale.stderr)
