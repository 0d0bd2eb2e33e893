#!/usr/bin/env python3
"""`convert` of many Deployments, each with a Service, an Ingress and a ConfigMap. See bench/README.md."""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from typing import Any, Iterator

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from fleet import Table  # noqa: E402
from cluster import binary_path  # noqa: E402


def objects(count: int) -> Iterator[dict[str, Any]]:
    for number in range(count):
        name = f"web{number}"
        container = {"name": "web", "image": "nginx:1", "ports": [{"containerPort": 80}],
                     "envFrom": [{"configMapRef": {"name": name}}], "readinessProbe": {"httpGet": {"path": "/", "port": 80}},
                     "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}}}
        path = {"path": "/", "backend": {"service": {"name": name, "port": {"number": 80}}}}
        pod = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
        bodies: dict[str, dict[str, Any]] = {
            "Deployment": {"spec": {"replicas": 2, "selector": {"matchLabels": {"app": name}}, "template": pod}},
            "Service": {"spec": {"selector": {"app": name}, "ports": [{"port": 80}]}},
            "Ingress": {"spec": {"rules": [{"host": f"{name}.example", "http": {"paths": [path]}}]}},
            "ConfigMap": {"data": {"NEXT": f"web{number + 1}.shop.svc"}}}
        for kind, body in bodies.items():
            yield {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": "shop"}, **body}


def yaml_of(value: Any, indent: str = "") -> str:
    if isinstance(value, dict):
        return "".join(f"\n{indent}{key}:{yaml_of(item, indent + '  ')}" for key, item in value.items())
    if isinstance(value, list):
        return "".join(f"\n{indent}-{yaml_of(item, indent + '  ')}" for item in value)
    return f" {value}"


def parts(form: str, count: int) -> Iterator[str]:
    """In parts, since the peak memory of a program begins at that of its parent."""
    yield {"documents": "", "YAML list": "apiVersion: v1\nkind: List\nitems:",
           "JSON list": '{"apiVersion": "v1", "kind": "List", "items": [\n'}[form]
    for number, item in enumerate(objects(count)):
        if form == "JSON list":
            yield ("," if number else "") + json.dumps(item, indent=4)
        else:
            yield "\n---" + yaml_of(item) if form == "documents" else yaml_of([item])
    yield "]}\n" if form == "JSON list" else "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--deployments", type=int, default=5000)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    table = Table(options.json)  # type: ignore[no-untyped-call]
    for form in ("documents", "YAML list", "JSON list"):
        with tempfile.NamedTemporaryFile("w") as file, tempfile.TemporaryFile("w+") as made:
            file.writelines(parts(form, options.deployments))
            file.flush()
            began = time.monotonic()
            child = subprocess.Popen([binary_path(), "convert", file.name], stdout=made, stderr=subprocess.DEVNULL)
            _, status, usage = os.wait4(child.pid, 0)
            seconds = time.monotonic() - began
            made.seek(0)
            if status != 0 or sum("x-http:" in line for line in made) != options.deployments:
                sys.exit(f"convert of {form} failed, or lacks routes")
            table.row(f"{options.deployments} Deployments as {form}", round(seconds, 2), "s",  # type: ignore[no-untyped-call]
                      cpu_s=round(usage.ru_utime + usage.ru_stime, 2), peak_mb=usage.ru_maxrss // 1024,
                      input_mb=round(os.path.getsize(file.name) / 1e6, 1))


if __name__ == "__main__":
    main()
