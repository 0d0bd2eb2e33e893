"""Layers of images made entry by entry, a registry's way to take them as they are, and umoci's tree for them."""
import gzip
import hashlib
import http.client
import io
import json
import os
import pathlib
import random
import stat
import subprocess
import tarfile
from typing import Any

from test_image_forms import ARCHITECTURE

Entry = tuple[tarfile.TarInfo, bytes]
OCI = "application/vnd.oci.image."


def entry(name: str, kind: bytes, data: bytes = b"", **fields: Any) -> Entry:
    info = tarfile.TarInfo(name)
    info.type, info.size, info.mtime = kind, len(data), 1_600_000_000
    for key, value in fields.items():
        setattr(info, key, value)
    return info, data


def file(name: str, data: bytes = b"", **fields: Any) -> Entry:
    return entry(name, tarfile.REGTYPE, data, **fields)


def folder(name: str, mode: int = 0o755, **fields: Any) -> Entry:
    return entry(name, tarfile.DIRTYPE, mode=mode, **fields)


def symlink(name: str, target: str, **fields: Any) -> Entry:
    return entry(name, tarfile.SYMTYPE, linkname=target, **fields)


def hardlink(name: str, target: str) -> Entry:
    return entry(name, tarfile.LNKTYPE, linkname=target)


def tar(*entries: Entry, **options: Any) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", **options) as archive:
        for info, data in entries:
            archive.addfile(info, io.BytesIO(data))
    return out.getvalue()


def packed(layer: bytes) -> bytes:
    return gzip.compress(layer, 1, mtime=0)


def digest_of(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def described(data: bytes, kind: str) -> dict[str, object]:
    return {"mediaType": OCI + kind, "digest": digest_of(data), "size": len(data)}


def documents(layers: list[bytes], blobs: list[bytes], config: object) -> tuple[bytes, bytes]:
    """The configuration and the manifest."""
    settings = json.dumps({"architecture": ARCHITECTURE, "os": "linux", "config": config,
                           "rootfs": {"type": "layers", "diff_ids": [digest_of(layer) for layer in layers]}}).encode()
    packings = {b"\x1f\x8b": "+gzip", b"\x28\xb5": "+zstd"}
    listed = [described(blob, "layer.v1.tar" + packings.get(blob[:2], "")) for blob in blobs]
    return settings, json.dumps({"schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
                                 "config": described(settings, "config.v1+json"), "layers": listed or None}).encode()


def upload(registry: str, name: str, layers: list[bytes], blobs: list[bytes], config: object) -> None:
    """`blobs`: the layers as the registry gets them."""
    def ask(method: str, target: str, body: bytes = b"", kind: str = "application/octet-stream") -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection(registry, timeout=60)
        connection.request(method, target, body, {"Content-Type": kind})
        response = connection.getresponse()
        said = response.read()
        connection.close()
        assert response.status < 300 or method == "HEAD", said
        return response

    settings, manifest = documents(layers, blobs, config)
    for blob in (settings, *blobs):
        if ask("HEAD", f"/v2/layers/blobs/{digest_of(blob)}").status != 200:
            ask("PUT", f"{ask('POST', '/v2/layers/blobs/uploads/').headers['Location']}&digest={digest_of(blob)}", blob)
    ask("PUT", f"/v2/layers/manifests/{name}", manifest, OCI + "manifest.v1+json")


def unpacked_by_umoci(layers: list[bytes], into: pathlib.Path) -> pathlib.Path | None:
    """The root of the tree; None: umoci refuses the layers."""
    settings, manifest = documents(layers, layers, {})
    (into / "image/blobs/sha256").mkdir(parents=True)
    for blob in (settings, manifest, *layers):
        (into / "image/blobs" / digest_of(blob).replace(":", "/")).write_bytes(blob)
    (into / "image/oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')
    named = {**described(manifest, "manifest.v1+json"), "annotations": {"org.opencontainers.image.ref.name": "it"}}
    (into / "image/index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": [named]}))
    done = subprocess.run(["umoci", "unpack", "--image", "image:it", "tree"], cwd=into, capture_output=True, umask=0o022,
                          check=False)
    return into / "tree/rootfs" if done.returncode == 0 else None


def tree_of(root: pathlib.Path) -> dict[str, object]:
    """All that a program can tell about the files, but the times of folders and what the runtime adds."""
    added = {"dev", "proc", "sys", "etc", "run", "busybox"}
    found: dict[str, object] = {}
    first_names: dict[int, str] = {}
    waiting = sorted(set(os.listdir(root)) - added)
    while waiting:
        name = waiting.pop()
        path = root / name
        info = path.lstat()
        facts: list[object] = [stat.filemode(info.st_mode), info.st_uid, info.st_gid]
        facts += [(key, os.getxattr(path, key, follow_symlinks=False))
                  for key in sorted(os.listxattr(path, follow_symlinks=False))]
        if stat.S_ISDIR(info.st_mode):
            waiting += sorted(f"{name}/{inner}" for inner in os.listdir(path))
        else:
            facts += [info.st_mtime, first_names.setdefault(info.st_ino, name)]
        if stat.S_ISLNK(info.st_mode):
            facts.append(os.readlink(path))
        if stat.S_ISREG(info.st_mode):
            facts.append(digest_of(path.read_bytes())[:20])
        found[name] = facts
    return found


def random_stack(seed: int) -> list[bytes]:
    """Few names, so that entries meet. Layers are short: one odd entry sends its whole layer another way."""
    draw = random.Random(seed)
    files: list[str] = []

    def some_folder() -> str:
        return "/".join(draw.choices("ab", k=draw.choice((1, 1, 2, 2, 3))))

    def some_entries() -> list[Entry]:
        place = some_folder()
        owner = {"uid": draw.choice((0, 0, 7)), "gid": draw.choice((0, 0, 8))}
        name = draw.choice((f"{place}/f", f"{place}/g", f"{place}/f", f"{place}/g", place))
        kind = draw.choice("ffffdddllhhwwwo")
        if kind == "d":
            attributes = draw.choice(({}, {}, {"SCHILY.xattr.user.note": str(draw.random())}))
            made = folder(place, draw.choice((0o755, 0o755, 0o1777, 0o700, 0o2775)), pax_headers=attributes, **owner)
        elif kind == "l":
            made = symlink(place, draw.choice(("", "/", "../")) + some_folder(), **owner)
        elif kind == "h" and files:
            made = hardlink(f"{place}/h", files.pop(draw.randrange(len(files))))
        elif kind == "w":
            made = file(os.path.join(os.path.dirname(name), ".wh." + os.path.basename(name)))
        elif kind == "o":
            made = file(f"{place}/.wh..wh..opq")
        else:
            made = file(name, draw.randbytes(4), mode=draw.choice((0o644, 0o4755)), **owner)
            if name != place and name not in files:
                files.append(name)
        parents = reversed(pathlib.PurePath(made[0].name).parents[:-1]) if draw.random() < 0.4 else ()
        return [*(folder(str(parent)) for parent in parents), made]

    layers = [tar(*(one for _ in range(draw.randint(1, 4)) for one in some_entries())) for _ in range(draw.randint(3, 7))]
    return layers + draw.sample(layers, draw.choice((0, 0, 1)))
