"""Three boxes with a size that run one site. Capacity, restarts and replicas are measured without asking the cluster."""

import collections
import contextlib
import http.client
import json
import pathlib
import socket
import ssl
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

from cluster import Cluster, Node, descendants_of, is_running, processes_of
from container_sockets import containers, inside
from small_box import CPU_ROOT, ROOT, V1, SizedBox
from storm_cases.sites import Site, write_app

SIZES_MIB = (1024, 2048, 4096)
HOST, QUIET_HOST = "storm.test", "quiet.test"
HTTPS_PORT, PUBLISHED_PORT = 8443, 8000
PROXY = "127.76.2.1"  # every door trusts it
PATIENCE = 600  # seconds for a step of the setup
CLIENTS = 8  # that measure a capacity


def route(host: str) -> dict[str, Any]:
    return {"x-http": {"host": host, "port": 80, "tls": {"cert": "site.crt", "key": "site.key"}}}


def closed_loop_rate(visit: Callable[[], object], seconds: float, count: int = CLIENTS) -> float:
    """Visits a second of clients that each begin a visit when their last one has ended."""
    began = time.monotonic()

    def client(_: int) -> int:
        visits = 0
        while time.monotonic() < began + seconds:
            visit()
            visits += 1
        return visits

    with ThreadPoolExecutor(count) as clients:
        return sum(clients.map(client, range(count))) / (time.monotonic() - began)


def exchange(connection: socket.socket, *paths: str, form: str | None = None) -> bytes:
    """Asks for each path, closes the connection, and returns the last body. Raises ValueError unless each status is 200."""
    with contextlib.closing(http.client.HTTPConnection(HOST)) as client:
        client.sock, client.auto_open = connection, 0
        for path in paths:
            client.request("POST" if form else "GET", path, form, {"Content-Type": "application/x-www-form-urlencoded"})
            answer = client.getresponse()
            body = answer.read()
            if answer.status != 200:
                raise ValueError(f"{path}: status {answer.status}: {body[:300]!r}")
    return body


def name_of(pid: int) -> str:
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/comm").read_text().strip()
    return ""


class Stage(contextlib.ExitStack):
    """Once it is made, every door serves the site: over HTTPS by a route, or over HTTP if `web` has `ports`."""

    def __init__(self, site: Site, binary: str, sizes_mib: tuple[int, ...] = SIZES_MIB,
                 kind_of_box: type[SizedBox] = SizedBox) -> None:
        super().__init__()
        self.site, self.tls = site, "ports" not in site.services["web"]
        self.port = HTTPS_PORT if self.tls else PUBLISHED_PORT
        self._client_tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._client_tls.check_hostname, self._client_tls.verify_mode = False, ssl.CERT_NONE
        with contextlib.ExitStack() as started:
            self._groups = started.enter_context(contextlib.ExitStack())  # they are empty only after the cluster's end
            self.cluster = started.enter_context(
                Cluster(len(sizes_mib), first="127.76.1.1", binary=binary, extra=("--trust-proxy", PROXY),
                        directory=tempfile.mkdtemp(prefix="hs-")))
            self.cluster.start().wait_members(len(sizes_mib))
            self._boxes = [self._groups.enter_context(contextlib.closing(kind_of_box(node, size)))
                           for node, size in zip(self.cluster.nodes, sizes_mib)]
            self.cluster.wait_members(len(sizes_mib))
            self._project = pathlib.Path(self.cluster.directory, "project")
            self._write_project()
            self.deploy(site)
            self._await_site()
            self.asset_bytes = {path: len(self.ask_replica(path)) for path in site.assets}
            self.push(started.pop_all())

    def _write_project(self) -> None:
        write_app(self._project / "app")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-days", "90", "-subj", f"/CN={HOST}", "-addext", f"subjectAltName=DNS:{HOST},DNS:{QUIET_HOST}",
                        "-keyout", "site.key", "-out", "site.crt"], cwd=self._project, check=True, capture_output=True)

    def deploy(self, site: Site) -> None:
        services = (site.with_keys("web", route(HOST)) if self.tls else site).services
        path = self._project / "compose.yaml"
        path.write_text(json.dumps({"name": "storm", "services": services, "volumes": site.volumes}))
        self.cluster.deploy(str(path), timeout=PATIENCE)

    def _await_site(self) -> None:
        site, marker = self.site, self.site.marker.encode()
        self._web = containers(self.cluster, "web")[0]
        if site.install:
            path, form = site.install
            self.cluster.wait(lambda: self.ask_replica(path, form=form), 120, "the site is installed", every=0.5)
        self.cluster.wait(lambda: marker in self.ask_replica(site.page), 120, "the replica serves its page", every=0.5)
        self.await_doors()

    def await_doors(self) -> None:
        page, marker = self.site.page, self.site.marker.encode()
        for node in self.cluster.nodes:
            self.cluster.wait(lambda: marker in self.ask_door(node, page), 60, f"{node.name} serves the page", every=0.5)

    def ask_replica(self, *paths: str, form: str | None = None) -> bytes:
        """From inside the container, so that no door sees it."""
        with inside(self._web.netns):
            return exchange(socket.create_connection(("127.0.0.1", 80), timeout=60), *paths, form=form)

    def ask_door(self, node: Node, path: str) -> bytes:
        connection = socket.create_connection((node.name, self.port), timeout=60)
        return exchange(self._client_tls.wrap_socket(connection, server_hostname=HOST) if self.tls else connection, path)

    def capacity(self) -> float:
        """Whole visits a second that the one replica serves. The best of three runs counts.

        The first run fills caches, and a small site serves more to few clients.
        """
        paths = (self.site.page, *self.site.assets)
        return self.site.capacity or max(closed_loop_rate(lambda: self.ask_replica(*paths), 4, count)
                                         for count in (CLIENTS, CLIENTS, 2))

    def limit_door(self, node: Node, cores: float) -> None:
        """HAProxy's later workers inherit the limit from its master."""
        group = CPU_ROOT / f"{pathlib.Path(self.cluster.directory).name}-door"
        group.mkdir()
        self._groups.callback(group.rmdir)
        if ROOT != V1:
            (ROOT / "cgroup.subtree_control").write_text("+cpu")
        (group / ("cpu.cfs_quota_us" if ROOT == V1 else "cpu.max")).write_text(str(round(cores * 100_000)))
        for pid in processes_of(node.data):
            if name_of(pid) == "haproxy":
                with contextlib.suppress(ProcessLookupError):
                    (group / "cgroup.procs").write_text(str(pid))
        if not (group / "cgroup.procs").read_text():
            raise RuntimeError(f"no HAProxy runs on {node.name}")

    def lock_database(self, seconds: int) -> None:
        """Returns when the lock is released."""
        subprocess.run([self.cluster.binary, "exec", "--data", self.cluster.nodes[0].data, "db",
                        *(word.format(seconds=seconds) for word in self.site.lock)],
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, check=True, timeout=seconds + 60)

    def container_pids(self) -> list[int]:
        """The first process of each container."""
        return [pid for box in self._boxes for pid in box.commands()]

    def kernel_kills(self) -> int:
        return sum(box.kernel_kills() for box in self._boxes)

    def database_connections(self) -> int:
        """PostgreSQL has a process for each, and names the user and the database in its title."""
        count = 0
        for pid in descendants_of([pid for pid in self.container_pids() if name_of(pid) == "postgres"]):
            with contextlib.suppress(OSError):
                count += pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().startswith(b"postgres: postgres postgres ")
        return count

    def interventions(self, pids_before: list[int]) -> dict[str, int]:
        """What overload alone must not cause."""
        kinds = collections.Counter(event["kind"] for event in self.cluster.cli("events", "-n", "5000", parse=True))
        restarts = sum(not is_running(pid) for pid in pids_before)
        if kinds["scale.down"]:  # That may have stopped the first replica.
            restarts = kinds["replica.backoff"] + kinds["replica.unhealthy"]
        return {"restarts": restarts, "ejections": kinds["replica.ejected"], "rollbacks": kinds["rollout.back"]}
