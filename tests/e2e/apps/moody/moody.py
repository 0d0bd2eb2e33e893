"""A TCP server without a health check. The file $MOOD says how it treats a connection; by default it answers as HTTP does."""

import os
import pathlib
import socketserver
import threading
import time

WORKER = threading.Lock()


class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        mood = pathlib.Path(os.environ["MOOD"]).read_text(encoding="utf-8")
        request = b"" if mood == "closes" else self.request.recv(9999)
        if not request or request.startswith(b"\x16") or mood == "takes one message":
            return
        if mood == "listens" or b"/never" in request:
            while self.request.recv(9999):
                pass
            return
        if b"/poll" in request:
            time.sleep(130)
        while b"/upload" in request and self.request.recv(9999):
            pass
        time.sleep({"is late": 25, "takes 4 s": 4}.get(mood, 0))
        if mood == "has one worker":
            with WORKER:
                time.sleep(0.2)
        if mood == "hangs":
            time.sleep(3600)
        fails = mood in ("fails", f"fails in process {os.getpid()}")
        status = 500 if fails or (mood == "fails orders" and b"/orders/" in request) else 200
        self.request.sendall(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % status)


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 128


Server((os.environ.get("HOST", "127.0.0.1"), int(os.environ["PORT"])), Handler).serve_forever()
