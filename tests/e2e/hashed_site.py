"""A cluster that runs apps/hashed, and curl as its client."""

import pathlib
import shutil
import subprocess
import textwrap
import typing

from cluster import Node
from support import HERE, PATIENCE, ClusterCase


class Answer(typing.NamedTuple):
    status: int
    headers: dict[str, str]
    body: bytes


def curl(node: Node, path: str = "/", host: str = "shop.test", *words: str) -> Answer:
    done = subprocess.run(["curl", "-sSi", "--noproxy", "*", "--max-time", str(PATIENCE), "-H", f"Host: {host}", *words,
                           f"http://{node.door}{path}"], capture_output=True, check=True)
    head, _, body = done.stdout.partition(b"\r\n\r\n")
    first, *lines = head.decode().split("\r\n")
    return Answer(int(first.split()[1]), {name.lower(): value for name, value in (line.split(": ", 1) for line in lines)}, body)


class HashedSite(ClusterCase):
    def site(self, more: str, version: str = "1", variables: str = "", health: str = "", top: str = "",
             files: dict[str, str] | None = None) -> str:
        """Returns the path of a compose file with the service `web`."""
        path = pathlib.Path(self.write_compose(f"""name: shop
services:
  web:
    x-process: {{bundle: hashed, command: [python3, -S, -E, hashed.py]}}
    environment: {{VERSION: "{version}", {variables}}}
    x-health: {{http: /healthz, interval: 500ms, timeout: 5s, {health}}}
{textwrap.indent(textwrap.dedent(more), "    ")}
{top}"""))  # type: ignore[no-untyped-call]
        shutil.copytree(pathlib.Path(HERE, "apps", "hashed"), path.parent / "hashed")
        for name, text in (files or {}).items():
            (path.parent / name).write_text(text, encoding="utf-8")
        return str(path)
