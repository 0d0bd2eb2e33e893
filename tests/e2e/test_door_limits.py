"""A door that is short of CPU or memory refuses what is too much, serves the rest, and says so."""

import concurrent.futures
import contextlib
import os
import pathlib
import resource
import signal
import socket
import ssl
import time
import unittest

import needs
from cluster import processes_of
from support import ClusterCase, PATIENCE, PATIENT, get, long_only
from test_https import HTTPS, make_certificate

HOST = "shop.test"
REQUEST = f"GET / HTTP/1.1\r\nHost: {HOST}\r\nConnection: close\r\n\r\n".encode()
FLOODER = "127.76.39.1"


def haproxies_of(node):
    pids = []
    for pid in processes_of(node.data):
        with contextlib.suppress(OSError):
            if pathlib.Path(f"/proc/{pid}/comm").read_text() == "haproxy\n":
                pids.append(pid)
    return pids


def door_counts(node, backend):
    """The rows of HAProxy's own statistics for the servers of a backend."""
    with socket.socket(socket.AF_UNIX) as master:
        master.connect(os.path.join(node.data, "door", "haproxy.sock"))
        master.sendall(f"@1 show stat {backend} 4 -1\n".encode())
        master.shutdown(socket.SHUT_WR)
        with master.makefile() as answer:
            head, *rows = answer.read().strip().splitlines()
    return [dict(zip(head.split(","), row.split(","))) for row in rows]


class DoorCase(ClusterCase):
    EXTRA = (*ClusterCase.EXTRA, *PATIENT)

    def setUp(self):
        super().setUp()
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))

    def connect(self, port, node=0, source=None, timeout=PATIENCE):
        return socket.create_connection((str(self.cluster.nodes[node].ip), port), timeout, source and (source, 0))


class Shedding(DoorCase):
    SIZE, FIRST = 1, "127.76.31.1"
    EXTRA = (*DoorCase.EXTRA, "--trust-proxy", "127.76.37.0/24,fd00::/8")

    def setUp(self):
        super().setUp()
        self.node = self.cluster.nodes[0]
        route = f"x-http: {{host: {HOST}, tls: {{cert: {HOST}.crt, key: {HOST}.key}}}}\n"
        path = self.compose(self.echo_service(replicas=1, more=route))
        self.tls = ssl.create_default_context(cafile=make_certificate(os.path.dirname(path), HOST)[0])
        self.tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        self.cluster.deploy(path)
        self.cluster.wait(lambda: self.visit() == "served", PATIENCE, "HTTPS answers")

    def limit_door(self, controller, v1, v2):
        """`v1`, `v2`: the file of the limit and its value, for each version of cgroups."""
        is_v1 = (needs.CGROUPS / controller / v1[0]).exists()
        root = needs.CGROUPS / controller if is_v1 else needs.CGROUPS
        group = root / f"hs-door-{os.getpid()}"
        group.mkdir()

        def remove():
            for pid in (group / "cgroup.procs").read_text().split():
                (root / "cgroup.procs").write_text(pid)
            group.rmdir()
            return True
        # The stack's removal reloads the door, and a worker that is exiting cannot be moved.
        self.addCleanup(self.cluster.wait, remove, PATIENCE, "the group is removed")
        name, value = v1 if is_v1 else v2
        (group / name).write_text(str(value))
        for pid in haproxies_of(self.node):
            (group / "cgroup.procs").write_text(str(pid))

    def visit(self, source=None, patience=PATIENCE):
        began = time.monotonic()
        try:
            with self.connect(HTTPS, source=source, timeout=patience) as plain:
                with self.tls.wrap_socket(plain, server_hostname=HOST) as secure:
                    secure.sendall(REQUEST)
                    served = secure.recv(12) == b"HTTP/1.1 200"
        except TimeoutError:
            return "late"
        except ConnectionRefusedError:
            return "refused by the kernel"
        except OSError:
            return "refused"
        return "late" if time.monotonic() - began > patience else "served" if served else "failed"

    def storm(self, rate, seconds):
        """The outcomes of a flooding address and of ordinary ones, which are every 20th visitor."""
        with concurrent.futures.ThreadPoolExecutor(2000) as visitors:
            began, visits = time.monotonic(), ([], [])
            for number in range(round(rate * seconds)):
                time.sleep(max(0.0, began + number / rate - time.monotonic()))
                is_ordinary = number % 20 == 0
                source = f"127.76.38.{1 + number // 20 % 250}" if is_ordinary else FLOODER
                visits[is_ordinary].append(visitors.submit(self.visit, source, 5))
        return [[visit.result() for visit in some] for some in visits]

    def assert_explained(self, words):
        self.cluster.wait(lambda: words in self.cluster.cli("why", "echo", check=False), PATIENCE, "why names the door")
        self.assertIn(words, self.cluster.cli("events"))
        self.cluster.wait(lambda: "door-sheds" in self.cluster.cli("incidents", "--json"), PATIENCE, "an incident")

    @long_only
    @needs.cpu_limits
    @needs.networks
    def test_a_door_without_cpu_refuses_the_flood_and_serves_the_others(self):
        self.limit_door("cpu", ("cpu.cfs_quota_us", 10_000), ("cpu.max", 10_000))
        with concurrent.futures.ThreadPoolExecutor(8) as visitors:
            began = time.monotonic()
            self.assertEqual(set(visitors.map(lambda _: self.visit(), range(200))), {"served"})
            capacity = 200 / (time.monotonic() - began)
        flood, ordinary = (some[len(some) // 2:] for some in self.storm(4 * capacity, 20))
        self.assertGreater((flood + ordinary).count("served"), 0.7 * capacity * 10)
        self.assertGreater(flood.count("refused by the kernel"), 0.1 * len(flood))
        self.assertGreater(ordinary.count("served"), 0.8 * len(ordinary))
        self.assertLess(flood.count("served"), 0.5 * len(flood))
        self.assert_explained("lacks the CPU")
        # The agent dies while its last order refuses the flood.
        with concurrent.futures.ThreadPoolExecutor(1) as background:
            storm = background.submit(self.storm, 4 * capacity, 7)
            self.cluster.wait(lambda: self.visit(FLOODER) == "refused by the kernel", PATIENCE, "it refuses again", every=0.01)
            self.node.kill_agent()
            storm.result()
        self.cluster.wait(lambda: self.visit() == "served", PATIENCE, "the backlog is gone")
        time.sleep(3)  # The agent's last order expires.
        with concurrent.futures.ThreadPoolExecutor(100) as visitors:
            self.assertEqual(set(visitors.map(lambda _: self.visit(FLOODER), range(100))), {"served"})

    @long_only
    def test_a_thousand_clients_that_reconnect_at_once_are_all_served(self):
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(self.tls.wrap_socket(self.connect(HTTPS), server_hostname=HOST,
                                                                do_handshake_on_connect=False)) for _ in range(1000)]
            for client in clients:
                client.setblocking(False)
                with contextlib.suppress(ssl.SSLWantReadError):
                    client.do_handshake()
            for client in clients:
                client.settimeout(PATIENCE)
                client.do_handshake()
                client.sendall(REQUEST)
                self.assertEqual(client.recv(12), b"HTTP/1.1 200")

    @long_only
    @needs.memory_limits
    def test_busy_connections_do_not_take_all_memory(self):
        self.limit_door("memory", ("memory.limit_in_bytes", 256 << 20), ("memory.max", 256 << 20))
        before, port = haproxies_of(self.node), int(self.node.door.rpartition(":")[2])
        with contextlib.ExitStack() as stack:
            refused = 0
            for _ in range(6000):  # Each holds a buffer of 60 KB.
                time.sleep(0.001)
                try:
                    stack.enter_context(self.connect(port)).sendall(b"GET / HTTP/1.1\r\nCookie: " + b"x" * 60_000)
                except ConnectionError:
                    refused += 1
            self.assertEqual(haproxies_of(self.node), before, "the kernel has killed the door")
            self.assertTrue(0 < refused < 4000, refused)
            self.assert_explained("memory")
        self.cluster.wait(lambda: self.visit() == "served", PATIENCE, "the door admits again")


class BetweenBoxes(DoorCase):
    SIZE, FIRST = 2, "127.76.32.1"

    def test_a_door_with_many_idle_clients_keeps_its_connections_to_other_boxes(self):
        self.deploy_echo(replicas=1)
        number = next(i for i, node in enumerate(self.cluster.nodes) if node.name != self.cluster.replicas()[0]["node"])
        node = self.cluster.nodes[number]
        self.wait_door(node)
        with contextlib.ExitStack() as stack:
            for _ in range(9):
                for _ in range(500):
                    stack.enter_context(self.connect(int(node.door.rpartition(":")[2]), number))
                self.assertEqual(get(node.door)[0], 200)  # The door has accepted all before it.
            before = sum(int(row["connect"]) for row in door_counts(node, "b_echo"))
            self.assertEqual({get(node.door)[0] for _ in range(100)}, {200})
            self.assertLess(sum(int(row["connect"]) for row in door_counts(node, "b_echo")) - before, 20)

    @long_only
    def test_the_requests_of_a_stall_share_few_connections(self):
        self.deploy_echo(replicas=1)
        node = next(node for node in self.cluster.nodes if node.name != self.cluster.replicas()[0]["node"])
        self.wait_door(node)
        with self.load(node, rate=400) as load:
            self.cluster.wait(lambda: 0 < int(door_counts(node, "b_echo")[0]["slim"] or 0) < 50, PATIENCE, "a calm limit")
            before = int(door_counts(node, "b_echo")[0]["connect"])
            with contextlib.ExitStack() as stall:
                for pid in haproxies_of(node):
                    os.kill(pid, signal.SIGSTOP)
                    stall.callback(os.kill, pid, signal.SIGCONT)
                time.sleep(1)
            self.assertEqual(get(node.door)[0], 200)
            time.sleep(1)
            self.assertLess(int(door_counts(node, "b_echo")[0]["connect"]) - before, 200)
            self.assert_none_failed(load.stop())


if __name__ == "__main__":
    unittest.main()
