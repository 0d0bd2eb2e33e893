"""Sockets in the network namespaces of running containers, so that a test sees what a program there would see."""

import contextlib
import ctypes
import glob
import os
import re
import socket
import struct
import subprocess
import threading
from typing import Any, Iterator

from cluster import Cluster
from namespaces import CLONE_NEWNET
from support import PATIENCE

PORT = 7000


@contextlib.contextmanager
def inside(netns: str) -> Iterator[None]:
    """Sockets that this thread makes meanwhile are in the namespace with that path."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net", "rb") as home, open(netns, "rb") as there:
        if libc.setns(there.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        try:
            yield
        finally:
            libc.setns(home.fileno(), CLONE_NEWNET)


class Place:
    """A network namespace."""

    def __init__(self, netns: str) -> None:
        self.netns = netns

    def run(self, *words: str) -> str:
        return subprocess.run(["nsenter", f"--net={self.netns}", *words], check=True, capture_output=True, text=True).stdout

    def open(self, kind: int = socket.SOCK_STREAM, family: int = socket.AF_INET, timeout: float | None = 1) -> Any:
        with inside(self.netns):
            made = socket.socket(family, kind)
        made.settimeout(timeout)
        return made

    def seen_as(self, address: str, kind: int = socket.SOCK_STREAM, port: int = PORT) -> str:
        """From which address the Mirror there sees it come. Empty: no answer."""
        with self.open(kind, socket.AF_INET6 if ":" in address else socket.AF_INET) as asking:
            try:
                asking.connect((address, port))
                if kind == socket.SOCK_DGRAM:
                    asking.send(b"?")
                return str(asking.recv(100).decode().strip())
            except OSError:
                return ""

    def serve(self, cleanups: contextlib.ExitStack, family: int = socket.AF_INET) -> None:
        """A Mirror on PORT: it tells each caller its address, by TCP and UDP, and then gives back what a connection sends."""
        def echo(connection: Any, caller: str) -> None:
            with connection, contextlib.suppress(OSError):
                connection.sendall(f"{caller}\n".encode())
                while data := connection.recv(1 << 16):
                    connection.sendall(data)

        def answer(listener: Any) -> None:
            with listener, contextlib.suppress(OSError, TypeError):
                while listener.type == socket.SOCK_STREAM:
                    connection, caller = listener.accept()
                    threading.Thread(target=echo, args=(connection, caller[0]), daemon=True).start()
                while True:
                    caller = listener.recvfrom(1 << 16)[1]
                    listener.sendto(caller[0].encode(), caller)

        def end(listener: Any) -> None:
            with contextlib.suppress(OSError):
                listener.shutdown(socket.SHUT_RDWR)

        for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            listener = self.open(kind, family, None)
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.bind(("", PORT))
            if kind == socket.SOCK_STREAM:
                listener.listen()
            cleanups.callback(end, listener)
            threading.Thread(target=answer, args=(listener,), daemon=True).start()


class Container(Place):
    def __init__(self, cluster: Cluster, row: dict[str, Any]) -> None:
        self.node = next(node for node in cluster.nodes if node.name == row["node"])
        with open(os.path.join(self.node.data, "identity"), encoding="utf-8") as file:
            node = re.findall(r"^node ([0-9a-f]{8})", file.read(), re.M)[0]
        (netns,) = glob.glob(f"/run/netns/hs-{node}-{row['replica'].rpartition('-')[2]}*")
        super().__init__(netns)
        self.name = row["replica"]
        self.address = re.findall(r"inet ([0-9.]+)", self.run("ip", "-4", "address", "show", "eth0"))[0]

    def look_up(self, name: str) -> list[str]:
        """All IPv4 addresses of a name, asked over TCP."""
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        question = struct.pack("!6H", 1, 0x100, 1, 0, 0, 0) + labels + struct.pack("!B2H", 0, 1, 1)
        with self.open(timeout=10) as asking:
            asking.connect(("127.0.0.11", 53))
            asking.sendall(struct.pack("!H", len(question)) + question)
            with asking.makefile("rb") as answers:
                if len(length := answers.read(2)) < 2:
                    raise ConnectionError("the resolver ended without an answer")
                records = answers.read(int.from_bytes(length, "big"))[len(question):]
        return sorted(socket.inet_ntoa(records[end - 4:end]) for end in range(16, len(records) + 1, 16))


def containers(cluster: Cluster, service: str, count: int = 1) -> list[Container]:
    """Waits until so many replicas are healthy. Returns them in the order of their boxes."""
    rows = cluster.wait(lambda: len(found := cluster.healthy(service)) == count and found, PATIENCE, f"{count} of {service} run")
    return sorted((Container(cluster, row) for row in rows), key=lambda one: (one.node.number, one.name))


def unreached(group: list[Container]) -> list[str]:
    """The first pair of Mirrors that does not see each other's own address; empty: all do."""
    for a in group:
        for b in group:
            for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                if a is not b and (seen := a.seen_as(b.address, kind)) != a.address:
                    return [f"{a.address} on {a.node.name} to {b.address} on {b.node.name}, {kind!r}: seen as {seen!r}"]
    return []
