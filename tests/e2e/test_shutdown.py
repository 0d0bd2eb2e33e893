"""`leave --shutdown`, which systemd runs before a reboot: with other boxes, alone, and without an agent that answers."""

import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest

from cluster import is_running, processes_of
from support import ClusterCase, PATIENCE, long_only, run


class ShutdownCase(ClusterCase):
    def shut_down(self, node):
        done = run(self.cluster, "leave", "--shutdown", "--data", node.data, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr + node.log())


class WithOtherBoxes(ShutdownCase):
    FIRST = "127.34.41.1"

    def test_work_moves_without_a_failed_request_and_the_box_takes_work_again(self):
        self.deploy_echo(replicas=1)
        self.wait_healthy("echo", 1)
        busy = next(node for node in self.cluster.nodes if node.name == self.cluster.healthy("echo")[0]["node"])
        other = next(node for node in self.cluster.nodes if node is not busy)
        self.wait_door(other)
        with self.load(other) as load:
            self.shut_down(busy)
            self.assertEqual(busy.process.wait(PATIENCE), 0, busy.log())
            self.cluster.wait(lambda: not processes_of(busy.data), PATIENCE, "neither work nor HAProxy is left")
            self.wait_healthy("echo", 1)
            self.assert_none_failed(load.stop())
        self.assertEqual(self.cluster.status(other)["drained"], [])
        self.assertNotIn("left", [member["state"] for member in self.cluster.members(other)])
        self.cluster.wait(lambda: "has shut down cleanly" in other.cli("why", busy.name), PATIENCE, "why tells of it")
        elsewhere = subprocess.run([self.cluster.binary, "leave", "--shutdown"], capture_output=True, text=True, check=False,
                                   env={**os.environ, "HOMEOSTAT_ADDR": "127.34.41.9"})
        self.assertIn("works only on this box", elsewhere.stderr)
        busy.start()
        self.cluster.wait_members(3, PATIENCE)
        self.cluster.cli("scale", "echo=3")
        self.cluster.wait(lambda: any(r["node"] == busy.name for r in self.cluster.healthy("echo")), PATIENCE,
                          "it gets work again")


class OneBox(ShutdownCase):
    SIZE, FIRST = 1, "127.34.42.1"

    def setUp(self):
        self.node = self.cluster.nodes[0]
        self.folder = tempfile.mkdtemp(prefix="shutdown-")
        self.addCleanup(shutil.rmtree, self.folder)
        os.chmod(self.folder, 0o777)

        def service(name, stop_signal, pause, **more):
            """Notes its start, and its end `pause` seconds after its signal."""
            on_signal = f"sleep {pause}; echo {name} >> {self.folder}/ended; exit 0"
            script = f"trap '{on_signal}' {stop_signal}; echo {name} >> {self.folder}/started; while :; do sleep 1; done"
            return {"command": ["sh", "-c", script], "stop_signal": "SIG" + stop_signal, "stop_grace_period": "60s",
                    "healthcheck": {"test": ["CMD", "true"], "interval": "2s", "timeout": "20s"}, **more}

        self.cluster.deploy(self.write_compose(json.dumps({"name": "chain", "services": {
            "web": service("web", "USR1", 0.6, depends_on=["api"], restart="no"),
            "api": service("api", "USR2", 0.3, depends_on=["db"], restart="on-failure"),
            "db": service("db", "HUP", 0),
            "deaf": service("deaf", "TERM", 1000, stop_grace_period="1s")}})))
        self.wait_for_starts()

    def noted(self, name):
        path = os.path.join(self.folder, name)
        with open(path, encoding="utf-8") as file:
            return file.read().split()

    def wait_for_starts(self):
        self.cluster.wait(lambda: sorted(self.noted("started")) == ["api", "db", "deaf", "web"], PATIENCE, "each starts once")
        for name in ("api", "db", "deaf", "web"):
            self.wait_healthy(name, 1)
        os.remove(os.path.join(self.folder, "started"))
        self.running = self.pids().values()

    def reboot(self):
        self.shut_down(self.node)
        self.assertEqual(self.noted("ended"), ["web", "api", "db"])
        self.assertEqual([pid for pid in self.running if is_running(pid)], [])
        os.remove(os.path.join(self.folder, "ended"))
        self.node.kill_box()
        self.node.start()
        self.wait_for_starts()

    def test_services_stop_in_order_and_start_again_with_an_agent_and_without(self):
        self.reboot()
        self.node.kill_agent()
        self.reboot()

    @long_only
    def test_an_agent_that_hangs_is_killed(self):
        self.node.signal_agent(signal.SIGSTOP)
        self.reboot()

    def test_another_box_and_a_folder_without_a_node_are_refused(self):
        before = self.pids()
        for words, cause in ((("--addr", self.node.address), "only on this box"), (("--data", self.folder), "cannot use")):
            done = run(self.cluster, "leave", "--shutdown", *words)
            self.assertEqual(done.returncode, 1)
            self.assertIn(cause, done.stderr)
        self.assertEqual(self.pids(), before)


if __name__ == "__main__":
    unittest.main()
