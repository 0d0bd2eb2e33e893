"""Emulated machines with Debian's own kernel, systemd and cgroup v2, on a switch that leads nowhere else.

    with Machines(2, "trixie") as (first, second):
        first.run("uname -r")

The calling process moves into a network namespace of its own, where it is HOST. Machine N is `boxN` at 10.77.0.N.
QEMU emulates the processor, so the machines show behaviour, not times. A boot takes half a minute of CPU, so the state after
the first boot of each machine is kept beside its disk, and later runs resume from it.
"""
import contextlib
import ctypes
import glob
import os
import shlex
import shutil
import socket
import subprocess
import tempfile
import time

import disks

HOST = disks.NETWORK + ".254"
PATIENCE = 900  # seconds for anything that takes a moment on a real box
DEVICES = ("-accel", "tcg", "-m", "1536", "-nodefaults", "-display", "none", "-device", "virtio-rng-pci")
CLONE_NEWNET = 0x40000000


def wait(condition, what, seconds=PATIENCE):
    """The first true value of `condition()`."""
    until = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > until:
            raise TimeoutError(f"not within {seconds} s: {what}")
        time.sleep(0.5)
    return value


class Clock:
    """The time of the machines: one of its seconds lasts `slowdown` real ones.

    QEMU gets it from libfaketime. So every time limit and every interval on the machines grows alike, also in their kernels.
    """

    def __init__(self, slowdown=1):
        self.slowdown, self.began = slowdown, time.time()

    def now(self):
        return self.began + (time.time() - self.began) / self.slowdown

    def prefix(self):
        if self.slowdown == 1:
            return []
        library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        if not library:
            raise RuntimeError("libfaketime is not installed. Run: tools/deps vm")
        return ["env", "LD_PRELOAD=" + library[0], f"FAKETIME={self.now() - time.time():+.0f} x{1 / self.slowdown}",
                "FAKETIME_DONT_FAKE_MONOTONIC=0", "FAKETIME_CACHE_DURATION=1000000"]


class Machine:
    clock = Clock()

    def __init__(self, number, image, folder):
        self.name, self.ip, self.number = f"box{number}", f"{disks.NETWORK}.{number}", number
        self.image, self.files, self.tap = image, os.path.join(folder, self.name), f"tap{number}"
        self.qemu = None
        disks.run("ip", "tuntap", "add", self.tap, "mode", "tap")
        disks.run("ip", "link", "set", self.tap, "master", "switch")

    def start(self):
        """Brings the machine to the state just after its first boot."""
        with disks.making(f"{os.path.basename(self.image)}-{self.name}-{self.print()}") as (kept, missing):
            if missing:
                disks.run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", self.image + "/disk", self.files + ".disk")
                self.power_on()
                self.wait_for_boot()
                self.attempt("systemctl is-system-running --wait; sync")
                self.hang_up()
                self.monitor("stop")
                self.monitor(f'migrate "exec:cat > {kept}/memory"')
                wait(lambda: "completed" in self.monitor("info migrate"), f"the memory of {self.name} is saved")
                self.pull_plug()
                shutil.move(self.files + ".disk", kept + "/disk")
        disks.run("qemu-img", "create", "-f", "qcow2", "-F", "qcow2", "-b", kept + "/disk", self.files + ".disk")
        self.power_on("-incoming", f"exec:cat {kept}/memory")
        wait(lambda: os.path.exists(self.files + ".monitor") and "inmigrate" not in self.monitor("info status"),
             f"{self.name} has its memory")
        self.monitor("cont")
        self.wait_for_boot()
        self.run("read now; date -s @$now", f"{self.clock.now()}\n".encode())

    def print(self):
        """Saved memory fits only the same emulator with the same hardware and speed of the clock."""
        return disks.print_of(self.hardware(), DEVICES, self.clock.slowdown, disks.run(self.hardware()[0], "--version"))

    def monitor(self, command):
        """The answer of QEMU's monitor."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(PATIENCE)
            connection.connect(self.files + ".monitor")
            connection.sendall(command.encode() + b"\n")
            answer = b""
            while answer.count(b"(qemu) ") < 2 and (more := connection.recv(65536)):
                answer += more
            return answer.decode(errors="replace")

    def hardware(self):
        return ["qemu-system-x86_64", "-cpu", "qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt", "-append", self.kernel_words("ttyS0")]

    def kernel_words(self, console):
        return f"root=/dev/vda rw console={console} quiet net.ifnames=0 mitigations=off no_timer_check " \
               f"systemd.hostname={self.name}"

    def power_on(self, *more):
        disks.run("ip", "link", "set", self.tap, "up")
        if self.clock.slowdown != 1:
            more += ("-no-reboot",)  # it can hang after a reset, so a new QEMU boots it
        self.qemu = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL",  # no machine outlives a test that is killed
             *self.clock.prefix(), *self.hardware(), *DEVICES, *more,
             "-monitor", f"unix:{self.files}.monitor,server,nowait",
             "-serial", f"file:{self.files}.console", "-kernel", self.image + "/vmlinuz", "-initrd", self.image + "/initrd.img",
             "-drive", f"file={self.files}.disk,if=virtio",
             "-netdev", f"tap,id=wire,ifname={self.tap},script=no,downscript=no",
             "-device", f"virtio-net-pci,netdev=wire,romfile=,mac={disks.hardware_address(self.number)}"],
            stdin=subprocess.DEVNULL, start_new_session=True)  # Linux shares a busy processor between sessions

    def pull_plug(self):
        """The box is silent at once, and what its kernel had not written is lost."""
        disks.run("ip", "link", "set", self.tap, "down")
        if self.qemu:
            self.qemu.kill()
            self.qemu.wait()
            self.qemu = None
            with contextlib.suppress(FileNotFoundError):
                os.remove(self.files + ".monitor")
        self.hang_up()

    def ssh(self):
        return ["ssh", "-F", "none", "-i", disks.KEY, "-oBatchMode=yes", "-oStrictHostKeyChecking=no", "-oLogLevel=ERROR",
                "-oUserKnownHostsFile=/dev/null", "-oKexAlgorithms=curve25519-sha256", "-oConnectTimeout=20",
                "-oServerAliveInterval=10", "-oServerAliveCountMax=6", "-oControlMaster=auto", "-oControlPersist=600",
                f"-oControlPath={self.files}.ssh", "root@" + self.ip]

    def hang_up(self):
        subprocess.run([*self.ssh(), "-O", "exit"], capture_output=True, check=False)

    def attempt(self, command, stdin=b"", timeout=PATIENCE):
        """A shell command as root: (exit code, standard output and error). 255 is the code of a machine that does not answer."""
        with tempfile.TemporaryFile() as output:  # not a pipe: the connection that stays open would hold it
            code = subprocess.run([*self.ssh(), "bash -c " + shlex.quote(command)], input=stdin, stdout=output, stderr=output,
                                  timeout=timeout, check=False).returncode
            output.seek(0)
            return code, output.read().decode(errors="replace").strip()

    def run(self, command, stdin=b"", timeout=PATIENCE):
        """The output of a command that must succeed."""
        code, output = self.attempt(command, stdin, timeout)
        if code != 0:
            raise AssertionError(f"{self.name}: `{command}` ended with {code}:\n{output[-3000:]}")
        return output

    def write(self, path, content):
        self.run(f"mkdir -p {shlex.quote(os.path.dirname(path))} && cat > {shlex.quote(path)}",
                 content.encode() if isinstance(content, str) else content)

    def put(self, file, path):
        with open(file, "rb") as source:
            self.write(path, source.read())

    def wait_for_boot(self, after=""):
        """The id of this boot, once it is another than `after`."""
        def booted():
            code, output = self.attempt("cat /proc/sys/kernel/random/boot_id")
            return code == 0 and output != after and output
        try:
            return wait(booted, f"{self.name} has booted")
        except TimeoutError as error:
            with open(self.files + ".console", errors="replace", encoding="utf-8") as console:
                raise TimeoutError(f"{error}\n{console.read()[-2000:]}") from None

    def reboot(self):
        before = self.wait_for_boot()
        self.attempt("systemctl reboot")
        self.hang_up()
        if self.clock.slowdown != 1:
            self.qemu.wait(PATIENCE)
            self.pull_plug()
            self.power_on()
        self.wait_for_boot(after=before)


class Machines:
    """`installed`: what of disks.OFFERED is on the disks already. By default that is what the package needs."""

    def __init__(self, count, suite="bookworm", installed=disks.NEEDED, slowdown=1):
        self.count, self.image, self.clock = count, disks.disk(suite, installed), Clock(slowdown)
        self.all, self.folder = [], ""

    def add(self, image=None, kind=Machine):
        """One more machine, ready for commands."""
        machine = kind(len(self.all) + 1, image or self.image, self.folder)
        machine.clock = self.clock
        self.all.append(machine)
        machine.start()
        return machine

    def __enter__(self):
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "no network namespace can be made: tests/vm needs root")
        self.folder = tempfile.mkdtemp(prefix="machines-")
        try:
            disks.run("ip", "link", "set", "lo", "up")
            disks.run("ip", "link", "add", "switch", "address", disks.hardware_address(254), "up", "type", "bridge")
            disks.run("ip", "address", "add", HOST + "/24", "dev", "switch")
            for _ in range(self.count):
                self.add()
        except BaseException:
            self.__exit__()
            raise
        return self.all

    def __exit__(self, *_):
        for machine in self.all:
            machine.pull_plug()
        shutil.rmtree(self.folder, ignore_errors=True)
