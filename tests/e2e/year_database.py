"""The shop's PostgreSQL in tests/e2e/year, asked by psql over its own socket. No part of the product is on that way."""

import json
import pathlib
import subprocess

from cluster import processes_of


def processes_with(box, start):
    """Pids of the processes of a box whose command line begins with these words, the oldest first."""
    found = []
    for pid in processes_of(box.data):
        try:
            if pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().replace(b"\0", b" ").startswith(start.encode()):
                found.append((int(pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[19]), pid))
        except OSError:
            continue  # it ended meanwhile
    return [pid for _, pid in sorted(found)]


class Database:
    """Its methods raise OSError while the server does not answer."""

    def __init__(self, box):
        self.box = box

    def run(self, sql, database="shop"):
        servers = processes_with(self.box, "postgres -c")
        if not servers:
            raise OSError(f"PostgreSQL does not run on {self.box.name}")
        done = subprocess.run(["nsenter", "--target", str(servers[0]), "--mount", "--root", "--wd",
                               "/usr/lib/postgresql/15/bin/psql", "-XAtq", "-U", "postgres", "-v", "ON_ERROR_STOP=1", database],
                              input=sql, capture_output=True, text=True, timeout=60, check=False, env={"PATH": "/usr/bin:/bin"})
        if done.returncode != 0:
            raise OSError(f"psql: {done.stderr.strip()}")
        return done.stdout

    def rows(self, query, database="shop"):
        return json.loads(self.run(f"SELECT coalesce(json_agg(found), '[]') FROM ({query}) found", database))

    def add_login(self, login, password):
        self.run(f"CREATE ROLE {login} LOGIN PASSWORD '{password}' IN ROLE shop")

    def notes(self, database="shop"):
        return {row["id"] for row in self.rows("SELECT id FROM notes", database)}

    def connected(self, program):
        """(version, login, instance) of each process of this program of the shop that runs."""
        rows = self.rows(f"SELECT application_name AS name, usename FROM pg_stat_activity WHERE application_name ~ '^{program} '")
        return sorted({(row["name"].split()[1], row["usename"], row["name"].split()[2]) for row in rows})

    def migrations(self):
        """In the order of their starts."""
        return self.rows("SELECT version, succeeded, extract(epoch FROM began) AS began, extract(epoch FROM seen) AS seen "
                         "FROM migrations ORDER BY began")

    def started_unmigrated(self):
        """Versions of the app that started before their migration had succeeded."""
        return {row["version"] for row in self.rows("SELECT version FROM starts WHERE NOT migrated")}

    def ticks(self):
        return [row["at"] for row in self.rows("SELECT extract(epoch FROM at) AS at FROM ticks ORDER BY at")]
