"""Machines for pools: namespaces with a disk, OpenSSH's real server, and a script in place of systemd.

    with Site(standing=3, spare=5) as site:
        site.follow(site.ordered)      # a machine runs for each name that the provider has
        site.add_pool("--max", "5")

Inside the block this thread is in the network of the first box. That network has no way out. Needs root.
"""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import threading
import time

import needs
from cluster import ROOT, Timeout, descendants_of, is_running, remove_cgroups_of
from namespaces import Net, NetCluster
from support import get

HERE = pathlib.Path(__file__).resolve().parent
SSHD = pathlib.Path(ROOT, "build/sshd/usr/sbin/sshd")  # tools/deps test
PATIENCE = 300  # a pool waits 4 minutes for a call that a change of controller has lost
needs_sshd = needs.Need("sshd: tools/deps test", SSHD.exists, needs.networks)
# The provider is a folder with a file for each machine. A file `before-VERB` makes a verb misbehave.
PROGRAM = """#!/bin/sh
# provider-password
cd {folder} || exit
echo "$*" >>calls
env >>environments
[ ! -e "before-$1" ] || . "./before-$1"
case $1 in
  list) for name in $(ls machines); do echo "$name $(cat "addresses/$name" 2>/dev/null)"; done ;;
  create) touch "machines/$2" ;;
  delete) rm -f "machines/$2" "addresses/$2" ;;
esac
"""
STACK = """name: site
services:
  web:
    x-process: {{bundle: echo, command: [python3, -S, -E, -u, echo.py]}}
    environment: {{ECHO_SECONDS: "0.5"}}
    x-http: {{path: /}}
    x-health: {{http: /healthz, interval: 1s, timeout: 10s}}
    x-scale: {{min: {least}, max: {most}, target: {{in-flight: 2}}}}
    deploy: {{replicas: {least}, resources: {{reservations: {{cpus: "{cores:.2f}"}}}}}}
"""


def put(path, text, mode=0o644):
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name("." + path.name)
    draft.write_text(text)
    draft.chmod(mode)
    draft.rename(path)
    return path


class Machine:
    def __init__(self, site, node):
        self.site, self.node = site, node
        self.disk = site.folder / f"disk{node.number}"
        self.process = None
        self.programs = ""

    def write_image(self, installed=True, config="", files=None):
        """A new disk, with a new host key. `installed`: the image has Homeostat. `files`: more programs, by name."""
        remove_cgroups_of(self.node.data)
        for folder in (self.disk, self.node.data):
            shutil.rmtree(folder, ignore_errors=True)
        for folder in ("etc/homeostat", "config", "lib/homeostat", "local/lib/homeostat", self.node.data):
            (self.disk / folder).mkdir(parents=True)
        self.programs = os.path.dirname(os.path.realpath(self.site.cluster.binary)) if installed else ""
        put(self.disk / "config/homeostat.conf", config, 0o600)
        put(self.disk / "etc/passwd", "root:*:0:0::/var/lib:/bin/sh\nsshd:*:199:65534::/run/sshd:/bin/false\n")
        put(self.disk / "etc/shadow", "root:*:::::::\n")
        parts = {"SshdSessionPath": "sshd-session", "SshdAuthPath": "sshd-auth"}  # of OpenSSH 9.8 and 10
        lib = SSHD.parents[1] / "lib/openssh"
        put(self.disk / "etc/sshd_config",
            f"HostKey {self.disk}/host-key\nAuthorizedKeysFile {self.site.key}.pub\nStrictModes no\nPasswordAuthentication no\n"
            "KexAlgorithms curve25519-sha256\n" + "".join(f"{k} {lib / v}\n" for k, v in parts.items() if (lib / v).exists()))
        make_key(self.disk / "host-key")
        # The rest of /usr is the host's, so apt must never run here.
        for name, text in {"apt-get": "exit 100", "journalctl": "cat /var/lib/journal", **(files or {})}.items():
            put(self.disk / "local/sbin" / name, f"#!/bin/sh\n{text}\n", 0o755)
        shutil.copy(HERE / "pool_image/systemctl", self.disk / "local/sbin")

    def install_archive(self):
        programs = os.path.dirname(self.site.cluster.binary)
        subprocess.run([f"{ROOT}/packaging/install-folder", programs, self.disk / "tar"], check=True)
        shutil.copytree(self.disk / "tar/files/usr/local", self.disk / "local", symlinks=True, dirs_exist_ok=True)

    def power_on(self):
        words = [*self.node.prefix, "unshare", "--mount", "--pid", "--mount-proc", "--kill-child", HERE / "pool_image/boot",
                 self.disk, self.node.data, self.programs, SSHD]
        self.node.log_path = self.disk / "lib/journal"
        with open(self.node.log_path, "ab") as log:
            self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd="/",
                                            env={"PATH": os.environ["PATH"]}, start_new_session=True)

    def run(self, *words):
        first = descendants_of([self.process.pid])[0]
        return subprocess.run(["nsenter", f"--target={first}", "--mount", "--pid", "--net", *words], capture_output=True,
                              text=True, check=False, timeout=3 * PATIENCE, env={"PATH": os.defpath})

    def power_off(self):
        if self.process is None:
            return
        inside = descendants_of([self.process.pid])
        self.process.kill()
        self.process.wait()
        until = time.monotonic() + PATIENCE
        while any(map(is_running, inside)) and time.monotonic() < until:
            time.sleep(0.02)
        self.process = None


def make_key(path):
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)


class Site(contextlib.ExitStack):
    """A cluster of `standing` boxes, and room for `spare` machines beside it.

    `packaged`: the standing boxes install the archive, which they can then pass on."""

    def __init__(self, standing, spare, tunables=("suspicion_min=5000",), packaged=False):
        super().__init__()
        self.counts, self.tunables, self.packaged = (standing, spare), tunables, packaged
        self.image = {}  # for write_image(), of the machines that are ordered from now on
        self.running = {}  # those machines, by name
        self.most = 0  # that the provider ever had at once

    def __enter__(self):
        try:
            self._start()
        except BaseException:
            self.close()
            raise
        return self

    def _start(self):
        self.net = self.enter_context(Net(sum(self.counts)))
        self.net.add_client()
        self.cluster = self.enter_context(NetCluster(self.net))
        self.enter_context(self.net.inside(0))
        self.folder = pathlib.Path(self.cluster.directory)
        self.key = self.folder / "key"
        make_key(self.key)
        self.provider = self.folder / "provider"
        (self.provider / "machines").mkdir(parents=True)
        put(self.provider / "calls", "")
        self.program = put(self.folder / "provider.sh", PROGRAM.format(folder=self.provider))
        machines = [Machine(self, node) for node in self.cluster.nodes]
        self.standing, self.free = machines[:self.counts[0]], machines[self.counts[0]:]
        for machine in machines:
            self.callback(machine.power_off)
            self.connect(machine, machine.node.ip)
        config = "".join(f"set = {each}\n" for each in self.tunables)
        for machine in self.standing:
            machine.write_image(installed=not self.packaged, config=config)
            if self.packaged:
                machine.install_archive()
            put(machine.disk / "lib/enabled", "")
            machine.power_on()
            machine.node.process = machine.process
            if machine is self.standing[0]:
                config += "join = " + self.wait(lambda: self.cluster.cli("token", "show"), "the first box has a token")
        if self.standing:
            self.cluster.wait_members(len(self.standing), PATIENCE)

    def connect(self, machine, ip):
        self.net.renumber(machine.node.number, ip)
        self.net.run(machine.node.number, "ip", "route", "replace", "default", "via", "10.77.0.254")
        machine.node.moves_to(ip)

    def wait(self, condition, what, seconds=PATIENCE):
        try:
            return self.cluster.wait(condition, seconds, what, every=0.2)
        except Timeout as error:
            said = [self.cluster.cli(*words, check=False) for words in (["pool", "ls"], ["nodes"], ["events", "-n", "25"])]
            raise Timeout("\n".join([str(error), *said])) from None

    def add_pool(self, *words, program=None):
        return self.cluster.cli("pool", "add", "burst", "--by", str(program or self.program), "--ssh-key", str(self.key), *words,
                                timeout=PATIENCE)

    def try_program(self, program=None, timeout_s=PATIENCE):
        """`pool test` on the first box, whose tunables the machine needs. Returns the exit code and all output."""
        done = self.standing[0].run("/usr/local/lib/homeostat/homeostat", "pool", "test", "burst", "--ssh-key", self.key,
                                    "--by", program or self.program, "--timeout", f"{timeout_s}s")
        return f"exit {done.returncode}: {done.stdout}{done.stderr}"

    def deploy_web(self, least, most):
        """A service of which each box holds one replica. Each 4 requests a second need one more."""
        size = self.cluster.any_node().get("/v1/size")
        cores = 0.6 * size["cpu_millicores"]["there"] / size["boxes"] / 1000
        shutil.copytree(HERE / "apps/echo", self.folder / "stack/echo", dirs_exist_ok=True)
        self.cluster.deploy(str(put(self.folder / "stack/compose.yaml", STACK.format(least=least, most=most, cores=cores))))

    def pool(self):
        return self.cluster.any_node().get("/v1/pools")[0]

    def serving(self):
        """The ids of the pool's boxes, by name."""
        return {each["name"]: each["node"] for each in self.pool()["machines"] if each["state"] == "serving"}

    def answering_box(self):
        """The name of the box that serves one request."""
        return json.loads(get(self.cluster.any_node().door)[2])["node"]

    def ordered(self):
        return dict.fromkeys(os.listdir(self.provider / "machines"))

    def calls(self, verb):
        return [line for line in (self.provider / "calls").read_text().splitlines() if line.split()[0] == verb]

    def follow(self, provided, keeps_disks=False, every=0.05):
        """Runs a machine for each key of `provided()`. Its value is the machine's address, or None for any."""
        done, owned = threading.Event(), {}

        def watch():
            while not done.wait(every):
                wanted = provided()
                self.most = max(self.most, len(wanted))
                for name in self.running.keys() - wanted.keys():
                    self.running.pop(name).power_off()
                    if not keeps_disks:
                        self.free.append(owned.pop(name))
                for name in sorted(wanted.keys() - self.running.keys()):
                    if name not in owned:
                        owned[name] = self.free.pop(0)
                        owned[name].write_image(**self.image)
                    machine = self.running[name] = owned[name]
                    if wanted[name]:
                        self.connect(machine, wanted[name])
                    machine.power_on()
                    put(self.provider / "addresses" / name, machine.node.ip)

        watcher = threading.Thread(target=watch)
        watcher.start()
        self.callback(watcher.join)
        self.callback(done.set)
