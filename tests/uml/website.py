"""A Shop with everything at once, and a client that knows only its floating address.

PostgreSQL has a mirror and backups. A web app writes to it, and asks workers over the bus. The doors serve the app over HTTPS,
with certificates from an authority on the host. They last 15 minutes, so a long run needs renewals. All services are plain
processes, since the kernel of these boxes lacks the nftables that containers need.
"""
import calendar
import contextlib
import http.client
import itertools
import re
import shlex
import shutil
import socket
import ssl
import sys
import time
import types

from boxes import HERE, NET
from databases import POSTGRES, VOLUME, Writers
from shop import DATA, Shop

sys.path.append(str(HERE.parent / "e2e"))
from authority import Authority  # noqa: E402

HOST, FLOATING = "shop.test", f"{NET}.100"
CERTIFICATE_S, BACKUP_S = 900, 120


class Visitor:
    """One HTTPS connection, as a client for Writers."""

    def __init__(self, site, address):
        self.site, self.link = site, http.client.HTTPConnection(HOST, 8443)
        self.link.auto_open = False
        with self.noting_failure():
            self.link.sock = site.authority.client.wrap_socket(socket.create_connection((address, 8443), 30),
                                                               server_hostname=HOST)
        site.certificates.add(self.link.sock.getpeercert()["serialNumber"])

    @contextlib.contextmanager
    def noting_failure(self):
        try:
            yield
        except (OSError, http.client.HTTPException) as error:
            self.site.last_failure = repr(error)
            if isinstance(error, ssl.SSLCertVerificationError) and self.site.certificates:
                self.site.wrong_answers.append(str(error))
            raise ConnectionError(error) from error

    def ask(self, method, path):
        with self.noting_failure():
            self.link.request(method, path)
            answer = self.link.getresponse()
            body = answer.read().decode()
            if answer.status != 200:
                raise ConnectionError(f"{answer.status} {body}")
        return body.split()

    def insert(self, number):
        *versions, receipt = self.ask("POST", f"/rows/{number}")
        if receipt != str(number)[::-1]:
            self.site.wrong_answers.append(f"row {number} got the receipt {receipt}")
        self.site.versions_seen = versions

    def rows(self):
        return map(int, self.ask("GET", "/rows"))

    def close(self):
        self.link.close()


class Website(Shop):
    def __init__(self):
        super().__init__()
        self.version = self.database_version = 1
        self.certificates, self.wrong_answers, self.versions_seen, self.last_failure = set(), [], [], None  # as the client saw
        self.doors = types.SimpleNamespace(ip=FLOATING, prefix=[])
        self.cluster = types.SimpleNamespace(directory=self.folder, door_port=8080, extra=(), nodes=[self.doors], wait=self.wait)
        self.authority = Authority(self.cluster, f"{NET}.1", CERTIFICATE_S)

    def __enter__(self):
        self.authority.__enter__()
        return super().__enter__()

    def __exit__(self, *_):
        self.authority.__exit__()
        super().__exit__()

    def wait(self, look, patience, what, pause):
        """For the Authority, whose `look` raises until it has started."""
        def attempt():
            with contextlib.suppress(OSError):
                return look()
            return None
        return self.until(what, attempt, patience, pause)

    def agent_command(self, box):
        return shlex.join([*self.doors.prefix, self.program, "up", "--door", "0.0.0.0:8080", *self.cluster.extra])

    def describe(self):
        status = ""
        with contextlib.suppress(StopIteration):
            status = "".join((done := self.command(*words, check=False)).stdout + done.stderr
                             for words in (["status"], ["address", "ls"])) if self.api_token else ""
        return f"\nThe client's last failure: {self.last_failure}\n{status}{super().describe()}"

    def stack(self, survive=True):
        stack = super().stack(survive)
        stack["volumes"]["data"]["x-copies"] = {"every": f"{BACKUP_S}s", "dump": "postgres"}
        stack["services"]["postgres"]["environment"] = {"PGDATA": VOLUME + "/postgres", "PATH": POSTGRES + ":/usr/bin:/bin"}
        stack["services"]["postgres"]["command"][-1] += f" -c cluster_name={self.database_version}"
        (self.folder / "app").mkdir(exist_ok=True)
        shutil.copy(HERE / "website_app.py", self.folder / "app")
        for name in ("web", "worker"):
            stack["services"][name] = {
                "x-process": {"bundle": "app", "command": ["/usr/bin/python3", "-IS", "website_app.py", name]},
                "environment": {"VERSION": str(self.version)}, "deploy": {"replicas": 2}, "x-bus": True}
        stack["services"]["worker"]["healthcheck"] = {"disable": True}
        stack["services"]["web"] |= {"x-http": {"host": HOST, "tls": "auto"},
                                     "x-health": {"http": "/", "start_period": "5m", "timeout": "10s"}}
        return stack

    def start_writers(self, pause=0.5):
        self.writers = [Writers(lambda address: Visitor(self, address), [FLOATING], pause)]
        self.await_writes()

    def assert_nothing_lost(self):
        expected = {number for number, _, _ in self.writers[0].acknowledged}
        lost = sorted(expected - self.rows())
        assert not lost, f"{len(lost)} of {len(expected)} acknowledged rows are lost: {lost[:20]}{self.describe()}"
        assert not self.wrong_answers, f"wrong answers: {self.wrong_answers[:5]}{self.describe()}"

    def rows(self):
        def read():
            with contextlib.suppress(OSError), contextlib.closing(Visitor(self, FLOATING)) as visitor:
                return [set(visitor.rows())]
            return None
        return self.until("the site lists its rows", read)[0]

    def await_version(self):
        wanted = [str(number) for number in (self.database_version, self.version, self.version)]
        self.until(f"database, web and worker answer in the versions {wanted}", lambda: self.versions_seen == wanted)

    def longest_pause(self, since):
        """Between two acknowledgements, in seconds."""
        moments = sorted(done for _, _, done in self.writers[0].acknowledged if done > since)
        return max(later - earlier for earlier, later in itertools.pairwise([since, *moments]))

    def holder(self):
        """The one box whose kernel has the floating address."""
        def holders():
            found = [box for box in self.running() if f" {FLOATING}/" in box.run("busybox ip -o -4 address")]
            return len(found) == 1 and found
        return self.until("exactly one box holds the address", holders)[0]

    def assert_agents_run(self):
        for box, pid in self.agents.items():
            assert box.attempt(f"kill -0 {pid}")[0] == 0, f"the agent of {box.name} has ended{self.describe()}"

    def shut_down(self, box):
        """As the package's unit does it."""
        self.at(box, "leave --shutdown")
        box.run(f"test ! -d {DATA}/mirrors || {self.program}-mirror down {DATA}; sync")
        box.pull_plug()

    def backups(self):
        """(when it began by time.monotonic(), its name) of each, the oldest first."""
        found = []
        for row in self.ask("backup", "ls") or []:
            date = time.strptime(re.sub(r"\D", "", row["name"].rpartition("/")[2]), "%Y%m%d%H%M%S")
            found.append((calendar.timegm(date) - time.time() + time.monotonic(), row["name"]))
        return sorted(found)

    def restore(self, began, name):
        """Restores a backup, which must have all rows that were acknowledged before it began. Returns their number."""
        client = self.writers[0]
        self.await_writes()
        client.stop()
        newest = max(number for number, _, _ in client.acknowledged)
        self.command("backup", "restore", "shop_data", name, "--yes", patience=900)
        rows = self.rows()
        assert newest not in rows, "the site still has a row that is newer than the backup"
        expected = {number for number, _, done in client.acknowledged if done < began}
        assert expected and expected <= rows, f"{name} lacks {len(expected - rows)} of {len(expected)} rows"
        self.start_writers()
        return len(expected)
