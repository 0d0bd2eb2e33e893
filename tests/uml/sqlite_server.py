"""SQLite behind a TCP port: a statement on a line, answered after its commit by the first column of its rows and "done"."""
import os
import socketserver
import sqlite3
import threading

database = sqlite3.connect(os.path.dirname(__file__) + "/db", isolation_level=None, check_same_thread=False)
database.execute("pragma journal_mode=wal")
database.execute("pragma synchronous=full")
lock = threading.Lock()


class Session(socketserver.StreamRequestHandler):
    def handle(self):
        for statement in self.rfile:
            with lock:
                rows = database.execute(statement.decode()).fetchall()
            self.wfile.write(" ".join([*(str(row[0]) for row in rows), "done\n"]).encode())


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer((os.environ["HOST"], int(os.environ["PORT"])), Session).serve_forever()
