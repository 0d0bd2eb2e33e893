"""Routes that let in only some people: every door asks for the password, and a changed list of users counts at once. Or a
log-in service knows them, as in a browser: its form, its cookie, and the name that the app gets."""

import base64
import os
import subprocess

from support import HERE, PATIENCE, ClusterCase, get

STACK = """
name: shop
services:
  app:
    x-process: {{command: [python3, -m, http.server, "${{PORT}}", --bind, "${{HOST}}"]}}
    x-http: [{{host: a.test, users: "{users}"}}, {{host: a.test, path: /open, strip: /open}}]
"""

WITH_LOGIN = """
  login:
    x-process: {{command: [python3, -u, {program}]}}
    x-http: {{host: b.test, path: /login}}
"""


def user(name: str, word: str) -> str:
    """As htpasswd writes it, for a compose file."""
    made = subprocess.run(["openssl", "passwd", "-apr1", word], capture_output=True, text=True, check=True).stdout
    return f"{name}:{made.strip()}".replace("$", "$$")


class Rules(ClusterCase):
    SIZE, FIRST = 2, "127.2.96.1"

    def status(self, node, path, word=""):
        headers = {"Authorization": "Basic " + base64.b64encode(word.encode()).decode()} if word else {}
        return get(node.door, path, host="a.test", headers=headers)[0]

    def deploy(self, users):
        self.cluster.deploy(self.write_compose(STACK.format(users=users)))

    def test_a_door_asks_for_the_password_of_today(self):
        self.deploy(user("ann", "first"))
        self.wait_healthy("app", 1)
        for node in self.cluster.nodes:
            self.cluster.wait(lambda node=node: self.status(node, "/", "ann:first") == 200, PATIENCE, "ann comes in")
            self.assertEqual(self.status(node, "/"), 401)
            self.assertEqual(self.status(node, "/", "ann:second"), 401)
            self.assertEqual(self.status(node, "/open/"), 200)
        self.deploy(user("ann", "second"))
        for node in self.cluster.nodes:
            self.cluster.wait(lambda node=node: self.status(node, "/", "ann:second") == 200, PATIENCE, "the new word counts")
            self.assertEqual(self.status(node, "/", "ann:first"), 401)

    def test_a_log_in_service_knows_who_comes_in(self):
        asks = "x-http: {host: b.test, ask: 'http://login/check', ask_headers: [Remote-User]}"
        login = WITH_LOGIN.format(program=os.path.join(HERE, "apps", "login", "login.py"))
        self.cluster.deploy(self.compose(self.echo_service(replicas=1, more=asks), login))
        self.wait_healthy("login", 1)
        self.wait_healthy("echo", 1)
        for node in self.cluster.nodes:
            form = self.cluster.wait(lambda node=node: get(node.door, "/diary", "b.test")[2].startswith(b"<a href=") and
                                     get(node.door, "/diary", "b.test"), PATIENCE, "the form of the log-in service")
            self.assertEqual((form[0], len(form[2]) > 50_000), (403, True))
            cookie = get(node.door, "/login/ann", "b.test")[1]["set-cookie"].partition(";")[0]
            self.cluster.wait(lambda node=node, cookie=cookie: self.echo(node, "/diary", "b.test", {"Cookie": cookie}), PATIENCE,
                              "this door has the app too")
            status, headers, _ = get(node.door, "/diary", "b.test", headers={"Cookie": cookie})
            self.assertEqual((status, headers["set-cookie"]), (200, "name=ann; Path=/; Max-Age=60"))
            seen = self.echo(node, "/diary", "b.test", {"Cookie": cookie, "Remote-User": "root"})["headers"]
            self.assertEqual(seen["remote-user"], "ann", "what a client says of itself does not count")
        self.cluster.deploy(self.compose(self.echo_service(replicas=1, more=asks)))
        for node in self.cluster.nodes:
            self.cluster.wait(lambda node=node: get(node.door, "/diary", "b.test", headers={"Cookie": cookie})[0] == 503,
                              PATIENCE, "nobody comes in while nobody says who may")
