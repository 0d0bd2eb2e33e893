"""Answers as the first part of the path asks: with that status, late, never, or with a stream. The body is its port."""

import http.server
import os
import time


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        word, port = self.path.split("/")[1], os.environ["PORT"]
        time.sleep({"slow": 1.2, "late": 3.5, "events": 1.2, "socket": 1.2, "hang": 600}.get(word, 0))
        self.close_connection = word in ("events", "socket", "cut")
        answers = {"events": "200 OK\r\nContent-Type: text/event-stream\r\n\r\ndata: 1\n\n",
                   "socket": "101 Switching\r\nConnection: upgrade\r\nUpgrade: chat\r\n\r\n",
                   "cut": "200 OK\r\nContent-Length: 100\r\n\r\nhalf"}
        plain = f"{word if word.isdigit() else 200} Asked\r\nContent-Length: {len(port)}\r\n\r\n{port}"
        self.wfile.write(f"HTTP/1.1 {answers.get(word, plain)}".encode())
        if self.close_connection:
            time.sleep(0.3)


http.server.ThreadingHTTPServer.request_queue_size = 128
http.server.ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
