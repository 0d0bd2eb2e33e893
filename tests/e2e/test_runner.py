"""run.py and tools/skips, on a small tree of made-up tests. The judge is the journal that those tests write."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import needs
from runner.schedule import Capacity, Job, Time, expected_seconds, jobs_of, next_job, within
from runner.skips import lacking_rights
from runner.tables import FOLDER, ROOT

JOURNAL = """import unittest
def note(text):
    with open("journal", "a") as file:
        print(text, file=file)
class Case(unittest.TestCase):
    def setUp(self):
        note(self.id())
        self.addCleanup(note, "end")
"""
SUBJECTS = """[a]
folders = a
tests = a
smoke = a.T.test_1
[b]
files = src/a/special*
tests = b
smoke = b.T.test_1
"""
UNIT_LOG = """[ RUN      ] Disk.Reads
[       OK ] Disk.Reads (0 ms)
[ RUN      ] Disk.Mounts
src/disk_test.cc:7: Skipped
needs a moon
[  SKIPPED ] Disk.Mounts (0 ms)
[  SKIPPED ] 1 test, listed below:
[  SKIPPED ] Disk.Mounts
"""
A1, A2, B1, B2 = (f"test_{file}.T.test_{number}" for file in "ab" for number in (1, 2))
full_rights = needs.Need("full rights", lambda: not lacking_rights())


class Tables(unittest.TestCase):
    def test_they_agree_with_the_tree(self):
        done = subprocess.run([sys.executable, FOLDER / "run.py", "--check"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)


class Schedule(unittest.TestCase):
    def test_files_that_wait_run_together_and_busy_ones_in_turn(self):
        for cpu, jobs, alone, seconds in ((1, 8, set(), 10), (1, 2, set(), 20), (9, 8, set(), 30), (50, 8, set(), 30),
                                          (1, 8, {"a", "b"}, 30)):
            self.assertEqual(expected_seconds(list("abc"), alone, dict.fromkeys("abc", Time(10, cpu)), Capacity(1.6, jobs)),
                             seconds)

    def test_the_longest_is_first(self):
        jobs = jobs_of(["short", "new", "long"], {"short": Time(2, 1), "long": Time(99, 1)})
        self.assertEqual([job.tests for job in jobs], [["long"], ["new"], ["short"]])

    def test_a_job_goes_ahead_only_if_it_delays_no_longer_one(self):
        for wall, load, starts in ((50, 0.5, False), (10, 0.5, True), (50, 0.1, True), (10, 0.7, False)):
            job = Job(["c"], wall, load)
            self.assertIs(next_job(0, [Job(["b"], 90, 1.4), job], [Job(["a"], 20, 1)], Capacity(1.6, 8)), job if starts else None)

    def test_a_time_limit_drops_the_end_of_the_longest_file(self):
        times = dict.fromkeys(["a.1", "a.2", "a.3", "a.4", "b.1"], Time(10, 1))
        self.assertEqual(within(20, list(times), {"a.4"}, set(), times), ["a.1", "a.4", "b.1"])


class Commands(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs-runner-")))
        self.folder = self.root / "tests/e2e"
        shutil.copytree(FOLDER / "runner", self.folder / "runner")
        for path in ("tests/e2e/run.py", "tools/skips"):
            self.write(path, (ROOT / path).read_text())
        for path in ("src/a/a.cc", "src/a/special.cc", "tests/skips.txt", "tests/e2e/times.txt"):
            self.write(path)
        for name, text in (("journal.py", JOURNAL), ("subjects.ini", SUBJECTS), ("alone.txt", f"{A2}: it measures\n")):
            self.write("tests/e2e/" + name, text)
        self.write_tests("a")
        self.write_tests("b")

    def write(self, path, text=""):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def write_tests(self, name, body="pass", more=""):
        self.write(f"tests/e2e/test_{name}.py", "import journal, os, subprocess, time, unittest\nclass T(journal.Case):\n"
                   f"    def test_1(self): {body}\n    def test_2(self): pass\n{more}\n")

    def call(self, *words, code=0, program="tests/e2e/run.py", prefix=()):
        self.write("tests/e2e/journal")
        done = subprocess.run([*prefix, sys.executable, "-B", program, *words], cwd=self.root, capture_output=True, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def journal(self):
        return (self.folder / "journal").read_text().split()

    def ran(self, *words):
        self.call(*words)
        return sorted(line for line in self.journal() if line != "end")

    def test_the_parts_have_each_test_once(self):
        self.assertEqual([self.ran("--smoke"), self.ran("--rest", "--beside"), self.ran("--rest", "--alone")],
                         [[A1, B1], [B2], [A2]])
        self.assertEqual([self.ran("--quarter", quarter) for quarter in "1234"], [[A1, A2], [B1, B2], [], []])

    def test_a_test_that_runs_alone_starts_after_all_others_have_ended(self):
        self.write_tests("b", "time.sleep(1.5)")
        self.assertIn("== 3 of 3: test_a", self.call())
        self.assertEqual(self.journal()[6:], [A2, "end"])

    def test_changed_files_choose_their_tests(self):
        for paths, tests in ((["src/a/a.cc"], [A1, A2]), (["src/a/special.cc"], [B1, B2]), (["tests/e2e/test_b.py"], [B1, B2]),
                             (["tests/e2e/journal.py", "src/a/a.cc"], [A1, A2, B1, B2]), ([], []),
                             (["README.md", "src/a/a_test.cc", "tests/e2e/test_deleted.py"], [])):
            self.assertEqual(self.ran("--for", *paths), tests, paths)

    def test_every_kind_of_failure_counts(self):
        for body, more, counts in (("self.fail()", "", "1 passed, 1 failed"), ("os._exit(0)", "", "0 passed, 2 failed"),
                                   ("\n        with self.subTest('(x)'): self.fail()", "", "1 passed, 1 failed"),
                                   ("pass", "def setUpModule(): 1 / 0", "0 passed, 2 failed"),
                                   ("pass", "def tearDownModule(): 1 / 0", "0 passed, 2 failed"),
                                   ("pass", "import nowhere", "0 passed, 1 failed"), ("(", "", "0 passed, 1 failed")):
            self.write_tests("b", body, more)
            self.assertEqual(self.call("b", code=1).splitlines()[-1], counts + ", 0 skipped", (body, more))

    def test_the_last_lines_name_each_failure(self):
        self.write_tests("b", "self.fail(42)", "")
        self.assertRegex(self.call("b", code=1).splitlines()[-2], r"^failed: test_b\S+: AssertionError: 42$")

    def test_the_last_lines_have_the_skips(self):
        self.write_tests("a", "self.skipTest('needs a moon')")
        self.write_tests("b", more="def setUpModule(): raise unittest.SkipTest('needs a moon')")
        self.assertEqual(self.call().splitlines()[-3:],
                         ["3 skipped: needs a moon", "    test_a, test_b(2)", "1 passed, 0 failed, 3 skipped"])

    def test_the_log_of_unit_tests_is_read(self):
        self.write("log", UNIT_LOG)
        self.assertEqual(self.call("log", program="tools/skips"),
                         "1 skipped: needs a moon\n    Disk\n1 passed, 0 failed, 1 skipped\n")
        for text, said in ((UNIT_LOG + "[ RUN      ] Disk.Crashes\n", "Disk.Crashes: failed"), ("", "has no test")):
            self.write("log", text)
            self.assertIn(said, self.call("log", program="tools/skips", code=1))

    @full_rights
    def test_a_skip_must_be_listed_only_with_full_rights(self):
        self.write_tests("b", "self.skipTest('needs a moon')")
        self.write("log", UNIT_LOG)
        for program, word in (("tests/e2e/run.py", "b"), ("tools/skips", "log")):
            self.write("tests/skips.txt", "*: needs a sun\nother.*: needs a moon\n")
            self.assertIn("1 passed, 1 failed, 0 skipped", self.call(word, "--listed-skips", program=program, code=1))
            self.assertIn("lacks CAP_SYS_ADMIN", self.call(word, "--listed-skips", program=program,
                                                           prefix=["setpriv", "--bounding-set=-sys_admin", "--inh-caps=-all"]))
            self.write("tests/skips.txt", "test_b.*: needs a m*\nDisk.Mounts: needs a moon\n")
            self.call(word, "--listed-skips", program=program)

    def test_a_record_has_the_cpu_time_of_orphans_and_keeps_other_files(self):
        self.write("tests/e2e/burn.py", "import os, time\nif os.fork() == 0:\n    while time.process_time() < 0.6: pass\n"
                   "    print(os.getpid())")
        self.write_tests("b", "\n        pid = int(subprocess.check_output(['python3', 'burn.py']))"
                              "\n        while os.path.exists(f'/proc/{pid}'): time.sleep(0.05)")
        self.write("tests/e2e/times.txt", f"7 3 {A1}\n1 1 test_b.T.test_deleted\n1 1 test_deleted.T.test_1\n")
        self.call("b", "--record")
        cpu = {row[2]: float(row[1]) for row in map(str.split, (self.folder / "times.txt").read_text().splitlines()[1:])}
        self.assertEqual((list(cpu), cpu[A1]), ([A1, B1, B2], 3))
        self.assertGreaterEqual(cpu[B1] + cpu[B2], 0.5)

    def test_what_is_unknown_is_refused(self):
        self.call("--check")
        for name in ("c", "a.T.test_3"):
            self.assertIn(f"no test test_{name}", self.call(name, code=1))
        for line in ("test_a.Gone: it measures", "test_a"):
            self.write("tests/e2e/alone.txt", line)
            self.assertIn("alone.txt: ", self.call("--check", code=1))
        self.write("tests/e2e/alone.txt")
        self.write("src/a/new/new.cc")
        self.write_tests("c")
        os.remove(self.root / "src/a/special.cc")
        self.assertRegex(self.call("--check", code=1), "src/a/new is in no subject.*\n.*test_c is in no subject.*\n.*special")
        self.assertIn("is in no subject", self.call("--for", "src/a/new/new.cc", code=1))

    def test_a_terminated_run_cleans_up(self):
        self.write_tests("b", "journal.note('waits'); time.sleep(60)")
        self.write("tests/e2e/journal")
        with subprocess.Popen([sys.executable, self.folder / "run.py", "b"], stdout=subprocess.DEVNULL) as runner:
            while "waits" not in self.journal() and runner.poll() is None:
                time.sleep(0.05)
            runner.terminate()
        self.assertEqual((runner.returncode, self.journal()), (130, [B1, "waits", "end"]))
