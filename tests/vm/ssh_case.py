"""What the tests of `nodes add` and `upgrade` share: ssh from one machine to the others, changed packages, a box's state."""
import json
import unittest

import disks
from case import SUITE, package
from machines import Machines

PATIENCE = 1200  # seconds for a command that installs on several machines
STATE = ("dpkg-query -W -f '${Package} ${Version} ${Status}\\n' | cksum; systemctl is-enabled homeostat; "
         "cat /etc/homeostat/homeostat.conf /usr/lib/homeostat/* | cksum; "
         "ls -d /etc/homeostat/* /var/lib/homeostat* /usr/lib/homeostat /usr/local/lib/homeostat")


def change_package(box, path, script):
    """Writes to `path` the package after `script` has run in its unpacked files."""
    box.put(package(), path)
    box.run(f"""set -e; rm -rf /root/changed; dpkg-deb -R {path} /root/changed; cd /root/changed; {script}
        find usr lib -type f -exec md5sum {{}} + >DEBIAN/md5sums; dpkg-deb -Zzstd -z1 -b . {path}""")


def give_key(box):
    """Root of this machine logs in on all. It knows their host key by their names, and not by their addresses."""
    box.put(disks.KEY, "/root/.ssh/id_ed25519")
    box.run("chmod 600 /root/.ssh/id_ed25519 && echo 'KexAlgorithms curve25519-sha256' > /root/.ssh/config && "
            "echo \"box?,[box?]:2222 $(cat /etc/ssh/ssh_host_ed25519_key.pub)\" > /root/.ssh/known_hosts")


class SshCase(unittest.TestCase):
    """Three machines. The tests of a class build on each other, in the order of their names."""

    INSTALLED = disks.NEEDED
    program = "homeostat"

    @classmethod
    def setUpClass(cls):
        cls.boxes = cls.first, cls.second, cls.third = cls.enterClassContext(Machines(3, SUITE, cls.INSTALLED))
        give_key(cls.first)

    def command(self, words, code=0, box=None):
        """Standard output and error of the program on the first machine."""
        ended, output = (box or self.first).attempt(f"{self.program} {words}", timeout=PATIENCE)
        if ended != code:
            logs = "\n".join(each.attempt("journalctl -q -u homeostat -n 15")[1] for each in self.boxes)
            self.fail(f"`{words}` ended with {ended}:\n{output}\n{logs}")
        return output

    def results(self, words, code=0):
        return {row["node"]: row["result"] for row in json.loads(self.command(f"--json {words} 2>/dev/null", code))}

    def refused(self, words, *causes, boxes=None):
        """The command fails, says all `causes`, and leaves the boxes as they were."""
        def states():
            return [box.attempt(f"{{ {STATE}; }} 2>/dev/null")[1] for box in boxes or self.boxes]
        before = states()
        output = self.command(words, 1)
        for cause in causes:
            self.assertRegex(output, cause)
        self.assertNotIn("failed too", output)
        self.assertEqual(states(), before, output)
