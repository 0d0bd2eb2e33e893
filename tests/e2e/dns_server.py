"""A DNS server for tests, on port 53 of one address, with the faults that real ones have."""

import contextlib
import ipaddress
import socket
import socketserver
import struct
import threading
import time

A, CNAME, AAAA = 1, 5, 28
SERVFAIL, NXDOMAIN, REFUSED = 2, 3, 5
EDNS_SIZE = 1232


def wire_name(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def question(name, kind=A, number=1):
    return struct.pack("!6H", number, 0x0100, 1, 0, 0, 0) + wire_name(name) + struct.pack("!2H", kind, 1)


def record(owner, kind, data):
    return owner + struct.pack("!HHIH", kind, 1, 60, len(data)) + data


class Server:
    """`zone`: name or *.domain -> a list of addresses, the name that it is an alias of, an error code, or None for no reply.

    `fault`: an error code for all names, "silent", "garbage", "short", "tcp only", or the seconds before each reply."""

    def __init__(self, address, zone, fault=None):
        self.address, self.zone, self.fault, self.asked = address, zone, fault, []
        family, _, _, _, place = socket.getaddrinfo(address, 53, flags=socket.AI_NUMERICHOST)[0]
        self.listeners = []
        for base, handler in ((socketserver.ThreadingUDPServer, self.on_datagram),
                              (socketserver.ThreadingTCPServer, self.on_connection)):
            kind = type("Listener", (base,), {"address_family": family, "daemon_threads": True, "allow_reuse_address": True})
            self.listeners.append(kind(place, handler))
        self.threads = [threading.Thread(target=listener.serve_forever, args=(0.1,)) for listener in self.listeners]
        for thread in self.threads:
            thread.start()

    def close(self):
        for listener, thread in zip(self.listeners, self.threads):
            listener.shutdown()
            thread.join()
            listener.server_close()

    def on_datagram(self, request, client, _):
        message, listener = request
        if self.fault != "tcp only" and (reply := self.reply(message, EDNS_SIZE if message[11] else 512)):
            with contextlib.suppress(OSError):
                listener.sendto(reply, client)

    def on_connection(self, connection, *_):
        with contextlib.suppress(OSError), connection.makefile("rb") as stream:
            while size := stream.read(2):
                if reply := self.reply(stream.read(int.from_bytes(size, "big")), 65535):
                    connection.sendall(struct.pack("!H", len(reply)) + reply)

    def reply(self, message, size_max):
        labels, at = [], 12
        while message[at]:
            labels.append(message[at + 1:at + 1 + message[at]].decode().lower())
            at += 1 + message[at]
        name, kind = ".".join(labels), int.from_bytes(message[at + 1:at + 3], "big")
        self.asked.append(name)
        wildcard = next((value for key, value in self.zone.items() if key[0] == "*" and name.endswith(key[1:])), NXDOMAIN)
        found = self.fault if isinstance(self.fault, int) else self.zone.get(name, wildcard)
        if self.fault == "silent" or found is None:
            return None
        if self.fault in ("garbage", "short"):
            return message[:2] + b"\xff" * (40 if self.fault == "garbage" else 3)
        if isinstance(self.fault, float):
            time.sleep(self.fault)
        owner, records = b"\xc0\x0c", []
        if isinstance(found, str):  # an alias in the same domain, with a compressed name
            records.append(record(owner, CNAME, wire_name(found)[:-1] + bytes([0xc0, 13 + len(labels[0])])))
            owner, found = bytes([0xc0, at + 17]), self.zone[".".join([found, *labels[1:]])]
        for address in map(ipaddress.ip_address, [] if isinstance(found, int) else found):
            if kind == (A if address.version == 4 else AAAA):
                records.append(record(owner, kind, address.packed))
        flags = 0x8180 | (found if isinstance(found, int) else 0)
        if at + 5 + sum(map(len, records)) > size_max:
            flags, records = flags | 0x0200, []
        return message[:2] + struct.pack("!5H", flags, 1, len(records), 0, 0) + message[12:at + 5] + b"".join(records)
