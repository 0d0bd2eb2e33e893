"""Debian's PostgreSQL 15 with a finished database, in an image of a tenth of the usual size.

An emulated processor takes more than five minutes to pass on the whole image, and to run initdb.
"""
import os
import pathlib
import re
import stat
import tempfile

import disks
from image_index import push_index

BIN, DATA = "/usr/lib/postgresql/15/bin", "/var/lib/postgresql/data"
SETTINGS = ("unix_socket_directories=", "shared_buffers=16MB", "autovacuum=off")
CONFIG = {"User": "postgres", "Env": [f"PATH={BIN}", f"PGDATA={DATA}", "PGHOST=127.0.0.1"], "StopSignal": "SIGINT",
          "Cmd": ["postgres", *("--" + setting for setting in SETTINGS)], "Volumes": {DATA: {}}}


def make_layer(registry):
    registry.push("postgres")
    with tempfile.TemporaryDirectory() as folder:
        root = folder + "/whole/rootfs"
        disks.run("skopeo", "copy", "--src-tls-verify=false", f"docker://{registry.address}/postgres:15", f"oci:{folder}/oci:15")
        disks.run("umoci", "unpack", "--image", folder + "/oci:15", folder + "/whole")
        if not os.path.exists(root + "/dev/null"):
            os.mknod(root + "/dev/null", stat.S_IFCHR, os.makedev(1, 3))
        os.chmod(root + "/dev/null", 0o666)
        disks.run("env", "TZ=GMT",  # the one zone that needs no file
                  "chroot", "--userspec=postgres", root, BIN + "/initdb", "-D", DATA, "-A", "trust", "--no-sync")
        programs = [BIN + "/postgres", BIN + "/psql"]
        libraries = set(re.findall(r"(/\S+) \(0x", disks.run("chroot", root, "ldd", *programs)))
        disks.run("chroot", root, "tar", "-chf", "/small.tar", "--hard-dereference", "--exclude=*.so", "--exclude=bitcode",
                  *programs, *sorted(libraries), "/etc/passwd", "/etc/group", "/usr/lib/postgresql/15/lib",
                  "/usr/share/postgresql/15/timezonesets", DATA)
        return pathlib.Path(root + "/small.tar").read_bytes()


def push(registry):
    """As small-postgres:1. Its layer is made once for each version of this file."""
    with disks.making("small-postgres-" + disks.print_of(pathlib.Path(__file__).read_bytes())) as (folder, missing):
        layer = pathlib.Path(folder, "layer.tar")
        if missing:
            layer.write_bytes(make_layer(registry))
    push_index(registry.address, "small-postgres", {"amd64": (pathlib.Path("/bin/busybox").read_bytes(), CONFIG)},
               [layer.read_bytes()])
