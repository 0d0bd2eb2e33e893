"""Boxes in network namespaces whose doors listen on all addresses, and a client on their switch: for floating addresses."""

import json
import subprocess

from namespaces import Net, NetCluster


class FloatingNet(Net):
    """Each box also has fd77::N/64. The last namespace is no box: it is the client, and may play another machine."""

    def __init__(self, boxes):
        super().__init__(boxes + 1)
        self.client = boxes

    def __enter__(self):
        super().__enter__()
        for i in range(len(self.names)):
            self.run(i, "ip", "addr", "add", f"fd77::{i + 1}/64", "dev", "eth0", "nodad")
        return self

    def set_wire(self, i, connected):
        """The switch passes no frame of box `i`, not even ARP. The box keeps its carrier, so it cannot tell."""
        words = ["master", "br0"] if connected else ["nomaster"]
        subprocess.run(["ip", "-n", self.switch, "link", "set", f"p{i}", *words], check=True)

    def holders(self, ip):
        """The boxes whose kernels have the address."""
        return [i for i in range(self.client) if f" {ip}/" in self.run(i, "ip", "-o", "addr", "show", "dev", "eth0")]

    def metric(self, i, ip):
        """Of the address on box `i`. It rises with each claim."""
        rows = json.loads(self.run(i, "ip", "-j", "addr", "show", "dev", "eth0"))[0]["addr_info"]
        return {row["local"]: row.get("metric") for row in rows}[ip]

    def hardware(self, i):
        return json.loads(self.run(i, "ip", "-j", "link", "show", "eth0"))[0]["address"]

    def neighbour(self, ip):
        """The hardware address to which the client sends packets for `ip`."""
        rows = json.loads(self.run(self.client, "ip", "-j", "neigh", "show", ip))
        return rows[0].get("lladdr") if rows else None


class FloatingCluster(NetCluster):
    def __init__(self, net, door="[::]:8080", **more):
        super().__init__(net, **more)
        self.nodes.pop()
        for node in self.nodes:
            node.finds_address = True
            node.words = ["--door", door]
            net.run(node.number, "ip", "route", "add", "default", "via", net.address(net.client))
