"""Which bytes a mount shows, and who writes them: paths of a box, volumes in use, files of a folder. The files judge."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile
from typing import Any

from cluster import Node, UnixConnection
from support import PATIENCE, PATIENT, ClusterCase, run
from test_folders import FolderCase

REGISTRY = "127.43.0.200:5000"


def service(name: str, mounts: str, script: str = "exec sleep 1000", more: str = "", grace: int = 0) -> str:
    return (f"  {name}: {{image: '{REGISTRY}/busybox:1', command: [sh, -c, '{script}'], stop_grace_period: {grace}s, "
            f"volumes: [{mounts}], {more}}}\n")


def writer(name: str, mount: str, version: int, more: str = "", grace: int = 1) -> str:
    return service(name, f"'{mount}:/d'", f"while :; do echo {version} >>/d/log; sleep 0.05; done", more, grace)


class Places(FolderCase):
    SIZE, FIRST, IMAGES_AT = 3, "127.43.0.1", REGISTRY
    EXTRA = (*ClusterCase.EXTRA, *PATIENT, "--allow-host-paths")

    def says(self, *words: str, code: int = 0) -> str:
        done = run(self.cluster, "--data", self.cluster.nodes[0].data, *words, timeout=120)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def ask(self, node: Node, method: str, target: str, body: str | None = None) -> tuple[int, Any]:
        connection = UnixConnection(os.path.join(node.data, "api.sock"), 60)
        with contextlib.closing(connection):
            connection.request(method, target, body)
            answer = connection.getresponse()
            return answer.status, json.load(answer)

    def box_of(self, name: str) -> str:
        return str(self.cluster.healthy(name)[0]["node"])

    def test_a_path_has_one_writer_and_keeps_it_on_its_box(self) -> None:
        path = tempfile.mkdtemp(dir=self.cluster.directory)
        bind = f"volumes: {{rows: {{driver_opts: {{type: none, o: bind, device: {path}/}}}}}}\n"
        reader = service("reader", f"'{path}:/d:ro'")
        self.send(writer("db", path, 1) + reader)
        home = self.box_of("db")
        self.send(writer("db", "rows", 2) + reader + bind)
        self.send(writer("renamed", f"{path}/.", 3) + reader)
        self.cluster.wait(lambda: "3" in self.sh("renamed", "cat /d/log"), PATIENCE, "the last version writes")
        rows = self.sh("renamed", "cat /d/log").split()
        self.assertEqual((rows, set(rows)), (sorted(rows), {"1", "2", "3"}))
        self.assertEqual((self.box_of("renamed"), self.box_of("reader")), (home, home))

        self.assertIn(path, self.says("scale", "renamed=2", code=1))
        self.assertIn("in use", self.says("volume", "rm", path, code=1))
        self.assertIn(path, self.says("drain", home))
        self.addCleanup(self.says, "drain", "--undo", home)
        self.says("stop", self.stack)
        self.cluster.wait(lambda: not self.cluster.nodes[0].get("/v1/replicas"), PATIENCE, "nothing runs")
        other = next(node for node in self.cluster.nodes if node.name != home)
        refused = run(self.cluster, "--data", other.data, "nodes", "rm", home)
        self.assertEqual((refused.returncode, path in refused.stderr), (1, True), refused.stderr)
        refused = run(self.cluster, "--data", next(node for node in self.cluster.nodes if node.name == home).data, "leave")
        self.assertEqual((refused.returncode, path in refused.stderr), (1, True), refused.stderr)
        self.assertIn(f"not on {other.name}", self.says("volume", "rm", path, "--box", other.name, code=1))
        self.says("volume", "rm", path, "--box", home)
        self.says("start", self.stack)
        self.wait_healthy("renamed", 1)
        self.assertNotEqual(self.box_of("renamed"), home)

    def test_a_renamed_service_waits_for_the_writer_of_its_path_behind_a_link(self) -> None:
        path = tempfile.mkdtemp(dir=self.cluster.directory)
        os.symlink(path, f"{path}.link")
        here = f"deploy: {{placement: {{constraints: ['node.hostname == {self.cluster.nodes[0].name}']}}}}"
        self.send(writer("before", path, 1, here, grace=5))  # it writes for longer than a container needs to start
        self.send(writer("after", f"{path}.link", 2, here), "deploy", "--yes")
        rows = self.sh("after", "cat /d/log").split()
        self.assertEqual((rows, set(rows)), (sorted(rows), {"1", "2"}))
        self.says("rm", self.stack)

    def test_a_volume_in_use_is_not_removed(self) -> None:
        volume, declared = f"{self.stack}_data", "volumes: {data: {}}\n"
        waits = "depends_on: {migrate: {condition: service_completed_successfully}}"
        self.send(service("app", "'data:/d'") + declared)
        self.sh("app", "echo row >/d/row")
        failing = service("migrate", "", "exit 1", "restart: 'no'") + service("app", "", more=waits)
        self.send(failing, "deploy", "--yes", code=1)
        self.assertIn("old version of app", self.says("volume", "rm", volume, code=1))
        self.assertIn("old version of app", self.says("volume", "export", volume, "-o", self.at("x.tar"), "--yes", code=1))
        self.assertEqual(self.files("app", "/d"), {"row": "row"})

        self.send(service("app", "'data:/d'", more="deploy: {mode: global}") + declared)
        self.assertIn("used by app", self.says("volume", "rm", volume, code=1))
        self.says("volume", "export", volume, "-o", self.at("x.tar"), "--yes")
        self.assertIn("row", subprocess.check_output(["tar", "tf", self.at("x.tar")], text=True))
        self.says("rm", self.stack)
        self.says("volume", "rm", volume)

    def test_the_api_asks_only_where_files_would_be_removed(self) -> None:
        web, stack, node = service("web", "'./data:/d'"), f"/v1/stacks/{self.stack}", self.cluster.nodes[0]
        self.put({"data/index": "1"})
        self.send(web)
        first = json.dumps(node.get(stack))
        self.put({"data/index": "2"})
        self.send(web)
        self.assertEqual(self.ask(node, "POST", f"{stack}/rollback")[0], 200)
        self.put({"data/upload": "3"})
        self.send(web)
        status, answer = self.ask(node, "PUT", stack, first)
        self.assertEqual((status, "upload" in answer["error"]["message"]), (409, True), answer)
        self.assertEqual(self.files("web", "/d"), {"index": "2", "upload": "3"})
        self.assertEqual(self.ask(node, "PUT", f"{stack}?confirm=1", first)[0], 200)
        self.says("rm", self.stack)

    def test_one_question_names_both_a_changed_mount_and_removed_files(self) -> None:
        self.put({"data/index": "1"})
        self.send(service("web", "'./data:/d'"))
        self.put({"data/upload": "2"})
        self.send(service("web", "'./data:/d', '/own'"))
        both = "(?s)at /own.*upload"
        self.assertRegex(self.says("rollback", self.stack, code=1), both)
        status, answer = self.ask(self.cluster.nodes[0], "POST", f"/v1/stacks/{self.stack}/rollback")
        self.assertEqual(status, 409)
        self.assertRegex(answer["error"]["message"], both)
        os.remove(self.at("data/upload"))
        self.assertRegex(self.send(service("web", "'./data:/d'"), code=1), both)
        self.assertEqual(self.files("web", "/d"), {"index": "1", "upload": "2"})
        self.says("rollback", self.stack, "--yes")
        self.assertEqual(self.files("web", "/d"), {"index": "1"})
        self.says("rm", self.stack)

    def test_files_that_a_clone_lacks_are_removed_only_after_a_yes(self) -> None:
        def git(*words: str) -> None:
            subprocess.run(["git", "-C", self.project, "-c", "user.name=a", "-c", "user.email=a@b", *words], check=True,
                           capture_output=True)

        web = service("web", "'./data:/d'")
        self.put({".gitignore": "uploads\n", "data/index": "1", "data/old": "2"})
        git("init")
        git("add", ".")
        git("commit", "-m", "first")
        self.send(web)
        self.put({f"data/uploads/{n}": "1" for n in range(200)})
        os.remove(self.at("data/old"))
        self.send(web)  # git has that file
        self.assertIn("200 files", self.says("rollback", self.stack, code=1))
        for node in self.cluster.nodes:
            status, answer = self.ask(node, "POST", f"/v1/stacks/{self.stack}/rollback")
            self.assertEqual((status, answer["error"]["confirm"], "200 files" in answer["error"]["message"]), (409, True, True))
        shutil.rmtree(self.at("data/uploads"))
        self.assertIn("200 files", self.send(web, "plan", code=2))
        self.assertEqual(json.loads(self.send(web, "--json", "plan", code=2))["removals"][0]["files"], 200)
        self.assertRegex(self.send(web, code=1), "(?s)200 files.*--yes")
        shutil.rmtree(self.at("data"))
        self.put({"data/.gitkeep": ""})
        self.send(web)  # an empty folder removes nothing, and does not hide the question
        self.put({"data/index": "1"})
        self.assertIn("200 files", self.send(web, code=1))
        self.assertEqual(self.sh("web", "ls /d/uploads | wc -l").strip(), "200")
        self.send(web, "deploy", "--yes")
        self.assertEqual(self.files("web", "/d"), {".gitkeep": "", "index": "1"})
