"""The holder of a token, who calls the routes and verbs that the program lists, and keeps every answer."""

import http.client
import itertools
import os
import pathlib
import re
import ssl
import subprocess
import tempfile
import urllib.parse

from cluster import Node
from support import PATIENCE

# These work on the caller's machine, call other machines, or do not end.
LOCAL_VERBS = ("up", "sim", "upgrade", "doctor", "convert", "registry", "context", "dashboard", "completion", "help",
               "nodes add", "pool add", "image", "port-forward", "top")


class Caller:
    def __init__(self, node: Node, role: str) -> None:
        self.node, self.role = node, role
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=node.cluster.directory))
        self.answers: list[tuple[str, str]] = []
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        self.token = node.cli("token", "create", "--api", "--role", role).strip()

    def verb(self, *words: str) -> subprocess.CompletedProcess[str]:
        env = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "HOMEOSTAT_ADDR": self.node.address,
               "HOMEOSTAT_TOKEN": self.token}
        done = subprocess.run([self.node.cluster.binary, *words], env=env, cwd=self.folder, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, errors="replace", timeout=4 * PATIENCE, check=False)
        self.answers.append((" ".join(words), done.stdout + done.stderr))
        return done

    def route(self, method: str, target: str, body: str | None = None, until: str = "data:") -> tuple[int, str]:
        """A stream of events is read up to the line with `until`."""
        connection = http.client.HTTPSConnection(self.node.address, context=self.tls, timeout=2 * PATIENCE)
        try:
            connection.request(method, target, body, {"Authorization": "Bearer " + self.token})
            response, lines = connection.getresponse(), []
            for line in response:
                lines.append(line.decode(errors="replace"))
                if response.getheader("content-type") == "text/event-stream" and (until in lines[-1] or line[:1] == b":"):
                    break
        finally:
            connection.close()
        self.answers.append((f"{method} {target}", "".join(lines)))
        return response.status, "".join(lines)

    def all_routes(self, method: str, names: dict[str, list[str]]) -> None:
        for path, methods in self.node.get("/v1/openapi.json")["paths"].items():
            if method.lower() not in methods:
                continue
            asks = self.role != "admin" and any(each["name"] == "secrets" for each in methods[method.lower()]["parameters"])
            for words in itertools.product(*(names.get(name, ["1"]) for name in re.findall(r"\{(\w+)\}", path))):
                target = re.sub(r"\{\w+\}", "{}", path).format(*(urllib.parse.quote(word, "") for word in words))
                self.route(method, target + ("?secrets=1" if asks else ""))

    def all_verbs(self, surface: list[str], names: dict[str, list[str]]) -> None:
        """`surface`: as surface.words_of gives it. Each verb runs bare, and with more and more of its arguments."""
        for verb in (line.removeprefix("verb ") for line in surface if line.startswith("verb ")):
            if f"{verb} ".startswith(tuple(f"{local} " for local in LOCAL_VERBS)):
                continue
            kinds = [line.split()[-1].lower() for line in surface if line.rpartition(" ")[0] == f"argument {verb}"]
            for count in range(len(kinds) + 1):
                self.verb(*verb.split(), *(names.get(kind, ["refused"])[0] for kind in kinds[:count]))

    def all_seen(self) -> list[tuple[str, str]]:
        files = [path for path in self.folder.rglob("*") if path.is_file()]
        return self.answers + [(f"the file {path.name}", path.read_text(errors="replace")) for path in files]
