"""A box of 400 MiB with a database that holds half of it: leaks go, and the database answers with the same pid."""

import concurrent.futures
import os
import pathlib
import subprocess
import sys
import unittest

import needs
import small_box
from cluster import Cluster, Timeout
from registry import Registry
from restic_case import STACK, ResticCase
from small_box import SmallBox, hog_service
from support import PATIENCE, ClusterCase, get, long_only, metric, run, settle

REGISTRY = "127.66.1.200:5000"
RESERVED = "deploy: {resources: {reservations: {memory: 230M}}}\n    x-priority: 900"
KILLS = "homeostat_replica_memory_kills_total"


def container(name, script, more=""):
    return f"""
  {name}:
    image: {REGISTRY}/busybox:1
    command: [sh, -c, "{script}"]
    stop_grace_period: 1s
    {more}
"""


def anonymous_mib(pid):
    with open(f"/proc/{pid}/status", encoding="utf-8") as status:
        return next(int(line.split()[1]) >> 10 for line in status if line.startswith("RssAnon:"))


@needs.plain_build
@needs.memory_limits
class Memory(ClusterCase):
    SIZE, FIRST = 1, "127.66.1.1"

    @classmethod
    def setUpClass(cls):
        if not needs.containers.missing():
            registry = Registry(REGISTRY).__enter__()
            cls.addClassCleanup(registry.close)
            registry.push("busybox")
        cls.cluster = Cluster(cls.SIZE, first=cls.FIRST, extra=cls.EXTRA)
        cls.addClassCleanup(cls.cluster.close)
        cls.node = cls.cluster.start().nodes[0]
        cls.box = SmallBox(cls.node, 400)
        cls.addClassCleanup(cls.box.close)
        cls.addClassCleanup(cls.cluster.close)

    def pid(self, service):
        def ask():
            status, _, body = get(self.node.door, "/" + service)
            return status == 200 and int(body)
        return self.cluster.wait(ask, PATIENCE, f"{service} answers")

    def deploy_database(self, *others, more=""):
        self.cluster.deploy(self.compose(hog_service("db", 200, more), *others))
        return self.pid("db")

    def leak(self, rate):
        """Until the app has ended, or the database has."""
        pids = self.pid("app"), self.pid("db")
        get(self.node.door, f"/app/leak?{rate},300")
        self.cluster.wait(lambda: not all(os.path.exists(f"/proc/{pid}") for pid in pids), PATIENCE, "one is killed")

    def kills(self, service):
        return sum(row.get("memory_kills", 0) for row in self.cluster.replicas(service))

    def told(self, subject):
        return [event for event in self.events(subject) if event["kind"].startswith("memory.")]

    def test_a_leak_goes_before_a_database_with_a_reservation_and_is_named(self):
        database = self.deploy_database(hog_service("app"), more=RESERVED)
        for _ in range(2):
            self.leak(50)
            self.assertEqual(self.pid("db"), database)
        self.pid("app")
        try:
            self.cluster.wait(lambda: self.kills("app") == 2, PATIENCE, "both kills are counted")
        except Timeout:
            self.fail(f"{self.kills('app')} kills are counted instead of 2:\n{self.cluster.cli('events', '-n', '40')}")
        self.assertEqual(metric(self.node, KILLS), 2)
        self.assertEqual(len(self.told("app")), 2)
        self.assertRegex(self.cluster.cli("status"), r"app-\w+ .*memory")
        self.assertRegex(self.cluster.cli("why", "app", check=False), "(short|out) of memory")

    def test_without_reservations_growth_tells_them_apart_also_while_the_agent_is_down(self):
        database = self.deploy_database(hog_service("app"))
        settle(5)  # a database that has just taken its memory looks like a leak
        self.leak(100)
        self.assertEqual(self.pid("db"), database)
        self.pid("app")
        self.node.kill_agent()
        self.leak(1000)
        self.assertEqual(self.pid("db"), database)

    def query_beside_a_leak(self, before_query):
        self.cluster.deploy(self.compose(hog_service("db", 30), hog_service("app")))
        database, app = self.pid("db"), self.pid("app")
        settle(6)  # what it takes at its start is no leak
        get(self.node.door, "/app/leak?100,280")
        self.cluster.wait(lambda: anonymous_mib(app) >= 280, PATIENCE, "the leak holds the memory")
        settle(5)
        before_query()
        self.assertEqual(get(self.node.door, "/db/query?30,90", timeout=PATIENCE)[0], 200)
        self.assertEqual(self.pid("db"), database)
        self.cluster.wait(lambda: not os.path.exists(f"/proc/{app}"), PATIENCE, "the leak is killed")

    @long_only
    def test_a_leak_that_holds_the_memory_goes_when_the_database_needs_some(self):
        self.query_beside_a_leak(lambda: None)

    @long_only
    def test_the_kernel_also_kills_the_leak_that_holds_the_memory(self):
        self.query_beside_a_leak(self.node.kill_agent)

    def test_a_replica_above_the_minimum_goes_before_a_database_that_grows(self):
        self.cluster.deploy(self.compose(hog_service("db", 80),
                                         hog_service("web", 70, "x-scale: {min: 1, max: 2, target: {in-flight: 1}}")))
        database, webs = self.pid("db"), set()
        with concurrent.futures.ThreadPoolExecutor(4) as visitors:
            def both_answer():
                answers = visitors.map(lambda _: get(self.node.door, "/web/query?1,0", timeout=PATIENCE), range(4))
                webs.update(int(body) for status, _, body in answers if status == 200)
                return len(webs) == 2
            self.cluster.wait(both_answer, PATIENCE, "web scales up")
        self.assertEqual(get(self.node.door, "/db/query?200,150", timeout=PATIENCE)[0], 200)
        self.assertEqual(self.pid("db"), database)
        self.assertEqual(sorted(os.path.exists(f"/proc/{pid}") for pid in webs), [False, True])

    def causes(self, kind):
        return [event["cause"] for event in self.events() if event["kind"] == kind]

    @long_only
    @needs.containers
    def test_a_dump_goes_before_any_replica_and_its_backup_fails_and_is_retried(self):
        database = self.deploy_database()
        holds = "(head -c 80m /dev/zero; touch /data/full; sleep 600) | tail -c 90000000"
        copies = f"x-copies: {{every: 1h, by: 'echo rows; test -e /data/full || {holds}; true'}}"
        self.cluster.deploy(self.compose(container("store", "exec sleep 600", "volumes: ['data:/data']"),
                                         f"volumes: {{data: {{{copies}}}}}", name="kept"))
        self.cluster.wait(pathlib.Path(self.node.data, "volumes/kept_data/full").exists, PATIENCE, "the dump holds memory")
        self.assertEqual(get(self.node.door, "/db/query?100,110", timeout=PATIENCE)[0], 200)
        self.cluster.wait(lambda: self.causes("copy.failed"), PATIENCE, "the backup fails")
        self.cluster.wait(lambda: self.causes("copy.made"), PATIENCE, "it is retried")
        self.assertEqual(self.pid("db"), database)
        self.assertEqual([row["restarts"] for row in self.cluster.replicas()], [0, 0])

    def test_tasks_that_do_not_fit_together_run_one_after_the_other(self):
        self.cluster.deploy(self.compose(hog_service("db", 60)))
        database = self.pid("db")
        done = run(self.cluster, "run", "--data", self.node.data, "--tasks", "3", "--retries", "0", "--",
                   "python3", "-S", "-c", "import time; held = b'x' * (170 << 20); time.sleep(1)")
        self.assertEqual(done.returncode, 0, done.stderr)
        for cause in self.causes("job.waits"):  # there is none if the box has only one idle core
            self.assertRegex(cause, r"wait for memory .* are missing")
        self.assertEqual(self.pid("db"), database)

    def test_page_cache_and_a_process_outside_cost_no_work(self):
        database = self.deploy_database(hog_service("app", 40))
        path = os.path.join("/var/tmp", os.path.basename(self.cluster.directory) + ".cache")
        self.addCleanup(os.remove, path)
        subprocess.run([*self.box.prefix, "dd", "if=/dev/zero", f"of={path}", "bs=1M", "count=200", "conv=fsync", "status=none"],
                       check=True)
        outsider = subprocess.Popen([*self.box.prefix, sys.executable, "-S", "-c", FILLS, str(self.box.group)])
        self.addCleanup(outsider.wait)
        self.addCleanup(outsider.kill)
        self.cluster.wait(lambda: f"(pid {outsider.pid})" in self.cluster.cli("status"), PATIENCE, "it is named")
        self.assertEqual(self.pid("db"), database)
        self.assertEqual([row["restarts"] for row in self.cluster.replicas()], [0, 0])
        outsider.kill()
        self.cluster.wait(lambda: "short of memory" not in self.cluster.cli("status"), PATIENCE, "the trouble ends")

    @long_only
    def test_a_one_off_command_that_leaks_is_ended_and_its_caller_is_told(self):
        database = self.deploy_database(more=RESERVED)
        done = run(self.cluster, "run", "--data", self.node.data, "--service", "db", "--", "env", "HOLD=0", sys.executable, "-S",
                   "hog.py", "40,300")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("evicted", done.stderr)
        self.assertEqual(self.pid("db"), database)

    @long_only
    @needs.containers
    def test_a_one_off_command_beyond_its_limit_names_that_limit(self):
        self.cluster.deploy(self.compose(container("small", "exec sleep 1000", "mem_limit: 32m")))
        for command, told in (("exec tail /dev/zero", "lack of memory; its limit is 32"), ("exit 137", "^$")):
            done = run(self.cluster, "run", "--data", self.node.data, "--service", "small", "--", "sh", "-c", command)
            self.assertEqual(done.returncode, 137)
            self.assertRegex(done.stderr, told)

    @long_only
    def test_a_task_that_leaks_is_ended_and_its_job_fails(self):
        database = self.deploy_database(more=RESERVED)
        done = run(self.cluster, "run", "--data", self.node.data, "--tasks", "1", "--retries", "0", "--bundle", small_box.HOG,
                   "--", "sh", "-c", "python3 -S $BUNDLE/hog.py 40,300")
        self.assertNotEqual(done.returncode, 0)
        self.assertTrue([event for event in self.told(self.node.name) if "a task" in event["cause"]], done.stderr)
        self.assertEqual(self.pid("db"), database)

    @needs.containers
    def test_a_container_that_leaks_goes_with_all_its_processes(self):
        leaks = "for i in 1 2 3 4 5 6 7 8; do (head -c 30m /dev/zero; sleep 600) | tail -c 40000000 & sleep 0.4; done; wait"
        herd = container("herd", f"until [ -e /go ]; do sleep 0.1; done; rm /go; {leaks}")
        database = self.deploy_database(herd, more=RESERVED)
        run(self.cluster, "exec", "--data", self.node.data, "herd", "touch", "/go")
        self.cluster.wait(lambda: self.kills("herd") > 0 or self.pid("db") != database, PATIENCE, "one is killed")
        self.assertEqual(self.pid("db"), database)

    @needs.containers
    def test_each_worker_killed_at_the_limit_counts_once_and_a_later_exit_is_not_blamed(self):
        pool = container("pool", "until [ -e /end ]; do sleep 0.1; done; rm /end; exit 3", "mem_limit: 32m")
        self.cluster.deploy(self.compose(pool))

        def inside(script):
            return run(self.cluster, "exec", "--data", self.node.data, "pool", "sh", "-c", script)

        worker = "head -c 100m /dev/zero | tail -c 100000000 > /dev/null"
        for count in (1, 2):
            inside(worker)
            self.cluster.wait(lambda count=count: len(self.told("pool")) == count, PATIENCE, "the kill is an event")
        self.assertIn("limit of 32 MiB", self.told("pool")[0]["cause"])
        self.assertIn("killed at its memory limit (2 kills", self.cluster.cli("why", "pool", check=False))
        inside(f"(sleep 1; {worker}) > /dev/null 2>&1 &")
        self.node.kill_agent()
        settle(2)
        self.node.start()
        self.cluster.wait(lambda: self.kills("pool") >= 3, PATIENCE, "the kill without an agent is counted")
        inside("touch /end")
        ends = self.cluster.wait(lambda: [e for e in self.events("pool") if e["kind"] == "replica.backoff"], PATIENCE, "it ends")
        self.assertIn("code 3", ends[0]["cause"])
        self.assertNotIn("memory", ends[0]["cause"])
        self.wait_healthy("pool", 1)
        self.assertEqual((self.kills("pool"), metric(self.node, KILLS)), (3, 3))


@needs.plain_build
@needs.memory_limits
class ResticOnAFullBox(ResticCase):
    FIRST = "127.66.1.11"

    @long_only
    def test_it_waits_for_memory_then_runs_unprotected_and_a_kill_is_retried(self):
        self.start()
        self.addCleanup(SmallBox(self.cluster.nodes[0], 1000).close)
        self.addCleanup(self.cluster.close)
        self.cluster.deploy(self.write("full.yaml", f"name: full\nservices:{hog_service('hog', 800)}".encode()))
        self.script("on-backup", f"#!/bin/sh\nsleep 1; cat /proc/$$/oom_score_adj > {self.folder}/score; kill -9 $$")
        self.cluster.deploy(self.compose(stack=STACK.replace("24h", "20s")))

        def told(kind):
            def causes():
                return [e["cause"] for e in self.cluster.cli("events", "-n", "1000", parse=True) if e["kind"] == kind]
            return self.until(causes, kind)[0]
        failure = told("copy.failed")
        self.assertEqual((self.top / "score").read_text(), "1000\n")
        self.assertIn("restic was killed", failure)
        self.assertRegex(told("backup.waits"), r"waits for memory: [\d.]+ .iB are missing")
        (self.top / "on-backup").unlink()
        told("copy.made")
        self.assertTrue(self.snapshots())


# Takes memory until 16 MiB of the group are left. It adds up page tables, which are exact: memory.stat lags by seconds on a
# busy machine, and the same room would be filled twice.
FILLS = """
import glob, re, sys, time
held = []
def anonymous(pid):
    try:
        with open(f"/proc/{pid}/smaps_rollup") as file:
            return sum(int(size) << 10 for size in re.findall(r"^Pss_Anon: +(\\d+)", file.read(), re.M))
    except (FileNotFoundError, ProcessLookupError):
        return 0
def used():
    lists = glob.glob(sys.argv[1] + "/**/cgroup.procs", recursive=True)
    return sum(anonymous(int(pid)) for path in lists for pid in open(path))
for _ in range(200):
    time.sleep(3)
    for _ in range(min(384 - (used() >> 20), 200 - len(held))):
        held.append(b"x" * (1 << 20))
        time.sleep(0.02)
"""

if __name__ == "__main__":
    unittest.main()
