"""The page's buttons that change what runs, by keyboard alone. The door and the list of replicas judge."""

import os
import subprocess
import unittest

from support import HERE, PATIENCE, ClusterCase, get
from test_dashboard import CHROMIUM, READY, setUpModule  # noqa: F401

SERVER = """
import http.server, os
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"{os.environ['VERSION']} {open('/run/secrets/word').read()}".encode())
http.server.HTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
"""
SHOP = """
name: shop
services:
  web:
    x-process: {bundle: echo, command: [python3, -S, -E, server.py]}
    environment: {VERSION: one}
    secrets: [word]
    x-http: {path: /}
  other:
    command: [sleep, "1000"]
    healthcheck: {disable: true}
secrets: {word: {content: first}}
"""


@unittest.skipUnless(READY, "needs chromium and tools/web install")
class Buttons(ClusterCase):
    SIZE, FIRST, EXTRA = 1, "127.37.130.1", (*ClusterCase.EXTRA, "--set", "revisions_kept=10")

    def running(self, service: str) -> set[str]:
        return {row["replica"] for row in self.cluster.replicas(service)}

    def answer(self) -> str:
        def ask() -> str:
            status, _, body = get(self.cluster.nodes[0].door)
            return body.decode() if status == 200 else ""
        return str(self.cluster.wait(ask, PATIENCE, "the door answers"))

    def step(self, word: str, *services: str) -> str:
        for service in services:
            if word == "replaced":
                self.cluster.wait(lambda: not self.running(service) & self.seen, PATIENCE, f"the old {service} is gone")
            self.wait_healthy(service, 0 if word == "stopped" else 1)
        self.seen = self.running("web") | self.running("other")
        return "" if word == "stopped" else self.answer()

    def test_stop_start_restart_roll_back_and_a_new_secret(self) -> None:
        for text in (SHOP, SHOP.replace("VERSION: one", "VERSION: two")):
            path = self.write_compose(text)
            with open(os.path.join(os.path.dirname(path), "echo", "server.py"), "w", encoding="utf-8") as file:
                file.write(SERVER)
            self.cluster.deploy(path)
        self.wait_healthy("web", 1)
        link = self.cluster.cli("dashboard", "--print").strip()
        with subprocess.Popen(["node", os.path.join(HERE, "actions.mjs"), CHROMIUM, link], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as browser:
            try:
                for line in browser.stdout:
                    print(self.step(*line.split()), file=browser.stdin, flush=True)
                self.assertEqual(browser.wait(PATIENCE), 0)
            finally:
                browser.kill()
        actions = [row["action"] for row in self.cluster.cli("history", "shop", parse=True)]
        self.assertEqual(actions, ["secret shop_word", "rollback to 1", "restart", "restart web", "deploy", "deploy"])


if __name__ == "__main__":
    unittest.main()
