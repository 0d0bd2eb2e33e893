"""What a usual site would need a second proxy for. curl is the judge."""

import gzip
import json
import os
import pathlib
import subprocess
import time

from hashed_site import HashedSite, curl
from support import PATIENCE, PATIENT, ClusterCase, run
from test_image_forms import layer, push

OFFICE, STRANGER = "127.79.2.201", "127.79.2.202"
SORRY = "<h1>Später: 100% %[src] \"${HOME}\" \\n</h1>\n" + "<p>We are back soon.</p>\n" * 560
TEXT = b"one line of a long page\n" * 400


class Routes(HashedSite):
    SIZE, FIRST = 2, "127.79.2.1"
    EXTRA = (*ClusterCase.EXTRA, *PATIENT, "--door-health", "/door-health", "--door-headers", "16k")

    def soon(self, ask, expected, what):
        for node in self.cluster.nodes:
            self.cluster.wait(lambda node=node: ask(node) == expected, PATIENCE, f"{what} at {node.door}")

    def requests(self):
        return [json.loads(line) for line in self.cluster.cli("logs", "--requests", "web", "--json", "-n", "all").splitlines()]

    def test_text_is_compressed_once_and_streams_are_not(self):
        self.cluster.deploy(self.site("x-http: {host: shop.test, compress: true}"))
        for node in self.cluster.nodes:
            def packed(path, node=node):
                return curl(node, path, "shop.test", "-H", "Accept-Encoding: gzip")
            # A door that has just started counts as busy.
            self.cluster.wait(lambda: packed("/long").headers.get("content-encoding"), PATIENCE, "it compresses")
            for path in ("/long", "/packed"):
                self.assertEqual(gzip.decompress(packed(path).body), TEXT)
            self.assertLess(len(packed("/long").body), len(TEXT) / 5)
            self.assertEqual([packed("/events").body, packed("/photo").body, curl(node, "/long").body], [TEXT] * 3)
        self.cluster.deploy(self.site("x-http: {host: shop.test}"))
        self.soon(lambda node: curl(node, "/long", "shop.test", "-H", "Accept-Encoding: gzip").body, TEXT, "it has stopped")

    def test_a_listed_address_is_refused_even_if_it_is_allowed_too(self):
        self.cluster.deploy(self.site(f"""x-http:
          - {{host: shop.test, deny: [{STRANGER}, 2001:db8::/32], from: [127.0.0.0/8]}}
          - {{host: open.test}}"""))
        for node in self.cluster.nodes:
            self.assertEqual([curl(node, "/", host, "--interface", source).status for host, source in
                              (("shop.test", STRANGER), ("shop.test", OFFICE), ("open.test", STRANGER))], [403, 200, 200])

    def test_the_doors_errors_have_the_routes_page_and_the_apps_errors_do_not(self):
        routes = "x-http: [{host: shop.test, error_page: sorry.html, timeout: 1s}, {host: api.test}]"
        self.cluster.deploy(self.site(routes, files={"sorry.html": SORRY}))
        for node in self.cluster.nodes:
            late = curl(node, "/slow")
            self.assertEqual((late.status, late.body.decode(), late.headers["content-type"]),
                             (504, SORRY, "text/html; charset=utf-8"))
            self.assertEqual(curl(node, "/own-error").body, b"the app's own words")
        exported = pathlib.Path(self.cluster.directory, "exported.yaml")
        exported.write_text(self.cluster.cli("config", "--deployed", "shop"), encoding="utf-8")
        self.assertEqual(run(self.cluster, "plan", "-f", str(exported), "--data", self.cluster.nodes[0].data).returncode, 0)
        self.cluster.cli("stop", "web")
        self.soon(lambda node: curl(node)[::2], (503, SORRY.encode()), "the page of a stopped service")
        self.assertEqual(curl(self.cluster.nodes[0], "/", "api.test").body.decode(), SORRY)
        self.cluster.cli("deploy", "--no-wait", "-f", self.site(routes, files={"sorry.html": "changed"}))
        self.cluster.cli("stop", "web")
        self.soon(lambda node: curl(node).body, b"changed", "the changed page")

    def test_maintenance_serves_the_page_to_all_but_the_listed_and_is_no_failure(self):
        path = self.site("x-http: [{host: shop.test, error_page: sorry.html}, {host: api.test, access_log: true}]",
                         files={"sorry.html": SORRY})
        self.cluster.deploy(path)
        began = self.requests()
        self.assertIn(f"except to {OFFICE}", self.cluster.cli("maintenance", "web", "--allow", OFFICE))
        self.soon(lambda node: curl(node)[::2], (503, SORRY.encode()), "the page")
        for node in self.cluster.nodes:
            self.assertEqual(curl(node, "/", "shop.test", "--interface", OFFICE).status, 200)
            self.assertEqual(curl(node, "/cart", "api.test").status, 503)
        until = time.monotonic() + 3
        while time.monotonic() < until:
            self.assertEqual(curl(self.cluster.nodes[0]).status, 503)
        self.assertEqual([row["outcome"] for row in self.requests() if row not in began], ["maintenance"] * 2)
        self.assertNotIn("/cart", self.cluster.cli("why", "web"))
        self.cluster.cli("status", "--check", "--strict")
        for words in (["status"], ["why", "web"]):
            self.assertIn("web is in maintenance", self.cluster.cli(*words))
        self.assertIn("web is in maintenance", run(self.cluster, "deploy", "-f", path, "--data", node.data).stderr)
        self.cluster.cli("maintenance", "web")
        self.soon(lambda node: curl(node, "/", "shop.test", "--interface", OFFICE).status, 503, "nobody is let through")
        self.cluster.cli("maintenance", "web", "--undo")
        self.soon(lambda node: curl(node).status, 200, "it has ended")
        self.assertIn("is not in maintenance", self.cluster.cli("maintenance", "web", "--undo"))

        self.cluster.cli("maintenance", "web")
        self.cluster.deploy(self.compose(self.echo_service(replicas=1), name="shop"))
        for words, cause in ((["echo"], "has no route"), (["echo", "--allow", "me"], "neither an address"), (["web"], "web")):
            done = run(self.cluster, "maintenance", *words, "--data", self.cluster.nodes[0].data)
            self.assertEqual((done.returncode, cause in done.stderr), (1, True), done.stderr)
        self.cluster.deploy(path)
        self.soon(lambda node: curl(node).status, 200, "a service that was added back serves")

    def test_an_access_log_has_each_request_once_with_the_id_that_the_app_got(self):
        self.cluster.deploy(self.site(f"x-http: [{{host: shop.test, access_log: true, deny: {STRANGER}}}, {{host: api.test}}]\n"
                                      "deploy: {replicas: 4}"))
        first, second = self.cluster.nodes
        ids = [curl(node, "/id?token=1", "shop.test", "--interface", OFFICE, "-H", "X-Request-Id: mine").body.decode()
               for node in (first, second)]
        self.assertEqual(curl(first, "/id", "api.test").body, b"")
        for path, words in (("/none", []), ("/own-error", []), ("/denied", ["--interface", STRANGER])):
            curl(first, path, "shop.test", *words)
        subprocess.run(["curl", "-sZ", "--noproxy", "*", "-H", "Host: shop.test", f"http://{first.door}/?[1-600]"],
                       capture_output=True, check=True)
        self.cluster.wait(lambda: sum("id" in row for row in self.requests()) == 605, PATIENCE, "all are logged", every=0.3)
        first.kill_agent()
        # From 3.0 on, HAProxy notices that the agent has gone only by losing a line to it (haproxy/haproxy#3153).
        if not subprocess.check_output(["haproxy", "-v"], text=True).startswith("HAProxy version 2."):
            curl(first, "/")
            time.sleep(0.5)
        curl(first, "/unseen")
        first.start()
        self.cluster.wait(lambda: any(row["path"] == "/unseen" for row in self.requests()), PATIENCE, "it is logged later")
        rows = [row for row in self.requests() if row["host"] == "shop.test" and row["path"] not in ("/", "/unseen", "/slow")]
        self.assertCountEqual([(row["id"], row["client"], row["replica"][:4]) for row in rows if row["path"] == "/id"],
                              [(each, OFFICE, "web-") for each in ids])
        self.assertEqual(sorted((row["path"], row["status"], row["outcome"]) for row in rows if "id" in row), [
            ("/denied", 403, "refused"), ("/id", 200, "served"), ("/id", 200, "served"), ("/none", 404, "served"),
            ("/own-error", 503, "failed")])
        paths = {row["path"] for row in self.cluster.cli("why", "web", "--json", parse=True)["requests"]["paths"]}
        self.assertTrue("/own-error" in paths and not paths & {"/id", "/none"}, paths)

    def test_a_load_balancers_check_fails_while_the_box_drains_or_shuts_down(self):
        self.cluster.deploy(self.site("x-http: {host: shop.test}"))
        other, box = self.cluster.nodes

        def checks():
            return [curl(node, "/door-health", node.ip).status for node in (other, box)]
        self.assertEqual(checks(), [200, 200])
        self.cluster.cli("drain", box.name)
        self.cluster.wait(lambda: checks() == [200, 503], PATIENCE, "the drained box fails")
        self.cluster.wait(lambda: curl(box).status == 200, PATIENCE, "it still serves")
        self.cluster.cli("drain", box.name, "--undo")
        self.cluster.wait(lambda: checks() == [200, 200], PATIENCE, "it passes again")
        with subprocess.Popen([self.cluster.binary, "leave", "--shutdown", "--data", box.data], stdout=subprocess.DEVNULL):
            self.cluster.wait(lambda: checks() == [200, 503], PATIENCE, "the box that shuts down fails")
            time.sleep(3)
            self.assertEqual((curl(box).status, box.is_up()), (200, True), "the load balancer has time to notice")
        box.process.wait(PATIENCE)

    def test_a_check_that_an_app_refuses_for_its_host_names_the_remedy(self):
        self.cluster.cli("deploy", "--no-wait", "-f", self.site("x-http: {host: shop.test}", variables="ONLY_HOST: shop.test"))
        self.cluster.wait(lambda: "add `host: true` to x-health" in self.cluster.cli("why", "web", check=False), PATIENCE,
                          "why has the remedy", every=0.3)
        self.cluster.deploy(self.site("x-http: {host: shop.test}", variables="ONLY_HOST: shop.test", health="host: true"))
        self.assertEqual(curl(self.cluster.nodes[0]).status, 200)

    def test_a_plain_process_gets_a_secret_as_a_variable(self):
        if os.geteuid() != 0:
            self.skipTest("needs root")
        self.cluster.deploy(self.site("x-http: {host: shop.test}\nsecrets: [{source: word, x-variable: WORD}]",
                                      top="secrets: {word: {file: word}}", files={"word": "${PORT} = 1\r\n"}))
        self.assertEqual(curl(self.cluster.nodes[0], "/secret").body, b"${PORT} = 1")


class Containers(ClusterCase):
    SIZE, FIRST, IMAGES_AT = 2, "127.79.3.1", "127.79.3.200:5000"
    EXTRA = (*ClusterCase.EXTRA, *PATIENT)

    def deploy(self, more, top="", *words):
        self.cluster.cli("deploy", *words, "-f", self.write_compose(f"""name: shop
services:
  store:
    image: {self.IMAGES_AT}/busybox:1
    command: [sh, -c, 'for p in 9000 9001; do mkdir /$$p; echo $$p >/$$p/index.html; httpd -p $$p -h /$$p; done; sleep 999']
    stop_grace_period: 0s
    {more}
{top}"""))

    def test_routes_lead_to_their_own_ports_and_no_header_changes_that(self):
        def ports(*words):
            return [[curl(node, "/", host, *words).body for host in ("s3.test", "ui.test")] for node in self.cluster.nodes]
        self.deploy("x-http: [{host: s3.test, port: 9000}, {host: ui.test, port: 9001}]")
        for words in ([], ["-H", "X-Homeostat-Port: 9000"]):
            self.assertEqual(ports(*words), [[b"9000\n", b"9001\n"]] * 2)
        exported = pathlib.Path(self.cluster.directory, "exported.yaml")
        exported.write_text(self.cluster.cli("config", "--deployed", "shop"), encoding="utf-8")
        self.assertEqual(run(self.cluster, "plan", "-f", str(exported), "--data", self.cluster.nodes[0].data).returncode, 0)
        self.cluster.cli("restart", "store")
        self.assertEqual(ports(), [[b"9000\n", b"9001\n"]] * 2)
        self.deploy("x-http: {host: s3.test, port: 9000}\n    x-health: {http: /never}", "", "--no-wait")
        for node in self.cluster.nodes:
            self.cluster.wait(lambda node=node: curl(node, "/", "ui.test").status == 404, PATIENCE, "the route is gone")
        self.assertEqual([s3 for s3, _ in ports()], [b"9000\n"] * 2, "the old replica serves the port of the route")
        self.deploy("x-http: [{host: s3.test}, {host: ui.test, port: 9001}]")
        self.cluster.wait(lambda: ports("-H", "X-Homeostat-Port: 9000") == [[b"9001\n"] * 2] * 2, PATIENCE, "one port")

    def test_a_service_that_stops_first_serves_until_its_box_has_unpacked_the_new_image(self):
        def deploy(name, files, *words):
            push(name, [layer(files)], self.IMAGES_AT, Cmd=["/busybox", "sleep", "999"])
            self.cluster.cli("deploy", *words, "-f", self.write_compose(
                f"name: shop\nservices:\n  db: {{image: {self.IMAGES_AT}/{name}:1, volumes: ['rows:/rows'], "
                "stop_grace_period: 0s}\nvolumes: {rows: }\n"))
        deploy("first", {"first": b""})
        (old,) = self.cluster.replicas("db")
        box = next(node for node in self.cluster.nodes if node.name == old["node"])
        deploy("second", {f"file{number}": b"x" for number in range(10_000)} | {"last": b""}, "--no-wait")
        self.cluster.wait(lambda: old["replica"] not in [row["replica"] for row in self.cluster.healthy("db", box)],
                          PATIENCE, "the old replica stops", every=0.01)
        self.assertTrue(list(pathlib.Path(box.data, "layers").glob("[0-9a-f]*/last")))
        self.wait_healthy("db", 1)

    def test_a_secret_as_a_variable_is_on_no_disk_and_in_no_answer(self):
        def give(word):
            subprocess.run([self.cluster.binary, "secret", "create", "word", "-", "--data", self.cluster.nodes[0].data],
                           input=word + "\n", text=True, check=True, capture_output=True)

        def seen(verb, *words):
            return run(self.cluster, verb, "--data", self.cluster.nodes[0].data, *words, "sh", "-c", 'echo "$WORD"').stdout
        give("first-Wq7 {{.Node.ID}}")
        self.deploy("secrets: [{source: word, x-variable: WORD}]", "secrets: {word: {external: true}}")
        self.assertEqual([seen("exec", "store"), seen("run", "--service", "store")], ["first-Wq7 {{.Node.ID}}\n"] * 2)
        found = subprocess.run(["grep", "-rlD", "skip", "first-Wq7", *(node.data for node in self.cluster.nodes)],
                               capture_output=True, text=True, check=False).stdout
        self.assertEqual([path for path in found.split() if "/ended/" not in path and not path.endswith("log")], [])
        self.assertNotIn("first-Wq7", self.cluster.cli("inspect", "store") + self.cluster.cli("config", "--deployed", "shop"))
        give("second")
        self.cluster.wait(lambda: seen("exec", "store") == "second\n", PATIENCE, "it restarts with the new value", every=0.5)
