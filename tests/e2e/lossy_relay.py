"""A relay before an HTTP server that loses answers: the server does the work, and the client sees a closed connection."""

import contextlib
import re
import socket
import threading


class LossyRelay:
    """Loses every `every`th answer, and the first answer to each distinct request line that matches `once`."""

    def __init__(self, listen: str, target: str, every: int = 0, once: bytes = b"") -> None:
        self.address, self.lost = listen, 0
        self._target, self._every, self._once = self._split(target), every, once
        self._answers, self._lock = 0, threading.Lock()
        self._seen: set[bytes] = set()
        self._server = socket.create_server(self._split(listen))
        threading.Thread(target=self._accept, daemon=True).start()

    @staticmethod
    def _split(address: str) -> tuple[str, int]:
        host, _, port = address.rpartition(":")
        return host, int(port)

    def close(self) -> None:
        self._server.shutdown(socket.SHUT_RDWR)
        self._server.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._server.accept()[0],), daemon=True).start()

    def _loses(self, request: bytes) -> bool:
        with self._lock:
            self._answers += 1
            loses = self._every > 0 and self._answers % self._every == 0
            if self._once and re.match(self._once, request) and request not in self._seen:
                self._seen.add(request)
                loses = True
            self.lost += loses
            return loses

    def _serve(self, client: socket.socket) -> None:
        request = b""

        def upward() -> None:
            nonlocal request
            with contextlib.suppress(OSError):
                while data := client.recv(1 << 16):
                    if line := re.match(rb"[A-Z]+ /\S* HTTP/1\.1", data):
                        request = line.group()
                    server.sendall(data)
                server.shutdown(socket.SHUT_WR)

        with contextlib.suppress(OSError), client, socket.create_connection(self._target) as server:
            threading.Thread(target=upward, daemon=True).start()
            while data := server.recv(1 << 16):
                if re.match(rb"HTTP/1\.1 [2-5]", data) and self._loses(request):
                    break
                client.sendall(data)
            client.shutdown(socket.SHUT_RDWR)
