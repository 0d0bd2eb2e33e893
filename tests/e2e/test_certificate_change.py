"""A new certificate reaches the door without a reload, which would leave a worker behind for every connection that lasts."""

import contextlib
import os
import pathlib

from cluster import processes_of
from support import PATIENCE, ClusterCase
from test_https import ask, make_certificate


class CertificateChange(ClusterCase):
    SIZE, FIRST = 1, "127.32.61.1"

    def haproxy_pids(self):
        pids = set()
        for pid in processes_of(self.cluster.nodes[0].data):
            with contextlib.suppress(OSError):
                if pathlib.Path(f"/proc/{pid}/comm").read_text().startswith("haproxy"):
                    pids.add(pid)
        return pids

    def serve_new_certificate(self, path, empty_lines=False):
        certificate, key = make_certificate(os.path.dirname(path), "shop.test")
        if empty_lines:
            pathlib.Path(key).write_text("\n\n" + pathlib.Path(key).read_text() + "\n\n")
        self.cluster.deploy(path)
        self.cluster.wait(lambda: ask(self.cluster.nodes[0], "shop.test", trust=certificate)[0] == 200, PATIENCE,
                          "the new certificate is served")
        return certificate

    def test_the_same_worker_serves_each_new_certificate(self):
        node = self.cluster.nodes[0]
        route = "x-http: {host: shop.test, tls: {cert: shop.test.crt, key: shop.test.key}}\n"
        path = self.compose(self.echo_service(replicas=1, more=route))
        self.serve_new_certificate(path)
        pids = self.haproxy_pids()
        self.serve_new_certificate(path)
        self.serve_new_certificate(path, empty_lines=True)
        self.assertLessEqual(self.haproxy_pids(), pids)

        node.kill_agent()
        node.start()
        self.cluster.wait(node.answers, PATIENCE, "the next agent answers")
        certificate = self.serve_new_certificate(path)
        self.assertLessEqual(self.haproxy_pids(), pids)

        node.kill_box()
        node.start()
        self.cluster.wait(lambda: ask(node, "shop.test", trust=certificate)[0] == 200, PATIENCE, "it is served after a reboot")
