"""What the tests on emulated machines share: the package, a cluster that systemd runs, a registry on the switch.

    class Limits(MachinesCase):
        SIZE, IMAGES = 1, ("busybox",)
        def test_memory(self):
            self.deploy(f"services: {{web: {{image: {REGISTRY}/busybox:1, mem_limit: 64m}}}}")

HOMEOSTAT_SUITE chooses the Debian (bookworm or trixie), and HOMEOSTAT_PACKAGE a package other than that of the release build.
"""
import functools
import json
import os
import sys
import textwrap
import unittest
from concurrent.futures import ThreadPoolExecutor

import disks
from machines import HOST, Machines, wait

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.append(os.path.join(ROOT, "tests", "e2e"))
from registry import Registry  # noqa: E402

SUITE = os.environ.get("HOMEOSTAT_SUITE", "bookworm")
REGISTRY = HOST + ":5000"
CONFIG = "/etc/homeostat/homeostat.conf"
# Boxes on emulated processors pause for longer than real ones.
SETTINGS = "".join(f"set = {setting}\n" for setting in (
    "probe_interval=2000", "probe_timeout=1500", "suspicion_min=4000", "late_wake=2000", "write_give_up=30000",
    "start_patience=15000", "rollout_deadline=240000"))


@functools.cache
def package():
    return os.environ.get("HOMEOSTAT_PACKAGE") or disks.run(
        "env", "DPKG_DEB_COMPRESSOR_TYPE=zstd", "DPKG_DEB_COMPRESSOR_LEVEL=1", os.path.join(ROOT, "tools", "package"),
        "--no-build", os.path.join(ROOT, "build", "vm")).splitlines()[-1]


def install(machine, file=None):
    machine.put(file or package(), "/tmp/homeostat.deb")
    machine.run("DEBIAN_FRONTEND=noninteractive apt-get install -y /tmp/homeostat.deb")


def trust_registry(machine):
    machine.write("/etc/containers/registries.conf", f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')


def start_node(machine, token=""):
    machine.run(f"cat >> {CONFIG} && systemctl enable --now homeostat",
                (f"name = {machine.name}\n{SETTINGS}" + (f"join = {token}\n" if token else "")).encode())


def ask(machine, words):
    """The answer of `homeostat WORDS --json`, whatever its exit code; None where there is none."""
    try:
        return json.loads(machine.attempt(f"homeostat {words} --json 2>/dev/null")[1])
    except ValueError:
        return None


class MachinesCase(unittest.TestCase):
    """One cluster for all tests of the class. `boxes` are its machines."""

    SIZE, INSTALLED = 1, disks.NEEDED
    IMAGES = ("busybox",)  # folders of tests/images, which REGISTRY serves
    SLOWDOWN = 1  # of the machines' clocks
    boxes = []

    @classmethod
    def setUpClass(cls):
        machines = Machines(cls.SIZE, SUITE, cls.INSTALLED, cls.SLOWDOWN)
        cls.boxes = machines.__enter__()
        cls.addClassCleanup(machines.__exit__)
        if cls.IMAGES:
            # It listens on both addresses of this namespace: images are pushed on loopback, and pulled over the switch.
            cls.registry = Registry("0.0.0.0:5000").__enter__()
            cls.registry.address = "127.0.0.1:5000"
            cls.addClassCleanup(cls.registry.close)
            cls.registry.push(*cls.IMAGES)
        for box in cls.boxes:
            trust_registry(box)
        cls.form_cluster()

    @classmethod
    def form_cluster(cls):
        token = ""
        with ThreadPoolExecutor() as pool:
            list(pool.map(functools.partial(install, file=package()), cls.boxes))
        for box in cls.boxes:
            start_node(box, token)
            token = token or box.run("homeostat token show").split()[-1]
        cls.wait_until_well()

    @classmethod
    def wait_until_well(cls):
        wait(lambda: cls.boxes[0].attempt("homeostat status --check")[0] == 0, "the cluster is well")

    def deploy(self, text, name="trial"):
        self.boxes[0].write(f"/root/{name}/compose.yaml", textwrap.dedent(text))
        return self.boxes[0].run(f"cd /root/{name} && homeostat deploy --yes")
