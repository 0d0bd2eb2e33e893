"""Docker Compose on a real engine judges what a mount means on one box.

A seed draws a compose file and an edit of it. Both systems deploy the two in turn. After each deploy every service writes
a file wherever it can, and then lists what it sees. The lists must be equal. HS_SEEDS=3,4 chooses the seeds.

What docs/VOLUMES.md and docs/COMPOSE.md state as different is drawn in the one form in which both agree:

- A file beside the compose file is read-only unless it says `rw`. So it always says `ro` or `rw`.
- A read-only folder travels with the stack, and an edit of it makes a new replica. So each deploy makes new replicas.
- Files of services stay in a volume, not in the folder beside the file. So only containers are looked into.
- Where a volume without a name or a tmpfs replaces another mount, Compose goes on mounting the old one. So no edit does that.

Debian's engine does not know `subpath`, and this one has no network for a file server.
"""

import json
import os
import random
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Any

import docker_engine
import needs
from support import LONG, PATIENCE, ClusterCase, run

REGISTRY = "127.45.1.200:5000"
SEEDS = [int(seed) for seed in os.environ["HS_SEEDS"].split(",")] if "HS_SEEDS" in os.environ else range(40 if LONG else 3)
TARGETS = ["/m/a", "/m/a/in", "/m/b", "/m/full", "/m/kept", "/m/kept/in"]  # the image has files in full and kept, a VOLUME
FILES = {"project/data/own": "1", "project/data/part/own": "1", "project/conf/own": "1", "project/note.txt": "1",
         "project/state.db": "1", "above/own": "1", "host/own": "1", "bound/own": "1"}
KINDS = {"named": ["one", "two"], "renamed": ["titled"], "external": ["outer"], "nocopy": ["bare"], "anonymous": [""],
         "tmpfs": [""], "folder": ["./data", "./data/part", "./new", "../above"], "host": ["ROOT/host", "ROOT/fresh"],
         "bound": ["bound"]}
READ_ONLY = ["./conf:/m/conf:ro", "./note.txt:/m/note.txt:ro", "one:/m/one:ro", "ROOT/host:/m/host:ro", "./data:/m/data:ro"]
WRITE = 'for d in $(find /m -type d); do (echo x >$d/by-$0); done; for f in /m/*.*; do [ -f $f ] && (echo $0 >>$f); done; true'
LIST = 'find /m -type d -exec stat -c "%n/ %a %u" {} +; find /m -type f -exec grep -H "" {} +'
Services = dict[str, dict[str, Any]]


def draw_mount(draw: random.Random, target: str) -> Any:
    kind = draw.choice(list(KINDS))
    source = draw.choice(KINDS[kind])
    if kind == "tmpfs":
        return {"type": "tmpfs", "target": target}
    if kind == "nocopy":
        return {"type": "volume", "source": source, "target": target, "volume": {"nocopy": True}}
    return f"{source}:{target}" if source else target


def target_of(mount: Any) -> str:
    return str(mount["target"]) if isinstance(mount, dict) else (mount + ":" + mount).split(":")[1]


def is_tmpfs(mount: Any) -> bool:
    return isinstance(mount, dict) and mount["type"] == "tmpfs"


def draw_services(draw: random.Random) -> tuple[Services, Services]:
    """A file's services, and the same after an edit. Each waits for the one before, so the order of first use is fixed."""
    first: Services = {}
    for name in ("a", "b"):
        mounts = [draw_mount(draw, target) for target in draw.sample(TARGETS, draw.randint(2, 4))]
        first[name] = {"volumes": mounts + draw.sample([*READ_ONLY, "./state.db:/m/state.db:rw"], 2)}
    first["b"]["depends_on"] = ["a"]
    if draw.random() < 0.4:
        first["c"] = {"volumes_from": [draw.choice(["a", "b"])], "depends_on": ["b"]}
    second: Services = json.loads(json.dumps(first))
    mounts = second[draw.choice(["a", "b"])]["volumes"]
    before = mounts.pop(0)
    target = target_of(before)
    after = draw_mount(draw, target) if draw.random() < 0.7 else None
    has_no_source = after == target or is_tmpfs(after) or (after is None and target == "/m/kept")
    if has_no_source and not is_tmpfs(before) and (before, after) != (target, None):
        after = before
    mounts += [after] if after else []
    draw.shuffle(mounts)
    if "c" in first and "tmpfs" in json.dumps([each[first["c"]["volumes_from"][0]] for each in (first, second)]):
        del first["c"], second["c"]  # Debian's engine fails with "no such volume"
    return first, second


def write_project(root: Path, stack: str, services: Services, revision: int) -> str:
    for name, text in (FILES if revision == 1 else {"project/conf/own": "2", "project/data/added": "2"}).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text + "\n")
    common = {"image": f"{REGISTRY}/mounts:1", "command": ["sleep", "1000"], "network_mode": "none", "stop_grace_period": "0s",
              "environment": {"REVISION": str(revision)}}
    volumes = {"one": {}, "two": {}, "bare": {}, "titled": {"name": f"{stack}-title"},
               "outer": {"external": True, "name": f"{stack}-outer"},
               "bound": {"driver_opts": {"type": "none", "o": "bind", "device": "ROOT/bound"}}}
    project = {"name": stack, "services": {name: {**common, **own} for name, own in services.items()}, "volumes": volumes}
    file = root / "project" / "compose.yaml"
    file.write_text(json.dumps(project).replace("ROOT", str(root)))
    return str(file)


@unittest.skipIf(docker_engine.missing(), docker_engine.missing())
@needs.containers
class MountMeanings(ClusterCase):
    SIZE, FIRST, IMAGES_AT = 1, "127.45.1.1", REGISTRY
    EXTRA = (*ClusterCase.EXTRA, "--allow-host-paths")

    def setUp(self) -> None:
        self.directory = Path(self.cluster.directory)
        self.engine = docker_engine.DockerEngine(str(self.directory / "docker"))
        self.addCleanup(self.engine.close)
        self.cluster.wait(self.engine.answers, PATIENCE, "dockerd answers", every=0.3)
        tree, image = self.directory / "image", f"{REGISTRY}/mounts:1"
        for name in ("bin", "m/full", "m/kept"):
            (tree / name).mkdir(parents=True)
            (tree / name / "of-image").write_text(name + "\n")
        shutil.copy("/bin/busybox", tree / "bin")
        for name in ("sh", "sleep", "find", "grep", "stat"):
            (tree / "bin" / name).symlink_to("busybox")
        os.chown(tree / "m/full", 70, 70)
        self.engine.run("tar", "-cf", f"{tree}.tar", "-C", str(tree), ".")
        self.engine.run("docker", "import", "--change", "VOLUME /m/kept", "--change", "ENV PATH=/bin", f"{tree}.tar", image)
        self.engine.run("docker", "save", "-o", f"{tree}-saved.tar", image)
        subprocess.run(["skopeo", "copy", "--dest-tls-verify=false", f"docker-archive:{tree}-saved.tar", f"docker://{image}"],
                       check=True, capture_output=True)

    def seen_by_docker(self, stack: str, services: Services, revision: int) -> set[str]:
        self.engine.compose(write_project(self.directory / f"docker-{stack}", stack, services, revision), "up", "--detach")
        return self.seen(services, revision, lambda name, *words: self.engine.run("docker", "exec", f"{stack}-{name}-1", *words))

    def seen_here(self, stack: str, services: Services, revision: int) -> set[str]:
        self.cluster.cli("deploy", "--yes", "-f", write_project(self.directory / f"ours-{stack}", stack, services, revision))
        self.cluster.wait(lambda: len(self.cluster.replicas()) == len(services), PATIENCE, "the old replicas have ended")
        return self.seen(services, revision, lambda name, *words: self.inside(f"{stack}/{name}", *words))

    def inside(self, service: str, *words: str) -> str:
        done = run(self.cluster, "--data", self.cluster.nodes[0].data, "exec", service, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stdout)

    @staticmethod
    def seen(services: Services, revision: int, inside: Any) -> set[str]:
        for name in services:
            inside(name, "sh", "-c", WRITE, f"{name}{revision}")
        return {f"{name} {line}" for name in services for line in inside(name, "sh", "-c", LIST).splitlines()}

    def compare(self, stack: str, revisions: tuple[Services, Services]) -> None:
        self.engine.run("docker", "volume", "create", f"{stack}-outer")
        self.cluster.cli("volume", "create", f"{stack}-outer")
        for revision, services in enumerate(revisions, 1):
            docker, ours = self.seen_by_docker(stack, services, revision), self.seen_here(stack, services, revision)
            self.assertIn(f"a /m/by-a{revision}:x", docker)
            self.assertTrue(docker == ours, f"deploy {revision} of {json.dumps(revisions[:revision])}\n"
                                            f"only Docker: {sorted(docker - ours)}\nonly here: {sorted(ours - docker)}")

    def test_services_see_write_share_and_keep_the_same(self) -> None:
        for seed in SEEDS:
            with self.subTest(seed=seed):
                self.compare(f"s{seed}", draw_services(random.Random(seed)))
            self.tearDown()
            if left := self.engine.run("docker", "ps", "--all", "--quiet").split():
                self.engine.run("docker", "rm", "--force", *left)
