"""Power cuts at the syncs of a first start with a deploy, of a join, of the renewal of a copied box, of a change of keys, of
the upload of an object, and of the submission of a job.

What the disk is sure to have at that moment (powercut.c) is all that the next start finds. Nothing acknowledged may be
missing then, and nothing torn in use. Each 7th sync is tried; HS_POWER_STEP=1 tries all of them, as `tools/check --long`
does, in half an hour. Of a change of keys it tries each 12th."""

import contextlib
import ctypes
import filecmp
import json
import os
import shutil
import subprocess
import tempfile
import time
import unittest

from cluster import Cluster, CommandFailed, Timeout
from support import HERE, PATIENCE, ClusterCase, long_only, run

STEP = int(os.environ.get("HS_POWER_STEP", "7"))
PIDFD_GETFD = 438


class Disk:
    """Beside a node's data directory: what survives a power cut."""

    def __init__(self, node, library):
        self.node, self.kept = node, tempfile.mkdtemp(prefix="kept-", dir=node.cluster.directory)
        for folder, folders, files in os.walk(node.data):
            self._list(folder, folders + files)
            for name in files:
                path = os.path.join(folder, name)
                if os.path.isfile(path) and not os.path.islink(path):
                    shutil.copyfile(path, os.path.join(self.kept, f"f{os.stat(path).st_ino}"))
                    with contextlib.suppress(FileExistsError):  # as Pin in powercut.c
                        os.link(path, os.path.join(self.kept, f"p{os.stat(path).st_ino}"))
        os.makedirs(node.data, mode=0o700, exist_ok=True)
        self.root = os.stat(node.data).st_ino
        self._write("data", node.data)
        self.env = {"LD_PRELOAD": shutil.copy(library, self.kept)}

    def _write(self, name, text):
        with open(os.path.join(self.kept, name), "w", encoding="utf-8") as file:
            file.write(text)

    def syncs(self):
        try:
            with open(os.path.join(self.kept, "count"), encoding="utf-8") as file:
                return int(file.read() or 0)
        except OSError:
            return 0

    def cut_at(self, number):
        """At the sync with this number, counted from now."""
        self.before = self.syncs()
        self._write("cut", str(self.before + number))

    def _list(self, folder, names):
        with open(os.path.join(self.kept, f"d{os.stat(folder).st_ino}"), "w", encoding="utf-8") as out:
            for name in names:
                path = os.path.join(folder, name)
                info = os.lstat(path)
                if os.path.isdir(path) or os.path.isfile(path):
                    print("d" if os.path.isdir(path) else "f", info.st_ino, oct(info.st_mode & 0o7777)[2:], name, file=out)

    def lose_power(self):
        """The box falls, and its data directory is what the disk had. Returns how many syncs there were since cut_at."""
        self.node.kill_box()
        shutil.rmtree(self.node.data)
        os.mkdir(self.node.data, mode=0o700)
        self._rebuild(self.root, self.node.data)
        return self.syncs() - self.before

    def _rebuild(self, inode, into):
        path = os.path.join(self.kept, f"d{inode}")
        if not os.path.exists(path):
            return  # none of its names was ever synced
        with open(path, encoding="utf-8") as file:
            rows = [line.rstrip("\n").split(" ", 3) for line in file]
        for kind, number, mode, name in rows:
            target = os.path.join(into, name)
            if kind == "d":
                os.mkdir(target)
                self._rebuild(number, target)
            elif os.path.exists(os.path.join(self.kept, f"f{number}")):
                shutil.copyfile(os.path.join(self.kept, f"f{number}"), target)
            else:
                open(target, "wb").close()  # the name came to the disk, and nothing else
            os.chmod(target, int(mode, 8))


class PowerCuts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.mkdtemp(prefix="hs-power-", dir="/tmp")
        cls.addClassCleanup(shutil.rmtree, folder)
        cls.library = os.path.join(folder, "powercut.so")
        build = ["gcc", "-shared", "-fPIC", "-O1", "-o", cls.library, os.path.join(HERE, "powercut.c"), "-ldl"]
        subprocess.run(build, check=True)

    def each_cut(self, first, size, scenario, rarer=1):
        """Calls `scenario(cluster, start)` for one cut after the other, until one comes after its last sync."""
        cut = 1
        while cut > 0:
            syncs = 0  # a failure ends it
            with self.subTest(cut=cut), Cluster(size, first=first, extra=("--no-discovery",)) as cluster:
                disks = []

                def start(node, join=None, ready=None, disks=disks, cut=cut):
                    """`ready`: until it is, nothing is cut."""
                    disks.append(Disk(node, self.library))
                    node.env = disks[0].env
                    if ready is None:
                        disks[0].cut_at(cut)
                        return node.start(join=join)
                    node.start(join=join)
                    cluster.wait(ready, PATIENCE, "it is ready")
                    disks[0].cut_at(cut)
                    return node
                check = scenario(cluster, start)
                syncs = disks[0].lose_power()
                disks[0].node.env = {}
                check()
            cut = cut + STEP * rarer if syncs + 1 >= cut else 0

    def until(self, cluster, node, condition, what, seconds=PATIENCE):
        """Whether it came true before the power was cut."""
        try:
            return cluster.wait(lambda: not node.is_up() or condition(), seconds, what) and node.is_up()
        except Timeout:
            self.fail(f"neither {what} nor a power cut: {node.log()}")

    def test_a_first_start_and_a_deploy(self):
        def scenario(cluster, start):
            node, told = start(cluster.nodes[0]), {}
            case = ClusterCase()
            case.cluster = cluster
            path = case.compose(case.echo_service(replicas=1))

            def deploy():
                cluster.cli("deploy", "-f", path, node=node, timeout=120)  # fails as a command where the power is cut by now
                cluster.wait(lambda: cluster.healthy("echo", node), PATIENCE, "the service is healthy")
            if self.until(cluster, node, node.answers, "an answer"):
                try:
                    told["token"] = node.cli("token", "show")
                    deploy()
                    told["stack"] = True
                except (CommandFailed, Timeout, OSError):
                    self.assertFalse(self.until(cluster, node, lambda: False, "its end"))

            def check():
                node.start()
                cluster.wait(node.answers, PATIENCE, "it answers after the cut")
                if "token" in told:
                    self.assertEqual(node.cli("token", "show"), told["token"])
                if "stack" not in told:
                    deploy()
                cluster.wait(lambda: cluster.healthy("echo", node), PATIENCE, "the service is healthy again")
            return check
        self.each_cut("127.2.54.1", 1, scenario)

    def test_a_join(self):
        def scenario(cluster, start):
            first, second = cluster.nodes
            first.start()
            cluster.wait(first.answers, PATIENCE, "the first node answers")
            cluster.token = cluster.wait(lambda: first.cli("token", "show").strip(), PATIENCE, "there is a token")
            start(second, join=cluster.token)
            self.until(cluster, second, second.answers, "an answer")

            def check():
                second.start(join=cluster.token)
                cluster.wait_members(2, PATIENCE)
                self.assertEqual(len(first.get("/v1/nodes")), 2, "it is the node that was let in, not another one")
            return check
        self.each_cut("127.2.54.11", 2, scenario)

    def test_a_copied_box_that_takes_a_new_identity(self):
        def scenario(cluster, start):
            first, second, copy = cluster.nodes
            first.start()
            cluster.wait(first.answers, PATIENCE, "the first node answers")
            cluster.token = cluster.wait(lambda: first.cli("token", "show").strip(), PATIENCE, "there is a token")
            second.start(join=cluster.token)
            cluster.wait_members(2, PATIENCE)
            second.stop_agent()
            second.kill_box()  # its other programs would change files during the copy
            shutil.copytree(second.data, copy.data, ignore=shutil.ignore_patterns("*.sock"))
            second.start()
            cluster.wait_members(2, PATIENCE)
            start(copy, join=first.address)
            self.until(cluster, copy, lambda: len(first.get("/v1/nodes")) == 3, "a new identity")

            def check():
                copy.start(join=first.address)
                cluster.wait_members(3, PATIENCE)
            return check
        self.each_cut("127.2.54.21", 3, scenario)

    @long_only
    def test_a_start_in_place_outlasts_a_child_that_still_has_the_agents_files(self):
        with Cluster(2, first="127.2.54.26", extra=("--no-discovery",)) as cluster:
            cluster.start().wait_members(2, PATIENCE)
            first, second = cluster.nodes
            agent = os.pidfd_open(second.process.pid)
            numbers = os.listdir(f"/proc/{second.process.pid}/fd")
            held = [agent, *(ctypes.CDLL(None).syscall(PIDFD_GETFD, agent, int(number), 0) for number in numbers)]
            try:
                self.assertGreater(max(held), agent)
                rotation = subprocess.Popen([cluster.binary, "--data", first.data, "token", "rotate"],
                                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                self.addCleanup(rotation.wait)
                self.addCleanup(rotation.kill)
                cluster.wait(lambda: "starting again" in second.log(100), PATIENCE, "the agent starts in place")
                time.sleep(0.3)
            finally:
                for each in held:
                    if each >= 0:
                        os.close(each)
            cluster.wait(lambda: rotation.poll() == 0, 4 * PATIENCE, "the keys are rotated")
            cluster.wait_members(2, PATIENCE)

    def test_a_change_of_keys(self):
        def scenario(cluster, start):
            first, second = cluster.nodes
            first.start()
            cluster.wait(first.answers, PATIENCE, "the first node answers")
            cluster.token = cluster.wait(lambda: first.cli("token", "show").strip(), PATIENCE, "there is a token")
            start(second, join=cluster.token, ready=lambda: len(first.get("/v1/nodes")) == 2 and second.answers())
            with subprocess.Popen([cluster.binary, "token", "rotate", "--data", first.data], stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL) as asked:
                self.until(cluster, second, lambda: asked.poll() is not None, "new keys", seconds=120)
                asked.kill()

            def check():
                second.start()
                cluster.wait_members(2, PATIENCE)
                cluster.cli("token", "rotate", node=first, timeout=240)
                cluster.wait_members(2, PATIENCE)
            return check
        self.each_cut("127.2.54.31", 2, scenario, rarer=12)  # half a minute each

    def test_the_upload_of_an_object(self):
        def scenario(cluster, start):
            node, told = cluster.nodes[0], {}
            path = os.path.join(cluster.directory, "object")
            with open(path, "wb") as file:
                file.write(os.urandom(300_000))

            def data(*words):
                return run(cluster, "data", *words, "--data", node.data)

            start(node, ready=lambda: node.answers() and data("ls").returncode == 0)
            told["put"] = data("put", path, "--to", "in/").returncode == 0

            def check():
                node.start()
                cluster.wait(lambda: data("ls").returncode == 0, PATIENCE, "objects are served after the cut")
                names = [row["name"] for row in json.loads(data("ls", "--json").stdout)]
                if told["put"]:
                    self.assertEqual(names, ["in/object"], "it was acknowledged")
                elif not names:
                    self.assertEqual(data("put", path, "--to", "in/").returncode, 0)
                out = os.path.join(cluster.directory, "back")
                self.assertEqual(data("get", "in/object", out).returncode, 0)
                self.assertTrue(filecmp.cmp(path, out, shallow=False), "whole, or not there")
            return check
        self.each_cut("127.2.54.41", 1, scenario)

    def test_the_submission_of_a_job(self):
        def scenario(cluster, start):
            node = cluster.nodes[0]

            def homeostat(*words):
                return run(cluster, "--data", node.data, *words)

            def submit():
                return homeostat("run", "--detach", "--tasks", "2", "--to", "out", "--", "sh", "-c", "echo $TASK")
            start(node, ready=lambda: node.answers() and homeostat("data", "ls").returncode == 0)
            job = submit()

            def check():
                node.start()
                cluster.wait(lambda: homeostat("data", "ls").returncode == 0, PATIENCE, "objects are served after the cut")
                name = job.stdout.strip() if job.returncode == 0 else submit().stdout.strip()
                done = cluster.wait(lambda: homeostat("jobs", "wait", name), PATIENCE, "it ended")
                self.assertIn("2 of 2 tasks done", done.stdout, done.stderr)
                self.assertEqual(len(json.loads(homeostat("data", "ls", "out/", "--json").stdout)), 2)
            return check
        self.each_cut("127.2.54.51", 1, scenario)


if __name__ == "__main__":
    unittest.main()
