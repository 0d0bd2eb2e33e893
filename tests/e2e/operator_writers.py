"""The ledger's side of the services (apps/rows/rows.sh): it orders their writes, books the answers, and notices two writers.

Each replica keeps one connection open, and has one row under way at a time. Two replicas write a place at once if a row
that was ordered after the later one's first acknowledgement is acknowledged by the earlier one.
"""

import contextlib
import re
import selectors
import socket
import threading
import time

from operator_boxes import LEDGER_IP
from operator_projects import IN_MEMORY, NEIGHBOUR, Service, path_below, place_of

ROW_EVERY_S = 0.15
ROWS_AFTER_STOP_SIGNAL = 2
ROWS_OF_A_STOPPING_SLOT = 8  # so that two stops at once overlap
ROWS_OF_A_RUN = {"once": 1, "cron": 12}


class Writer:
    """One run of one replica."""

    def __init__(self, connection, box):
        self.connection, self.box, self.unread = connection, box, b""
        self.service = self.proc = None
        self.mounts = []  # (mount, place)
        self.orders = {}  # number -> (place, key, value, time of the order)
        self.first_row_at = {}  # by place
        self.rows_left = None  # before it ends; None: it goes on
        self.in_crowd = False  # its service was allowed several writers while it ran
        self.began_in = set()  # its volumes that a command was replacing at its start
        self.alive = True

    def __repr__(self):
        return f"{self.service.name} (version {self.service.version or 0}) on {self.box}"

    def send(self, line):
        with contextlib.suppress(OSError):
            self.connection.sendall(line.encode() + b"\n")


class Writers:
    def __init__(self, site, ledger):
        self.site, self.ledger, self.numbers = site, ledger, ledger.numbers
        self.all = []
        self.crowds = set()  # services that may have several writers now
        self.resting = set()  # services that write no rows now, since writes keep a service awake
        self.sharing = set()  # pairs of services that stood in one file
        self.faults = {}  # kind of violation -> words
        self.only_writers = set()  # places of a box that a service with one replica has written
        self.slots_stopped_at_once = []
        self.last_box = {}  # by service
        self.migrated_at_row = {}  # migration -> the ledger's row number at its last start
        self.failure = None  # of this thread
        self.server, self.selector = socket.create_server((LEDGER_IP, 7000)), selectors.DefaultSelector()
        self.selector.register(self.server, selectors.EVENT_READ)
        threading.Thread(target=self.serve, daemon=True).start()

    def live(self, spare=False):
        """Those of the cluster, or else those of the spare cluster of a drill."""
        with self.ledger.lock:
            return [writer for writer in self.all if writer.service and writer.box.is_spare == spare]

    def serve(self):
        due = 0
        try:
            while True:
                events = self.selector.select(max(0, due - time.monotonic()))
                with self.ledger.lock:
                    for key, _ in events:
                        self.read(key.data) if key.data else self.accept()
                    if time.monotonic() >= due:
                        due = time.monotonic() + ROW_EVERY_S
                        for writer in list(self.all):
                            self.order_rows(writer) if writer.box.up else self.drop(writer)
        except Exception as error:
            self.failure = error
            raise

    def accept(self):
        connection, (address, _) = self.server.accept()
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.all.append(Writer(connection, next(box for box in self.site.made if box.ip == address)))
        self.selector.register(connection, selectors.EVENT_READ, self.all[-1])

    def drop(self, writer):
        if writer.alive:
            writer.alive = False
            self.all.remove(writer)
            self.selector.unregister(writer.connection)
            writer.connection.close()

    def read(self, writer):
        data = b""
        with contextlib.suppress(OSError):
            data = writer.connection.recv(65536)
        if not data:
            return self.drop(writer)
        *lines, writer.unread = (writer.unread + data).split(b"\n")
        for word, *rest in (line.decode(errors="replace").split() for line in lines if line):
            if word == "hello":
                self.greet(writer, *rest)
            elif word == "stopping":
                is_slot = writer.service and writer.service.mode == "numbered"
                writer.rows_left = ROWS_OF_A_STOPPING_SLOT if is_slot else ROWS_AFTER_STOP_SIGNAL
                stopping = [each for each in self.live() if each.service.mode == "numbered" and each.rows_left]
                self.slots_stopped_at_once += [stopping] * (len(stopping) > 1)
            elif word in ("done", "failed") and (order := writer.orders.pop(int(rest[0]), None)) and word == "done":
                self.book(writer, *order)

    def greet(self, writer, role, namespace=""):
        service, writer.proc = Service.parse(*role.split("+")), writer.box.process_in(namespace)
        try:
            with open(f"{writer.proc}/mountinfo", encoding="utf-8", errors="replace") as file:
                sources = {line.split()[4]: line.split()[3] for line in file}
        except OSError:
            return self.drop(writer)  # it has ended already
        for mount in service.mounts:
            place = self.ledger.place(place_of(service, mount, writer if mount.source in IN_MEMORY else writer.box))
            writer.mounts.append((mount, place))
            if mount.source == "./conf":
                place.content = {b"version": (("file", 0o644, service.version.encode()), 0)}
            if place.key[0][0] == "host" and not mount.read_only and writer.box.counts:
                self.check_follows_path(service, place)
            if place.key[0] == ("project",) and (volume := re.search("/volumes/([^/]+)", sources.get(mount.path, ""))):
                place.volume = volume[1]
            if writer.box.counts:
                self.ledger.mounted(place, writer.box)
        writer.began_in = self.ledger.held & {place.volume for _, place in writer.mounts}
        writer.service, writer.rows_left = service, ROWS_OF_A_RUN.get(service.mode)
        self.last_box[service] = writer.box
        if service.mode == "once":
            self.migrated_at_row[service] = next(self.numbers)
        self.order_rows(writer)

    def check_follows_path(self, service, place):
        """The only writer of a path starts where the files are, unless a pin or another mount decides."""
        if service.mode not in ("one", "singleton") or service.order == "start-first" or service.name in self.crowds:
            return
        used = any(other.content for other in self.ledger.places.values()
                   if path_below(other.key, place.key) is not None or path_below(place.key, other.key) is not None)
        left = [other.key for other in self.only_writers
                if other.key[1] == place.key[1] and other.content and not other.key[0][1].removed]
        if left and not used and not service.pin and len(service.mounts) == 1:
            self.faults.setdefault("path-left-behind", f"{service.name} starts on {place.key}; the rows are at {left}")
        self.only_writers.add(place)

    def order(self, writer, place, key, value, words):
        number = next(self.numbers)
        key = key or number
        place.content[key] = (value, None)
        writer.orders[number] = (place.content, place, key, time.time())
        writer.send(f"{words[0]} {number} {' '.join(words[1:])}")

    def order_rows(self, writer):
        service = writer.service
        if service is None:
            return
        writer.in_crowd |= service.name in self.crowds or service.mode in ("two", "scaled") or service.order == "start-first"
        if writer.orders or (service.name in self.resting and writer.rows_left is None):
            return
        if writer.rows_left is not None:
            if writer.rows_left == 0:
                return writer.send(f"end {int(bool(service.broken))}")
            writer.rows_left -= 1
        for mount, place in writer.mounts:
            if writer.began_in & self.ledger.held and place.volume is not None:
                continue  # it may be the private instance of a restore, whose writes to volumes the manual discards
            if not mount.read_only and self.ledger.takes_writes(place) and writer.box.counts:
                self.order(writer, place, None, 1, ["row", mount.path + "/rows" * (not mount.is_file)])

    def order_file(self, writer, mount, place, name, value):
        kind, mode, content = value
        name_text, content_text = ("".join(f"\\{byte:03o}" for byte in text) for text in (name, content))
        self.order(writer, place, name, value, ["make", kind, mount.path, name_text, f"{mode:o}", content_text])

    def book(self, writer, content, place, key, ordered_at):
        content[key] = (content[key][0], time.time())
        began = writer.first_row_at.setdefault(place, time.time())
        for other in self.all:
            if began < other.first_row_at.get(place, 0) < ordered_at and not self.may_share(writer, other, place):
                self.faults.setdefault(f"two-writers of a {place.key[0][0]} place",
                                       f"{writer} and {other} wrote {place.key} at once")

    def may_share(self, one, other, place):
        if one.service.name == other.service.name:
            on_each_box = place.key[0] == ("server",) and "global" in (one.service.mode, other.service.mode)
            return one.in_crowd or other.in_crowd or on_each_box
        pair = (one.service.name, other.service.name)
        return pair in self.sharing or NEIGHBOUR in pair
