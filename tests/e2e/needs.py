"""What tests need of the machine. Each need is probed by trying it, since root in a container lacks most rights.

    @needs.mounts                      # skips a class or a test, with the reason
    @needs.programs("git")
    needs.containers.require()         # the same inside a test, a fixture or setUpModule
    needs.networks.missing()           # the reason; empty if the need is met

A probe runs once in a process, and leaves nothing behind. `python3 tests/e2e/needs.py` prints all results.
"""

import functools
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

SHARED = pathlib.Path(__file__).resolve().parents[3] / "shared"
CGROUPS = pathlib.Path("/sys/fs/cgroup")

# An ordinary user's PATH lacks the folders of haproxy, nats-server and nft.
os.environ["PATH"] = os.pathsep.join(dict.fromkeys([*os.get_exec_path(), "/usr/local/sbin", "/usr/sbin", "/sbin"]))


class Need:
    """`probe` is tried only when all needs of `after` are met."""

    def __init__(self, what: str, probe: Callable[[], object], *after: "Need") -> None:
        self.what, self.probe, self.after = what, probe, after

    @functools.cache
    def missing(self) -> str:
        for need in self.after:
            if need.missing():
                return need.missing()
        return "" if self.probe() else f"needs {self.what}"

    def require(self) -> None:
        if self.missing():
            raise unittest.SkipTest(self.missing())

    def __call__(self, test: Any) -> Any:
        return unittest.skipIf(self.missing(), self.missing())(test)


def programs(*names: str) -> Need:
    absent = [name for name in names if shutil.which(name) is None]
    return Need(f"{', '.join(absent)}: tools/deps full", lambda: not absent)


def of_conda_forge(what: str) -> str:
    """Why a test is skipped that lacks a program of conda-forge."""
    return f"needs {what}: tools/deps full" if shutil.which("micromamba") else f"needs micromamba, to install {what}"


def succeeds(script: str, unshare: str = "", given: str = "") -> bool:
    """Runs a script in an empty folder. `unshare` has the flags of its new namespaces, and `given` is its input."""
    prefix = ["unshare", *unshare.split()] if unshare else []
    with tempfile.TemporaryDirectory(prefix="hs-probe-") as folder:
        return subprocess.run([*prefix, "sh", "-ec", script], cwd=folder, input=given.encode(), capture_output=True,
                              timeout=120, check=False).returncode == 0


def makes_cgroup(parent: pathlib.Path, file: str) -> bool:
    """Whether a group can be made below `parent`, and has this file."""
    try:
        group = pathlib.Path(tempfile.mkdtemp(prefix="hs-probe-", dir=parent))
    except OSError:
        return False
    found = (group / file).exists()
    group.rmdir()
    return found


def makes_cgroup_v2() -> bool:
    mount = re.search(r"^\S+ (\S+) cgroup2 ", pathlib.Path("/proc/mounts").read_text(), re.M)
    return mount is not None and makes_cgroup(pathlib.Path(mount[1]), "cgroup.procs")


def opens_raw_socket() -> bool:
    try:
        socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM).close()
    except OSError:
        return False
    return True


def runs_container() -> bool:
    """With runc alone, so that a fault of Homeostat never skips a test. The overlay lies where data directories do."""
    config = {"ociVersion": "1.0.2", "root": {"path": "root"}, "process": {"args": ["/busybox", "true"], "cwd": "/"},
              "mounts": [{"destination": "/proc", "type": "proc", "source": "proc"},
                         {"destination": "/dev", "type": "tmpfs", "source": "tmpfs"}],
              "linux": {"namespaces": [{"type": "mount"}, {"type": "pid"}], "cgroupsPath": f"/hs-probe-{os.getpid()}"}}
    return succeeds("""cat >config.json; mkdir lower upper work root; cp "$(command -v busybox)" lower
                       mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work probe root
                       runc --root state run probe""", "--mount", json.dumps(config))


shared = Need("../shared, with released versions and people's compose files", SHARED.is_dir)
# Those programs need shared libraries, and many times the memory.
plain_build = Need("a build without sanitizers", lambda: os.environ.get("HOMEOSTAT_PRESET") not in ("dev", "tsan"))
other_users = Need("the right to act as other users", lambda: succeeds(
    "touch file; chown 70:70 file; chmod 4700 file; setpriv --reuid=71 --regid=71 --clear-groups true"))
# Programs that give up root are found by /proc/PID/cwd. Without the right to change users, they keep ours.
sees_helpers = Need("the right to inspect processes of other users", lambda: other_users.missing() or succeeds(
    "setpriv --reuid=71 sh -c 'echo $$; exec yes' | { read -r pid; readlink /proc/$pid/cwd; }"))
special_files = Need("the right to make devices and to set capabilities of files", lambda: succeeds(
    "mknod device c 1 3; touch file; setcap cap_net_raw=ep file"), other_users, programs("setcap"))
immutable_files = Need("immutable files (chattr +i)", lambda: succeeds("touch file; chattr +i file; chattr -i file"))
raw_sockets = Need("the right to open raw sockets", opens_raw_socket)
mounts = Need("the right to mount", lambda: succeeds("mount -t tmpfs probe .", "--mount"))
loop_devices = Need("loop devices", lambda: succeeds("mke2fs -qFt ext4 image 4M; mount -o loop image .", "--mount"),
                    mounts, programs("mke2fs"))
namespaces = Need("the right to make network namespaces", lambda: succeeds("true", "--net --pid --fork --mount-proc"))
networks = Need("bridges, veth, nftables and a writable /proc/sys", lambda: succeeds(
    "ip link add hub type bridge; ip link add type veth; nft add table inet probe; echo 1 >/proc/sys/net/ipv4/ip_forward",
    "--net"), namespaces, programs("ip", "nft"))
cgroups = Need("a writable cgroup v2", makes_cgroup_v2)
cpu_limits = Need("a writable CPU cgroup", lambda: makes_cgroup(CGROUPS / "cpu", "cpu.cfs_quota_us")
                  or makes_cgroup(CGROUPS, "cpu.max"))
memory_limits = Need("a writable memory cgroup", lambda: makes_cgroup(CGROUPS / "memory", "memory.limit_in_bytes")
                     or makes_cgroup(CGROUPS, "memory.max"))
container_rights = Need("the right to run containers", lambda: not (mounts.missing() or namespaces.missing()))
containers = Need("a machine on which runc starts a container from an overlay", runs_container, container_rights, networks,
                  programs("runc", "skopeo", "docker-registry", "busybox"))

if __name__ == "__main__":
    for name, value in list(globals().items()):
        if isinstance(value, Need):
            print(f"{name:18}{value.missing() or 'yes'}")
