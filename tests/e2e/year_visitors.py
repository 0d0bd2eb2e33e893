"""The users of the shop in tests/e2e/year: HTTPS requests and web sockets at every door, by a client that verifies."""

import base64
import http.client
import itertools
import json
import os
import socket
import ssl
import threading
import time

from year_releases import HOSTS

HTTPS_PORT = 8443
TIMEOUT_S = 15
PAUSE_S = 0.2
FAILURES = (OSError, ValueError, http.client.HTTPException)


class Client:
    """Trusts the authority's root alone. A certificate that fails is a disagreement, whatever else is excused."""

    def __init__(self, authority, record):
        self.record = record
        self.verifying = authority.client
        self.careless = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.careless.check_hostname, self.careless.verify_mode = False, ssl.CERT_NONE
        self.awaits_certificates = True  # the first ones follow the first deploy
        self.serials = {host: set() for host in HOSTS}

    def connect(self, box, host):
        def shake_hands(context):
            with socket.create_connection((str(box.ip), HTTPS_PORT), TIMEOUT_S) as plain:
                return context.wrap_socket(plain, server_hostname=host)
        try:
            secure = shake_hands(self.verifying)
        except ssl.SSLCertVerificationError as error:
            if self.awaits_certificates:
                raise
            self.record.disagree("certificate", f"{host} at {box.name}: {error.verify_message}")
            return shake_hands(self.careless)  # so that the other judges go on
        self.serials[host].add(secure.getpeercert()["serialNumber"])
        return secure

    def ask(self, box, host, path="/", method="GET"):
        """The JSON of an answer with status 200. Anything else raises one of FAILURES."""
        with self.connect(box, host) as secure:
            secure.sendall(f"{method} {path} HTTP/1.1\r\nHost: {host}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())
            with http.client.HTTPResponse(secure) as answer:
                answer.begin()
                body = answer.read()
        if answer.status != 200:
            raise OSError(f"status {answer.status}: {body[:120]!r}")
        return json.loads(body)


class WebSocket:
    def __init__(self, client, box, host):
        self.secure = client.connect(box, host)
        self.reader = self.secure.makefile("rb")
        try:
            key = base64.b64encode(os.urandom(16)).decode()
            self.secure.sendall(f"GET /socket HTTP/1.1\r\nHost: {host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                                f"Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n\r\n".encode())
            status = self.reader.readline()
            if b" 101 " not in status:
                raise OSError(f"no web socket: {status!r}")
            http.client.parse_headers(self.reader)
        except FAILURES:
            self.close()
            raise

    def echo(self):
        text, mask = os.urandom(4).hex().encode(), os.urandom(4)
        self.secure.sendall(bytes([0x81, 0x80 | len(text)]) + mask + bytes(byte ^ mask[at % 4] for at, byte in enumerate(text)))
        if self.reader.read(2 + len(text))[2:] != text:
            raise OSError("the web socket was closed")

    def close(self):
        self.reader.close()
        self.secure.close()


class Visitors:
    """Two threads for the whole year. One writes notes at each door in turn, the other keeps a web socket open at each."""

    def __init__(self, client, boxes, record):
        self.client, self.record = client, record
        self.places = [(box, host) for box in boxes for host in HOSTS]
        self.allowed = []  # answers of the releases that were meant to serve at some time
        self.acknowledged = {}  # note -> when
        self.sockets_opened = 0
        self.leaving = threading.Event()
        self.threads = [threading.Thread(target=work, daemon=True) for work in (self._write_notes, self._chat)]

    def start(self):
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.leaving.set()
        for thread in self.threads:
            if thread.is_alive():
                thread.join()

    def _failed(self, kind, since, box, host, error):
        if not self.record.is_excused(kind, since, time.time()):
            self.record.disagree(kind, f"{host} at {box.name}: {error}")

    def _write_notes(self):
        for note, (box, host) in enumerate(itertools.cycle(self.places)):
            if self.leaving.wait(PAUSE_S):
                return
            since = time.time()
            try:
                answer = self.client.ask(box, host, f"/notes/{note}", "POST")
            except FAILURES as error:
                self._failed("requests", since, box, host, error)
                continue
            self.acknowledged[note] = time.time()
            self.record.expect("version", answer in self.allowed, f"{host} at {box.name}: a bad release answered: {answer}")

    def _chat(self):
        sockets, worked = {}, {}  # by place
        for place in itertools.cycle(self.places):
            if self.leaving.wait(PAUSE_S / 2):
                break
            # An open socket may have broken at any time since its last echo. A new one is a request like any other.
            kind, since = ("sockets", worked[place]) if place in sockets else ("requests", time.time())
            try:
                if place in sockets:
                    asked = time.time()
                    sockets[place].echo()
                    worked[place] = asked
                else:
                    sockets[place], worked[place] = WebSocket(self.client, *place), since
                    self.sockets_opened += 1
            except FAILURES as error:
                self._failed(kind, since, *place, error)
                if place in sockets:
                    sockets.pop(place).close()
        for web_socket in sockets.values():
            web_socket.close()
