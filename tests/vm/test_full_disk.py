"""A root file system that is full to the last block, then a real reboot and a pulled plug."""
import re

from case import REGISTRY, MachinesCase
from machines import wait

STACK = f"""
services:
  hog:
    image: {REGISTRY}/busybox:1
    command: [sleep, "86399"]
    stop_grace_period: 1s
    volumes: ["data:/data"]
volumes: {{data: {{}}}}
"""
# Blocks are allocated, not written: an emulated disk is slow.
FILL = ("i=0; for size in 512 64 8 1; do while busybox fallocate -l ${{size}}M {0}$i; do i=$((i+1)); done; done; "
        "cat /dev/zero >{0}")


class FullDisk(MachinesCase):
    def tearDown(self):
        print(self.boxes[0].attempt("df /; homeostat status; journalctl -b -u homeostat -n 20 --no-pager")[1])

    def wait_said(self, command, words):
        wait(lambda: re.search(words, self.boxes[0].attempt(command)[1]), f"`{command}` says {words}", 150)

    def fill(self, path):
        self.boxes[0].attempt(f"homeostat exec hog sh -c '{FILL.format(path)}'; sync")
        self.assertEqual(self.boxes[0].run("stat -f -c %a /"), "0")

    def test_the_box_names_what_fills_it_and_comes_back(self):
        box = self.boxes[0]
        self.deploy(STACK)
        box.run("homeostat exec hog sh -c 'echo kept > /data/file'")
        self.fill("/big")
        self.wait_said("homeostat status", r"little room: .*GiB in the container layer of hog")
        box.reboot()
        self.wait_said("homeostat exec hog cat /data/file", "^kept$")
        self.assertIn("layer was discarded", box.run("homeostat logs hog"))
        self.wait_until_well()

        self.fill("/data/big")
        sizes = "stat -c '%n %s' /var/lib/homeostat/volumes/trial_data/*"
        before = box.run(sizes)
        box.pull_plug()
        box.power_on()
        box.wait_for_boot()
        self.wait_said("homeostat exec hog cat /data/file", "^kept$")
        self.wait_said("homeostat status", r"little room: .*GiB in the volume trial_data")
        self.assertEqual(box.run(sizes), before)
        box.run("homeostat exec hog sh -c 'rm /data/big*'")
        self.wait_until_well()
