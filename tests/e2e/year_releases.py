"""What tests/e2e/year deploys: the images of the shop in a registry, and the project's folder for one release."""

import dataclasses
import gzip
import hashlib
import io
import json
import pathlib
import random
import shutil
import tarfile
import urllib.request

SOURCE = pathlib.Path(__file__).resolve().parent / "apps" / "year"
STACK, VOLUME = "shop", "shop_data"
HOSTS = ("shop.test", "chat.test")  # through nginx, and straight to the app
REPLICAS = 3
TICK_S, COPY_S = 10, 10
LICENCE = "licence"  # a secret with `external: true`
# In each version's own layer. Layers that are never removed then show beside the 600 MB of the base images.
BALLAST_BYTES = 2 << 20
MANIFEST = "application/vnd.oci.image.manifest.v1+json"


@dataclasses.dataclass(frozen=True)
class Release:
    """Everything that differs between two deploys. A client can see all of it but the password."""

    version: str
    login: str  # a role of the database
    password: str
    page: str  # what nginx serves from a mounted folder
    licence: str = ""  # the text of the secret LICENCE; empty: the stack does not use it

    def answer(self):
        """What the app says of itself."""
        return {"version": self.version, "login": self.login, "licence": self.licence}


class Images:
    """Versions of the shop: the registry's Python image with one more layer, pushed by the OCI distribution API."""

    def __init__(self, registry):
        self.base = f"http://{registry.address}/v2"
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        registry.push("postgres", "nginx", "python")
        self.manifest = json.loads(self._call("GET", f"{self.base}/python/manifests/3")[1])
        self.config = json.loads(self._call("GET", f"{self.base}/python/blobs/{self.manifest['config']['digest']}")[1])
        for layer in self.manifest["layers"]:
            self._call("POST", f"{self.base}/shop/blobs/uploads/?mount={layer['digest']}&from=python")

    def _call(self, method, url, data=None, kind="application/octet-stream"):
        request = urllib.request.Request(url, data, {"Accept": MANIFEST, "Content-Type": kind}, method=method)
        with self.opener.open(request, timeout=60) as response:
            return response.headers, response.read()

    def _put_blob(self, data, like):
        digest = "sha256:" + hashlib.sha256(data).hexdigest()
        place = self._call("POST", f"{self.base}/shop/blobs/uploads/")[0]["Location"]
        self._call("PUT", f"{place}&digest={digest}", data)
        return {"mediaType": like["mediaType"], "digest": digest, "size": len(data)}

    def push(self, version, fault=""):
        """`fault`: one of those that apps/year/app.py knows."""
        files = {"app.py": (SOURCE / "app.py").read_bytes(), "ballast": random.Random(version).randbytes(BALLAST_BYTES),
                 "release.json": json.dumps({"version": version, "fault": fault}).encode()}
        plain = io.BytesIO()
        with tarfile.open(fileobj=plain, mode="w") as tar:
            for name, data in files.items():
                entry = tarfile.TarInfo(f"app/{name}")
                entry.size = len(data)
                tar.addfile(entry, io.BytesIO(data))
        layers = self.manifest["layers"]
        layer = self._put_blob(gzip.compress(plain.getvalue(), 0, mtime=0), layers[0])
        diff_ids = [*self.config["rootfs"]["diff_ids"], "sha256:" + hashlib.sha256(plain.getvalue()).hexdigest()]
        config = json.dumps({**self.config, "rootfs": {"type": "layers", "diff_ids": diff_ids}}).encode()
        manifest = {**self.manifest, "config": self._put_blob(config, self.manifest["config"]), "layers": [*layers, layer]}
        self._call("PUT", f"{self.base}/shop/manifests/{version}", json.dumps(manifest).encode(), MANIFEST)


class Project:
    """The folder that a person would keep in git."""

    def __init__(self, folder, registry, database_box):
        self.folder = pathlib.Path(folder)
        self.variables = {"REGISTRY": registry.address, "DATABASE_BOX": database_box, "TICK_S": TICK_S, "COPY_S": COPY_S}
        shutil.copytree(SOURCE, self.folder)
        (self.folder / "html").mkdir()
        (self.folder / "owner.txt").write_text("the owner's password")
        (self.folder / "licence.yaml").write_text(json.dumps(
            {"services": {"web": {"secrets": [LICENCE]}}, "secrets": {LICENCE: {"external": True}}}))

    def check_out(self, release):
        """Makes the folder that of `release`. Returns the words that name its files to `deploy`."""
        variables = {**self.variables, "VERSION": release.version}
        (self.folder / ".env").write_text("".join(f"{name}={value}\n" for name, value in variables.items()))
        (self.folder / "login.txt").write_text(f"{release.login}:{release.password}")
        (self.folder / "html" / "page").write_text(json.dumps(release.page))
        files = ["compose.yaml", "licence.yaml"] if release.licence else ["compose.yaml"]
        return [word for name in files for word in ("-f", str(self.folder / name))]
