"""A job that ends with 0 has right results: chains of jobs, pipes, workers, and prefixes that hold other results."""

import gzip
import unittest

import test_job_reruns
from support import PATIENCE


class RightResults(test_job_reruns.RerunCase):
    SIZE, FIRST = 1, "127.33.121.1"

    def fails(self, says: str, *words: str) -> str:
        """Returns the job's id, where it has one."""
        done = self.homeostat(*words)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn(says, done.stderr)
        return done.stdout.split(":")[0]

    def test_a_job_runs_again_after_the_one_it_waits_for(self) -> None:
        def deploy(program: str) -> None:
            services = [f'\n  first: {{x-process: {{command: [{program}]}}, x-job: {{over: "source/*"}}}}']
            for name, awaited in (("second", "first"), ("third", "second")):
                services.append(f'\n  {name}: {{x-process: {{command: [cat]}}, x-job: {{over: "{awaited}/*"}},'
                                f' depends_on: {{{awaited}: {{condition: service_completed_successfully}}}}}}')
            self.cluster.deploy(self.compose(*services))

        def ends_with(text: str) -> None:
            self.cluster.wait(lambda: self.read("third/") == {"a": text}, PATIENCE, f"the last job has {text!r}")
            self.cluster.wait(lambda: all(row["done"] for row in self.cluster.cli("ls", parse=True)), PATIENCE, "all are done")

        self.put("source/a", b"one\n")
        deploy("cat")
        ends_with("one\n")
        deploy("rev")
        ends_with("eno\n")
        self.put("source/a", b"two\n")
        self.succeeds("restart", "first")
        ends_with("owt\n")
        deploy("rev")
        ends_with("owt\n")
        self.assertEqual(sum(row["service"] == "third" for row in self.jobs()), 3, "an unchanged file runs nothing")

    def test_a_failed_pipe_fails_the_reduction_and_keeps_the_earlier_one(self) -> None:
        self.succeeds("run", "--to", "piped", "--reduce", "cat", "--", "echo", "good")
        for flags in (["nosuchprogram | sort"], ["cat nofile | sort | head"], ["awk '{' | head", "--by-key"],
                      ["grep '[' | wc -l"], ["yes | head | nosuchprogram | cat"], ["set -e; { false; cat; } | cat; echo"]):
            with self.subTest(flags):
                self.fails("--reduce: exit", "run", "--to", "piped", "--reduce", *flags, "--", "echo", "new")
                self.assertEqual(self.read("piped/")["reduced"], "good\n")

    def test_a_failed_pipe_fails_the_task(self) -> None:
        self.put("cut/a.gz", gzip.compress(b"line\n" * 1000)[:-12])
        for shell in ("sh", "bash"):
            self.fails("exit 1", "run", "--over", "cut/*", "--retries", "0", "--", shell, "-c", "zcat | wc -l")

    def test_a_reader_that_has_enough_and_a_search_without_a_match_are_no_failures(self) -> None:
        scripts = ("sort -rn | head -1", "yes 300000 | cat | sed 1q", "grep x | wc -l; echo 300000 | grep x; echo",
                   "LC_ALL=C grep x | sort | wc -l", "set -e; tac | head -1 | while read n; do echo \"$n|\"; done",
                   "/usr/bin/python3 -c 'while True: print(1)' | cut -c 1 | head -1", "echo $(sort -rn | head -1)",
                   "echo \"$INPUT\" | xargs grep x | wc -l", "{ false || true; } | wc -l")
        results = ("300000\n", "300000\n", "0\n\n", "0\n", "300000|\n", "1\n", "300000\n", "0\n", "0\n")
        for script, result in zip(scripts, results):
            with self.subTest(script):
                self.succeeds("run", "--to", "harmless", "--reduce", script, "--", "bash", "-c", "yes | seq 300000 | cat")
                self.assertEqual(self.succeeds("data", "get", "harmless/reduced", "-").stdout, result)

    def test_a_result_without_a_newline_keeps_its_key(self) -> None:
        self.succeeds("run", "--tasks", "2", "--to", "keys", "--by-key", "--", "sh", "-c", r"printf 'k%s\t1' $TASK")
        self.assertEqual(self.read("keys/")["reduced"], "k0\t1\nk1\t1\n")

    def test_a_worker_with_a_line_too_many_ends_the_job(self) -> None:
        for tasks, script in (("1", "echo banner; while read n; do sleep 0.1; echo $n; done"),
                              ("4", "while read n; do [ $n != 1 ] || echo note; sleep 0.1; echo $n; done"),
                              ("4", r"while read n; do [ $n = 3 ] && printf 'note\n3\n' || echo $n; done")):
            with self.subTest(script):
                job = self.fails("more lines than it got tasks", "run", "--tasks", tasks, "--max-workers", "1", "--worker",
                                 "--", "sh", "-c", script)
                self.fails("Run it again", "jobs", "retry", job)
        for number, script in enumerate(("while read n; do sleep 0.05; echo $n; done", "cat | cat")):
            self.succeeds("run", "--tasks", "3", "--to", f"worked{number}", "--worker", "--", "sh", "-c", script)
            self.assertEqual(self.read(f"worked{number}/"), {"0": "0\n", "1": "1\n", "2": "2\n"})

    def test_a_rerun_does_not_read_its_own_results(self) -> None:
        self.put("logs/x", b"ten bytes\n" * 150_000)
        for split in (["--split", "1m"], [], []):
            self.succeeds("run", "--over", "logs/*", *split, "--to", "logs/out", "--reduce", "wc -l", "--", "cat")
            self.assertEqual(self.succeeds("data", "get", "logs/out/reduced", "-").stdout, "150000\n")
        self.assertEqual(self.names("logs/"), ["out/reduced", "out/x", "x"])

    def test_the_reduction_overwrites_no_result(self) -> None:
        self.put("named/reduced", b"x\n")
        for flags in (["--reduce", "wc -c"], ["--by-key"]):
            self.fails("would overwrite the result of 'named/reduced'", "run", "--over", "named/*", *flags, "--", "cat")

    def test_pieces_of_a_changed_object_are_not_retried(self) -> None:
        self.put("big/x", b"ten bytes\n" * 150_000 + b"BAD\n")
        job = self.fails("exit 1", "run", "--over", "big/x", "--split", "1m", "--retries", "0", "--", "awk", "/BAD/ { exit 1 }")
        self.put("big/x", b"ten bytes\n" * 150_000)
        self.fails("after it was split into pieces. Run it again", "jobs", "retry", job)

    def test_line_ends_may_be_mixed(self) -> None:
        self.succeeds("run", "--lines", self.file("lines", b"a\rb\nc\r\n"), "--to", "mixed", "--", "cat")
        self.assertEqual(self.read("mixed/"), {"0": "a\n", "1": "b\n", "2": "c\n"})

    def test_a_run_that_redoes_a_part_of_another_needs_add(self) -> None:
        for name in ("wide/a.csv", "wide/b.txt", "alike/b.txt"):
            self.put(name, b"")
        self.succeeds("run", "--over", "wide/*", "--to", "part", "--", "echo", "old")
        for over in ("wide/*.txt", "alike/*"):
            self.fails("such as 'part/a.csv'", "run", "--over", over, "--to", "part", "--", "echo", "new")
        self.assertEqual(self.read("part/"), {"a.csv": "old\n", "b.txt": "old\n"})
        narrow = ("run", "--over", "wide/*.txt", "--to", "part")
        self.succeeds(*narrow, "--add", "--", "echo", "new")
        self.assertEqual(self.read("part/"), {"a.csv": "old\n", "b.txt": "new\n"})
        self.fails("such as 'part/a.csv'", *narrow, "--", "echo", "again")
        self.cluster.deploy(self.compose('\n  part: {x-process: {command: [echo, x]}, x-job: {over: "wide/*.txt", add: true}}'))
        self.cluster.wait(lambda: self.read("part/") == {"a.csv": "old\n", "b.txt": "x\n"}, PATIENCE, "the service has added")
        self.succeeds("data", "rm", "part/a.csv")
        self.succeeds(*narrow, "--", "echo", "again")
        self.assertEqual(self.read("part/"), {"b.txt": "again\n"})


if __name__ == "__main__":
    unittest.main()
