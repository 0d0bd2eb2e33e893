"""HAProxy and homeostat-data run only on boxes that need them, and the first caller is served all the same."""

import contextlib
import os
import signal
import sqlite3
import subprocess
import typing
import unittest

from cluster import Cluster, UnixConnection, is_running, processes_of
from support import PATIENCE, PATIENT, ClusterCase, get, long_only, run

WORKER = """
  quiet:
    x-process: {bundle: echo, command: ["python3", "-S", "-E", "-u", "echo.py"]}
    healthcheck: {disable: true}
"""


def pids_of(program: str, node: typing.Any) -> set[int]:
    found = set()
    for pid in filter(is_running, processes_of(node.data)):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", encoding="utf-8") as file:
            words = file.read().split("\0")
            own = any((word + "/").startswith(node.data + "/") for word in words)  # n1 is also a part of n10
            if own and os.path.basename(words[0]) == program:
                found.add(pid)
    return found


def listens(address: str) -> bool:
    """Without a connection, which would start HAProxy."""
    return bool(subprocess.run(["ss", "-Hltn", "src", address], capture_output=True, text=True, check=True).stdout)


def has_records(node: typing.Any) -> bool:
    path = os.path.join(node.data, "data", "index.db")
    try:
        with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as index:
            return index.execute("SELECT 1 FROM copies").fetchone() is not None
    except sqlite3.OperationalError:
        return False  # the program has not made it yet


class IdlePrograms(unittest.TestCase):
    def begin(self, size: int, first: str) -> typing.Any:
        self.cluster: typing.Any = self.enterContext(Cluster(size, first=first, extra=PATIENT))
        self.case: typing.Any = ClusterCase()
        self.case.cluster = self.cluster.start()
        self.cluster.wait_members(size, PATIENCE)
        return self.cluster.nodes

    def wait(self, condition: typing.Callable[[], typing.Any], what: str, seconds: int = PATIENCE) -> typing.Any:
        return self.cluster.wait(condition, seconds, what, every=0.5)

    def start_again(self, node: typing.Any) -> None:
        node.start()
        self.cluster.wait_members(len(self.cluster.nodes), PATIENCE)

    def assert_idle(self) -> None:
        self.wait(lambda: all(listens(node.door) for node in self.cluster.nodes), "the doors are open")
        for node in self.cluster.nodes:
            self.assertEqual(pids_of("haproxy", node) | pids_of("homeostat-data", node), set(), node.name)

    def put(self, node: typing.Any, name: str, copies: int) -> None:
        argv = [self.cluster.binary, "data", "put", "-", "--to", name, "--copies", str(copies), "--data", node.data]
        done = subprocess.run(argv, input=name, capture_output=True, text=True, timeout=90, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_they_come_with_the_first_request_route_and_object(self) -> None:
        first, second = self.begin(2, "127.39.1.1")
        self.cluster.deploy(self.case.compose(WORKER, name="workers"))
        self.assert_idle()
        second.kill_agent()
        self.start_again(second)
        self.assert_idle()

        status, _, body = get(first.door, host="nobody", timeout=PATIENCE)
        self.assertEqual((status, body), (404, b"no service is reached by this host and path\n"))
        self.assertEqual(pids_of("haproxy", second), set())

        routed = self.case.compose(self.case.echo_service(replicas=1, more="x-http: {path: /}\n"))
        self.cluster.deploy(routed)
        self.wait(lambda: pids_of("haproxy", second), "the route starts HAProxy without a request")
        self.cluster.cli("rm", "test")
        second.kill_box()
        self.start_again(second)
        self.cluster.deploy(routed)
        for node in (first, second):
            self.case.wait_door(node)
            self.case.wait_door(node, host="quiet.internal")

        self.assertEqual(pids_of("homeostat-data", first) | pids_of("homeostat-data", second), set())
        self.cluster.wait_members(2, PATIENCE)
        self.put(first, "both", 2)
        second.kill_box()
        self.start_again(second)
        self.wait(lambda: pids_of("homeostat-data", second), "a box with an object starts the program unasked")
        self.assertEqual(second.cli("data", "get", "both", "-"), "both")

    def test_the_data_program_ends_on_a_box_without_objects_and_returns(self) -> None:
        node, = self.begin(1, "127.39.2.1")
        self.assertEqual(node.cli("data", "ls", parse=True), [])
        node.kill_agent()
        self.start_again(node)
        node.signal_agent(signal.SIGSTOP)
        self.wait(lambda: not pids_of("homeostat-data", node), "it ends")
        # This comes between the program's end and the agent's next look.
        with contextlib.closing(UnixConnection(os.path.join(node.data, "data", "data.sock"), PATIENCE)) as connection:
            connection.request("GET", "/v1/data/objects")
            node.signal_agent(signal.SIGCONT)
            self.assertEqual(connection.getresponse().status, 200)
        self.put(node, "late", 1)
        self.assertEqual(node.cli("data", "get", "late", "-"), "late")

    @long_only
    def test_a_list_and_a_job_that_has_ended_do_not_keep_all_programs(self) -> None:
        nodes = self.begin(24, "127.39.3.1")  # a job leaves about 20 copies
        done = run(self.cluster, "run", "--data", nodes[0].data, "--tasks", "1", "--to", "one/", "--", "true")
        self.assertEqual(done.returncode, 0, done.stderr)
        empty = [node for node in nodes if not has_records(node)]
        self.assertTrue(empty)
        self.wait(lambda: all(bool(pids_of("homeostat-data", node)) == has_records(node) for node in nodes),
                  "the program runs exactly where there are records", 150)
        self.assertEqual([row["name"] for row in empty[0].cli("data", "ls", parse=True)], ["one/0"])


if __name__ == "__main__":
    unittest.main()
