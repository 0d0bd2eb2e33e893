"""An HTTP server whose health check always passes, and whose version decides how it answers. X-Version names $VERSION.

$FAILS is the share of requests that get 500, and every request takes 0.3 s during the first $COLD_FOR seconds. `/broken` always
answers 500. So does every path while the file $TROUBLES/$VERSION or $TROUBLES/all exists.
"""

import http.server
import os
import pathlib
import random
import time

VERSION, FAILS = os.environ["VERSION"], float(os.environ.get("FAILS", "0"))
WARM_AT = time.monotonic() + float(os.environ.get("COLD_FOR", "0"))


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        fails = False
        if self.path != "/healthz":
            troubled = any(pathlib.Path(os.environ["TROUBLES"], name).exists() for name in (VERSION, "all"))
            fails = troubled or self.path == "/broken" or random.random() < FAILS
            if time.monotonic() < WARM_AT:
                time.sleep(0.3)
        self.send_response(500 if fails else 200)
        self.send_header("X-Version", VERSION)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer((os.environ.get("HOST", "127.0.0.1"), int(os.environ["PORT"])), Handler).serve_forever()
