"""Routes with any characters are served, their rules hold for every spelling, and a stack that HAProxy refuses harms no other."""

import base64
import json
import unicodedata
from urllib.parse import quote

from support import PATIENCE, ClusterCase, get

ODD = ["/café", "/новости", "/it's", '/a"b', "/a#b", "/a$b", "/a\\b", "/100%", "/caf%C3%A8", "/a?b", "/" + "long" * 900]
SECRET = "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="  # of the password "secret"


def small_escapes(path):
    first, *rest = path.split("%")
    return "%".join([first] + [part[:2].lower() + part[2:] for part in rest])


def on_the_wire(path):
    return path if "%C3" in path else quote(path)


class OddRoutes(ClusterCase):
    SIZE, FIRST = 1, "127.32.11.1"

    def stack(self, name, routes):
        text = json.dumps(routes, ensure_ascii=False).replace("$", "$$")
        return self.compose(self.echo_service(name=name, replicas=1, more=f"x-http: {text}\n"), name=name)

    def status(self, path, host="a.test", headers=None):
        return get(self.cluster.nodes[0].door, path, host, headers=headers)[0]

    def test_any_path_is_served_however_it_is_escaped_until_it_is_removed(self):
        node = self.cluster.nodes[0]
        self.cluster.deploy(self.stack("odd", [{"host": "a.test", "path": path} for path in ODD[:2]]))
        self.wait_door(node, "/caf%C3%A9", "a.test")
        self.cluster.deploy(self.stack("odd", [{"host": "a.test", "path": path} for path in ODD]))
        for path in map(on_the_wire, ODD):
            self.wait_door(node, path, "a.test")
            self.assertEqual(self.status(small_escapes(path) + "/below?a=%zz"), 200, path)
        for path in ("/it's", "/a$b", "/100%"):
            self.assertEqual(self.status(path), 200, path)
        for path in ("/cafe", "/caf%C3%A9s", "/caf%25C3%25A9"):
            self.assertEqual(self.status(path), 404, path)
        self.cluster.deploy(self.stack("other", {"host": "b.test"}))
        self.cluster.deploy(self.stack("odd", {"host": "a.test", "path": "/plain"}))
        for path in map(on_the_wire, ODD):
            self.wait_door(node, path, "a.test", status=404)

    def test_rules_take_any_characters_and_hold_for_every_spelling(self):
        node = self.cluster.nodes[0]
        networks = [f"10.{n}.0.0/16" for n in range(200)]
        name = "zoë o'b;r\\i\"e#n$"
        routes = [{"path": path, "from": networks} for path in ODD + ["/e\u0301te\u0301"]] + [
            {"path": "/"},
            {"path": "/near", "from": networks + ["127.0.0.0/8"]},
            {"path": "/in", "users": [f"{name}:{SECRET}", "a;b:$1$abcd$" + "x" * 22]},
            {"path": "/über", "strip": "/über"},
            {"path": "/x;y'$#", "strip": "/x;y'$#"},
            {"path": "/away", "redirect": "https://b.test/é;'\"$HOME%[src]\\#"},
            {"path": "/asks", "ask": "http://odd/prüfen?'\"\\"},
        ]
        self.cluster.deploy(self.stack("odd", [{"host": "a.test", **route} for route in routes]))
        self.wait_door(node, "/near", "a.test")
        others = ["/CAFÉ", unicodedata.normalize("NFD", "/café"), "/НОВОСТИ/x", "//café", "/café;x", "/été"]
        for path in [*map(on_the_wire, ODD + others), "/caf%c3%a9", "/caf%E9"]:
            self.assertIn(self.status(path), (400, 403), path)
        for path in ("/cafe", "/cafés", "/погода", "/cafü", "/asks"):
            self.assertEqual(self.status(quote(path)), 200, path)
        log_in = {"Authorization": "Basic " + base64.b64encode(f"{name}:secret".encode()).decode()}
        self.assertEqual((self.status("/in"), self.status("/in", headers=log_in)), (401, 200))
        for path, seen in (("/%C3%BCber/a?b", "/a?b"), ("/%c3%bcber", "/"), ("/x;y'$%23/a", "/a")):
            self.assertEqual(self.echo(node, path, "a.test")["path"], seen)
        self.assertEqual(get(node.door, "/away", "a.test")[1]["location"], "https://b.test/%C3%A9;'\"$HOME%[src]\\#/away")

    def test_what_haproxy_refuses_costs_only_its_service(self):
        node = self.cluster.nodes[0]
        self.cluster.deploy(self.stack("good", {"host": "good.test"}))
        # The pattern that removes this header from requests is too large for HAProxy.
        bad = self.stack("bad", {"host": "bad.test", "users": [f"ann:{SECRET}"], "ask_headers": ["x" + "-" * 2500]})
        done = self.deploy_fails(bad)
        self.assertRegex(done.stdout + done.stderr, "service bad is not served: HAProxy refuses .*del-header")
        self.cluster.wait(lambda: self.status("/", "bad.test") != 404, PATIENCE, "the door knows the host")
        self.assertEqual(self.status("/", "bad.test"), 403)
        self.cluster.deploy(self.stack("later", {"host": "later.test"}))
        self.wait_door(node, "/", "later.test")
        self.assertEqual(self.status("/", "good.test"), 200)
        node.kill_box()
        node.start()
        self.wait_door(node, "/", "good.test")
        self.assertEqual(self.status("/", "bad.test"), 403)
        self.cluster.deploy(self.stack("bad", {"host": "bad.test", "users": [f"ann:{SECRET}"]}))
        self.wait_door(node, "/", "bad.test", status=401)
