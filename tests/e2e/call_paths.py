"""Calls to service names, and the path that carries each: the kernel or the proxy.

The path is judged from outside. If a socket of the caller's box is the other end of the caller's socket, the proxy has the call.
"""

import concurrent.futures
import contextlib
import dataclasses
import re
import select
import socket
import threading
from collections.abc import Callable, Iterable, Iterator

from cluster import Node
from container_boxes import Boxes, on, service
from container_sockets import Container, Place, containers
from support import PATIENCE

KERNEL, PROXY = "kernel", "proxy"
ECHO_PORT = 5432
KEEPALIVE = 120 + PATIENCE  # seconds in which a connection ends whose other end has disappeared


@dataclasses.dataclass(frozen=True)
class Server:
    """A service that greets each connection with its name and version, and then sends back what it gets."""

    name: str
    box: int
    replicas: int = 1
    version: int = 1
    lines: tuple[str, ...] = ()

    @property
    def path(self) -> str:
        return KERNEL if self.replicas == 1 else PROXY

    @property
    def greeting(self) -> bytes:
        return f"{self.name} {self.version}\n".encode()

    def text(self, nodes: list[Node]) -> str:
        place = f"placement: {{constraints: [node.hostname == {nodes[self.box].name}]}}"
        return service(self.name, f"deploy: {{replicas: {self.replicas}, update_config: {{parallelism: 0}}, {place}}}",
                       f"expose: [{ECHO_PORT}]", *self.lines,
                       command=f"[nc, -ll, -p, '{ECHO_PORT}', -e, sh, -c, 'echo {self.name} {self.version}; exec cat']")


# The caller runs on box 0.
NEAR, FAR = Server("near", 0), Server("far", 1)
NEAR_PAIR, FAR_PAIR = Server("nearpair", 0, replicas=2), Server("farpair", 1, replicas=2)
SERVERS = (NEAR, FAR, NEAR_PAIR, FAR_PAIR)


def has_ended(connection: socket.socket) -> bool:
    """Whether a FIN or a reset has arrived. Sends nothing, so that an idle connection stays idle."""
    watch = select.poll()
    watch.register(connection, select.POLLRDHUP)
    return bool(watch.poll(0))


def connect(caller: Place, address: str, port: int = ECHO_PORT) -> socket.socket:
    with contextlib.ExitStack() as on_failure:
        connection: socket.socket = on_failure.enter_context(caller.open(timeout=PATIENCE))
        connection.connect((address, port))
        on_failure.pop_all()
    return connection


def outcome(caller: Place, address: str, port: int = ECHO_PORT) -> bytes | str:
    """The greeting, "refused", or "closed" if the connection was accepted and then ended."""
    try:
        with connect(caller, address, port) as connection:
            return connection.recv(100) or "closed"
    except ConnectionRefusedError:
        return "refused"
    except ConnectionError:
        return "closed"


@contextlib.contextmanager
def repeating(action: Callable[[], object]) -> Iterator[None]:
    """Repeats an action in a thread until the block ends, and raises what it raised."""
    done = threading.Event()

    def repeat() -> None:
        while not done.wait(0.02):
            action()
        action()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        repeated = pool.submit(repeat)
        try:
            yield
        finally:
            done.set()
        repeated.result()


class PathsCase(Boxes):
    SIZE = 2
    app: Container

    @classmethod
    def setUpClass(cls) -> None:
        """The caller has its own stack. Services of one stack and image could count as members of a database cluster."""
        super().setUpClass()
        cls.deploy(service("app", on(cls.cluster.nodes[0])), name="caller",
                   more="networks: {default: {external: true, name: test_default}}\n")
        (cls.app,) = containers(cls.cluster, "app")

    @classmethod
    def deploy_servers(cls, servers: Iterable[Server], *others: str) -> None:
        cls.deploy(*(server.text(cls.cluster.nodes) for server in servers), *others, more="networks: {apart: {}}\n")

    def address_of(self, server: Server) -> str:
        return str(self.cluster.wait(lambda: self.app.look_up(server.name), PATIENCE, f"{server.name} has an address")[0])

    def replicas_of(self, server: Server) -> list[Container]:
        return containers(self.cluster, server.name, server.replicas)

    def path_of(self, connection: socket.socket) -> str:
        sockets = self.net.run(0, "ss", "-Htn", "state", "established", "dst", "{}:{}".format(*connection.getsockname()))
        return PROXY if sockets else KERNEL

    def call(self, server: Server, path: str = "") -> socket.socket:
        """Waits until a new connection is greeted over the expected path, and returns it.

        After a repeated SYN, a port stays with the proxy for a minute."""
        address, expected = self.address_of(server), (server.greeting, path or server.path)

        def attempt() -> socket.socket:
            with contextlib.ExitStack() as on_failure:
                connection = on_failure.enter_context(connect(self.app, address))
                if (found := (connection.recv(100), self.path_of(connection))) != expected:
                    raise ValueError(found)
                self.enterContext(on_failure.pop_all())
            return connection
        made: socket.socket = self.cluster.wait(attempt, 60 + PATIENCE, f"a call gets {expected}", every=0.2)
        return made

    def call_all(self, servers: Iterable[Server] = SERVERS, path: str = "") -> dict[str, socket.socket]:
        return {server.name: self.call(server, path) for server in servers}

    def each(self, servers: Iterable[Server] = SERVERS) -> Iterator[tuple[Server, str]]:
        """Each server with its virtual address, once it answers over its path."""
        for server in servers:
            self.call(server).close()
            yield server, self.address_of(server)

    def clients_of(self, server: Server) -> list[str]:
        """The client address of each open connection, as the replicas see it."""
        return [address for replica in self.replicas_of(server) for address in
                re.findall(r"([0-9.]+)\]?:\d+ *$", replica.run("ss", "-Htn", "state", "established"), re.M)]

    def assert_all_work(self, calls: dict[str, socket.socket], when: str) -> None:
        def answer(connection: socket.socket) -> bytes | OSError:
            try:
                connection.sendall(b"?")
                return connection.recv(100)
            except OSError as error:
                return error
        self.assertEqual({name: got for name, one in calls.items() if (got := answer(one)) != b"?"}, {}, when)

    def wait_all_end(self, calls: dict[str, socket.socket], when: str, seconds: float = PATIENCE) -> None:
        def ended() -> bool:
            if left := [name for name, one in calls.items() if not has_ended(one)]:
                raise ValueError(left)
            return True
        self.cluster.wait(ended, seconds, f"idle connections end {when}")

    def restart_agent(self, node: Node) -> None:
        if node.is_up():
            node.stop_agent()
        node.start()
        self.cluster.wait(node.answers, PATIENCE, "the agent is back")
