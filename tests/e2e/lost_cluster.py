"""Clusters that are lost whole and recovered on new boxes. Only the restic repository and its password remain."""

import contextlib
import hashlib
import os
import pathlib
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from typing import Any

import needs
from namespaces import Net, NetCluster
from support import PATIENCE, PATIENT, run

PASSWORD = "correct horse"
SLOW = 8 * PATIENCE


@needs.programs("restic")
@needs.containers
class LostClusterCase(unittest.TestCase):
    net: Net
    cluster: NetCluster

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="hs-recover-", dir="/var/tmp")
        self.addCleanup(folder.cleanup)
        self.top = pathlib.Path(folder.name)
        self.repository = self.top / "repository"
        self.repository.mkdir()

    @contextlib.contextmanager
    def boxes(self, size: int = 1) -> Iterator[None]:
        """New boxes, which are deleted with their disks when the block ends."""
        extra = ("--set", "drain_wait=300", "--allow-host-paths", *PATIENT)
        with Net(size) as self.net, NetCluster(self.net, extra=extra) as self.cluster:
            self.net.add_client()
            self.cluster.start().wait_members(size, PATIENCE)
            yield
            self.cluster.cut_power()

    @contextlib.contextmanager
    def checkout(self, files: dict[str, str]) -> Iterator[pathlib.Path]:
        with tempfile.TemporaryDirectory(dir=self.top) as folder:
            for name, text in {"keys": f"RESTIC_PASSWORD={PASSWORD}\n", **files}.items():
                pathlib.Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
                pathlib.Path(folder, name).write_text(text.replace("REPOSITORY", f"restic:{self.repository}"))
            yield pathlib.Path(folder)

    def command(self, *words: str, code: int = 0, password: str = PASSWORD) -> str:
        done = run(self.cluster, "--data", self.cluster.any_node().data, *words, env={"RESTIC_PASSWORD": password}, timeout=SLOW)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return str(done.stderr + done.stdout)

    def back_up_cluster(self) -> str:
        return self.command("backup", "cluster", "--to", f"restic:{self.repository}", "--keys", "store")

    def recover(self, *words: str, code: int = 0, password: str = PASSWORD) -> str:
        return self.command("recover", f"restic:{self.repository}", *words, code=code, password=password)

    def await_saved(self) -> Any:
        def saved() -> Any:
            state = self.cluster.any_node().get("/v1/cluster-backup")
            return state["state"] == "saved" and state
        return self.cluster.wait(saved, SLOW, "the backup of the cluster is up to date", every=0.3)

    def curl(self, path: str, *words: str) -> str:
        """As a visitor of the site."""
        done = subprocess.run([*self.net.client_prefix(), "curl", "-sS", "--fail-with-body", "--noproxy", "*", "-m", "60", *words,
                               f"http://{self.cluster.nodes[0].door}{path}"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def repository_files(self) -> dict[str, str]:
        return {str(path): hashlib.sha256(path.read_bytes()).hexdigest() for path in self.repository.rglob("*") if path.is_file()}

    def repository_bytes(self) -> int:
        return sum(os.path.getsize(path) for path in self.repository.rglob("*") if path.is_file())
