"""The part of docs/TUTORIAL.md that needs DRBD: the plug is pulled. tests/e2e/test_tutorial.py runs the steps before it.

The kernel of these boxes cannot run containers. So the page's Redis and app run as plain processes, and are reached without TLS.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import unittest

from boxes import HERE, missing
from shop import PROGRAM, Shop

sys.path.append(str(HERE.parent / "e2e"))
from tutorial_page import PAGE, PLUG_HEADING, Command, File, steps_of  # noqa: E402

# Redis is one program with several names, and this one comes without a service.
REDIS = shutil.which("redis-check-rdb")


def as_processes(compose, folder):
    """The page's compose file, with its keys for `db` and its number of replicas."""
    text = compose.read_text()
    redis = re.search(r"command: (redis-server .*)", text)[1]
    db = {"command": ["sh", "-c", f"exec {folder}/{redis} --port $$PORT --protected-mode no"], "working_dir": "/var/lib/demo",
          "volumes": ["data:/var/lib/demo"], "ports": ["6379:6379"], "x-health": {"tcp": True, "start_period": "5m"},
          "x-survive": int(re.search(r"x-survive: (\d)", text)[1])}
    web = {"command": ["/usr/bin/python3", "-IS", f"{folder}/app.py"], "x-http": {"host": "app.example.org"},
           "deploy": {"replicas": int(re.search(r"replicas: (\d)", text)[1])}}
    return json.dumps({"name": "demo", "services": {"db": db, "web": web}, "volumes": {"data": {}}})


@unittest.skipIf(missing() or not REDIS, f"needs {missing() or 'redis-tools'}")
class Tutorial(unittest.TestCase):
    def setUp(self):
        self.shop = shop = self.enterContext(Shop(databases=[], size_mb=64))
        self.lost = None
        for step in steps_of(PAGE.read_text()):
            if isinstance(step, File):
                step.write(shop.folder)
        app, compose = shop.folder / "app.py", shop.folder / "compose.yaml"
        text = app.read_text().replace('"db"', 'os.environ["HOST"]').replace("80", 'int(os.environ["PORT"])')
        app.write_text("import os\n" + text)
        (shop.folder / "redis-server").symlink_to(REDIS)
        (shop.folder / "homeostat").symlink_to(PROGRAM)
        compose.write_text(as_processes(compose, shop.folder))
        shop.command("deploy")

    def shell(self, line):
        """What the line prints, or None after a failure."""
        box = self.shop.running()[0]
        line = line.replace("https://app.example.org", f"-H 'Host: app.example.org' http://{box.address}:8080")
        done = subprocess.run(["bash", "-o", "pipefail", "-c", line], capture_output=True, text=True, check=False,
                              cwd=self.shop.folder,
                              env={"HOMEOSTAT_ADDR": box.address, "HOMEOSTAT_TOKEN": self.shop.api_token,
                                   "HOME": str(self.shop.folder), "PATH": f"{self.shop.folder}:{os.environ['PATH']}"})
        return done.stdout or "\n" if done.returncode == 0 else None

    def follow(self, step):
        if step.line == "# Pull the plug of the box that writes the volume.":
            self.lost = self.shop.named(self.shop.ask("volume", "ls")[0]["node"])
            self.assertIn(" /data/homeostat/mirrors/", self.lost.run("cat /proc/mounts"))
            return self.lost.pull_plug()
        if step.line == "# Plug the box in again.":
            return self.shop.boot(self.lost)
        self.assertFalse(step.line.startswith("#"), step.line)
        return self.shop.until(step.line, lambda: self.shell(step.line), 120 if step.repeat else 0)

    def test_no_visit_is_lost_with_the_plug(self):
        visit = Command("curl -fm 20 https://app.example.org", repeat=True)
        before = max(int(self.follow(visit).split()[1]) for _ in range(5))
        after = []
        for step in steps_of(PAGE.read_text().partition(PLUG_HEADING)[2]):
            printed = self.follow(step)
            if step.visit:
                after.append(int(printed.split()[1]))
        self.assertGreater(min(after), before)
        self.assertIsNot(self.shop.await_protected()[0], self.lost)
