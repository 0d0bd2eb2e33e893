"""Draws a committed project and two machines that differ in everything else. A seed decides all of it.

The model is `Pair.explanations`: the inputs that really differ, each with the words that `plan` must print on one line.
"""

import dataclasses
import json
import os
import pathlib
import random
import shutil
import subprocess
from typing import Any

# The command gets a /etc, an image store and a Docker socket of its own.
ENTER = """set -e
mount -t tmpfs none /run; mount -t tmpfs none /var/lib; ln -s "$HOME/store" /var/lib/containers
mkdir /run/upper /run/work; mount -t overlay none -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work /etc
rm -f /etc/localtime /etc/timezone
if [ "$1" ]; then ln -s "/usr/share/zoneinfo/$1" /etc/localtime; echo "$1" >/etc/timezone; fi
umask "$2"; shift 2; exec "$@"
"""
STORAGE = '[storage]\ndriver = "vfs"\ngraphroot = "/var/lib/containers/storage"\nrunroot = "/run/containers/storage"\n'
NAMES = ("a.txt", "B.txt", "ä ö.txt", "_z", "run.sh", "deep/er/x", "deep/Y")
MOUNTS = ("./conf:/conf:ro", "./conf/main:/one:ro", "./state:/state:rw", "./cache:/cache", "./app.db:/app.db", ".:/src:ro",
          "${PWD}/conf:/pwd:ro", "/etc/localtime:/etc/localtime:ro", "/etc/timezone:/etc/timezone:ro")
# Inputs that may really differ: the variable or the ignored file, and the words that name it.
INPUTS = {"LEVEL": ("LEVEL", "shell"), "PASSED": ("PASSED", "shell"), "SECONDS_": ("SECONDS_", "shell"),
          "TOKEN": ("TOKEN", "shell"), "BEHIND": ("BEHIND", "shell"), ".env": ("COLOR", "/.env"),
          "app.env": ("MODE", "/app.env"), "key.txt": ("/key.txt", "this machine"), "init/local": ("/init", "local (changed)")}


@dataclasses.dataclass
class Machine:
    home: pathlib.Path
    uid: int = 0
    gid: int = 0
    umask: int = 0o022
    folder: str = "."
    locale: str = "C"
    zone: str = ""  # empty: /etc names none
    images: str = "none"  # or current, or stale: what podman has pulled
    builder: str = "podman"
    variables: dict[str, str] = dataclasses.field(default_factory=dict)

    @property
    def checkout(self) -> pathlib.Path:
        return self.home / self.folder

    def install(self) -> None:
        for name in ("bin", "store", self.folder):
            (self.home / name).mkdir(parents=True, exist_ok=True)
        for program in ("skopeo", "git", self.builder):
            (self.home / "bin" / program).symlink_to(str(shutil.which(program)))
        (self.home / "storage.conf").write_text(STORAGE)

    def write(self, files: dict[str, str], draw: random.Random) -> None:
        """Writes the files in any order, and gives the checkout this user's owner and modes, and any times."""
        for name in draw.sample(sorted(files), len(files)):
            (self.checkout / name).parent.mkdir(parents=True, exist_ok=True)
            (self.checkout / name).write_text(files[name])
        os.chown(self.home, self.uid, self.gid)
        for path in (self.checkout, *sorted(self.checkout.rglob("*"))):
            os.chown(path, self.uid, self.gid)
            path.chmod((0o777 if path.is_dir() or path.suffix == ".sh" else 0o666) & ~self.umask)
            os.utime(path, (0, draw.randrange(10**9, 17 * 10**8)))

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        variables = {"HOME": str(self.home), "TMPDIR": str(self.home), "XDG_RUNTIME_DIR": str(self.home), "LANG": self.locale,
                     "USER": f"user{self.uid}", "CONTAINERS_STORAGE_CONF": str(self.home / "storage.conf"),
                     "PATH": os.environ["PATH"], **self.variables}
        return subprocess.run(
            ["unshare", "-m", "sh", "-c", ENTER, "-", self.zone, f"{self.umask:o}", "setpriv", f"--reuid={self.uid}",
             f"--regid={self.gid}", "--clear-groups", "env", f"PATH={self.home}/bin", *words],
            cwd=self.checkout, env=variables, stdin=subprocess.DEVNULL, text=True, capture_output=True, timeout=300, check=False)


def draw_machine(draw: random.Random, home: pathlib.Path, uid: int) -> Machine:
    """Only root has images, because a rootless store needs subordinate ids on the machine of the test."""
    return Machine(home, uid, draw.choice((uid, 100)), draw.choice((0o022, 0o002, 0o027, 0o077, 0)),
                   draw.choice(("shop", "work/Shop 2", "büro/x")), draw.choice(("C", "C.UTF-8", "tr_TR.ISO-8859-9")),
                   draw.choice(("Etc/UTC", "Europe/Berlin", "Asia/Tokyo", "")),
                   draw.choice(("none", "current", "stale")) if uid == 0 else "none", draw.choice(("podman", "buildah")))


class Pair:
    def __init__(self, seed: int, directory: pathlib.Path, image: str, replicas: int) -> None:
        self.draw = draw = random.Random(seed)
        # A volume outlives its stack, and only the pairs with replicas write to theirs.
        self.stack = f"running{seed}" if replicas else f"pair{seed}"
        self.builds = draw.random() < 0.08
        uids = (0, 0) if self.builds else draw.sample((0, 0, 501, 1000, 1001), 2)
        self.first, self.second = (draw_machine(draw, directory / name, uid) for name, uid in zip("ab", uids))
        if self.first.images == "stale":
            self.first.images = "current"  # the newer image is the deployed one
        self.mounts = [mount for mount in MOUNTS if draw.random() < 0.5]
        self.differing = draw.sample(sorted(INPUTS), draw.choice((0, 0, 0, 1, 2)))
        committed = {f"{folder}/{name}": str(draw.random()) for folder in ("uploads", "init", "conf")
                     for name in ("main", *draw.sample(NAMES, draw.randrange(4)))}
        committed |= {"state": "1", "built/Dockerfile": "FROM scratch\nCOPY note /\n", "built/note": "1",
                      "compose.yaml": json.dumps(self.compose(image, replicas), indent=1)}
        for machine in (self.first, self.second):
            machine.install()
            machine.write(committed | self.draw_local_inputs(machine), draw)

    def compose(self, image: str, replicas: int) -> dict[str, Any]:
        every = {"image": image, "stop_grace_period": "0s", "deploy": {"replicas": replicas}, "user": str(self.first.uid)}
        services: dict[str, Any] = {
            "app": {**every, "volumes": ["./uploads:/uploads", *self.mounts], "secrets": ["key", "token"], "configs": ["main"],
                    "environment": self.draw.choice((["L=${LEVEL:-0}", "PASSED", "C=$COLOR"],
                                                     {"L": "$LEVEL", "PASSED": None, "C": "${COLOR}"})), "env_file": "app.env"},
            "db": {**every, "volumes": ["./init:/init" + self.draw.choice(("", ":ro"))], "command": "/busybox sleep ${SECONDS_}"},
            "plain": {"x-process": {"command": "sleep 1000", "bundle": "." if ".:/src:ro" in self.mounts else "conf"},
                      "deploy": {"replicas": 0}}}
        if self.builds:
            services["made"] = {"build": "built", "command": "/note", "deploy": {"replicas": 0}}
        return {"name": self.stack, "services": services, "configs": {"main": {"file": "conf/main"}},
                "secrets": {"key": {"file": "key.txt"}, "token": {"environment": "TOKEN"}}}

    def draw_local_inputs(self, machine: Machine) -> dict[str, str]:
        """Sets the machine's variables, and returns its files that are not in the commit."""
        value = {name: "7654321" if machine is self.second and name in self.differing else "1234567" for name in INPUTS}
        machine.variables = {name: value[name] for name in INPUTS if name.isupper()} | {"UNUSED": str(self.draw.random())}
        files = {".env": f"COLOR={value['.env']}\n", "app.env": f"MODE={value['app.env']}\nURL=x/${{BEHIND}}\n",
                 "key.txt": value["key.txt"], "init/local": value["init/local"],
                 ".git/index": str(self.draw.random()), "conf/.git": f"gitdir: {machine.checkout}/.git/modules/conf\n"}
        # The app has run on the first machine, and the second may have a fresh clone.
        if machine is self.first or ".:/src:ro" in self.mounts or self.draw.random() < 0.5:
            files |= {"cache/page": "1", "app.db": "1"}
        elif self.draw.random() < 0.5:
            (machine.checkout / "cache").mkdir()
        return files

    def explanations(self) -> list[tuple[str, str]]:
        """Empty: the second machine must plan no change, other than for an image that it builds."""
        zones = [mount.split(":")[0] for mount in self.mounts if mount.startswith("/etc")]
        gains_zone = self.second.zone and not self.first.zone
        return [INPUTS[name] for name in self.differing] + [(path, "this machine") for path in zones if gains_zone]

    def innocent_inputs(self) -> list[tuple[str, str]]:
        return [words for name, words in INPUTS.items() if name not in self.differing]
