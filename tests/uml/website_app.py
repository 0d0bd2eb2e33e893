"""The two programs of the website, which run in the boxes: `website_app.py web` and `website_app.py worker`.

POST /rows/N asks a worker over the bus for a receipt, and commits the row N. The answer has the versions of the database, the
app and the worker, and the receipt. GET /rows lists all rows.
They import few modules, since a box of user-mode Linux needs seconds for http.server or psycopg2.
"""
import _thread
import ctypes
import os
import socket
import sys

VERSION = os.environb[b"VERSION"]
PGRES_TUPLES_OK = 2
NATS = ctypes.CDLL("libnats.so")
NATS.natsMsg_GetData.restype = NATS.natsMsg_GetReply.restype = NATS.natsStatus_GetText.restype = ctypes.c_char_p


def call(name, *arguments):
    if status := getattr(NATS, name)(*arguments):
        raise OSError(f"{name}: {NATS.natsStatus_GetText(status).decode()}")


def create(name, *arguments):
    result = ctypes.c_void_p()
    call(name, ctypes.byref(result), *arguments)
    return result


def connect_to_bus():
    options = create("natsOptions_Create")
    call("natsOptions_SetURL", options, os.environ["NATS_URL"].encode())
    call("natsOptions_SetMaxReconnect", options, -1)
    return create("natsConnection_Connect", options)


def worker(bus):
    requests = create("natsConnection_QueueSubscribeSync", bus, b"receipts", b"workers")
    while True:
        try:
            request = create("natsSubscription_NextMsg", requests, ctypes.c_int64(60000))
            receipt = VERSION + b" " + NATS.natsMsg_GetData(request)[::-1]
            call("natsConnection_PublishString", bus, NATS.natsMsg_GetReply(request), receipt)
            NATS.natsMsg_Destroy(request)
        except OSError as error:
            print(error, flush=True)


def web(bus):
    pq = ctypes.CDLL("libpq.so.5")
    pq.PQconnectdb.restype = pq.PQexec.restype = ctypes.c_void_p
    pq.PQgetvalue.restype = pq.PQerrorMessage.restype = ctypes.c_char_p
    idle = []  # connections to the database

    def sql(statement):
        try:
            link = idle.pop()
        except IndexError:
            link = ctypes.c_void_p(pq.PQconnectdb(b"host=127.0.0.1 user=postgres connect_timeout=10 sslmode=disable "
                                                  b"gssencmode=disable"))
        result = ctypes.c_void_p(pq.PQexec(link, statement))
        if pq.PQresultStatus(result) != PGRES_TUPLES_OK:
            error = pq.PQerrorMessage(link).decode()
            pq.PQfinish(link)
            raise OSError(error)
        value = pq.PQgetvalue(result, 0, 0)
        pq.PQclear(result)
        idle.append(link)
        return value

    def answer(method, path):
        if method == b"GET":
            return sql(b"select string_agg(id::text, ' ') from t") if path == b"/rows" else VERSION
        number = b"%d" % int(path.removeprefix(b"/rows/"))
        reply = create("natsConnection_RequestString", bus, b"receipts", number, ctypes.c_int64(5000))
        receipt = NATS.natsMsg_GetData(reply)
        NATS.natsMsg_Destroy(reply)
        return b" ".join([sql(b"insert into t values (%s) returning current_setting('cluster_name')" % number), VERSION, receipt])

    def serve(connection):
        with connection, connection.makefile("rb") as lines:
            while request := lines.readline().split():
                while lines.readline().strip():
                    pass  # headers; no request has a body
                try:
                    status, body = b"200 OK", answer(*request[:2])
                except OSError as error:
                    status, body = b"500 Internal Server Error", str(error).encode()
                connection.sendall(b"HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    listener = socket.create_server((os.environ["HOST"], int(os.environ["PORT"])))
    while True:
        _thread.start_new_thread(serve, listener.accept()[:1])


{"web": web, "worker": worker}[sys.argv[1]](connect_to_bus())
