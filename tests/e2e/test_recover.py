"""`backup cluster` and `recover`: a site comes back from a restic repository and its password."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest
from collections.abc import Iterator

from cluster import ROOT
from lost_cluster import PASSWORD, SLOW, LostClusterCase
from pool_machines import Site, needs_sshd, put
from registry import Registry
from support import PATIENCE, long_only

REGISTRY = "127.62.71.200:5000"
OUTSIDE = "10.77.0.254:9000"
# It prints the path of each request.
OUTSIDE_SERVER = """
import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        print(self.path, flush=True)
        self.send_response(200)
        self.end_headers()
    do_POST = do_GET
server = http.server.ThreadingHTTPServer(("10.77.0.254", 9000), Handler)
print("listening", flush=True)
server.serve_forever()
"""
SITE = f"""
name: shop
services:
  web:
    image: {REGISTRY}/busybox:1
    command: [sh, -c, "echo $$GREETING >/www/greeting; exec ${{SERVER:-httpd}} -f -p 80 -h /www"]
    environment: {{GREETING: "${{GREETING}}"}}
    secrets: [{{source: word, target: /www/word}}]
    volumes: ["uploads:/www/uploads", "./pages:/www/pages:ro"]
    healthcheck: {{test: [CMD, wget, -qO-, "127.0.0.1/greeting"], interval: 1s}}
    expose: [80]
    x-http: {{path: /}}
    stop_grace_period: 0s
  mail:
    image: {REGISTRY}/busybox:1
    command: [wget, -qO-, "{OUTSIDE}/newsletter"]
    x-cron: "@every 10s"
volumes:
  uploads:
    x-copies: {{every: 24h, to: "REPOSITORY", keys: store, stop: false}}
secrets:
  store: {{file: ./keys}}
  word: {{file: ./word}}
"""
FILES = {"compose.yaml": SITE, ".env": "GREETING=hello\n", "word": "swordfish", "pages/about": "about us"}
PARTS = f"""
name: parts
services:
  cache:
    image: {REGISTRY}/busybox:1
    command: [sleep, "9999"]
    volumes: ["scratch:/scratch"]
    stop_grace_period: 0s
  pinned:
    image: {REGISTRY}/busybox:1
    command: [sleep, "9999"]
    deploy: {{placement: {{constraints: [node.labels.disk == ssd]}}}}
    stop_grace_period: 0s
volumes: {{scratch: {{}}}}
"""
PLAIN = """
name: plain
services:
  web:
    x-process: {command: [sh, -c, "exec python3 -m http.server $$PORT"]}
    x-http: {path: /}
"""


class Recover(LostClusterCase):
    @contextlib.contextmanager
    def registry(self) -> Iterator[None]:
        """It is gone before any recovery."""
        with Registry(REGISTRY, self.top / "registry") as registry:
            registry.push("busybox")
            yield

    @contextlib.contextmanager
    def outside(self) -> Iterator[pathlib.Path]:
        """Gives the file with the paths that the world outside the cluster was asked for."""
        log = self.top / "outside.log"
        with log.open("w") as out, subprocess.Popen([*self.net.client_prefix(), sys.executable, "-c", OUTSIDE_SERVER],
                                                    stdout=out, stderr=subprocess.DEVNULL) as server:
            try:
                self.cluster.wait(log.read_text, PATIENCE, "the outside listens")
                yield log
            finally:
                server.kill()

    def upload(self, name: str) -> None:
        self.command("exec", "web", "sh", "-c", f"echo {name} >/www/uploads/{name}")
        self.command("backup", "now", "shop_uploads", "--yes")

    def assert_site(self, greeting: str, *uploads: str) -> None:
        self.assertEqual([self.curl(path).strip() for path in ("/greeting", "/word", "/pages/about")],
                         [greeting, "swordfish", "about us"])
        self.assertEqual([self.curl(f"/uploads/{name}").strip() for name in uploads], list(uploads))

    def run_first_site(self) -> None:
        with self.boxes(), self.outside(), self.registry(), self.checkout(FILES) as folder:
            self.command("deploy", "-f", f"{folder}/compose.yaml")
            self.assertIn("the cluster itself has no backup", self.command("size"))
            self.upload("first")
            self.assertIn("up to date", self.back_up_cluster())
            self.command("notify", "add", f"http://{OUTSIDE}/alerts")
            self.await_saved()
            before = self.repository_bytes()
            (folder / ".env").write_text("GREETING=welcome\n")
            self.command("deploy", "-f", f"{folder}/compose.yaml")
            self.await_saved()
            self.assertLess(self.repository_bytes() - before, 1_000_000)

    def test_a_drill_and_two_recoveries(self) -> None:
        self.run_first_site()
        untouched = self.repository_files()
        with self.boxes(), self.outside() as asked:
            self.assertIn("the drill passed", self.recover("--drill", "--yes"))
            self.assert_site("welcome", "first")
            self.command("exec", "web", "wget", "-qO-", f"{OUTSIDE}/from-a-drill", code=1)
            self.assertIn("drill", self.command("backup", "now", "shop_uploads", "--yes", code=1))
            self.assertIn("drill", self.command("backup", "rm", "shop_uploads", "--unused", code=1))
            self.assertIn("is a drill", self.recover("--yes", code=1))
            self.assertEqual(self.cluster.replicas("mail"), [])
            self.assertNotIn("10.77.0.254", self.command("notify", "ls"))
            self.assertEqual(asked.read_text(), "listening\n")
        self.assertEqual(self.repository_files(), untouched)

        with self.boxes(), self.outside() as asked:
            self.assertRegex(self.recover("--yes", code=1, password="wrong"), "wrong password")
            self.assertRegex(self.recover(code=1), r"(?s)snapshot \w+ of the cluster \w+, from .* \d+ min ago.*add --yes")
            self.interrupt_recovery()
            self.assertIn("the cluster is recovered", self.recover())
            self.assert_site("welcome", "first")
            self.upload("second")
            self.command("notify", "test")
            self.cluster.wait(lambda: {"/alerts", "/newsletter"} <= set(asked.read_text().split()), PATIENCE, "both are sent")
            self.await_saved()

        with self.boxes():
            self.recover("--yes")
            self.assert_site("welcome", "first", "second")

    def interrupt_recovery(self) -> None:
        node = self.cluster.any_node()
        words = [self.cluster.binary, "--data", node.data, "recover", f"restic:{self.repository}", "--yes"]
        with subprocess.Popen(words, env={"RESTIC_PASSWORD": PASSWORD, "TMPDIR": str(self.top), "PATH": os.environ["PATH"]},
                              stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as first:
            self.cluster.wait(lambda: node.get("/v1/recovery")["state"] != "none", SLOW, "the recovery has begun")
            first.kill()

    def test_what_did_not_come_back_is_listed(self) -> None:
        with self.boxes(), self.registry(), self.checkout({"compose.yaml": PARTS}) as folder:
            self.command("nodes", "label", self.cluster.nodes[0].name, "disk=ssd")
            self.command("deploy", "-f", f"{folder}/compose.yaml")
            self.command("secret", "create", "store", f"{folder}/keys")
            self.assertIn("not covered the volume parts_scratch", self.back_up_cluster())
            self.assertIn("already has stacks", self.recover("--yes", code=1))
            self.assertIn("backup of the cluster", self.command("secret", "rm", "store", code=1))
        with self.boxes():
            said = self.recover("--yes", code=1)
            self.assertRegex(said, "not back +the volume parts_scratch: no backup of it")
            self.assertRegex(said, "not back +the stack parts: .*No box has node.labels.disk == ssd, which pinned needs")
            self.command("nodes", "label", self.cluster.nodes[0].name, "disk=ssd")
            self.cluster.wait(lambda: self.cluster.healthy("pinned"), PATIENCE, "the service has a box again")
            report = json.loads(self.recover("--json", code=1))
            self.assertEqual([len(report["missing"]), report["back"]], [1, ["the stack parts is healthy"]])

    @long_only
    def test_another_box_saves_the_version_that_runs_and_the_repository_may_move(self) -> None:
        with self.boxes(3), self.outside(), self.registry(), self.checkout(FILES) as folder:
            self.command("deploy", "-f", f"{folder}/compose.yaml")
            self.upload("first")
            home = self.cluster.replicas("web")[0]["node"]
            asked = next(node for node in self.cluster.nodes if node.name != home)
            asked.cli("backup", "cluster", "--to", f"restic:{self.repository}", "--keys", "store", timeout=SLOW)
            asked.kill_box()
            (folder / ".env").write_text("GREETING=welcome\n")
            self.command("deploy", "-f", f"{folder}/compose.yaml")
            self.await_saved()
            (folder / ".env").write_text("GREETING=broken\nSERVER=false\n")
            self.command("deploy", "-f", f"{folder}/compose.yaml", code=1)
            self.cluster.wait(lambda: self.cluster.healthy("web"), SLOW, "the earlier version runs again")
            self.await_saved()

            moved = self.repository.rename(self.top / "moved")
            self.repository.mkdir()
            self.command("quota", "set", "services", "--replicas", "50")
            self.cluster.wait(lambda: "configuration cannot be backed up" in self.command("status"), PATIENCE, "status says so",
                              every=1)
            self.assertEqual(list(self.repository.iterdir()), [], "the disk may only be unmounted")
            shutil.rmtree(self.repository)
            self.repository = moved
        with self.boxes(2):
            self.assertIn("change `to` in its compose file", self.recover("--yes"))
            self.assert_site("welcome", "first")

    @long_only
    @needs_sshd
    def test_the_command_starts_a_newly_installed_box_with_the_former_door(self) -> None:
        site = self.enterContext(Site(standing=0, spare=2))
        lost, new = site.free
        config = pathlib.Path(ROOT, "packaging/homeostat.conf").read_text()
        put(self.top / "keys", f"RESTIC_PASSWORD={PASSWORD}\n")
        put(self.top / "compose.yaml", PLAIN)
        steps = [(lost, "systemctl start homeostat"), (lost, "homeostat deploy"), (lost, "homeostat secret create store keys"),
                 (lost, f"homeostat backup cluster --to restic:{self.repository} --keys store"),
                 (new, f"homeostat recover restic:{self.repository} --keys keys --yes"), (new, "curl -fsm 20 127.0.0.1:8099")]
        for machine, settings in ((lost, "door = :8099\nallow-host-paths = yes\n"), (new, "")):
            machine.write_image(installed=False, config=config + settings)
            machine.install_archive()
            machine.power_on()
            site.cluster.wait(lambda: site.net.run(machine.node.number, "ss", "-Hltn", "sport = 22"), PATIENCE, "sshd listens")
            for line in (line for where, line in steps if where is machine):
                done = machine.run("env", "-C", self.top, "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin",
                                   "sh", "-c", line)
                self.assertEqual(done.returncode, 0, f"{line}: {done.stdout}{done.stderr}")
            machine.power_off()
        self.assertIn("Directory listing", done.stdout)
        self.assertTrue((new.disk / "lib/enabled").exists(), "the agent starts at the next boot")


if __name__ == "__main__":
    unittest.main()
