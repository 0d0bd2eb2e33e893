"""A replica with one worker that spends each request in a database, which all replicas share.

The database is the folder DATABASE. Each file in it is a connection, which one request locks for 50 ms. So a replica answers
at most 20 requests a second, and all replicas together 20 for each file. `/healthz` answers at once.
"""

import fcntl
import http.server
import os
import random
import threading
import time

DATABASE = os.environ["DATABASE"]
WORKER = threading.Lock()


def query():
    names = os.listdir(DATABASE)
    with open(os.path.join(DATABASE, random.choice(names)), "rb") as connection:
        fcntl.flock(connection, fcntl.LOCK_EX)
        time.sleep(0.05)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.path != "/healthz":
            with WORKER:
                query()
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 1024


Server((os.environ.get("HOST", "127.0.0.1"), int(os.environ["PORT"])), Handler).serve_forever()
