"""The shop that tests/e2e/year deploys: `app.py web`, `app.py migrate` and `app.py tick`.

Each of them writes into PostgreSQL what it does, so that the test can judge without asking the cluster. release.json beside this
file has the version, and the fault that this version has.
"""

import base64
import hashlib
import http.server
import json
import os
import pathlib
import signal
import sys
import threading
import time

import psycopg2

RELEASE = json.loads(pathlib.Path(__file__).with_name("release.json").read_text())
VERSION, FAULT = RELEASE["version"], RELEASE["fault"]
INSTANCE = os.urandom(4).hex()
WEB_SOCKET_KEY = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"  # RFC 6455, section 1.3


def secret(name):
    path = pathlib.Path("/run/secrets", name)
    return path.read_text().strip() if path.exists() else ""


class Database:
    """One connection, made again after it broke. Its name tells pg_stat_activity which program of which version runs."""

    def __init__(self, program, user, password):
        self.options = {"host": "db", "dbname": "shop", "user": user, "password": password, "connect_timeout": 5,
                        "sslmode": "disable", "application_name": f"{program} {VERSION} {INSTANCE}"}
        self.connection, self.lock = None, threading.Lock()

    def ask(self, sql, *values):
        """The first value of the answer."""
        with self.lock:
            if self.connection is None or self.connection.closed:
                self.connection = psycopg2.connect(**self.options)
                self.connection.autocommit = True
            with self.connection.cursor() as cursor:
                cursor.execute(sql, values)
                return cursor.fetchone()[0] if cursor.description else None


class Shop(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    database = None

    def log_message(self, *_):
        pass

    def answer(self, status, body):
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def answer_from_database(self, sql, *values):
        try:
            login = self.database.ask(sql, *values)
        except psycopg2.Error as error:
            return self.answer(500, str(error))
        self.answer(200, {"version": VERSION, "login": login, "licence": secret("licence")})

    def do_GET(self):
        if self.path == "/healthz":
            self.answer(500 if FAULT == "unhealthy" else 200, VERSION)
        elif self.path == "/socket":
            self.echo_frames()
        else:
            self.answer_from_database("SELECT current_user")

    def do_POST(self):
        print("note", self.path, flush=True)
        self.answer_from_database("INSERT INTO notes VALUES (%s) RETURNING current_user", int(self.path.rpartition("/")[2]))

    def echo_frames(self):
        """Text frames of less than 126 bytes come back."""
        accept = hashlib.sha1(self.headers["Sec-WebSocket-Key"].encode() + WEB_SOCKET_KEY).digest()
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(accept).decode())
        self.end_headers()
        self.close_connection = True
        while len(head := self.rfile.read(6)) == 6 and head[0] == 0x81:
            text = bytes(byte ^ head[2 + at % 4] for at, byte in enumerate(self.rfile.read(head[1] & 0x7f)))
            self.wfile.write(bytes([0x81, len(text)]) + text)


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 512

    def server_bind(self):
        self.socket.bind(self.server_address)  # without the base class's look-up of its own name


def web():
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    database = Shop.database = Database("web", *secret("login").split(":"))
    database.ask("INSERT INTO starts SELECT %s, EXISTS (SELECT FROM migrations WHERE version = %s AND succeeded)",
                 VERSION, VERSION)
    if FAULT == "crashes":
        sys.exit("this version crashes")
    threading.Thread(target=Server(("", 8000), Shop).serve_forever, daemon=True).start()
    while True:
        time.sleep(0.5)
        try:
            database.ask("SELECT 1")
        except psycopg2.Error as error:
            print(error, flush=True)


def migrate():
    """It ignores SIGTERM, as the first process of a container does. A successor that starts too early then overlaps with it."""
    database = Database("migrate", "postgres", secret("owner"))
    row = database.ask("INSERT INTO migrations (version) VALUES (%s) RETURNING id", VERSION)
    until = time.monotonic() + {"migration fails": 2, "migration hangs": float("inf")}.get(FAULT, 0.3)
    while time.monotonic() < until:
        time.sleep(0.1)
        database.ask("UPDATE migrations SET seen = clock_timestamp() WHERE id = %s", row)
    if FAULT == "migration fails":
        sys.exit("this migration fails")
    database.ask("UPDATE migrations SET seen = clock_timestamp(), succeeded = true WHERE id = %s", row)


def tick():
    Database("tick", "postgres", secret("owner")).ask("INSERT INTO ticks (version) VALUES (%s)", VERSION)


{"web": web, "migrate": migrate, "tick": tick}[sys.argv[1]]()
