"""The life of one application of examples/ on three boxes. Its client (clients.py) is the judge of every step."""

import contextlib
import dataclasses
import itertools
import json
import os
import pathlib
import subprocess
import tempfile
import time

from cluster import ROOT, CommandFailed, remove_network_of
from container_boxes import GLOBAL, service
from container_sockets import Container

STEP_S = 900  # for a command, and for `status` to become healthy
CLIENT_S = 120  # from then on, for the client
RESUME_S = 15  # the longest pause of writes that a deploy may cause
WRITES = 10  # after each step
SECRETS = {"PASSWORD": "only-for-tests", "COOKIE": "ONLYFORTESTS"}


@dataclasses.dataclass(frozen=True)
class App:
    name: str  # of its example and its stack
    images: tuple[str, ...]
    survives: bool = False  # it serves while a box is lost
    is_timed: bool = False  # RESUME_S holds for it


class Wrong(Exception):
    pass


class Life:
    def __init__(self, app, cluster, net, random):
        self.app, self.cluster, self.net, self.random = app, cluster, net, random
        self.acknowledged, self.next_number, self.changes = set(), 0, 0
        self.folder = pathlib.Path(cluster.directory)
        example = pathlib.Path(ROOT, "examples", app.name, "compose.yaml").read_text()
        (self.folder / "app.yaml").write_text(example.replace("image: ", f"image: {os.environ['TEST_REGISTRY']}/"))
        (self.folder / "client.yaml").write_text("services:\n" + service("client", GLOBAL))
        (self.folder / "resolv.conf").write_text("nameserver 127.0.0.11\n")

    # ---- the judge

    @contextlib.contextmanager
    def client(self, *words, seconds=CLIENT_S):
        """Runs in the network of a replica of `client`. Gives the process, and the file of its output."""
        node = self.random.choice(self.cluster.up_nodes())
        place = self.wait(lambda: next(Container(self.cluster, row) for row in self.cluster.healthy("client", node)
                                       if row["node"] == node.name), "a client runs")
        argv = ["nsenter", f"--net={place.netns}", "unshare", "--mount", "sh", "-c",
                'mount --bind "$0" /etc/resolv.conf && exec "$@"', self.folder / "resolv.conf", "timeout", str(seconds),
                "/usr/bin/python3", pathlib.Path(__file__).with_name("clients.py"), self.app.name, *map(str, words)]
        with tempfile.NamedTemporaryFile() as out, open(self.folder / "client.log", "wb") as log, \
                subprocess.Popen(argv, stdout=out, stderr=log, env={"PATH": os.environ["PATH"], **SECRETS}) as process:
            try:
                yield process, pathlib.Path(out.name)
            finally:
                process.terminate()

    def ask(self, *words):
        with self.client(*words) as (process, out):
            if process.wait() != 0:
                raise Wrong(f"the client cannot {words[0]}: {(self.folder / 'client.log').read_text()[-600:]}")
            return out.read_text()

    def note_writes(self, output):
        """Returns the times of the acknowledgements."""
        rows = [line.split() for line in output.split("\n")[:-1]]
        self.acknowledged.update(int(number) for number, _ in rows)
        self.next_number = max(self.acknowledged) + 100  # beyond those that were under way
        return [float(at) for _, at in rows]

    def write_and_read(self):
        self.note_writes(self.ask("write", self.next_number, WRITES))
        if lost := self.acknowledged - set(map(int, self.ask("read").split())):
            raise Wrong(f"{len(lost)} of {len(self.acknowledged)} acknowledged writes are lost, from {min(lost)} on")

    def wait(self, condition, what):
        return self.cluster.wait(condition, STEP_S, what, every=1)

    def wait_healthy(self):
        self.wait(lambda: all(self.cluster.status(node)["steady"] and node.cli("status", "--check")
                              for node in self.cluster.nodes), "status is healthy on every box")

    def status_complains(self):
        try:
            self.cluster.cli("status", "--check")
        except CommandFailed as failure:
            return bool(failure.stdout)
        return False

    def servers(self):
        return {row["replica"]: row["node"] for row in self.cluster.replicas() if row["service"] not in ("client", "setup")}

    @contextlib.contextmanager
    def replacing_all(self):
        before = self.servers()
        yield
        self.wait(lambda: not before.keys() & self.servers().keys(), "every replica is replaced")

    # ---- the steps

    def deploy(self):
        self.cluster.cli_env = {**SECRETS, "CONNECTIONS": str(200 + self.changes), "ZONE": f"UTC{self.changes % 12}"}
        self.cluster.cli("deploy", "-f", str(self.folder / "app.yaml"), "-f", str(self.folder / "client.yaml"),
                         "--timeout", f"{STEP_S}s", timeout=2 * STEP_S)

    def change(self):
        self.changes += 1
        with self.replacing_all():
            self.deploy()

    def restart(self):
        with self.replacing_all():
            self.cluster.cli("restart", self.app.name, "--no-wait")

    def move(self):
        """There and back, so that the members of a cluster have a box each again."""
        def places():
            return {row["volume"]: row["node"] for row in self.cluster.any_node().get("/v1/volumes")}

        def move_to(box):
            self.cluster.cli("volume", "move", "--yes", volume, box, timeout=STEP_S)
            self.wait(lambda: places()[volume] == box, f"{volume} is on {box}")

        volume, home = self.random.choice(sorted(places().items()))
        move_to(self.random.choice([node.name for node in self.cluster.nodes if node.name != home]))
        self.wait_healthy()
        self.write_and_read()
        move_to(home)

    def switch_off(self, nodes):
        """No peer hears a connection end. What the kernel has not yet written to the disk is kept, unlike in a real cut."""
        for node in nodes:
            self.net.unplug(node.number)
        for node in nodes:
            node.kill_box()
            for link in json.loads(self.net.run(node.number, "ip", "-json", "link")):
                if link["ifname"].startswith("hs"):
                    with contextlib.suppress(subprocess.CalledProcessError):  # it has ended with its process
                        self.net.run(node.number, "ip", "link", "delete", link["ifname"])
            remove_network_of(node.data)

    def switch_on(self, nodes):
        self.net.mend()
        for node in nodes:
            node.start()
        self.cluster.wait_members(len(self.cluster.nodes), STEP_S)

    def lose_a_box(self):
        lost = self.random.choice([node for node in self.cluster.nodes if node.name in self.servers().values()])
        self.switch_off([lost])
        self.wait(self.status_complains, "status shows the loss")
        if self.app.survives:
            self.write_and_read()
        self.switch_on([lost])

    def lose_all_power(self):
        self.switch_off(self.cluster.nodes)
        self.switch_on(self.cluster.nodes)

    def remove_and_deploy(self):
        self.cluster.cli("rm", self.app.name, timeout=STEP_S)
        self.wait(lambda: not self.cluster.replicas(), "all replicas have ended")
        self.deploy()

    def change_while_writing(self):
        with self.client("write", self.next_number, 10**6, seconds=3 * STEP_S) as (_, out):
            self.cluster.wait(out.read_text, CLIENT_S, "the client writes")
            self.change()
            written = out.read_text().count("\n")
            self.cluster.wait(lambda: out.read_text().count("\n") > written + WRITES, CLIENT_S, "writes resume")
            times = self.note_writes(out.read_text())
        pause = max(after - before for before, after in itertools.pairwise(times))
        if pause > RESUME_S:
            raise Wrong(f"writes paused for {pause:.1f} s: {(self.folder / 'client.log').read_text()[-600:]}")
        return pause

    def run(self, deploys):
        steps = [self.deploy, self.change, self.restart, self.move, self.lose_a_box, self.lose_all_power, self.remove_and_deploy]
        pauses = []
        for step in steps + [self.change_while_writing] * (deploys if self.app.is_timed else 0):
            print(f"  {step.__name__.replace('_', ' '):22}", end="", flush=True)
            began = time.monotonic()
            if pause := step():
                pauses.append(pause)
            self.wait_healthy()
            healthy = time.monotonic()
            self.write_and_read()
            print(f"healthy after {healthy - began:3.0f} s; {len(self.acknowledged)} writes read back "
                  f"{time.monotonic() - healthy:.0f} s later", flush=True)
        if pauses:
            print(f"  {len(pauses)} deploys under a writing client: writes paused for {min(pauses):.1f} to {max(pauses):.1f} s")
