"""Where tests/e2e/year happens: three boxes, a registry and an ACME server, all on loopback."""

import ctypes
import os
import pathlib
import subprocess
import tempfile

from authority import Authority
from cluster import Cluster, remove_cgroups_of, remove_network_of
from registry import Registry, map_registries
from year_releases import Images, Project

FIRST_BOX, AUTHORITY, REGISTRY = "127.32.60.1", "127.32.60.100", "127.32.60.200:5000"
PATIENCE_S = 90  # for anything that takes seconds on a quiet machine
CERTIFICATE_S = 90
UNUSED_LAYERS_S = 120  # the uploads of the first deploy must not take longer
CLONE_NEWNS = 0x20000
# The year is short, and so are these times. Their defaults are 5 s, 1 min, 1 h and 5 min.
TUNABLES = {"drain_wait": 500, "rollout_deadline": 8000, "bundle_keep": UNUSED_LAYERS_S * 1000, "quarantine_max": 10_000}


def trust_only(certificate):
    """This process and all that it starts trust no other authority. They share one mount namespace for that.

    A namespace for each start of an agent would hide its containers from the resolver that the agent before it started."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "--bind", certificate, "/etc/ssl/certs/ca-certificates.crt"], check=True)


class World:
    """Everything runs until `exits`, a contextlib.ExitStack, is closed. Logs go to the folder `out`."""

    def __init__(self, exits, out):
        settings = [word for name, value in TUNABLES.items() for word in ("--set", f"{name}={value}")]
        # In memory: three boxes unpack 20,000 files each, which a slow disk takes minutes to remove.
        folder = pathlib.Path(tempfile.mkdtemp(prefix="hs-", dir="/dev/shm"))
        self.cluster = exits.enter_context(Cluster(3, first=FIRST_BOX, directory=str(folder), extra=settings))
        self.boxes = self.cluster.nodes
        # The last box is never restarted, so whatever leaks there adds up over the whole year.
        self.restartable, self.database_box, untouched = self.boxes[:2], self.boxes[1], self.boxes[2]
        registry = exits.enter_context(Registry(REGISTRY, cache=folder / "images"))
        map_registries(folder, {REGISTRY: REGISTRY})
        self.cluster.cli_env = {"HOME": str(folder)}
        self.images = Images(registry)
        self.project = Project(folder / "shop", registry, self.database_box.name)
        self.authority = exits.enter_context(Authority(self.cluster, AUTHORITY, CERTIFICATE_S))
        self.authority.find_hosts_at(untouched)
        trust_only(self.authority.certificate)
        for box in self.boxes:
            box.prefix, box.log_path = [], out / f"{box.name}.log"
        self.cluster.start(PATIENCE_S)
        self.cluster.wait_members(len(self.boxes), PATIENCE_S)

    def command(self, box, *words):
        """Starts the program as a person on `box` would. Both of its outputs go to one pipe."""
        return subprocess.Popen([self.cluster.binary, *words, "--data", box.data], stdin=subprocess.DEVNULL, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**os.environ, **self.cluster.cli_env})

    def switch_off(self, box):
        """Only its data directory is left."""
        box.kill_box()
        remove_cgroups_of(box.data)
        remove_network_of(box.data)

    def start_agent(self, box):
        box.start()
        self.cluster.wait(box.answers, PATIENCE_S, f"{box.name} answers again")
