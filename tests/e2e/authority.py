"""A certificate authority for tests (pebble), and a TLS client that trusts nothing else.

    with Authority(cluster, "127.32.1.100", lifetime=30) as authority:   # before cluster.start()
        cluster.start()
        authority.served(node, "shop.test")    # raises OSError unless the door's certificate verifies now

The boxes reach pebble through a front, which counts requests and can play an authority that is down or limits requests.
"""

import http.client
import http.server
import json
import os
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import time

from support import PATIENCE
from test_https import HTTPS, make_certificate

INSTALLED = all(map(shutil.which, ("pebble", "pebble-challtestsrv", "uacme")))
FRONT, PEBBLE, PEBBLE_ADMIN, DNS, DNS_ADMIN = 14000, 14001, 15000, 8053, 8055


class Front(http.server.BaseHTTPRequestHandler):
    def answer(self):
        authority = self.server.authority
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/order-plz":
            authority.orders.append(time.monotonic())
        if authority.retry_after and self.path == "/order-plz":
            status, headers = 429, [("Content-Type", "application/problem+json"), ("Retry-After", authority.retry_after)]
            body = json.dumps({"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many new orders"}).encode()
        else:
            status, headers, body = authority.ask(PEBBLE, self.command, self.path, body, dict(self.headers))
        self.send_response(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = do_POST = answer

    def log_message(self, *_):
        pass


class FrontServer(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_):
        """A box that is killed leaves its request unfinished, and so does a pebble that is."""


class Authority:
    def __init__(self, cluster, ip, lifetime):
        """Makes the cluster's boxes order here. `lifetime`: of certificates, in seconds."""
        self.cluster, self.ip = cluster, ip
        self.retry_after = 0  # seconds; while it is set, new orders get 429
        self.orders = []  # when new orders were asked for, by time.monotonic()
        self.processes, self.front = {}, None
        directory = tempfile.mkdtemp(prefix="acme-", dir=cluster.directory)
        self.certificate, self.key = make_certificate(directory, "authority", f"IP:{ip}")
        self.own_trust = ssl.create_default_context(cafile=self.certificate)
        self.client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.config = os.path.join(directory, "pebble.json")
        with open(self.config, "w", encoding="utf-8") as file:
            json.dump({"pebble": {"listenAddress": f"{ip}:{PEBBLE}", "managementListenAddress": f"{ip}:{PEBBLE_ADMIN}",
                                  "certificate": self.certificate, "privateKey": self.key, "httpPort": cluster.door_port,
                                  "tlsPort": 5001, "certificateValidityPeriod": lifetime}}, file)
        cluster.extra += ("--acme", f"https://{ip}:{FRONT}/dir")
        trust = f'mount --bind {self.certificate} /etc/ssl/certs/ca-certificates.crt && exec "$@"'
        for node in cluster.nodes:
            node.prefix = [*node.prefix, "unshare", "--mount", "sh", "-c", trust, "sh"]

    def __enter__(self):
        try:
            self.spawn("pebble-challtestsrv", "-defaultIPv4", str(self.cluster.nodes[0].ip), "-defaultIPv6", "", "-dns01",
                       f"{self.ip}:{DNS}", "-http01", "", "-https01", "", "-tlsalpn01", "", "-management",
                       f"{self.ip}:{DNS_ADMIN}")
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.stop()
        self.end("pebble-challtestsrv")

    def spawn(self, *argv):
        self.processes[argv[0]] = subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                                   env={**os.environ, "PEBBLE_VA_NOSLEEP": "1"})

    def end(self, program):
        if process := self.processes.pop(program, None):
            process.kill()
            process.wait()

    def start(self):
        """Each start has a new root, which the client trusts too, and knows no account."""
        self.spawn("pebble", "-config", self.config, "-dnsserver", f"{self.ip}:{DNS}")
        root = self.cluster.wait(lambda: self.ask(PEBBLE_ADMIN, "GET", "/roots/0")[2], PATIENCE, "pebble answers", 0.2)
        self.client.load_verify_locations(cadata=root.decode())
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, self.key)
        self.front = FrontServer((self.ip, FRONT), Front)
        self.front.authority = self
        self.front.socket = context.wrap_socket(self.front.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.front.serve_forever, daemon=True).start()

    def stop(self):
        """Its port refuses connections."""
        if self.front:
            self.front.shutdown()
            self.front.server_close()
            self.front = None
        self.end("pebble")

    def ask(self, port, method, path, body=None, headers=None):
        connection = http.client.HTTPSConnection(self.ip, port, timeout=30, context=self.own_trust)
        try:
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            return response.status, response.getheaders(), response.read()
        finally:
            connection.close()

    def find_hosts_at(self, node):
        """From now on the name of every host leads to this node's door; at first it is the first node's."""
        connection = http.client.HTTPConnection(self.ip, DNS_ADMIN, timeout=30)
        try:
            connection.request("POST", "/set-default-ipv4", json.dumps({"ip": str(node.ip)}))
            assert connection.getresponse().status == 200
        finally:
            connection.close()

    def served(self, node, host):
        """The serial number of the certificate at a door, after its chain, its name and its dates were verified."""
        with socket.create_connection((str(node.ip), HTTPS), timeout=20) as plain:
            with self.client.wrap_socket(plain, server_hostname=host) as secure:
                return secure.getpeercert()["serialNumber"]
