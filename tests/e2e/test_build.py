"""How tools/build chooses its jobs and units, what tools/check refuses, and the demo."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import needs
from cluster import binary_path
from runner.tables import ROOT

sys.path.append(str(ROOT / "tools"))
from build_run import EDITED_MAX, choose_compiler, compiled_alone, jobs_here  # noqa: E402


class Build(unittest.TestCase):
    @mock.patch.dict(os.environ, HS_JOBS="")
    @mock.patch("os.sched_getaffinity", lambda _: range(8))
    def test_jobs_follow_memory_and_processors(self):
        roomy = {"proc/meminfo": "MemAvailable:   60000000 kB\n", "proc/self/cgroup": "4:memory:/old\n0::/user/shell\n",
                 "sys/fs/cgroup/user/shell/memory.max": "max\n", "sys/fs/cgroup/user/cpu.max": "max 100000\n"}
        for why, files, jobs in (
                ("one for each processor", {}, 8),
                ("a box of 6 GB", {"proc/meminfo": "MemAvailable:    5500000 kB\n"}, 2),
                ("at least one", {"proc/meminfo": "MemAvailable:     900000 kB\n"}, 1),
                ("the limit of a parent", {"sys/fs/cgroup/user/memory.max": f"{5 << 30}\n"}, 2),
                ("a container with cgroup v1", {"sys/fs/cgroup/memory/memory.limit_in_bytes": f"{2 << 30}\n"}, 1),
                ("docker run --cpus 2.5", {"sys/fs/cgroup/cpu.max": "250000 100000\n"}, 3)):
            with self.subTest(why), tempfile.TemporaryDirectory() as system:
                for name, text in (roomy | files).items():
                    path = pathlib.Path(system, name)
                    path.parent.mkdir(parents=True, exist_ok=True)
                    path.write_text(text)
                self.assertEqual(jobs_here(pathlib.Path(system)), jobs)

    @mock.patch.dict(os.environ, clear=True)
    def test_clang_builds_where_memory_is_short_unless_a_compiler_is_named(self):
        self.assertEqual(choose_compiler("release", 8 << 30), [])
        self.assertTrue(pathlib.Path(choose_compiler("release", 2 << 30)[1]).is_file())
        self.assertEqual(choose_compiler("arm64", 2 << 30), [])
        os.environ["CXX"] = "g++"
        self.assertEqual(choose_compiler("release", 2 << 30), [])

    def test_edited_files_stay_alone_until_they_are_too_many(self):
        many = {str(number) for number in range(EDITED_MAX)}
        self.assertEqual(compiled_alone({"a"}, {"b"}), {"a", "b"})
        self.assertEqual(compiled_alone(many, {"b"}), {"b"})
        self.assertEqual(compiled_alone({"a"}, many | {"b"}), {"a"})

    def test_a_change_of_a_precompiled_header_outdates_the_objects(self):
        folder = pathlib.Path(binary_path()).parents[1]
        batch = "CMakeFiles/hs_decisions.dir/units/model.cc.o"
        if not (folder / batch).exists():
            self.skipTest("needs a build with batches")
        inputs = subprocess.run(["ninja", "-C", folder, "-t", "query", batch], capture_output=True, text=True, check=True).stdout
        self.assertRegex(inputs, r"(?m)^ +\| \S*decisions\.(h\.gch|pch)$")

    def test_an_unknown_part_of_the_long_check_is_refused_with_the_list(self):
        done = subprocess.run([ROOT / "tools/check", "--long", "assan"], capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertRegex(done.stderr, r"(?s)'assan' is not a part.*\nasan_1 ")


class LongCheck(unittest.TestCase):
    """The real driver in a repository of its own, whose parts are quick."""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "tools", self.root / "tools")
        path = self.root / "tools/check-long"
        path.write_text(path.read_text().replace("source tools/check-record", """source tools/check-record
parts=("one first" "two second" "three third")
long_one() { echo one >>build/ran; }
long_two() { echo two >>build/ran; [ ! -e build/kill ] || kill -KILL 0; [ ! -e build/fail ]; true; }
long_three() { echo three >>build/ran; }"""))
        (self.root / ".gitignore").write_text("build\n")
        (self.root / "build").mkdir()
        self.git("init")
        self.commit()

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words], cwd=self.root,
                       check=True, capture_output=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-m", "a change")

    def check(self, *words, two=""):
        """Returns the exit status, the parts that ran, and the results afterwards."""
        ran, sign, command = self.root / "build/ran", self.root / "build" / (two or "pass"), [self.root / "tools/check", "--long"]
        ran.write_text("")
        sign.touch()
        done = subprocess.run([*command, *words], capture_output=True, check=False, start_new_session=True)
        sign.unlink()
        rows = subprocess.check_output([*command, "results"], text=True).splitlines()[1:]
        return done.returncode, ran.read_text().split(), [row.split()[2] for row in rows]

    def test_it_resumes_on_the_same_commit_only(self):
        whole = (0, ["one", "two", "three"], ["passed"] * 3)
        self.assertEqual(self.check(two="kill"), (-9, ["one", "two"], ["passed", "unfinished", "not-run"]))
        self.assertEqual(self.check(two="fail"), (1, ["two", "three"], ["passed", "failed", "passed"]))
        self.assertEqual(self.check(), (0, ["two"], ["passed"] * 3))
        self.assertEqual(self.check(), (0, [], ["passed"] * 3))
        self.assertEqual(self.check("three"), (0, ["three"], ["passed"] * 3))
        (self.root / "new").touch()
        self.assertEqual([self.check(), self.check()], [whole, whole], "a tree with changes")
        self.commit()
        self.assertEqual(self.check(), whole)


@needs.programs("nginx")
class Demo(unittest.TestCase):
    def test_it_heals(self):
        done = subprocess.run([ROOT / "tools/demo", "--once", "--no-build"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("the cluster healed", done.stdout)
