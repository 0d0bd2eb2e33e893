"""The archive and the Debian package on a box that has nothing of what Homeostat needs."""
import unittest

from case import SUITE, ask, install, package, start_node
from machines import Machines, wait

STACK = "services: {idle: {command: sleep 86400, healthcheck: {disable: true}}}\n"
FILES = "find /usr/local /etc/homeostat -printf '%p %i\\n' 2>/dev/null | sort"


class Install(unittest.TestCase):
    def setUp(self):
        (self.box,) = self.enterContext(Machines(1, SUITE, installed=()))

    def refused(self, cause, command="/root/archive/install"):
        before = self.box.attempt(FILES)
        code, output = self.box.attempt(command + " >/dev/null")
        self.assertEqual(code, 1, output)
        self.assertRegex(output, f"box1: .*{cause}")
        self.assertEqual(self.box.attempt(FILES), before)

    def refused_with(self, change, cause):
        self.refused(cause, f"rm -rf /root/other && cp -al /root/archive /root/other && cd /root/other && {change} && ./install")

    def test_archive_then_package(self):
        box = self.box
        box.put(package().removesuffix(".deb") + ".tar.gz", "/root/archive.tar.gz")
        box.run("cd /root && tar xf archive.tar.gz && mv homeostat_* archive")
        self.refused_with("sed -i s/amd64/arm64/ needs", "for arm64, and this box is amd64")
        self.refused_with("sed -i 's/ .*/ 2.999/' needs", "C library is too old")
        self.refused_with("rm files/usr/local/lib/homeostat/homeostat-data", "damaged or incomplete")
        box.run("mount -t tmpfs -o size=2m none /usr/local/lib")
        self.refused("No space left")
        box.run("umount /usr/local/lib")

        self.assertIn("haproxy is missing", box.run("/root/archive/install"))
        box.run("DEBIAN_FRONTEND=noninteractive apt-get install -y haproxy")
        start_node(box)
        box.write("/root/trial/compose.yaml", STACK)
        box.run("cd /root/trial && homeostat deploy --yes")
        work, agent = box.run("pgrep -x sleep"), box.run("systemctl show -P MainPID homeostat")
        self.assertIn("restarted", box.run("/root/archive/install"))
        self.assertNotEqual(box.run("systemctl show -P MainPID homeostat"), agent)
        wait(lambda: box.attempt("homeostat status --check")[0] == 0, "the next agent is well")
        self.assertEqual(box.run("pgrep -x sleep"), work)
        box.run("/usr/local/lib/homeostat/install --uninstall")
        self.assertEqual(box.run("find /usr/local -name '*homeostat*' ! -type d"), "")
        wait(lambda: box.attempt("pgrep -x sleep")[0] == 1, "the work has ended")

        box.run("rm -r /var/lib/homeostat /etc/homeostat")
        box.write("/etc/apt/apt.conf.d/lean", 'APT::Install-Recommends "false";\n')
        install(box)
        start_node(box)
        self.assertTrue(ask(box, "nodes"))
        self.refused("the Debian package homeostat is installed")
