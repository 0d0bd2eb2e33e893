"""Three boxes with default settings that run the tests' echo app, whose replicas can be made sick."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import typing

from cluster import ROOT, Cluster

ANSWER_S = 0.004  # a hundredth of what a slow replica takes


class Site:
    def __init__(self, cluster: typing.Any) -> None:
        self.cluster = cluster
        self.urls = [f"http://{node.door}/" for node in cluster.nodes]
        self.folder = pathlib.Path(cluster.directory, "site")
        shutil.copytree(os.path.join(ROOT, "tests", "e2e", "apps", "echo"), self.folder / "echo")
        os.chmod(cluster.directory, 0o755)  # replicas read their sickness below it

    def deploy(self, replicas: int, version: str = "1", fails: float = 0.0, box: str = "") -> int:
        """Returns the exit code of `deploy`, which is given to the last box. `fails`: a share of the requests."""
        web = {"x-process": {"bundle": "echo", "command": ["python3", "-S", "-E", "-u", "echo.py"]},
               "environment": {"ECHO_VERSION": version, "ECHO_FAILS": str(fails), "ECHO_SECONDS": str(ANSWER_S),
                               "ECHO_SICKNESS": str(self.folder)},
               "deploy": {"replicas": replicas, "placement": {"constraints": [f"node.hostname == {box}"] if box else []}},
               "x-http": {"path": "/"}, "x-health": {"http": "/healthz"}}
        path = self.folder / "compose.yaml"
        path.write_text(json.dumps({"name": "site", "services": {"web": web}}), encoding="utf-8")
        argv = [self.cluster.binary, "deploy", "-f", str(path), "--data", self.cluster.nodes[-1].data]
        return subprocess.run(argv, capture_output=True, timeout=300, check=False).returncode

    def processes(self) -> dict[str, int]:
        """The pid of each replica, by its name."""
        return {row["replica"]: row["pid"] for row in self.cluster.replicas("web")}

    def make_sick(self, replica: str, sickness: str) -> None:
        """`sickness`: fails, slow, or nothing."""
        (self.folder / replica).write_text(sickness, encoding="ascii")


@contextlib.contextmanager
def running_site(program: str, replicas: int, fails: float = 0.0, box: str = "") -> typing.Iterator[Site]:
    with Cluster(3, first="127.62.1.1", binary=program) as cluster:
        cluster.start()
        cluster.wait_members(3)
        site = Site(cluster)
        if site.deploy(replicas, fails=fails, box=box) != 0:
            raise RuntimeError(f"the first deploy failed: {cluster.describe()}")
        cluster.wait_steady()
        yield site
