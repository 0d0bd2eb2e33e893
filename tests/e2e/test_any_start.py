"""A box starts before its network or its disks, after a power cut, or with helper programs that hang or were updated."""

import fcntl
import os
import pathlib
import pty
import select
import shutil
import signal
import struct
import subprocess
import tempfile
import time
import unittest

import needs
from cluster import Cluster, is_running, processes_of, remove_cgroups_of, remove_network_of
from container_boxes import serve_images, service
from load import Load
from namespaces import Net, NetCluster
from support import PATIENCE, PATIENT, get, long_only

EXT4_IOC_SHUTDOWN, LOGFLUSH = 0x8004587D, 1  # The journal reaches the disk, and the data of files does not.


def setUpModule():
    serve_images("127.77.1.200:5000")


def shell(*words):
    subprocess.run(words, check=True, capture_output=True)


class BoxCase(unittest.TestCase):
    SIZE, FIRST = 1, ""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs-")))
        self.cluster = self.enterContext(Cluster(self.SIZE, first=self.FIRST, extra=("--allow-host-paths", *PATIENT)))
        self.node = self.cluster.nodes[0]

    def deploy(self, *services, more=""):
        (self.folder / "compose.yaml").write_text(f"name: test\nservices:\n{''.join(services)}{more}")
        self.cluster.deploy(str(self.folder / "compose.yaml"))

    def wait(self, condition, what):
        return self.cluster.wait(condition, 2 * PATIENCE, what, every=0.2)

    def inside(self, command):
        """Waits until the command succeeds in the container of `app`."""
        def succeeds():
            done = subprocess.run([self.cluster.binary, "--data", self.node.data, "exec", "app", "sh", "-ec", command],
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE)
            return done.returncode == 0 and done
        return self.wait(succeeds, command).stdout


class Disks(BoxCase):
    FIRST = "127.77.1.1"

    def mount(self, *words):
        pathlib.Path(words[-1]).mkdir(exist_ok=True)
        shell("mount", *words)
        self.addCleanup(subprocess.run, ["umount", "--lazy", words[-1]], capture_output=True)

    def test_a_service_waits_for_the_disk_of_its_host_path(self):
        disk, point = self.folder / "disk", self.folder / "mount point"
        (disk / "db").mkdir(parents=True)
        (disk / "db/rows").write_text("three rows")
        self.mount("--bind", disk, point)
        self.cluster.start()
        self.deploy(service("app", f"volumes: ['{point}/db:/db']", "restart: on-failure:1"))
        self.node.kill_box()
        shell("umount", "--lazy", point)
        self.node.start()
        self.wait(lambda: f"nothing is mounted at {point}" in self.node.cli("why", "app", check=False), "why names the disk")
        (self.folder / "compose.yaml").write_text(f"name: other\nservices:\n{service('new', f'volumes: [{point}/new:/new]')}")
        self.node.cli("deploy", "--no-wait", "-f", str(self.folder / "compose.yaml"))
        self.wait(lambda: "nothing is mounted" in self.node.cli("why", "new", check=False), "a new folder there waits too")
        self.wait(lambda: self.cluster.replicas("app")[0]["restarts"] > 3, "it has tried more often than its limit")
        self.assertNotIn("rollout", self.node.cli("status", check=False))
        self.assertEqual(list(point.iterdir()), [])
        self.mount("--bind", disk, point)
        self.assertEqual(self.inside("cat /db/rows"), "three rows")

    def test_an_agent_waits_for_the_disk_of_its_data_and_starts_anew_on_an_emptied_one(self):
        disk, config = self.folder / "disk", self.folder / "homeostat.conf"
        disk.mkdir()
        config.write_text("name = box1\nname = box1\n")
        self.node.words = ["--config", str(config), "--door", self.node.door]
        self.mount("--bind", disk, self.node.data)
        self.cluster.start()
        authority = (disk / "ca.crt").read_text()
        self.node.stop_agent()
        shell("umount", "--lazy", self.node.data)
        pathlib.Path(self.node.data, "NOT_MOUNTED").touch()
        self.node.start()
        self.wait(lambda: f"nothing is mounted at {self.node.data}" in self.node.log(), "the log names the disk")
        self.assertIn("nothing is mounted at", self.node.cli("doctor", "--config", str(config), check=False))
        self.assertEqual(os.listdir(self.node.data), ["NOT_MOUNTED"])
        self.mount("--bind", disk, self.node.data)
        self.wait(self.node.answers, "the agent goes on")
        self.assertEqual((disk / "ca.crt").read_text(), authority)
        self.node.stop_agent()
        shell("find", disk, "-mindepth", "1", "-delete")
        self.wait(self.node.start().answers, "the agent starts anew")
        self.assertNotEqual((disk / "ca.crt").read_text(), authority)

    def test_the_data_directory_may_be_a_link(self):
        os.mkdir(self.node.data + "-real")
        os.symlink(self.node.data + "-real", self.node.data)
        self.cluster.start()
        self.deploy(service("app", "volumes: ['data:/data']"), more="volumes: {data: {}}")
        self.inside("echo kept >/data/file")
        self.node.kill_agent()
        self.node.start()
        self.assertEqual(self.inside("cat /data/file"), "kept\n")

    @needs.loop_devices
    def test_mounted_files_are_whole_after_a_power_cut(self):
        image = self.folder / "image"
        shell("mke2fs", "-qFt", "ext4", image, "4G")
        self.mount("-o", "loop", image, self.node.data)
        self.addCleanup(self.node.kill_box)
        self.cluster.start()
        self.deploy(service("first"))  # A new image, and the end of a container, sync the whole disk.
        (self.folder / "app.conf").write_text("listen 80\n")
        self.deploy(service("first"), service("app", "volumes: ['./app.conf:/app.conf:ro']"))
        with open(os.path.join(self.node.data, "identity"), "rb") as file:
            fcntl.ioctl(file, EXT4_IOC_SHUTDOWN, struct.pack("I", LOGFLUSH))
        self.node.kill_box()
        shell("umount", "--lazy", self.node.data)
        shell("cp", "--sparse=always", image, self.folder / "after")
        self.mount("-o", "loop", self.folder / "after", self.node.data)
        self.addCleanup(remove_network_of, self.node.data)  # Both read the identity, so they precede the unmount.
        self.addCleanup(remove_cgroups_of, self.node.data)
        self.addCleanup(self.node.kill_box)
        self.node.start()
        self.assertEqual(self.inside("cat /app.conf"), "listen 80\n")


class Helpers(BoxCase):
    FIRST = "127.77.2.1"

    def test_a_resolver_that_hangs_is_replaced(self):
        self.cluster.start()
        self.deploy(service("app"), service("db", command="[httpd, -f, -h, /etc]"))
        os.kill(int(pathlib.Path(self.node.data, "network/resolver.lock").read_text()), signal.SIGSTOP)
        began = time.monotonic()
        self.assertIn("root", self.inside("timeout 2 wget -qO- http://db/passwd"))
        print(f"names resolve again after {time.monotonic() - began:.0f} s", flush=True)

    def test_an_app_is_restarted_although_its_shim_was_stopped(self):
        self.cluster.start()
        self.deploy(service("app"))
        (before,) = self.cluster.replicas("app")
        status = pathlib.Path(f"/proc/{before['pid']}/status").read_text()
        os.kill(int(status.partition("PPid:")[2].split()[0]), signal.SIGSTOP)
        os.kill(before["pid"], signal.SIGKILL)
        self.wait(lambda: self.cluster.healthy("app")[0]["pid"] != before["pid"], "it runs again")

    def test_an_updated_haproxy_takes_over_without_a_failed_request(self):
        program = self.folder / "haproxy"
        shutil.copy(shutil.which("haproxy"), program)
        self.node.env["PATH"] = f"{self.folder}:{os.environ['PATH']}"
        self.cluster.start()
        self.deploy(service("app", "x-http: {path: /, port: 80}", command="[httpd, -f, -h, /etc]"))
        self.wait(lambda: get(self.node.door, "/passwd")[0] == 200, "the door serves")

        def running():
            return {name for pid in processes_of(self.node.data) if "haproxy" in (name := os.readlink(f"/proc/{pid}/exe"))}
        with Load(f"http://{self.node.door}/passwd", 20) as load:
            os.rename(shutil.copy(program, self.folder / "new"), program)
            self.node.stop_agent()  # A new agent looks at once, and a running one within a minute.
            self.node.start()
            self.wait(lambda: running() == {str(program)}, "only the new file runs")
            self.assertEqual(load.stop()["failed"], 0)


@long_only
@needs.programs("etcd")
class SlowHelpers(BoxCase):
    SIZE, FIRST = 3, "127.77.8.1"

    def test_the_object_store_and_etcd_are_replaced_if_they_hang(self):
        self.cluster.start().wait_members(3)
        self.deploy(service("app", "x-singleton: fence"))
        self.node.cli("data", "put", str(self.folder / "compose.yaml"))
        hung = {pid for pid in processes_of(self.node.data)
                if os.path.realpath(f"/proc/{pid}/exe").endswith(("/etcd", "/homeostat-data"))}
        self.assertEqual(len(hung), 2)
        for pid in hung:
            os.kill(pid, signal.SIGSTOP)
        self.wait(lambda: not any(map(is_running, hung)), "both have ended")
        self.wait(lambda: "compose.yaml" in self.node.cli("data", "ls"), "the store answers")
        self.inside("true")


class Removal(BoxCase):
    SIZE, FIRST = 2, "127.77.3.1"

    def test_a_person_is_asked_before_an_offline_box_goes_and_a_script_learns_the_way_back(self):
        self.cluster.start().wait_members(2)
        self.deploy(service("app", "volumes: ['data:/data']"), more="volumes: {data: {}}")
        self.node, lost = sorted(self.cluster.nodes, key=lambda box: os.path.exists(f"{box.data}/volumes/test_data"))
        self.inside("echo kept >/data/file")
        lost.kill_box()
        self.wait(lambda: {row["state"] for row in self.cluster.members()} - {"alive", "suspect"}, "the box is missed")
        keyboard, terminal = (self.enterContext(open(end, "r+b", buffering=0)) for end in pty.openpty())
        keyboard.write(b"n\n")
        asked = subprocess.run(["setsid", "-cw", self.cluster.binary, "--data", self.node.data, "nodes", "rm", lost.name],
                               stdin=terminal, stdout=terminal, stderr=terminal, timeout=PATIENCE)
        self.assertEqual(asked.returncode, 1)
        shown = b""  # a terminal may hand over the echo before the rest
        while b"Go on?" not in shown and select.select([keyboard], [], [], PATIENCE)[0]:
            shown += keyboard.read(4096)
        self.assertRegex(shown.decode(), r"(?s)test_data.*Go on\?")
        advice = self.node.cli("nodes", "rm", lost.name).partition("the homeostat commands: ")[2].split("; ")
        meant = {"SERVICE": "app", "NAME": "test_data", "FILE": str(self.folder / "data.tar")}
        shell("tar", "-C", f"{lost.data}/volumes/test_data", "-cf", meant["FILE"], ".")
        for command in advice:
            self.node.cli(*(meant.get(word, word) for word in command.split()))
        self.assertEqual(self.inside("cat /data/file"), "kept\n")


class LateNetwork(unittest.TestCase):
    def boot(self, has_waited, with_route=True, interim=""):
        net = self.enterContext(Net(3))
        cluster = self.enterContext(NetCluster(net, extra=("--no-discovery", *PATIENT)))
        for box in cluster.nodes:
            box.finds_address = True
            net.run(box.number, "ip", "route", "add", "default", "dev", "eth0")
        cluster.start().wait_members(3, PATIENCE)
        cluster.wait_steady()
        cluster.cut_power()
        for box in cluster.nodes:
            net.run(box.number, "ip", "address", "flush", "dev", "eth0")
            if interim:
                net.run(box.number, "sh", "-ec", f"ip link add early type bridge; ip address add {interim}{box.number + 1}/24 "
                        "dev early; ip link set early up; ip route add default dev early metric 700")
            box.start()
        cluster.wait(lambda: all(map(has_waited, cluster.nodes)), PATIENCE, "the agents have started")
        for box in cluster.nodes:
            net.renumber(box.number, net.address(box.number))
            if with_route:
                net.run(box.number, "ip", "route", "add", "default", "dev", "eth0")
        wanted = {(box.name, box.address, "alive") for box in cluster.nodes}
        cluster.wait(lambda: all({(row["name"], row["address"], row["state"]) for row in box.get("/v1/nodes")} == wanted
                                 for box in cluster.nodes), PATIENCE, "the boxes have found each other")

    def test_boxes_find_each_other_while_their_router_is_still_away(self):
        self.boot(lambda box: box.answers() or "waiting for the network" in box.log(), with_route=False)

    def test_boxes_find_each_other_although_another_uplink_came_first(self):
        self.boot(lambda box: box.answers() or "waiting for the network" in box.log(), interim="192.168.8.")

    @long_only
    def test_boxes_that_have_started_on_link_local_addresses_find_each_other(self):
        self.boot(lambda box: box.answers(), interim="169.254.7.")

    @long_only
    def test_boxes_that_have_started_without_a_network_find_each_other(self):
        self.boot(lambda box: box.answers())


if __name__ == "__main__":
    unittest.main()
