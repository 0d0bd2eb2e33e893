"""`homeostat drain --wait`: a person in front of a box learns when it may be switched off."""

import subprocess

from support import PATIENCE, PATIENT, run
from test_data import DataCase


class Drain(DataCase):
    SIZE, FIRST = 3, "127.2.93.1"
    EXTRA = (*DataCase.EXTRA, *PATIENT)

    def drain(self, box) -> subprocess.CompletedProcess[str]:
        asked = next(node for node in self.cluster.nodes if node is not box)
        self.addCleanup(self.cluster.cli, "drain", "--undo", box.name)
        return run(self.cluster, "drain", "--wait", box.name, "--data", asked.data, timeout=3 * PATIENCE)

    def test_a_box_may_be_switched_off_when_all_has_left_it(self) -> None:
        self.deploy_echo(replicas=3)
        self.wait_healthy("echo", 3)
        self.done("put", "-", "--to", "only", "--copies", "1", text="one copy")
        self.cluster.wait(lambda: len(self.holders("only")) == 1, PATIENCE, "one box has it")
        box = next(node for node in self.cluster.nodes if node.name in self.holders("only"))
        drained = self.drain(box)
        self.assertEqual(drained.returncode, 0, drained.stderr)
        self.assertIn(f"{box.name} may be switched off", drained.stdout)
        self.assertIn(f"{box.name} must stay on: echo moves to another box", drained.stderr)
        self.cluster.wait(lambda: f"{box.name} may be switched off" in self.cluster.cli("status"), PATIENCE, "status says it")
        self.cluster.wait(lambda: "may be switched off" in self.cluster.cli("why", box.name).splitlines()[0], PATIENCE, "why too")
        box.kill_box()
        other = next(node for node in self.cluster.nodes if node is not box)
        self.assertEqual(len(self.cluster.healthy("echo", other)), 3, "nothing stopped")
        self.assertEqual(self.done("get", "only", "-", node=other), "one copy")

    def test_what_cannot_leave_is_named(self) -> None:
        box = self.cluster.nodes[1]
        bound = f"deploy: {{placement: {{constraints: [node.hostname == {box.name}]}}}}"
        self.cluster.deploy(self.compose(self.echo_service(replicas=1).replace("deploy: {replicas: 1}", bound)))
        drained = self.drain(box)
        self.assertEqual(drained.returncode, 2, drained.stdout + drained.stderr)
        self.assertIn("echo stays, since of 3 boxes 2 do not meet the placement constraints", drained.stderr.splitlines()[-1])
