"""Boxes with small disks, and a shop whose releases are large. Each release answers with its own number."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import typing

from cluster import Cluster, remove_cgroups_of, remove_network_of
from layer_stacks import file, tar, upload
from registry import Registry
from support import PATIENCE, get

BUSYBOX = pathlib.Path("/bin/busybox")


@contextlib.contextmanager
def small_boxes(first: str, disks: list[str], binaries: list[str] | None = None) -> typing.Iterator[typing.Any]:
    """`disks`: for each box the options of its tmpfs, or nothing for an ordinary directory."""
    cluster = Cluster(len(disks), first=first, binary=binaries[0] if binaries else None, extra=("--set", "drain_wait=300"))
    with cluster, contextlib.ExitStack() as stack:
        for number, (node, disk) in enumerate(zip(cluster.nodes, disks)):
            node.binary = binaries[number] if binaries else None
            if disk:
                os.mkdir(node.data)
                subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={disk}", "homeostat-test", node.data], check=True)
                stack.callback(subprocess.run, ["umount", "-l", node.data], check=False)
                stack.callback(remove_network_of, node.data)
                stack.callback(remove_cgroups_of, node.data)
                stack.callback(node.kill_box)
        cluster.start()
        cluster.wait_members(len(disks), PATIENCE)
        yield cluster


@contextlib.contextmanager
def empty_registry(address: str) -> typing.Iterator[str]:
    with tempfile.TemporaryDirectory() as cache, Registry(address, cache):
        yield address


class Shop:
    """With a `registry` its releases are images under one tag. Without one they are bundles of a plain process."""

    def __init__(self, cluster: typing.Any, mebibytes: int, registry: str = "", box: str = "") -> None:
        self.cluster, self.mebibytes, self.registry, self.box = cluster, mebibytes, registry, box
        self.folder = pathlib.Path(cluster.directory, "shop")
        (self.folder / "code").mkdir(parents=True)
        self.image = f"{registry}/layers:shop"

    def release(self, number: int, mebibytes: int = 0, zeros: bool = False) -> subprocess.CompletedProcess[str]:
        size = (mebibytes or self.mebibytes) << 20
        weight = bytes(size) if zeros else os.urandom(size)
        web: dict[str, object] = {"x-http": {"path": "/"}, "stop_grace_period": "0s",
                                  "deploy": {"placement": {"constraints": [f"node.hostname == {self.box}"] if self.box else []}}}
        if self.registry:
            layers = [tar(file("busybox", BUSYBOX.read_bytes(), mode=0o755)),
                      tar(file("index.html", str(number).encode()), file("weight", weight))]
            upload(self.registry, "shop", layers, layers, {"Cmd": ["/busybox", "httpd", "-f", "-p", "80", "-h", "/"]})
            web |= {"image": self.image, "pull_policy": "always", "x-http": {"path": "/", "port": 80}}
        else:
            (self.folder / "code/index.html").write_text(str(number), encoding="ascii")
            (self.folder / "code/weight").write_bytes(weight)
            web["x-process"] = {"bundle": "code", "command": ["sh", "-c", f"exec {BUSYBOX} httpd -f -p $$PORT"]}
        path = self.folder / "compose.yaml"
        path.write_text(json.dumps({"name": "shop", "services": {"web": web}}), encoding="utf-8")
        return self.run("deploy", "-f", str(path), "--timeout", "60s")

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Asks the first box."""
        return subprocess.run([self.cluster.binary, *words, "--data", self.cluster.nodes[0].data], capture_output=True,
                              text=True, timeout=300, check=False)

    def wait_serves(self, number: int) -> None:
        def serves() -> bool:
            with contextlib.suppress(OSError):
                return tuple(get(self.cluster.nodes[0].door)[::2]) == (200, str(number).encode())
            return False
        self.cluster.wait(serves, PATIENCE, f"a client gets release {number}")

    def outcomes(self) -> dict[int, str]:
        return {row["revision"]: row["outcome"] for row in json.loads(self.run("history", "shop", "--json").stdout)}
