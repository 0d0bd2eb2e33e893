"""All boxes lose power at a drawn moment. Their addresses, routers, disks, DNS and clocks then arrive in a drawn order.

HS_SEED repeats a run, and HS_BOOTS sets its length.
"""

import concurrent.futures
import functools
import os
import pathlib
import random
import socket
import subprocess
import threading
import unittest

from container_boxes import Boxes, on, serve_images, service
from skew import Clocks
from support import PATIENCE, long_only, run, settle

ROUTER = "10.77.0.254"
RECORD = bytes.fromhex("c00c 0001 0001 00000000 0004 c0000207")  # Every name has the address 192.0.2.7.


def setUpModule():
    serve_images("127.77.5.200:5000")


def answer_lookups(server):
    while question := (received := server.recvfrom(512))[0]:
        end = question.index(0, 12) + 5
        server.sendto(question[:2] + bytes.fromhex("8180 0001 0001 0000 0000") + question[12:end] + RECORD, received[1])


@long_only
class DrawnBoots(Boxes):
    @classmethod
    def before_start(cls):
        cls.folder = pathlib.Path(cls.cluster.directory)
        cls.clocks = Clocks(cls.cluster.directory)
        cls.cluster.extra += ("--no-discovery",)
        for box in cls.cluster.nodes:
            box.finds_address, box.env = True, cls.clocks.env(box.name)
            cls.add_router(box)
            with cls.net.inside(box.number):
                server = socket.socket(type=socket.SOCK_DGRAM)
            server.bind(("127.0.0.53", 53))
            threading.Thread(target=answer_lookups, args=(server,), daemon=True).start()
        for name in ("disk/db", "point"):
            (cls.folder / name).mkdir(parents=True)
        (cls.folder / "disk/db/rows").write_text("three rows\n")
        cls.mount_disk()
        cls.cleanups.callback(subprocess.run, ["umount", "--lazy", cls.folder / "point"], capture_output=True)

    @classmethod
    def add_router(cls, box):
        cls.net.run(box.number, "ip", "route", "replace", "default", "via", ROUTER, "dev", "eth0", "onlink")

    @classmethod
    def mount_disk(cls):
        subprocess.run(["mount", "--bind", cls.folder / "disk", cls.folder / "point"], check=True)

    def deploy_site(self, version):
        first, second, _ = self.cluster.nodes
        self.deploy(service("app", on(first), "dns: 127.0.0.53", "volumes: ['./app.conf:/app.conf:ro']"),
                    service("db", on(second), f"volumes: ['{self.folder}/point/db:/db']", command="[httpd, -f, -h, /db]"),
                    files={"app.conf": f"version {version}\n"})

    def take_all_away(self):
        """Returns the steps that bring it back, by name."""
        subprocess.run(["umount", "--lazy", self.folder / "point"], check=True)
        steps = {"disk": self.mount_disk}
        for box in self.cluster.nodes:
            inside = functools.partial(self.net.run, box.number)
            node = pathlib.Path(box.data, "identity").read_text().partition("\nnode ")[2][:8]
            for netns in pathlib.Path("/run/netns").glob(f"hs-{node}-*"):
                subprocess.run(["ip", "netns", "delete", netns.name], check=True)
            inside("sh", "-c", f"ip link delete hs-{node}; nft flush ruleset; ip address flush dev eth0")
            inside("nft", "table ip late { chain input { type filter hook input priority 0; udp dport 53 drop; }; }")
            self.clocks.set(box.name, -365 * 86400)
            steps |= {f"{box.name} {name}": step for name, step in {
                "agent": box.start,
                "address": functools.partial(inside, "ip", "address", "add", f"{box.ip}/24", "dev", "eth0"),
                "router": functools.partial(self.add_router, box),
                "DNS": functools.partial(inside, "nft", "delete table ip late"),
                "clock": functools.partial(self.clocks.set, box.name, 0)}.items()}
        return steps

    def inside(self, command):
        return run(self.cluster, "--data", self.cluster.nodes[0].data, "exec", "app", "sh", "-c", command).stdout

    def page(self):
        return self.inside("cat /app.conf; timeout 5 wget -qO- http://db/rows")

    def test_the_site_comes_back(self):
        seed = int(os.environ.get("HS_SEED", random.randrange(10 ** 6)))
        draw = random.Random(seed)
        members = {(box.name, box.address, "alive") for box in self.cluster.nodes}
        for version in range(0, 2 * int(os.environ.get("HS_BOOTS", 3)), 2):
            self.deploy_site(version)
            with concurrent.futures.ThreadPoolExecutor() as pool:
                deployed = pool.submit(self.deploy_site, version + 1)
                settle(draw.uniform(0, 3))
                allowed = [version + 1] if deployed.done() and not deployed.exception() else [version, version + 1]
                self.cluster.cut_power()
                steps = list(self.take_all_away().items())
                draw.shuffle(steps)
                print(f"seed {seed}:", ", ".join(name for name, _ in steps), flush=True)
                for _, step in steps:
                    step()
                    settle(draw.expovariate(1))
            for box in self.cluster.nodes:
                self.soon(lambda: {(row["name"], row["address"], row["state"]) for row in box.get("/v1/nodes")}, members,
                          f"the members as {box.name} sees them")
            self.cluster.wait(lambda: self.page() in [f"version {one}\nthree rows\n" for one in allowed], 2 * PATIENCE,
                              "the app has a whole file, and reads the rows", every=0.5)
            self.soon(lambda: "192.0.2.7" in self.inside("nslookup -type=a example.org"), True, "a name outside")


if __name__ == "__main__":
    unittest.main()
