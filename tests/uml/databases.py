"""PostgreSQL, MariaDB and SQLite as plain processes on one volume, and clients that remember what was acknowledged."""
import contextlib
import glob
import itertools
import shutil
import socket
import subprocess
import threading
import time

import psycopg2
import pymysql

from boxes import HERE, until

VOLUME = "/var/lib/shop"
POSTGRES = max(glob.glob("/usr/lib/postgresql/*/bin"), default="")
POSTGRES_SETTINGS = "-k /tmp -c shared_buffers=32MB -c autovacuum=off -c recovery_init_sync_method=syncfs"
POSTGRES_BY_HAND = "-h 0.0.0.0 " + POSTGRES_SETTINGS
TABLE = "create table t (id bigint primary key)"
MARIADB = ["--no-defaults", "--innodb-log-file-size=8M", "--innodb-buffer-pool-size=16M",
           "--loose-innodb-buffer-pool-size-max=16M"]


def as_postgres(*words, text=None):
    subprocess.run(words, check=True, user="postgres", input=text, text=True, cwd="/", stdout=subprocess.DEVNULL)


class SqlClient:
    def insert(self, number):
        self.ask(f"insert into t values ({number})")

    def rows(self):
        return self.ask("select id from t")


class Postgres(SqlClient):
    name, port = "postgres", 5432
    # The pid in a lock file of another box means nothing here.
    command = f"rm -f postgres/postmaster.pid; exec {POSTGRES}/postgres -D postgres -h ${{HOST}} -p ${{PORT}} {POSTGRES_SETTINGS}"

    @staticmethod
    def prepare(folder):
        as_postgres(POSTGRES + "/initdb", "-D", folder, "-A", "trust", "--no-sync", "--no-locale", "--wal-segsize=4")
        as_postgres(POSTGRES + "/postgres", "--single", "-D", folder, "-F", "postgres", text=TABLE + "\n")
        with open(folder + "/pg_hba.conf", "a", encoding="utf-8") as file:
            file.write("host all all all trust\n")

    def __init__(self, address, port=None):
        self.link = psycopg2.connect(host=address, port=port or self.port, user="postgres", connect_timeout=10, sslmode="disable",
                                     gssencmode="disable", keepalives_idle=5, keepalives_interval=2, keepalives_count=5)
        self.link.autocommit = True

    def ask(self, statement):
        with self.link.cursor() as cursor:
            cursor.execute(statement)
            return [row[0] for row in cursor.fetchall()] if cursor.description else []

    def close(self):
        self.link.close()


class Mariadb(Postgres):
    name, port = "mariadb", 3306
    command = (f"exec /usr/sbin/mariadbd {' '.join(MARIADB)} --datadir={VOLUME}/mariadb --port=${{PORT}} "
               "--bind-address=${HOST} --socket=/tmp/mariadb.sock --skip-grant-tables --skip-name-resolve "
               "--innodb-use-native-aio=0 --max-connect-errors=999999")

    @staticmethod
    def prepare(folder):
        as_postgres("mkdir", folder)
        as_postgres("/usr/sbin/mariadbd", *MARIADB, "--datadir=" + folder, "--bootstrap", "--log-error=" + folder + ".log",
                    text=f"create database shop;\nuse shop;\n{TABLE} engine=InnoDB;\n")

    def __init__(self, address):
        self.link = pymysql.connect(host=address, port=self.port, database="shop", autocommit=True, connect_timeout=10,
                                    read_timeout=120)


class Sqlite(SqlClient):
    name, port = "sqlite", 4001
    command = f"exec /usr/bin/python3 -IS {VOLUME}/sqlite/sqlite_server.py"

    @staticmethod
    def prepare(folder):
        as_postgres("mkdir", folder)
        as_postgres("/usr/bin/python3", "-c", f"import sqlite3; sqlite3.connect('{folder}/db').execute('{TABLE}')")
        shutil.copy(HERE / "sqlite_server.py", folder)

    def __init__(self, address):
        self.link = socket.create_connection((address, self.port), 120)
        self.lines = self.link.makefile()

    def ask(self, statement):
        self.link.sendall(statement.encode() + b"\n")
        answer = self.lines.readline()
        if not answer.endswith("done\n"):
            raise ConnectionError(answer)
        return [int(word) for word in answer.split()[:-1]]

    def close(self):
        self.lines.close()
        self.link.close()


DATABASES = {kind.name: kind for kind in (Postgres, Mariadb, Sqlite)}
FAULTS = (OSError, psycopg2.Error, pymysql.Error)


def start_script(kind, templates):
    """Makes the database on the host, which is faster. The script copies it into an empty volume, and starts the server."""
    folder = templates / kind.name
    if not folder.exists():
        templates.mkdir(exist_ok=True)
        shutil.chown(templates, "postgres")
        kind.prepare(str(folder))
    name = kind.name
    return (f"test -d {name} || {{ rm -rf {name}.new && cp -a {folder} {name}.new && sync -f . && "
            f"mv {name}.new {name} && sync -f .; }} || exit; {kind.command}")


class Writers:
    """Inserts rows through each address at once, so also at a box that is cut off.

    A connection that stalls is left waiting beside a new one: a late acknowledgement counts too.
    """
    STALL_S, WAITING_MAX = 1.0, 8

    def __init__(self, kind, addresses, pause=0.1):
        self.kind, self.addresses, self.pause = kind, addresses, pause
        self.numbers = itertools.count(time.time_ns() // 1000)
        self.acknowledged = []  # (number, when it was sent, when it was acknowledged)
        self.stopped = threading.Event()
        for address in addresses:
            threading.Thread(target=self.keep_writing, args=(address,), daemon=True).start()

    def keep_writing(self, address):
        sessions = []
        while not self.stopped.wait(0.1):
            sessions = [session for session in sessions if session["thread"].is_alive()]
            if all(time.monotonic() - session["heard"] > self.STALL_S * len(sessions) for session in sessions) \
                    and len(sessions) < self.WAITING_MAX:
                for session in sessions:
                    session["last"] = True
                session = {"heard": time.monotonic(), "last": False}
                session["thread"] = threading.Thread(target=self.write, args=(address, session), daemon=True)
                session["thread"].start()
                sessions.append(session)

    def write(self, address, session):
        try:
            with contextlib.closing(self.kind(address)) as client:
                while not self.stopped.is_set():
                    number, sent = next(self.numbers), time.monotonic()
                    client.insert(number)
                    session["heard"] = time.monotonic()
                    self.acknowledged.append((number, sent, session["heard"]))
                    if session["last"]:
                        return
                    time.sleep(self.pause)
        except FAULTS:
            time.sleep(0.2)

    def first_after(self, moment):
        """When the first row that was sent after `moment` was acknowledged."""
        return min((done for _, sent, done in self.acknowledged if sent > moment), default=None)

    def await_writes(self, patience=300):
        moment = time.monotonic()
        return until(f"{self.kind.name} acknowledges a write", lambda: self.first_after(moment), patience)

    def rows(self, addresses):
        def read():
            for address in addresses:
                with contextlib.suppress(*FAULTS), contextlib.closing(self.kind(address)) as client:
                    return [set(client.rows())]
            return None
        return until(f"{self.kind.name} answers", read, 300, 0.5)[0]

    def lost(self, addresses=None):
        """The acknowledged rows that the database lacks."""
        expected = {number for number, _, _ in self.acknowledged}
        assert expected, "no row was acknowledged"
        return sorted(expected - self.rows(addresses or self.addresses))

    def stop(self):
        self.stopped.set()
