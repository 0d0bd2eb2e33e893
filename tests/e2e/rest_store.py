"""A store for restic's `rest:` backend that keeps a folder, and can stall or refuse to delete."""

import http.server
import json
import pathlib
import re
import ssl
import threading
import typing


class RestStore(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, address: str, folder: pathlib.Path, tls: ssl.SSLContext | None = None) -> None:
        super().__init__((address, 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.folder = folder
        self.repository = f"rest:http{'s' if tls else ''}://{address}:{self.server_port}/"
        self.append_only = False  # only locks can be deleted
        self.flows = threading.Event()  # while it is clear, the upload of a pack gets no answer
        self.flows.set()
        self.stalled = threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.flows.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: typing.Any) -> None:
        """A restic that is interrupted breaks its connections."""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: RestStore

    def log_message(self, *_: typing.Any, **__: typing.Any) -> None:
        pass

    def file(self) -> pathlib.Path:
        """The layout is that of a local repository, so plain restic can read the folder."""
        return self.server.folder / re.sub(r"^data/(..)", r"data/\1/\1", self.path.lstrip("/"))

    def answer(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Type", "application/vnd.x.restic.rest.v2")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_GET(self) -> None:
        if self.path.endswith("/"):
            files = [path for path in self.file().rglob("*") if path.is_file()]
            return self.answer(200, json.dumps([{"name": path.name, "size": path.stat().st_size} for path in files]).encode())
        if not self.file().is_file():
            return self.answer(404)
        content = self.file().read_bytes()
        if span := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            return self.answer(206, content[int(span[1]):int(span[2]) + 1 if span[2] else None])
        return self.answer(200, content)

    do_HEAD = do_GET

    def do_POST(self) -> None:
        if self.path.startswith("/data/") and not self.server.flows.is_set():
            self.server.stalled.set()
            self.server.flows.wait()
        content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if "?" not in self.path:
            self.file().parent.mkdir(parents=True, exist_ok=True)
            draft = self.server.folder / f"upload-{threading.get_ident()}"
            draft.write_bytes(content)
            draft.rename(self.file())
        self.answer(200)

    def do_DELETE(self) -> None:
        if self.server.append_only and not self.path.startswith("/locks/"):
            return self.answer(403)
        self.file().unlink(missing_ok=True)
        return self.answer(200)
