"""Images for several architectures, as `docker buildx` pushes them: an index, with an attestation among its entries."""
import gzip
import hashlib
import json
import urllib.request
from collections.abc import Sequence

from test_image_forms import layer

OCI = "application/vnd.oci.image."


def push_index(registry: str, name: str, variants: dict[str, tuple[bytes, dict[str, object]]],
               more: Sequence[bytes] = ()) -> None:
    """`variants`: by platform, such as arm64/v8, a static busybox and the configuration. The file /variant has the platform.
    `more`: further layers of each."""
    def send(method: str, url: str, data: bytes, kind: str = "application/octet-stream") -> str:
        request = urllib.request.Request(url, data, {"Content-Type": kind}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            return str(answer.headers["Location"])

    def put(data: bytes, kind: str, tag: str = "") -> dict[str, object]:
        digest, base = "sha256:" + hashlib.sha256(data).hexdigest(), f"http://{registry}/v2/{name}"
        if kind.startswith(("manifest", "index")):
            send("PUT", f"{base}/manifests/{tag or digest}", data, OCI + kind)
        else:
            send("PUT", send("POST", f"{base}/blobs/uploads/", b"") + f"&digest={digest}", data)
        return {"mediaType": OCI + kind, "digest": digest, "size": len(data)}

    def entry(platform: dict[str, str], layers: list[bytes], config: dict[str, object]) -> dict[str, object]:
        rootfs = {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(one).hexdigest() for one in layers]}
        manifest = {"schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
                    "config": put(json.dumps({**platform, "config": config, "rootfs": rootfs}).encode(), "config.v1+json"),
                    "layers": [put(gzip.compress(one, 1, mtime=0), "layer.v1.tar+gzip") for one in layers]}
        return {**put(json.dumps(manifest).encode(), "manifest.v1+json"), "platform": platform}

    entries = [entry({"os": "unknown", "architecture": "unknown"}, [layer({"attestation": b""})], {})]
    for platform, (busybox, config) in variants.items():
        entries.append(entry(dict(zip(("os", "architecture", "variant"), ["linux", *platform.split("/")])),
                             [layer({"busybox": busybox}), layer({"variant": platform.encode()}), *more], config))
    index = {"schemaVersion": 2, "mediaType": OCI + "index.v1+json", "manifests": entries}
    put(json.dumps(index).encode(), "index.v1+json", "1")
