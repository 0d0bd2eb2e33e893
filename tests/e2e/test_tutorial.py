"""docs/TUTORIAL.md works as it is written: its commands and files run on three boxes with network namespaces of their own.

They share one kernel, which may lack DRBD. So tests/uml/test_tutorial.py pulls the plug.
"""

import contextlib
import ctypes
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import authority
import needs
from cluster import ROOT, binary_path
from namespaces import CLONE_NEWNET, Net, NetCluster
from pool_machines import Site, needs_sshd, put
from registry import MAKE, Registry, map_registries
from support import long_only, run
from tutorial_page import PAGE, PLUG_HEADING, Command, File, steps_of

HOST, OUTSIDE = "app.example.org", "10.77.0.254"
REGISTRY = "127.37.96.1:5000"  # on box1, where the page deploys
IMAGES = ("python", "redis")
PATIENCE = 120
CLONE_NEWNS = 0x20000

# All that differs from the page. Every other line is run by bash, which finds no programs but PROGRAMS.
LINES = {  # -> the method of Boxes that stands in
    "apt install ./homeostat_*.deb": "install",  # tests/vm runs it
    "homeostat nodes add box2 box3": "join",  # FirstStep runs it
}
WORDS = {"/etc/homeostat/homeostat.conf": "$HOME/$BOX.conf"}
# Boxes.__init__ replaces the Internet: Docker Hub by a registry with tests/images, Let's Encrypt by pebble, DNS by .curlrc.
PROGRAMS = ("curl", "skopeo", "touch")  # and homeostat


def call_libc(name, *arguments):
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), name)


def mount(exits, *words):
    subprocess.run(["mount", *words], check=True)
    exits.callback(subprocess.run, ["umount", "--lazy", words[-1]], check=True)


class Boxes:
    """The three boxes, and a reader's shell on one of them. Everything runs until `exits` is closed."""

    lines, words, functions, programs = LINES, WORDS, {}, PROGRAMS

    def __init__(self, exits, images=IMAGES):
        subprocess.run([MAKE, *images], check=True, capture_output=True)  # apt has no network in the boxes
        self.home = pathlib.Path(exits.enter_context(tempfile.TemporaryDirectory(prefix="hs-")))
        call_libc("unshare", CLONE_NEWNS)
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        mount(exits, "-t", "tmpfs", "boxes", self.home)  # three boxes unpack 10,000 files each
        self.net = exits.enter_context(Net(3))
        self.net.add_client()
        self.enter_switch(exits)
        self.cluster = exits.enter_context(NetCluster(self.net, directory=str(self.home), door_port=80))
        with self.net.inside(0):
            exits.enter_context(Registry(REGISTRY)).push(*images)
        map_registries(self.home, {"docker.io/library": REGISTRY})
        acme = exits.enter_context(authority.Authority(self.cluster, OUTSIDE, 86400))
        mount(exits, "--bind", acme.certificate, "/etc/ssl/certs/ca-certificates.crt")
        (self.home / "root.crt").write_bytes(acme.ask(authority.PEBBLE_ADMIN, "GET", "/roots/0")[2])
        addresses = ",".join(str(box.ip) for box in self.cluster.nodes)
        (self.home / ".curlrc").write_text(f"cacert = {self.home}/root.crt\nresolve = {HOST}:443:{addresses}\n")
        for folder in ("bin", "work"):
            (self.home / folder).mkdir()
        for program in (self.cluster.binary, *map(shutil.which, self.programs)):
            (self.home / "bin" / os.path.basename(program)).symlink_to(os.path.abspath(program))
        for box in self.cluster.nodes:
            self.net.run(box.number, "ip", "route", "add", "default", "via", OUTSIDE)
            box.name, box.prefix, box.finds_address = f"box{box.number + 1}", self.net.prefix(box.number), True
            box.words = ["--name", box.name, "--config", str(self.home / f"{box.name}.conf")]
        self.here = self.cluster.nodes[0]

    def enter_switch(self, exits):
        """The servers that this thread starts are on the boxes' switch."""
        before = exits.enter_context(open("/proc/thread-self/ns/net", "rb"))
        exits.callback(call_libc, "setns", before.fileno(), CLONE_NEWNET)
        with open(f"/run/netns/{self.net.switch}", "rb") as switch:
            call_libc("setns", switch.fileno(), CLONE_NEWNET)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)

    def install(self):
        for box in self.cluster.nodes:
            shutil.copy(os.path.join(ROOT, "packaging", "homeostat.conf"), self.home / f"{box.name}.conf")

    def join(self):
        for box in self.cluster.nodes[1:]:  # `nodes add` passes the door on
            shutil.copy(self.home / "box1.conf", self.home / f"{box.name}.conf")
        self.cluster.start(PATIENCE)
        self.cluster.wait_members(3, PATIENCE)

    def environment(self):
        return {"HOME": str(self.home), "BOX": self.here.name, "HOMEOSTAT_ADDR": f"{self.here.data}/api.sock",
                "DOCKER_HOST": os.environ["DOCKER_HOST"], "PATH": os.environ["PATH"]}

    def shell(self, line):
        for word, instead in self.words.items():
            line = line.replace(word, instead)
        script = "".join(f"{name}() {{ {body}; }}\n" for name, body in self.functions.items()) + f"PATH=$HOME/bin\n{line}"
        env = self.environment()
        done = subprocess.run([*self.here.prefix, "bash", "-e", "-o", "pipefail", "-c", script], env=env, cwd=self.home / "work",
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=2 * PATIENCE, check=False)
        for box in self.cluster.nodes:
            if (mark := self.home / f"{box.name}.restart").exists():
                mark.unlink()
                box.stop_agent()
                self.cluster.wait(box.start().answers, PATIENCE, f"{box.name} answers again")
        if done.returncode != 0:
            raise OSError(f"{line}: exit code {done.returncode}: {done.stdout}{done.stderr}")  # a wait tries again
        return done.stdout

    def follow(self, step):
        """Returns what a command printed."""
        if isinstance(step, File):
            return step.write(self.home / "work")
        if step.line in self.lines:
            return getattr(self, self.lines[step.line])()
        if step.line.startswith("#"):
            raise ValueError(f"LINES has nothing for: {step.line}")
        if step.repeat:
            return self.cluster.wait(lambda: [self.shell(step.line)], PATIENCE, step.line, 1)[0]
        return self.shell(step.line)


class Page(unittest.TestCase):
    def test_each_substitute_is_needed(self):
        lines = [step.line for step in steps_of(PAGE.read_text()) if isinstance(step, Command)]
        self.assertLessEqual(set(LINES), set(lines))
        for word in WORDS:
            self.assertIn(word, "\n".join(lines))

    def test_each_version_of_the_compose_file_is_accepted(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for step in steps_of(PAGE.read_text()):
            if isinstance(step, File):
                step.write(folder)
            elif step.line == "homeostat deploy":
                done = run(binary_path(), "config", "-f", str(folder / "compose.yaml"))
                self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_no_command_is_passed_over(self):
        for page in ("Then run `homeostat ls`.\n", "```\nhomeostat ls\n```\n", "```bash\nls\n```\n", "    homeostat ls\n",
                     "- a list\n  ```sh\n  ls\n  ```\n", "```sh\nls  # prints nothing\n```\n", "```console\nls\n```\n"):
            with self.subTest(page), self.assertRaises(ValueError):
                steps_of(page)


@long_only
@needs_sshd
class FirstStep(unittest.TestCase):
    def test_nodes_add_joins_three_boxes_with_the_door_on_port_80(self):
        """The machines share this one's /usr, so box1 gets the archive instead of the Debian package."""
        site = self.enterContext(Site(standing=0, spare=3))
        first, config = site.free[0], pathlib.Path(ROOT, "packaging/homeostat.conf").read_text()
        for machine in site.free:
            machine.write_image(installed=False, config=config)
        first.install_archive()
        hosts = "".join(f"Host box{one.node.number + 1}\nHostName {one.node.ip}\n" for one in site.free)
        put(first.disk / "lib/.ssh/config", f"IdentityFile {site.key}\nStrictHostKeyChecking accept-new\n{hosts}")
        for machine in site.free:
            machine.power_on()
            site.cluster.wait(lambda: site.net.run(machine.node.number, "ss", "-Hltn", "sport = 22"), PATIENCE, "sshd listens")
        _, *steps = steps_of(PAGE.read_text().partition("## 2.")[0])
        for step in steps:
            done = first.run("env", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", "sh", "-c", step.line)
            self.assertEqual(done.returncode, 0, f"{step.line}: {done.stdout}{done.stderr}")
        self.assertEqual(done.stdout.count(" alive "), 3, done.stdout)
        for machine in site.free:
            self.assertEqual(re.findall(r"(?m)^door = (.*)", (machine.disk / "config/homeostat.conf").read_text()), [":80"])


@long_only
@needs.containers
@unittest.skipUnless(authority.INSTALLED, "needs pebble and uacme")
class Tutorial(unittest.TestCase):
    def test_the_app_counts_visits_at_every_box_and_has_a_backup(self):
        boxes = Boxes(self.enterContext(contextlib.ExitStack()))
        steps, heading, _ = PAGE.read_text().partition(PLUG_HEADING)
        self.assertTrue(heading)
        for step in steps_of(steps):
            printed = boxes.follow(step)
            if isinstance(step, Command) and step.visit:
                self.assertRegex(printed, r"^visit \d+\n$")
                # A request that timed out, or that a door repeated, has counted too.
                self.assertGreaterEqual(int(re.sub(r"\D", "", printed)), step.visit, step.line)
        for box in boxes.cluster.nodes:
            visit = f"curl -fm 20 --connect-to ::{box.ip}: https://{HOST}"
            self.assertRegex(boxes.follow(Command(visit, repeat=True)), r"^visit \d+\n$")


if __name__ == "__main__":
    unittest.main()
