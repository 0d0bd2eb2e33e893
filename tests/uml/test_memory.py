"""A whole machine of 384 MiB with cgroup v2 runs out of memory. The judge is the database's pid, read through the door."""
import sys
import time
import unittest

from boxes import HERE, Boxes, missing, until
from shop import DATA, PROGRAM

HOG = HERE.parent / "e2e" / "apps" / "hog"
SERVICE = """
  {name}:
    x-process: {{bundle: {hog}, command: [{python}, -S, -E, hog.py]}}
    environment: {{HOLD: "{hold}"}}
    x-http: {{path: /{name}}}
    x-health: {{http: /, interval: 2s, timeout: 10s}}
    {more}"""


@unittest.skipIf(missing(), f"needs {missing()}")
class Memory(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.box = cls.enterClassContext(Boxes(1, memory_mb=384)).all[0]
        cls.start_agent()
        stack = "name: shop\nservices:" + "".join(
            SERVICE.format(name=name, hog=HOG, python=sys.executable, hold=hold, more=more) for name, hold, more in (
                ("db", 160, "deploy: {resources: {reservations: {memory: 180M}, limits: {memory: 300M}}}"),
                ("app", 0, ""), ("pool", 0, "mem_limit: 32m")))
        cls.box.run(f"cat > /data/compose.yaml <<'END'\n{stack}\nEND")
        cls.cli("deploy -f /data/compose.yaml")

    @classmethod
    def start_agent(cls):
        cls.agent = cls.box.start(f"{PROGRAM} up --data {DATA}", "/data/agent.log")
        until("the agent answers", lambda: cls.box.attempt(f"{PROGRAM} status --data {DATA}")[0] == 0, pause=0.5)

    @classmethod
    def cli(cls, words):
        return cls.box.run(f"{PROGRAM} --data {DATA} {words}")

    def ask(self, path):
        def answer():
            code, out = self.box.attempt(f"busybox wget -qO- 'http://{self.box.address}:8080/{path}'")
            return code == 0 and int(out)
        return until(f"/{path} answers", answer, pause=0.5)

    def leak(self, service, rate):
        database = self.ask("db")
        pid = self.ask(f"{service}/leak?{rate},400")
        until("one is killed", lambda: self.box.attempt(f"test -e /proc/{pid} -a -e /proc/{database}")[0], pause=1)
        self.assertEqual(self.ask("db"), database)

    def test_a_leak_is_evicted_before_the_kernel_kills(self):
        before = self.box.run("grep oom_kill /proc/vmstat")
        self.leak("app", 10)
        self.assertEqual(self.box.run("grep oom_kill /proc/vmstat"), before)
        self.assertIn("memory.evicted", self.cli("events app"))

    def test_a_kill_at_the_limit_is_named(self):
        self.leak("pool", 50)
        until("it is an event", lambda: "memory.killed" in self.cli("events pool"))
        self.assertIn("limit of 32 MiB", self.cli("events pool"))

    def test_the_agent_goes_last_and_the_reservation_is_protected(self):
        self.assertEqual(self.box.run(f"cat /proc/{self.agent}/oom_score_adj").strip(), "-900")
        self.assertEqual(set(self.box.run("for p in $(pgrep haproxy); do cat /proc/$p/oom_score_adj; done").split()), {"-900"})
        self.assertIn(str(180 << 20), self.box.run("cat /sys/fs/cgroup/homeostat-*/*/memory.low").split())

    def test_without_the_agent_the_kernel_takes_the_leak(self):
        self.ask("app")
        time.sleep(1)  # the agent gives a new process its score
        self.box.run(f"kill -9 {self.agent}")
        self.addCleanup(self.start_agent)
        self.leak("app", 1000)
