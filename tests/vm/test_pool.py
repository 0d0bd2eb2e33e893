"""examples/pools/ipmi.sh switches an emulated machine through ipmi_sim. That machine has no Homeostat at first."""
import pathlib
import subprocess
import tempfile
import urllib.request

import disks
from case import MachinesCase, ask, install, start_node
from machines import HOST, wait
from pool_examples import bmc_command, example
from ssh_case import PATIENCE, give_key

STACK = """services:
  web:
    command: [sh, -c, 'hostname > index.html; exec ./busybox httpd -f -p $$PORT']
    x-process: {bundle: ./web}
    x-http: {path: /}
    deploy: {replicas: 1, resources: {reservations: {memory: 800M}}}
"""


class Pool(MachinesCase):
    SIZE, IMAGES, INSTALLED = 2, (), (*disks.NEEDED, "ipmitool")

    @classmethod
    def form_cluster(cls):
        cls.first, cls.spare = cls.boxes
        # What the package only recommends takes minutes on an emulated processor.
        cls.spare.run("echo 'APT::Install-Recommends false;' > /etc/apt/apt.conf.d/lean; sync")
        cls.spare.pull_plug()
        cls.first.write("/etc/apt/apt.conf.d/lean", "APT::Install-Recommends false;\n")
        give_key(cls.first)
        install(cls.first)
        start_node(cls.first)
        cls.wait_until_well()

    def setUp(self):
        self.bmc = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        server = subprocess.Popen(bmc_command(self.bmc, HOST), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.addCleanup(self.enterContext(server).kill)
        self.addCleanup(lambda: print(self.first.attempt("homeostat status; homeostat why burst")[1]))

    def is_powered(self):
        """Makes the machine follow its BMC."""
        powered = (self.bmc / "on").exists()
        if powered != bool(self.spare.qemu):
            (self.spare.power_on if powered else self.spare.pull_plug)()
        return powered

    def answering_box(self):
        """Fails unless the request is served."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self.first.ip}:8080/", timeout=60) as page:
            return page.read().decode().strip()

    def test_a_machine_is_switched_on_serves_and_is_switched_off_twice(self):
        first = self.first
        first.put("/bin/busybox", "/root/trial/web/busybox")
        first.run("chmod +x /root/trial/web/busybox")
        self.deploy(STACK)
        first.write("/root/ipmi.sh",
                    example("ipmi.sh", IPMI_PASSWORD="dummy", cipher_suite=3, machines=f"{HOST}={self.spare.ip}"))
        first.run(f"homeostat pool add burst --max 1 --idle 5s --join-within {PATIENCE}s --by /root/ipmi.sh "
                  "--ssh-key /root/.ssh/id_ed25519")
        for orders in (1, 2):
            self.assertFalse(self.is_powered())
            first.attempt("homeostat scale web=2")
            wait(lambda: self.is_powered() and self.answering_box() == self.spare.name, "the machine serves", PATIENCE)
            first.run("homeostat scale web=1")
            wait(lambda: self.answering_box() and not self.is_powered(), "the machine is off")
            wait(lambda: not ask(first, "pool ls")[0]["machines"], "the pool is empty")
            self.assertEqual(ask(first, "pool ls")[0]["orders"], orders)
            self.wait_until_well()
