"""A store that is not ours and speaks S3: SeaweedFS, for tests of what lies outside the cluster."""

import hashlib
import json
import os
import shutil
import socket
import subprocess
import tempfile

import needs
from cluster import ROOT

KEYS = {"accessKey": "AKIDEXAMPLE", "secretKey": "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLE"}
BUILT = os.path.join(ROOT, "build", "weed", "bin", "weed")  # where `tools/deps full` puts it


def find_weed() -> str:
    """The program's path; empty: there is none. $WEED comes first."""
    return os.environ.get("WEED") or shutil.which("weed") or (BUILT if os.access(BUILT, os.X_OK) else "")


def missing() -> str:
    """Why there is no store to test with; empty: there is one."""
    return "" if find_weed() else needs.of_conda_forge("SeaweedFS")


class Store:
    """All parts in one process, on an address of its own. What it keeps goes with `close`."""

    def __init__(self, ip: str, volumes: int = 50) -> None:
        self.url = f"http://{ip}:8333"
        self.ip = ip
        self.folder = tempfile.mkdtemp(prefix="hs-store-")
        config = os.path.join(self.folder, "s3.json")
        with open(config, "w", encoding="utf-8") as file:
            json.dump({"identities": [{"name": "keeper", "credentials": [KEYS], "actions": ["Admin"]}]}, file)
        self.words = [find_weed(), "server", f"-dir={self.folder}", f"-ip={ip}", f"-ip.bind={ip}", f"-volume.max={volumes}",
                      "-s3", f"-s3.config={config}", "-master.volumeSizeLimitMB=64", "-master.telemetry=false"]
        self.process = self.start()

    def start(self) -> subprocess.Popen[bytes]:
        """Also after `stop`: it has what it had."""
        with open(os.path.join(self.folder, "log"), "ab") as log:
            self.process = subprocess.Popen(self.words, cwd=self.folder, stdout=log, stderr=log, start_new_session=True)
        return self.process

    def last_words(self) -> str:
        """The end of its log."""
        with open(os.path.join(self.folder, "log"), encoding="utf-8", errors="replace") as log:
            return "".join(log.readlines()[-20:])

    def answers(self) -> bool:
        with socket.socket() as connection:
            return connection.connect_ex((self.ip, 8333)) == 0

    def ask(self, path: str, method: str = "GET", *more: str) -> str | None:
        """The answer's body; None: the store refuses."""
        done = subprocess.run(["curl", "-sf", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", ":".join(KEYS.values()),
                               "-X", method, *more, f"{self.url}/{path}"], check=False, capture_output=True, text=True)
        return done.stdout if done.returncode == 0 else None

    def make_bucket(self, name: str) -> bool:
        return self.ask(name, "PUT") is not None

    def returns_bytes(self, path: str) -> bool:
        """Whether an object can be written and read, which needs more of its parts than a bucket does."""
        self.ask(path, "PUT", "--data", "probe", "-H", "Content-Type: text/plain",
                 "-H", "x-amz-content-sha256: " + hashlib.sha256(b"probe").hexdigest())
        return self.ask(path) == "probe"

    def keys_text(self) -> str:
        """As the tools of AWS keep them."""
        return (f"aws_access_key_id = {KEYS['accessKey']}\naws_secret_access_key = {KEYS['secretKey']}\n"
                f"endpoint_url = {self.url}\n")

    def stop(self) -> None:
        """At once; by itself it takes half a minute."""
        self.process.kill()
        self.process.wait()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)
