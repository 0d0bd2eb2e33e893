"""homeostat-tunnel between real agents. The test writes its files, and is both client and server."""

import contextlib
import hashlib
import os
import shutil
import signal
import socket
import threading
import unittest

from cluster import Cluster, is_running, processes_of
from netcase import NetCase
from support import PATIENCE, long_only, settle


def tunnels_of(node):
    found = []
    for pid in filter(is_running, processes_of(node.data)):
        with contextlib.suppress(OSError):
            if "homeostat-tunnel" in os.readlink(f"/proc/{pid}/exe"):
                found.append(pid)
    return found


def read_all(stream):
    return b"".join(iter(lambda: stream.recv(1 << 16), b""))


class Streams:
    def write(self, node, name, text):
        os.makedirs(node.data + "/tunnel", exist_ok=True)
        with open(node.data + "/tunnel/.new", "w", encoding="utf-8") as file:
            file.write(text)
        os.rename(file.name, f"{node.data}/tunnel/{name}")

    def id_of(self, node):
        return next(row["id"] for row in self.cluster.members() if row["name"] == node.name)

    def offer(self, node, only=None):
        """Makes a server on `node`, and returns its socket."""
        server = socket.socket(socket.AF_UNIX)
        self.addCleanup(server.close)
        server.bind(node.data + "/server")
        server.listen()
        server.settimeout(4)
        self.write(node, "test.offer", (f"node {self.id_of(only)}\n" if only else "") + f"target {node.data}/server\n")
        return server

    def reach(self, node, target):
        self.write(node, "test.reach", f"listen {node.data}/client\nnode {self.id_of(target)}\noffer test\n")

    def connect(self, node):
        client = socket.socket(socket.AF_UNIX)
        self.addCleanup(client.close)
        client.settimeout(PATIENCE)
        client.connect(node.data + "/client")
        return client

    def open(self, node, server):
        """Both ends of a stream."""
        def opened():
            client, mark = self.connect(node), os.urandom(8)
            client.sendall(mark)
            while True:
                far = server.accept()[0]
                self.addCleanup(far.close)
                far.settimeout(PATIENCE)
                if far.recv(8) == mark:
                    return client, far
        return self.cluster.wait(opened, PATIENCE, "a stream opens")

    def assert_carries(self, near, far):
        for sender, receiver in ((near, far), (far, near)):
            sender.sendall(b"here")
            self.assertEqual(receiver.recv(10), b"here")

    def assert_ends(self, stream):
        with contextlib.suppress(ConnectionResetError):
            self.assertEqual(stream.recv(10), b"")


class Tunnel(Streams, unittest.TestCase):
    def begin(self, size, first, **more):
        self.cluster = Cluster(size, first=first, **more)
        self.addCleanup(self.cluster.close)
        self.cluster.start()
        self.cluster.wait_members(size, PATIENCE)
        return self.cluster.nodes

    def test_a_large_stream_within_a_box_passes_whole_and_ends_with_its_reader(self):
        [node] = self.begin(1, "127.36.29.1")
        server = self.offer(node)
        self.reach(node, node)
        near, far = self.open(node, server)
        payload = os.urandom(1_000_003) * 8
        for sender, receiver in ((near, far), (far, near)):
            writer = threading.Thread(target=lambda to=sender: (to.sendall(payload), to.shutdown(socket.SHUT_WR)))
            writer.start()
            settle(0.3)  # all buffers on the way fill
            self.assertEqual(hashlib.sha256(read_all(receiver)).digest(), hashlib.sha256(payload).digest())
            writer.join()

        sender, receiver = self.open(node, server)
        reader = threading.Thread(target=lambda: ([receiver.recv(1 << 16) for _ in range(30)], receiver.close()))
        reader.start()
        with self.assertRaises(ConnectionError):
            for _ in range(100):
                sender.sendall(payload)
        reader.join()
        self.assert_carries(*self.open(node, server))

    def test_streams_pass_whole_outlive_agents_and_end_with_their_right(self):
        first, second, third = self.begin(3, "127.36.20.1")
        server = self.offer(second, only=first)
        self.write(first, "damaged.reach", "listen 192.0.2.1:80\n")
        self.reach(first, second)
        self.reach(third, second)
        near, far = self.open(first, server)
        self.assert_ends(self.cluster.wait(lambda: self.connect(third), PATIENCE, "the third box listens"))

        # A stream that nobody reads holds its writer, and no other stream.
        sender, receiver = self.open(first, server)
        payload = os.urandom(1 << 20) * 48
        writer = threading.Thread(target=lambda: (sender.sendall(payload), sender.shutdown(socket.SHUT_WR)))
        writer.start()
        settle(1)
        self.assert_carries(near, far)
        self.assertTrue(writer.is_alive())
        self.assertEqual(hashlib.sha256(read_all(receiver)).digest(), hashlib.sha256(payload).digest())
        writer.join()
        receiver.sendall(b"after its end")
        receiver.close()
        self.assertEqual(read_all(sender), b"after its end")

        first.kill_agent()
        second.kill_agent()
        self.assert_carries(near, far)
        first.start()
        second.start()
        self.cluster.wait_members(3, PATIENCE)
        self.assert_carries(*self.open(first, server))
        self.assert_carries(near, far)

        os.remove(second.data + "/tunnel/test.offer")
        self.assert_ends(near)
        self.cluster.wait(lambda: not tunnels_of(second), PATIENCE, "a tunnel without files ends")

    @long_only
    def test_a_tunnel_that_hangs_is_replaced_also_by_a_later_agent(self):
        [node] = self.begin(1, "127.77.6.1")
        server = self.offer(node)
        self.reach(node, node)
        self.open(node, server)
        node.kill_agent()
        os.kill(tunnels_of(node)[0], signal.SIGSTOP)
        node.start()
        self.assert_carries(*self.open(node, server))

    @long_only
    def test_a_blocked_stream_lasts_and_one_to_a_silent_or_removed_box_ends(self):
        first, second, third = self.begin(3, "127.36.21.1")
        server = self.offer(first)
        for node in (second, third):
            self.reach(node, first)
        near, far = self.open(second, server)
        near.settimeout(1)
        with self.assertRaises(TimeoutError):
            near.sendall(bytes(1 << 28))
        near.settimeout(PATIENCE)
        settle(8)
        far.sendall(b"still")
        self.assertEqual(near.recv(10), b"still")

        near, far = self.open(second, server)
        second.signal_box(signal.SIGSTOP)
        self.assert_ends(far)
        second.signal_box(signal.SIGCONT)
        self.assert_carries(*self.open(second, server))

        near, far = self.open(third, server)
        third.kill_agent()  # so its tunnel does not learn of the removal
        self.cluster.wait(lambda: first.cli("nodes", "rm", third.name) is not None, PATIENCE, "it is removed")
        self.assert_ends(far)
        self.assert_ends(self.connect(third))

    @long_only
    def test_streams_last_through_an_upgrade_and_new_keys(self):
        self.cluster = Cluster(2, first="127.36.22.1")
        self.addCleanup(self.cluster.close)
        source, programs = os.path.dirname(self.cluster.binary), self.cluster.directory + "/bin"
        shutil.copytree(source, programs, ignore=lambda _, names: [n for n in names if not n.startswith("homeostat")])
        self.cluster.binary = programs + "/homeostat"
        first, second = self.cluster.start().nodes
        self.cluster.wait_members(2, PATIENCE)
        server = self.offer(second)
        self.reach(first, second)
        near, far = self.open(first, server)
        old = tunnels_of(first) + tunnels_of(second)
        os.rename(shutil.copy(programs + "/homeostat-tunnel", programs + "/new"), programs + "/homeostat-tunnel")
        self.cluster.wait(lambda: len(tunnels_of(first)) == len(tunnels_of(second)) == 2, PATIENCE, "new programs run")
        self.assert_carries(*self.open(first, server))
        first.cli("token", "rotate", timeout=240)
        self.assert_carries(*self.open(first, server))
        self.assert_carries(near, far)
        near.close()
        far.close()
        self.cluster.wait(lambda: not any(map(is_running, old)), PATIENCE, "the old programs end with their streams")


@long_only
class Detour(Streams, NetCase):
    def test_a_stream_follows_a_cut_and_its_end(self):
        first, second, _ = self.cluster.nodes
        server = self.offer(second)
        self.reach(first, second)
        near, far = self.open(first, server)
        self.net.cut_both(0, 1)
        self.assert_ends(near)
        near, far = self.open(first, server)
        self.assert_carries(near, far)
        self.net.mend()
        self.cluster.wait(lambda: self.way(0, 1) == "direct", 120, "the direct path is taken again")
        self.assert_ends(near)
        self.assert_carries(*self.open(first, server))
