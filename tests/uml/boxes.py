"""Boxes of Debian's user-mode-linux: real kernels with DRBD, on a bridge in a network namespace of their own.

A box sees the host's programs, and has one disk, at /data. Pulling its plug kills its kernel, so that all it had only in memory
is lost. What the kernel had already written to the disk stays, flushed or not. Cuts part the boxes; the host reaches all of them.
"""
import ctypes
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
NET = "10.77.0"
CLONE_NEWNET = 0x40000000
PTRACE_CONT, PTRACE_DETACH, PTRACE_SEIZE = 7, 17, 0x4206
LIBC = ctypes.CDLL(None, use_errno=True)


def missing():
    """What this machine lacks for such boxes, or None."""
    if os.geteuid() != 0:
        return "root"
    return next((name for name in ("linux.uml", "drbdsetup", "busybox", "nft", "mke2fs") if not shutil.which(name)), None)


def host(*words, text=None):
    subprocess.run(words, check=True, input=text, text=True, stdout=subprocess.DEVNULL)


def until(what, look, patience=120, pause=0.1):
    """The first true result of `look`."""
    deadline = time.monotonic() + patience
    while not (found := look()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {patience} s: {what() if callable(what) else what}")
        time.sleep(pause)
    return found


def each(boxes, act):
    with ThreadPoolExecutor(len(boxes)) as pool:
        return list(pool.map(act, boxes))


class Box:
    def __init__(self, folder, number, disk_mb, memory_mb, mapped):
        self.name, self.address, self.tap = f"box{number}", f"{NET}.{10 + number}", f"tap{number}"
        self.number, self.disk_mb, self.memory_mb = number, disk_mb, memory_mb
        self.folder, self.mapped = folder, mapped
        self.disk, self.console = folder / f"{self.name}.img", folder / f"{self.name}.console"
        self.kernel = self.guard = None
        self.periodic_timer = True  # from the next boot on
        host("ip", "tuntap", "add", self.tap, "mode", "tap", "vnet_hdr")
        host("ip", "link", "set", self.tap, "master", "br0", "up")
        self.empty_disk()

    def empty_disk(self):
        assert not self.kernel
        self.disk.unlink(missing_ok=True)
        host("mke2fs", "-qFt", "ext4", "-b4096", "-E", "assume_storage_prezeroed=1", str(self.disk), f"{self.disk_mb}M")

    def snapshot(self):
        """A copy of the disk of a box that is off."""
        assert not self.kernel
        copy = tempfile.mktemp(dir=self.folder)
        host("cp", "--sparse=always", str(self.disk), copy)
        return copy

    def restore(self, snapshot):
        assert not self.kernel
        host("cp", "--sparse=always", snapshot, str(self.disk))

    def boot(self):
        assert not self.kernel
        # A system call passes between two processes of the host. On one core that takes an eighth of the time.
        cores = sorted(os.sched_getaffinity(0))
        words = ["taskset", "-c", str(cores[self.number % len(cores)]),
                 "linux.uml", f"mem={self.memory_mb}M", "rootfstype=hostfs", "rootflags=/", "ro", f"init={HERE}/init", "quiet",
                 f"ubda={self.disk}", f"uml_dir={self.folder}", "con=null", "ssl=null", "con0=null,fd:1",
                 f"vec0:transport=tap,gro=1,ifname={self.tap},mac=02:00:00:00:77:{self.number:02x}",
                 f"hs_name={self.name}", f"hs_address={self.address}", f"hs_folder={HERE}"]
        words += ["hs_mapped=1"] if self.mapped else []
        # This kernel can lose a timer interrupt, and a one-shot timer may then never be set again (docs/internals/STALLS.md).
        words += ["highres=off", "nohz=off"] if self.periodic_timer else []
        with open(self.console, "ab") as console:
            self.kernel = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=console, stderr=console,
                                           start_new_session=True, env={**os.environ, "TMPDIR": "/dev/shm"})
        # It pulls the plug when this process is killed.
        self.guard = subprocess.Popen(["bash", "-c", f"read; kill -KILL -- -{self.kernel.pid}"], stdin=subprocess.PIPE,
                                      start_new_session=True)
        until(lambda: f"{self.name} boots: {self.console.read_text(errors='replace')[-2000:]}", self.answers)

    def answers(self):
        assert self.kernel.poll() is None, self.console.read_text(errors="replace")[-3000:]
        subprocess.run(["ip", "neighbour", "flush", "to", self.address], check=False)
        try:
            socket.create_connection((self.address, 23), 0.3).close()
            return True
        except OSError:
            return False

    def pull_plug(self):
        if self.kernel:
            os.killpg(self.kernel.pid, signal.SIGKILL)
            self.guard.kill()
            self.guard.communicate()
            self.kernel.wait()
            self.kernel = None

    def pause(self, seconds):
        """Signals only the kernel. It traces the box's processes, and can panic if one of them gets such a signal."""
        self.kernel.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        self.kernel.send_signal(signal.SIGCONT)

    def lose_timer_interrupt(self):
        """Withholds one SIGALRM from the kernel. Without `periodic_timer`, that can stop all timers until it is sent another."""
        def trace(request, passed=0):
            if LIBC.ptrace(request, self.kernel.pid, None, ctypes.c_void_p(passed)) != 0:
                raise OSError(ctypes.get_errno(), "ptrace")
        trace(PTRACE_SEIZE)
        while (received := os.WSTOPSIG(os.waitpid(self.kernel.pid, 0)[1])) != signal.SIGALRM:
            trace(PTRACE_CONT, received)
        trace(PTRACE_DETACH)

    def has_timers(self):
        before = self.run("grep SIGALRM /proc/interrupts")
        time.sleep(2)
        return self.run("grep SIGALRM /proc/interrupts") != before

    def hang_disk(self):
        """Every read and write waits from now on, and none fails. The box must be `mapped`."""
        self.run("dmsetup suspend --nolockfs --noflush --noudevsync data")

    def set_disk_delay(self, milliseconds):
        """Ends a hang. Each request then takes that much longer."""
        target = f"delay /dev/ubda 0 {milliseconds}" if milliseconds else "linear /dev/ubda 0"
        self.run(f'dmsetup load data --table "0 $(cat /sys/block/ubda/size) {target}"; '
                 "dmsetup resume --nolockfs --noudevsync data")

    def set_cable(self, connected):
        """Without it no frame passes, not even the host's. The box keeps its carrier, so it cannot tell."""
        host("ip", "link", "set", self.tap, *(["master", "br0"] if connected else ["nomaster"]))

    def attempt(self, script, patience=120):
        """The exit code and the output of a shell script, which ends at the first command that fails."""
        with socket.create_connection((self.address, 23), patience) as connection:
            connection.sendall(script.encode())
            connection.shutdown(socket.SHUT_WR)
            answer = b"".join(iter(lambda: connection.recv(65536), b""))
        out, _, code = answer.rpartition(b"\0")
        return int(code), out.decode(errors="replace")

    def run(self, script, patience=120):
        code, out = self.attempt(script, patience)
        assert code == 0, f"{self.name}: exit code {code} of: {script}\n{out}"
        return out

    def start(self, command, log="/dev/null"):
        """Leaves a command running, and returns its process id."""
        return int(self.run(f"setsid {command} >>{log} 2>&1 & echo $!"))


class Boxes:
    """Moves this process into a new network namespace: make it before any thread that talks to the boxes."""

    def __init__(self, count, disk_mb=4096, memory_mb=768, mapped=False):
        if LIBC.unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "unshare")
        self.folder = Path(tempfile.mkdtemp(prefix="homeostat-uml-"))
        self.folder.chmod(0o755)
        host("ip", "link", "set", "lo", "up")
        host("ip", "link", "add", "br0", "address", "02:00:00:00:77:fe", "up", "type", "bridge")
        host("ip", "address", "add", f"{NET}.1/24", "dev", "br0")
        host("nft", "-f", "-", text="table bridge cuts { chain forward { type filter hook forward priority 0; }; }\n")
        self.all = [Box(self.folder, number, disk_mb, memory_mb, mapped) for number in range(1, count + 1)]

    def __enter__(self):
        try:
            each(self.all, Box.boot)
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        for box in self.all:
            box.pull_plug()
        shutil.rmtree(self.folder)

    def cut_one_way(self, sender, receiver):
        host("nft", "add", "rule", "bridge", "cuts", "forward", "iifname", sender.tap, "oifname", receiver.tap, "drop")

    def cut(self, box, others=None):
        """Parts `box` from `others`, by default from all."""
        for other in others or [other for other in self.all if other is not box]:
            self.cut_one_way(box, other)
            self.cut_one_way(other, box)

    def heal(self):
        host("nft", "flush", "chain", "bridge", "cuts", "forward")
