"""A door behind other proxies, and routes with a rate limit, headers, a redirect or a timeout. A client on a socket judges."""

import http.client
import json
import socket

from support import PATIENCE, ClusterCase

BALANCER, CDN, SENDER, STRANGER = "127.2.196.201", "198.51.100.7", "127.2.196.202", "127.2.196.203"

ROUTES = r"""
x-http:
  - {host: open.test}
  - {host: office.test, from: [203.0.113.0/24]}
  - {host: limited.test, rate_limit: {requests: 3, period: 1h}}
  - {host: headers.test, headers: {X-Frame-Options: DENY, X-Odd: "100% 'a' #b", Content-Type: ""}}
  - {host: moved.test, redirect: {match: '^http://moved\.test/(old|"o",)/(\d{1,3})',
     to: "https://new.test/$${2}", permanent: true}}
  - {host: patient.test, timeout: 1h}
  - {host: [wiki.corp.internal, wiki.internal]}
"""
SILENT = """
  silent:
    x-process:
      command:
        - python3
        - -c
        - import socket, time; held = socket.create_server(("${HOST}", ${PORT})); time.sleep(600)
    x-http: [{host: silent.test, timeout: 1s}]
"""


class RouteShaping(ClusterCase):
    SIZE, FIRST = 2, "127.2.196.1"
    EXTRA = (*ClusterCase.EXTRA, "--trust-proxy", f"{BALANCER},{CDN}", "--proxy-protocol", SENDER)

    def ask(self, node, host, path="/", source=STRANGER, headers=None, first=b""):
        """(status, headers, body) of a request from the address `source`, whose connection begins with `first`."""
        ip, _, port = node.door.rpartition(":")
        connection = http.client.HTTPConnection(ip, int(port), timeout=PATIENCE)
        connection.sock = socket.create_connection((ip, int(port)), PATIENCE, (source, 0))
        try:
            connection.sock.sendall(first)
            connection.request("GET", path, headers={"Host": host, **(headers or {})})
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read()
        finally:
            connection.close()

    def test_each_door_follows_the_routes(self):
        self.cluster.deploy(self.compose(self.echo_service(replicas=1, more=ROUTES), SILENT))
        for node in self.cluster.nodes:
            self.cluster.wait(lambda node=node: self.echo(node, "/", "open.test"), PATIENCE, "the door has the routes")
            for check in (self.clients, self.rate_limit, self.headers_and_redirect, self.timeouts, self.internal_names):
                with self.subTest(node=node.door, check=check.__name__):
                    check(node)

    def clients(self, node):
        def seen(**how):
            real = json.loads(self.ask(node, "open.test", **how)[2])["headers"]["x-real-ip"]
            return real, self.ask(node, "office.test", **how)[0]

        def behind(chain, source=BALANCER):
            return seen(source=source, headers={"X-Forwarded-For": chain, "X-Real-IP": CDN})
        self.assertEqual(behind(f"203.0.113.9, {CDN}"), ("203.0.113.9", 200))
        self.assertEqual(behind(f"203.0.113.9:4711, {CDN}"), ("203.0.113.9", 200))
        self.assertEqual(behind(f"203.0.113.9, 192.0.2.1, {CDN}"), ("192.0.2.1", 403), "what a client adds does not count")
        self.assertEqual(behind(f"203.0.113.9, unknown, {CDN}"), ("0.0.0.0", 403))
        self.assertEqual(behind("2001:db8::1"), ("2001:db8::1", 403))
        self.assertEqual(behind("203.0.113.9", STRANGER), (STRANGER, 403))
        header = b"PROXY TCP4 203.0.113.5 192.0.2.80 4711 80\r\n"
        self.assertEqual(seen(source=SENDER, first=header), ("203.0.113.5", 200))
        self.assertEqual(self.ask(node, "office.test", first=header)[0], 400)

    def rate_limit(self, node):
        def status(client):
            return self.ask(node, "limited.test", source=BALANCER, headers={"X-Forwarded-For": client})[0]
        self.assertEqual([status("192.0.2.1") for _ in range(5)], [200, 200, 200, 429, 429])
        self.assertEqual(status("192.0.2.2"), 200)

    def headers_and_redirect(self, node):
        headers = self.ask(node, "headers.test")[1]
        self.assertEqual([headers[name] for name in ("X-Frame-Options", "X-Odd", "Content-Type")], ["DENY", "100% 'a' #b", None])
        self.assertIsNone(self.ask(node, "open.test")[1]["X-Frame-Options"])
        status, headers, _ = self.ask(node, "moved.test", "/old/12/page?a=b")
        self.assertEqual((status, headers["Location"]), (308, "https://new.test/12/page?a=b"))
        self.assertEqual(self.ask(node, "moved.test", "/old/page")[0], 200)

    def timeouts(self, node):
        self.cluster.wait(lambda: self.ask(node, "silent.test")[0] == 504, PATIENCE, "the door stops waiting")
        self.assertEqual(self.ask(node, "patient.test", "/slow")[0], 200)

    def internal_names(self, node):
        def status(host):
            return self.ask(node, host, source=SENDER, first=b"PROXY TCP4 192.0.2.5 192.0.2.80 4711 80\r\n")[0]
        self.assertEqual([status(host) for host in ("wiki.corp.internal", "wiki.internal", "echo.internal")], [200, 200, 404])
