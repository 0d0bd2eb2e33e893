"""`homeostat doctor` on a real Debian: a healthy box has no finding, and the remedy for ufw works."""
import disks
from case import MachinesCase, ask


class Doctor(MachinesCase):
    IMAGES, INSTALLED = (), disks.NEEDED + ("ufw",)

    def test_a_healthy_box_has_no_finding(self):
        box = self.boxes[0]
        self.assertEqual(ask(box, "doctor"), {"ok": True, "node_runs": True, "boxes_tried": 0, "findings": []})
        self.assertNotIn("doctor:", box.run("journalctl -u homeostat"))

    def test_the_remedy_opens_ufw(self):
        box = self.boxes[0]
        box.run("ufw allow 22/tcp && ufw --force enable")
        self.addCleanup(box.run, "ufw --force disable")
        (finding,) = ask(box, "doctor")["findings"]
        self.assertRegex(finding["remedy"], "^Run: ufw allow 7700/tcp")
        box.run(finding["remedy"].removeprefix("Run: "))
        self.assertEqual(ask(box, "doctor")["findings"], [])
