"""Debian's NATS client, libnats, for tests and benches of the bus."""

import ctypes
import ctypes.util
import os
import shutil

from cluster import is_running, processes_of

LIBRARY = ctypes.util.find_library("nats")
SERVER = shutil.which("nats-server", path=os.environ["PATH"] + ":/usr/sbin")


def servers_on(node):
    """Pids of the nats-servers of a box."""
    found = []
    for pid in filter(is_running, processes_of(node.data)):
        try:
            if os.path.basename(os.readlink(f"/proc/{pid}/exe")) == "nats-server":
                found.append(pid)
        except OSError:
            pass
    return found


def environment_of(pid):
    with open(f"/proc/{pid}/environ", encoding="utf-8") as file:
        return dict(line.split("=", 1) for line in file.read().split("\0") if line)


class Client:
    """One connection with the library's defaults. `pause_ms`: before it tries an address a second time."""

    def __init__(self, url, pause_ms=None):
        self.library = ctypes.CDLL(LIBRARY)
        for name in ("natsMsg_GetSubject", "natsMsg_GetData", "natsStatus_GetText"):
            getattr(self.library, name).restype = ctypes.c_char_p
        options, self.connection = ctypes.c_void_p(), ctypes.c_void_p()
        self.call("natsOptions_Create", ctypes.byref(options))
        self.call("natsOptions_SetURL", options, url.encode())
        if pause_ms is not None:
            self.call("natsOptions_SetReconnectWait", options, ctypes.c_int64(pause_ms))
        self.call("natsConnection_Connect", ctypes.byref(self.connection), options)

    def call(self, name, *arguments):
        status = getattr(self.library, name)(*arguments)
        if status != 0:
            raise OSError(f"{name}: {self.library.natsStatus_GetText(status).decode()}")

    def close(self):
        self.library.natsConnection_Close(self.connection)

    def flush(self):
        self.call("natsConnection_FlushTimeout", self.connection, ctypes.c_int64(30000))

    def publish(self, subject, text):
        self.call("natsConnection_PublishString", self.connection, subject.encode(), text.encode())

    def subscribe(self, subject):
        subscription = ctypes.c_void_p()
        self.call("natsConnection_SubscribeSync", ctypes.byref(subscription), self.connection, subject.encode())
        self.flush()
        return subscription

    def take(self, subscription, wait_ms=0):
        """(subject, text) of the messages that have come, after waiting at most `wait_ms` for the first."""
        found, message = [], ctypes.c_void_p()
        while self.library.natsSubscription_NextMsg(ctypes.byref(message), subscription,
                                                    ctypes.c_int64(0 if found else wait_ms)) == 0:
            found.append((self.library.natsMsg_GetSubject(message).decode(),
                          (self.library.natsMsg_GetData(message) or b"").decode()))
            self.library.natsMsg_Destroy(message)
        return found

    def reconnects(self):
        statistics, count = ctypes.c_void_p(), ctypes.c_uint64()
        self.call("natsStatistics_Create", ctypes.byref(statistics))
        self.call("natsConnection_GetStats", self.connection, statistics)
        self.call("natsStatistics_GetCounts", statistics, None, None, None, None, ctypes.byref(count))
        self.library.natsStatistics_Destroy(statistics)
        return count.value
