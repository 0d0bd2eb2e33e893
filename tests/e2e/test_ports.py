"""Who reaches the ports of plain processes: the boxes of the cluster, and nobody else."""

import subprocess
import unittest

from netcase import NetCase
from support import PATIENCE


class Ports(NetCase):
    SIZE = 2

    def reaches(self, prefix, address):
        ip, port = address.split(":")
        return subprocess.run([*prefix, "bash", "-c", f"exec 3<>/dev/tcp/{ip}/{port}"], check=False, capture_output=True,
                              timeout=PATIENCE).returncode == 0

    def test_strangers_reach_only_what_is_published(self):
        self.net.add_client()
        stranger = ["timeout", "2", *self.net.client_prefix()]
        self.deploy_on(0)
        self.wait_healthy("echo", 1)
        replica = self.cluster.replicas("echo")[0]["address"]
        self.cluster.wait(lambda: not self.reaches(stranger, replica), PATIENCE, "its port is closed")
        self.assertTrue(self.reaches(self.net.prefix(1), replica), "controllers ask it when its agent is dead")
        self.cluster.wait(lambda: self.reaches(stranger, self.cluster.nodes[0].door), PATIENCE, "the door is open")
        tables = self.cluster.wait(lambda: [name for name in self.net.run(0, "nft", "list", "tables").split()
                                            if name.startswith("hsp_")], PATIENCE, "its rules are there")
        self.net.run(0, "nft", "delete", "table", "inet", tables[0])
        self.cluster.wait(lambda: not self.reaches(stranger, replica), PATIENCE, "it is closed again")


if __name__ == "__main__":
    unittest.main()
