"""One cluster with a released version and today's, while it is upgraded and taken back."""

import contextlib
import json
import os
import pathlib
import shutil
import tempfile
import time
import unittest
from typing import Any

import needs
from cluster import Cluster, Node, Timeout, UnixConnection, binary_path
from registry import Registry
from released import V0_1, V0_2, V0_3, V0_4, V0_5, Release
from support import PATIENCE, ClusterCase, get, long_only, run
from surface import lay_out


def service_of(replica: str) -> str:
    """A numbered replica is placed like a service of its own, such as `queue-1`."""
    return replica.rpartition("-")[0]


class Upgrade(ClusterCase):
    """Starts with the released version. Boxes are upgraded one at a time, and then taken back one at a time."""

    SIZE = 3
    RELEASE: Release
    released: str  # its program
    changes: list[tuple[float, str, str]]  # when in milliseconds, the id of the box, and the program that it runs since

    @classmethod
    def setUpClass(cls) -> None:
        directory = tempfile.mkdtemp(prefix="hs-", dir="/tmp")
        cls.cluster = Cluster(cls.SIZE, first=cls.FIRST, extra=cls.EXTRA, directory=directory)
        cls.addClassCleanup(cls.cluster.close)
        cls.released = cls.RELEASE.program(os.path.join(directory, "released"))
        cls.changes = []
        for node in cls.cluster.nodes:
            node.binary = cls.released
        cls.cluster.start()
        cls.cluster.wait_members(cls.SIZE, PATIENCE)

    def documents(self, node: Node) -> list[dict[str, Any]]:
        return sorted(node.get("/v1/documents"), key=lambda document: document["key"])

    def change(self, node: Node, binary: str) -> None:
        """Ends the agent of one box, starts that of another version, and waits until the cluster is steady again."""
        identity = node.get("/v1/inspect/" + node.name)["id"]
        node.stop_agent()
        node.binary = binary
        self.changes.append((time.time() * 1000, identity, binary))
        node.start()
        self.cluster.wait_members(self.SIZE, PATIENCE)
        self.cluster.wait_steady(PATIENCE)
        for stack in self.stacks()[:1]:
            node.get(f"/v1/stacks/{stack['stack']}/progress")  # from 0.3 on, this waits for the reload of the box's door

    def after_change(self, node: Node) -> None:
        """What a release has to show beyond the common checks, after each step."""

    def is_from_release(self, event: dict[str, Any]) -> bool:
        programs = [binary for at_ms, identity, binary in self.changes if identity == event["node"] and at_ms <= event["at_ms"]]
        return not programs or programs[-1] == self.released

    def moved_off_overload(self, before: list[dict[str, Any]]) -> set[str]:
        """The replicas that a released controller started to move a service's only replica off an overloaded box.

        The releases do that on a busy machine, with or without an upgrade. Today's controller must not.
        """
        services = [service_of(row["replica"]) for row in before]
        only = {service: row["node"] for service, row in zip(services, before, strict=True) if services.count(service) == 1}
        overloaded, moved = set(), set()
        for event in self.events():
            source = only.get(service_of(event["subject"]))
            if event["kind"] == "node.strained":
                overloaded.add(event["subject"])
            elif event["kind"] == "plan.move" and source in overloaded and self.is_from_release(event):
                moved.add(event["subject"])
        return moved - {row["replica"] for row in before}

    def differences(self, before: list[dict[str, Any]]) -> list[str]:
        """A line for each replica that ended or started."""
        after = self.cluster.replicas()
        successors = self.moved_off_overload(before) & {row["replica"] for row in after}
        replaced = set(map(service_of, successors))

        def described(rows: list[dict[str, Any]]) -> dict[tuple[str, int], str]:
            return {(row["replica"], row["pid"]): "{service} {replica} on {node}, pid {pid}, {state}".format(**row)
                    for row in rows}
        old, new = described(before), described(after)
        return ([f"ended: {old[key]}" for key in old if key not in new and service_of(key[0]) not in replaced] +
                [f"new: {new[key]}" for key in new if key not in old and key[0] not in successors])

    def assert_same_replicas(self, before: list[dict[str, Any]], step: str) -> None:
        """The controllers' decisions come before the other events, since a report may cut the message short."""
        if lines := self.differences(before):
            decisions = [f"{event['kind']} {event['subject']}: {event['cause']}" for event in self.events()
                         if event["kind"] in ("plan.start", "plan.move", "plan.stop")]
            self.fail("\n".join([step, *lines, *decisions[-3:], self.cluster.cli("events", "-n", "80")]))

    def up_and_back(self, clients: int = 0) -> None:
        """`clients`: the most requests under way at each door; 0: the rate is fixed, and the test belongs into alone.txt.

        A reload drops the door's connections to other boxes, and each request that overlaps another then costs a TLS handshake.
        Without free processors, a fixed rate makes ever more requests overlap, until the doors are overloaded.
        """
        nodes = self.cluster.nodes
        self.deploy_echo(replicas=3)
        self.wait_healthy("echo", 3)
        self.cluster.cli("quota", "set", "services", "--replicas", "50")
        for node in nodes:
            self.wait_door(node)
        self.cluster.wait_steady(PATIENCE)
        before = self.cluster.replicas()
        loads = [self.load(node, rate=50, clients=clients).start() for node in nodes]
        try:
            for binary in (binary_path(), self.released):
                for node in nodes:
                    step = f"{node.name} runs {binary}"
                    self.change(node, binary)
                    with contextlib.suppress(Timeout):  # the assertion names what is missing
                        self.cluster.wait(lambda: not any(line.startswith("ended") for line in self.differences(before)),
                                          PATIENCE, "all boxes have reported")
                    self.assert_same_replicas(before, step)
                    # Each version writes while the other is there, and all keep the same.
                    node.cli("scale", "echo=3")
                    self.cluster.wait(lambda: all(self.documents(other) == self.documents(node) for other in nodes), PATIENCE,
                                      f"the same documents everywhere: {step}")
                    self.after_change(node)
                    self.assert_same_replicas(before, step)
        finally:
            results = [load.stop() for load in loads]
        for result in results:
            self.assert_none_failed(result)


class From01(Upgrade):
    RELEASE, FIRST = V0_1, "127.2.30.1"

    def test_box_by_box_up_and_back_no_request_fails_and_no_replica_restarts(self) -> None:
        self.up_and_back()


@long_only
class AtAFixedRateFrom02(From01):
    RELEASE, FIRST = V0_2, "127.40.7.1"


@long_only
class AtAFixedRateFrom03(From01):
    RELEASE, FIRST = V0_3, "127.40.7.11"


@long_only
class AtAFixedRateFrom04(From01):
    RELEASE, FIRST = V0_4, "127.40.7.21"


class AtAFixedRateFrom05(From01):
    RELEASE, FIRST = V0_5, "127.40.7.31"


@needs.containers
class From02(Upgrade):
    """With containers, a volume, a secret, a config, a finished service, objects and jobs."""

    RELEASE, FIRST = V0_2, "127.32.52.1"
    REGISTRY = "127.32.52.200:5000"
    KEYS = {"0.2": "later-keys"}  # the stacks of tests/released that the version can deploy
    HEADER: str | None = None  # X-Shop in the responses of web
    SHOP = """
        name: shop
        services:
          db:
            image: {registry}/busybox:1
            command: [sh, -c, "echo start >> /data/index.html; exec httpd -f -p 80 -h /data"]
            init: true
            volumes: ["data:/data"]
            x-http: {{host: db.test, port: 80}}
          migrate: {{command: "true", restart: "no"}}
          count: {{x-process: {{command: [echo, once]}}, x-job: {{tasks: 1}}}}
          web:
            image: {registry}/busybox:1
            command: [sh, -c, "cat /run/secrets/word /note > /tmp/index.html; exec httpd -f -p 80 -h /tmp"]
            init: true
            depends_on: {{migrate: {{condition: service_completed_successfully}}}}
            secrets: [word]
            configs: [note]
            x-http: {{host: web.test, port: 80}}
            deploy: {{replicas: 2}}
        volumes: {{data: {{}}}}
        secrets: {{word: {{environment: WORD}}}}
        configs: {{note: {{content: config}}}}
    """

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        registry = Registry(cls.REGISTRY).__enter__()
        cls.addClassCleanup(registry.close)
        registry.push("busybox")

    def at(self, node: Node, *words: str) -> str:
        """A command of the version that the box runs."""
        done = run(node.binary, "--data", node.data, *words, timeout=180,
                   env={"WORD": "secret ", "IMAGE": f"{self.REGISTRY}/busybox:1"})
        self.assertEqual(done.returncode, 0, f"{node.binary} {words}: {done.stdout}{done.stderr}")
        return str(done.stdout)

    def after_change(self, node: Node) -> None:
        self.at(node, "deploy", "-f", self.shop)  # unchanged
        for host, answer in (("db.test", b"start\n"), ("web.test", b"secret config")):
            self.cluster.wait(lambda: get(node.door, host=host)[2] == answer, PATIENCE, f"{host} at {node.name}")
        self.assertEqual(get(node.door, host="web.test")[1].get("x-shop"), self.HEADER)
        for each in self.cluster.nodes:
            self.cluster.wait(lambda: each.cli("data", "ls"), PATIENCE, "objects are served")
        mark = f"{node.name} {node.binary}"
        self.at(node, "run", "--tasks", "3", "--to", "marks", "--", "echo", mark)
        for number, each in enumerate(self.cluster.nodes):
            self.assertEqual(self.at(each, "data", "get", f"marks/{number}", "-"), mark + "\n")
        self.assertEqual([job["service"] for job in json.loads(self.at(node, "jobs", "--json"))].count("count"), 1)
        self.assertEqual(self.finished(), self.finished_at_first, "a finished service ran again")

    def finished(self) -> list[dict[str, Any]]:
        return [document for document in self.documents(self.cluster.nodes[0])
                if document["key"] in ("quota/done.count", "quota/done.migrate")]

    def test_box_by_box_up_and_back_no_request_fails_and_no_replica_restarts(self) -> None:
        self.shop = self.write_compose(self.SHOP.format(registry=self.REGISTRY))
        self.at(self.cluster.nodes[0], "deploy", "-f", self.shop)
        self.cluster.wait(lambda: len(self.finished()) == 2, PATIENCE, "two are done")
        self.finished_at_first = self.finished()
        self.up_and_back(clients=3)

    def test_each_version_deploys_to_the_boxes_of_the_other_and_gives_a_file_the_same_hashes(self) -> None:
        old, new, _ = self.cluster.nodes
        self.change(new, binary_path())
        self.addCleanup(self.change, new, self.released)
        for version, node in enumerate((old, new, old)):
            echo = self.echo_service(version=str(version), more="x-http: {path: /}\nulimits: {core: 0}\n")
            echo = echo.replace("replicas: 3", "mode: global")  # so that each version runs it
            self.at(node, "deploy", "-f", self.compose(echo))
            self.wait_healthy("echo", 3)
            self.assertEqual(len({row["node"] for row in self.cluster.replicas("echo")}), 3)
            for each in self.cluster.nodes:
                self.cluster.wait(lambda: self.echo(each)["version"] == str(version), PATIENCE, "the new version serves")
        composes = {stack: lay_out(version, self.cluster.directory) for version, stack in self.KEYS.items()}
        hashes = []
        for node in (old, new, old):
            names = []
            for stack, compose in composes.items():
                self.at(node, "deploy", "--no-wait", "--profile", "images", "-f", compose)
                names += [row["service"] for row in node.cli("ls", parse=True) if row["stack"] == stack]
            hashes.append({name: node.get("/v1/inspect/" + name)["hash"] for name in names})
        self.assertIn("confined", hashes[0])
        self.assertEqual(hashes[1:], hashes[:1] * 2)


@long_only
class From03(From02):
    """The same in format 3, with a service on the bus and a fenced one."""

    RELEASE, FIRST = V0_3, "127.40.3.1"
    REGISTRY = "127.40.3.200:5000"
    KEYS = {**From02.KEYS, "0.3": "third-keys"}
    SHOP = From02.SHOP.replace("services:", """services:
          listener: {{command: sleep 1000, healthcheck: {{disable: true}}, x-bus: true}}
          fenced: {{command: sleep 1000, healthcheck: {{disable: true}}, x-singleton: fence}}""", 1)


@long_only
class From04(From03):
    """The same in format 4, with numbered replicas and a route that has a timeout and headers."""

    RELEASE, FIRST = V0_4, "127.40.5.1"
    REGISTRY = "127.40.5.200:5000"
    KEYS = {**From03.KEYS, "0.4": "fourth-keys"}
    HEADER = "open"
    SHOP = From03.SHOP.replace("services:", """services:
          queue:
            image: {registry}/busybox:1
            command: sleep 1000
            init: true
            hostname: "queue-{{{{.Task.Slot}}}}"
            deploy: {{replicas: 2}}""", 1).replace("web.test,", "web.test, timeout: 1m, headers: {{X-Shop: open}},")


class From05(From02):
    """The stack of From04 in format 5, with backups that are kept by periods."""

    RELEASE, FIRST = V0_5, "127.40.8.1"
    REGISTRY = "127.40.8.200:5000"
    KEYS = {**From04.KEYS, "0.5": "fifth-keys"}
    HEADER = From04.HEADER
    # A backup would stop its service, so this one has no replica.
    SHOP = From04.SHOP.replace("services:", """services:
          archive: {{image: "{registry}/busybox:1", command: sleep 1000, scale: 0, volumes: ["old:/data"]}}""", 1).replace(
        "{{data: {{}}}}", "{{data: {{}}, old: {{x-copies: {{every: 24h, keep: {{daily: 7}}}}}}}}")


class FormatCase(ClusterCase):
    """What a released version would damage comes only when no member is of that version. The last box begins with it."""

    SIZE = 3
    RELEASE: Release
    MARK: str  # in the identity file of a directory that the release does not open
    SPARE: str  # an address that no box has

    @classmethod
    def setUpClass(cls) -> None:
        directory = tempfile.mkdtemp(prefix="hs-", dir="/tmp")
        cls.cluster = Cluster(cls.SIZE, first=cls.FIRST, extra=cls.EXTRA, directory=directory)
        cls.addClassCleanup(cls.cluster.close)
        cls.released = cls.RELEASE.program(os.path.join(directory, "released"))
        cls.cluster.nodes[2].binary = cls.released
        cls.cluster.start()
        cls.cluster.wait_members(cls.SIZE, PATIENCE)

    def restart(self, node: Node, binary: str | None) -> None:
        node.binary = binary
        node.start()
        self.cluster.wait_members(self.SIZE, PATIENCE)
        first = self.cluster.nodes[0]
        released = self.RELEASE.version
        self.cluster.wait(lambda: (first.get("/v1/inspect/" + node.name)["version"] == released) == (binary is not None),
                          PATIENCE, "its version is known")

    def wait_format(self, node: Node, raised: bool) -> None:
        """A write is acknowledged without a box that is slow."""
        identity = pathlib.Path(node.data, "identity")
        self.cluster.wait(lambda: (self.MARK in identity.read_text(encoding="utf-8")) == raised, PATIENCE,
                          f"{node.name} has noted the format")

    def up_fails(self, data: str, *words: str) -> str:
        """What the released `up` says when it does not start."""
        done = run(self.released, "up", "--data", data, "--listen", f"{self.SPARE}:7700", "--door", f"{self.SPARE}:8080",
                   *self.EXTRA, *words)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return done.stdout + done.stderr


class Formats(FormatCase):
    RELEASE, MARK, FIRST, SPARE = V0_1, "or newer opens it", "127.2.30.11", "127.2.30.20"
    LIMITED = "ulimits: {nofile: {soft: 100, hard: 200}}\nx-http: {path: /}\n"

    def test_a_new_feature_waits_for_the_last_upgrade_and_guards_the_way_back(self) -> None:
        first, _, last = self.cluster.nodes
        compose = self.compose(self.echo_service(replicas=3, more=self.LIMITED))
        refused = self.deploy_fails(compose)
        self.assertIn(f"echo uses ulimits, which needs homeostat 0.2.0 on every box. Upgrade {last.name} (0.1.0).",
                      refused.stderr)
        self.assertEqual(self.stacks(), [], "nothing was changed")
        asked = run(self.cluster, "deploy", "-f", compose, "--data", last.data)
        self.assertEqual(asked.returncode, 1)
        self.assertIn("needs homeostat 0.2.0 on every box; the node that was asked runs 0.1.0", asked.stderr)

        last.stop_agent()
        backup = last.data + ".backup"
        shutil.copytree(last.data, backup, ignore=shutil.ignore_patterns("*.sock"))
        self.restart(last, None)
        self.cluster.deploy(compose)
        for pid in self.pids("echo").values():
            with open(f"/proc/{pid}/limits", encoding="utf-8") as file:
                self.assertRegex(file.read(), r"Max open files +100 +200 ")

        with self.subTest("the released version neither opens the directory nor joins, also after a restart of today's"):
            self.wait_format(last, raised=True)
            last.stop_agent()
            self.restart(last, None)
            last.stop_agent()
            self.assertIn("0.2.0 or newer opens it", self.up_fails(last.data))
            self.assertIn("install 0.2.0 or newer", self.up_fails(last.data + ".new", "--join", self.cluster.token))

        with self.subTest("a box that comes back from an old backup gets no work until it is upgraded"):
            last.kill_box()
            shutil.rmtree(last.data)
            os.rename(backup, last.data)
            self.restart(last, self.released)
            self.cluster.wait(lambda: any(e["kind"] == "member.outdated" and e["subject"] == last.name for e in self.events()),
                              PATIENCE, "it is told")
            others = {node.name for node in self.cluster.nodes[:2]}
            self.cluster.wait(lambda: {row["node"] for row in self.cluster.healthy("echo", first)} == others, PATIENCE,
                              "the others do its work")
            last.stop_agent()
            self.restart(last, None)
            self.cluster.wait_steady(PATIENCE)

        with self.subTest("when nothing new is used any more, the released version opens the directory"):
            self.cluster.cli("rm", "test")
            self.cluster.wait(lambda: not self.cluster.replicas(), PATIENCE, "everything is stopped")
            self.wait_format(last, raised=False)
            last.stop_agent()
            self.restart(last, self.released)
            self.cluster.wait_steady(PATIENCE)


class Format4(FormatCase):
    RELEASE, MARK, FIRST, SPARE = V0_3, "0.4.0 or newer opens it", "127.40.4.1", "127.40.4.20"
    STACK = """
        name: cache
        services:
          redis:
            command: sleep 1000
            volumes: ["data:/var/lib/redis"]
            deploy: {placement: {constraints: ["node.labels.zone == nowhere"]}}
        volumes:
          data: {x-copies: {every: 24h, test: 168h}}
    """

    def put_with_dump(self, node: Node) -> tuple[int, str]:
        """Through the API, since a command refuses by itself what the box that it asks does not know."""
        stack = node.get("/v1/stacks/cache")
        stack["services"][0]["copies"][0]["dump"] = "redis"
        with contextlib.closing(UnixConnection(os.path.join(node.data, "api.sock"), PATIENCE)) as connection:
            connection.request("PUT", "/v1/stacks/cache", json.dumps({key: stack[key] for key in ("name", "services")}),
                               {"Content-Type": "application/json"})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def test_a_dump_waits_for_the_last_upgrade_and_guards_the_way_back(self) -> None:
        first, _, last = self.cluster.nodes
        first.cli("deploy", "--no-wait", "-f", self.write_compose(self.STACK))
        before = first.get("/v1/stacks/cache")
        self.cluster.wait(lambda: last.get("/v1/stacks") != [], PATIENCE, "version 0.3 has the stack")
        status, words = self.put_with_dump(first)
        self.assertEqual(status, 400, words)
        self.assertIn(f"redis uses x-copies.dump, which needs homeostat 0.4.0 on every box. Upgrade {last.name} (0.3.0).", words)
        self.assertEqual(self.put_with_dump(last)[0], 400, "version 0.3 must not drop the key")
        self.assertEqual(first.get("/v1/stacks/cache"), before, "nothing was changed")

        last.stop_agent()
        self.restart(last, None)
        status, words = self.put_with_dump(first)
        self.assertEqual(status, 200, words)
        self.wait_format(last, raised=True)
        last.stop_agent()
        self.assertIn(self.MARK, self.up_fails(last.data))
        self.assertIn("install 0.4.0 or newer", self.up_fails(last.data + ".new", "--join", self.cluster.token))

        self.restart(last, None)
        first.cli("rm", "cache")
        self.wait_format(last, raised=False)
        last.stop_agent()
        self.restart(last, self.released)
        self.cluster.wait_steady(PATIENCE)


@long_only
class Format6(FormatCase):
    RELEASE, MARK, FIRST, SPARE = V0_5, "0.6.0 or newer opens it", "127.151.10.1", "127.151.10.20"

    def test_the_timeout_of_a_schedule_waits_for_the_last_upgrade(self) -> None:
        first, _, last = self.cluster.nodes
        compose = self.compose('\n  report: {command: "true", x-cron: {schedule: "@yearly", timeout: 30m}}')
        refused = run(self.cluster, "deploy", "-f", compose, "--data", first.data)
        self.assertIn(f"report uses x-cron.timeout, which needs homeostat 0.6.0 on every box. Upgrade {last.name} (0.5.0).",
                      refused.stderr)
        self.assertIn("needs homeostat 0.6.0", run(self.cluster, "deploy", "-f", compose, "--data", last.data).stderr)
        self.assertEqual(self.stacks(), [], "nothing was changed")

        last.stop_agent()
        self.restart(last, None)
        first.cli("deploy", "-f", compose)
        self.wait_format(last, raised=True)
        self.assertEqual(last.get("/v1/stacks/test")["services"][0]["cron"]["timeout_ms"], 1_800_000)
        last.stop_agent()
        self.assertIn(self.MARK, self.up_fails(last.data))
        self.restart(last, None)


class Newer(unittest.TestCase):
    def test_a_directory_of_a_later_format_is_left_alone_and_the_person_told_what_to_do(self) -> None:
        with Cluster(1, first="127.2.30.31") as cluster:
            node = cluster.nodes[0]
            cluster.start()
            node.stop_agent()
            path = os.path.join(node.data, "identity")
            with open(path, encoding="utf-8") as file:
                text = file.read().replace("identity 1", "identity 9 (written by homeostat 3.4.5; 3.4.0 or newer opens it)", 1)
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
            done = run(cluster, "up", "--data", node.data, "--listen", node.address, "--door", node.door)
            self.assertEqual(done.returncode, 1)
            self.assertIn("format 9 (written by homeostat 3.4.5; 3.4.0 or newer opens it)", done.stderr)
            self.assertIn("start the newer version here", done.stderr)
            with open(path, encoding="utf-8") as file:
                self.assertEqual(file.read(), text)


if __name__ == "__main__":
    unittest.main()
