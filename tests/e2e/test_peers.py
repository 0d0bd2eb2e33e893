"""Members of a database's cluster: healthy only together, and known to each other by address, as Redis Cluster is."""

import concurrent.futures
import os
import subprocess
import time
import typing
import unittest

from netcase import NetCase
from registry import Registry, missing
from support import PATIENCE

REGISTRY = "127.2.76.200:5000"
NAMES = ("one", "two", "three")
# Each tells who asks it. A member is well when enough of the three know it under its own address.
MEMBER = """
  {name}:
    image: {registry}/busybox:1
    command:
      - sh
      - -c
      - |
        mkdir -p /www/cgi-bin
        printf '#!/bin/sh\\necho\\necho $$REMOTE_ADDR\\n' >/www/cgi-bin/who
        busybox chmod 755 /www/cgi-bin/who
        [ ! -d /data ] || hostname -i >>/data/addresses
        : joins tcp://one:7000
        exec httpd -f -p 0.0.0.0:7000 -h /www
    healthcheck:
      test: >
        n=0; for peer in one two three; do
        [ "$$(wget -qO- http://$$peer:7000/cgi-bin/who)" != "$$(hostname -i)" ] || n=$$((n + 1)); done; [ $$n -ge {least} ]
      interval: 1s
    volumes: [{volume}]
    stop_grace_period: 0s
    environment: [VERSION={version}]
"""


@unittest.skipIf(missing(), missing())
class Peers(NetCase):
    SIZE = 3

    @classmethod
    def setUpClass(cls) -> None:
        registry = Registry(REGISTRY).__enter__()
        cls.addClassCleanup(registry.close)
        registry.push("busybox")
        super().setUpClass()

    def deploy_members(self, version: int, least: int = 3, volumes_too: bool = True) -> None:
        members = "".join(MEMBER.format(name=name, registry=REGISTRY, version=version, least=least,
                                        volume=f"{name}:/data" if volumes_too else "") for name in NAMES)
        volumes = "volumes: {one: {}, two: {}, three: {}}\n"
        self.cluster.deploy(self.write_compose("name: trio\nservices:" + members + volumes))

    def homes(self) -> dict[str, typing.Any]:
        return {row["service"]: row["node"] for row in self.cluster.replicas()}

    def addresses(self, service: str) -> set[str]:
        """That it had at its starts, as it wrote them into its volume."""
        found: set[str] = set()
        for node in self.cluster.nodes:
            path = os.path.join(node.data, "volumes", f"trio_{service}", "addresses")
            if os.path.exists(path):
                with open(path, encoding="utf-8") as file:
                    found |= set(file.read().split())
        return found

    def wait_healthy(self) -> None:
        self.cluster.wait(lambda: all(self.cluster.healthy(name) for name in NAMES), PATIENCE,
                          "all three know each other")

    def test_members_find_each_other_and_keep_their_addresses(self) -> None:
        self.deploy_members(1)
        self.assertEqual(len(set(self.homes().values())), 3, "one on each box")
        self.deploy_members(2)
        for node in self.cluster.nodes:
            node.kill_box()
        for node in self.cluster.nodes:
            node.start()
        self.wait_healthy()
        known = [self.addresses(name) for name in NAMES]
        self.assertEqual([len(addresses) for addresses in known], [1, 1, 1], "over a new version and the loss of all boxes")
        self.assertEqual(len(set.union(*known)), 3)

    def test_a_new_version_leaves_a_majority_also_without_volumes(self) -> None:
        def addresses() -> list[str]:
            ask = [self.cluster.binary, "--data", self.cluster.any_node().data, "exec"]
            return [subprocess.check_output([*ask, name, "hostname", "-i"], text=True, timeout=PATIENCE) for name in NAMES]

        self.deploy_members(1, 2, False)
        self.assertEqual(len(set(self.homes().values())), 3, "one on each box")
        before, fewest = addresses(), len(NAMES)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            deploy = pool.submit(self.deploy_members, 2, 2, False)
            while not deploy.done():
                fewest = min(fewest, len(self.cluster.healthy(None)))  # one look: the next stops as soon as one is healthy
                time.sleep(0.05)
            deploy.result()
        self.assertEqual(fewest, 2)
        self.assertEqual(addresses(), before)


if __name__ == "__main__":
    unittest.main()
