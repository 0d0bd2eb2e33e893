"""A site whose page names its script and style sheet by its VERSION, and which has no other version's files.

BROKEN: it answers 404 to all but its health check. ONLY_HOST: it answers 400 to other hosts, as Django does.
"""

import gzip
import http.server
import os
import socketserver
import time

VERSION = os.environ["VERSION"]
TEXT = b"one line of a long page\n" * 400
FILES = {
    "/": ("text/html", (f'<!doctype html><link rel="icon" href="data:,"><link rel="stylesheet" href="/site-{VERSION}.css">'
                        f'<script src="/app-{VERSION}.js"></script><title>{VERSION}</title>').encode()),
    f"/app-{VERSION}.js": ("text/javascript", f"window.loaded = '{VERSION}'".encode()),
    f"/site-{VERSION}.css": ("text/css", b"body { margin: 7px }"),
    "/long": ("text/html; charset=utf-8", TEXT),
    "/events": ("text/event-stream", TEXT),
    "/photo": ("image/jpeg", TEXT),
    "/packed": ("text/html", gzip.compress(TEXT)),
}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self) -> None:  # noqa: N802
        path = self.path.partition("?")[0]
        status, (kind, body) = 200 if path in FILES else 404, FILES.get(path, ("text/plain", b"no such file"))
        if path.startswith("/slow"):
            time.sleep(3)
        if path == "/id":
            status, body = 200, self.headers.get("X-Request-Id", "").encode()
        if path == "/own-error":
            status, body = 503, b"the app's own words"
        if path == "/secret":
            status, body = 200, os.environ.get("WORD", "").encode()
        if path == "/healthz":
            status = 200
        elif "BROKEN" in os.environ:
            status = 404
        if os.environ.get("ONLY_HOST", self.headers["Host"]) != self.headers["Host"]:
            status = 400
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Cache-Control", "no-store")
        if path == "/packed":
            self.send_header("Content-Encoding", "gzip")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


Server((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
