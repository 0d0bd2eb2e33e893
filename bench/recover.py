#!/usr/bin/env python3
"""A site with 1 GB of uploads loses its box: the time from `recover` until it serves, beside `restic restore` by hand.

    bench/recover.py                  # 1 GB in 20,000 files; needs three times that on the disk of /tmp

Needs root, restic and haproxy. See bench/README.md.
"""

import argparse
import contextlib
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import typing
from collections.abc import Iterator

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "e2e"))
from cluster import Cluster  # noqa: E402
from fleet import Table  # noqa: E402
from restic import BOX, FILE_BYTES, PATIENCE, Uploads, answers  # noqa: E402


@contextlib.contextmanager
def new_box(binary: str | None) -> Iterator[typing.Any]:
    with typing.cast(typing.Any, Cluster)(1, first=BOX, binary=binary, extra=("--allow-host-paths",)) as cluster:
        yield cluster.start()


def back_up_site(folder: pathlib.Path, binary: str | None, megabytes: int, table: typing.Any) -> float:
    """Returns the seconds that the site needs to start with an empty volume."""
    with new_box(binary) as cluster:
        uploads = Uploads(cluster, folder)
        uploads.deploy("false")
        for _ in range(megabytes * 1_000_000 // FILE_BYTES):
            uploads.add_file()
        uploads.back_up()
        cluster.cli("backup", "cluster", "--to", f"restic:{folder}/repository", "--keys", "store", timeout=PATIENCE)
        before = uploads.stored()
        compose = folder / "compose.yaml"
        compose.write_text(compose.read_text().replace("    x-http:", "    environment: {CHANGED: once}\n    x-http:"))
        cluster.deploy(str(compose))
        cluster.wait(lambda: cluster.nodes[0].get("/v1/cluster-backup")["state"] == "saved", PATIENCE, "the change is saved")
        added = sum(size for path, size in uploads.stored().items() if path not in before)
        table.row("stored after a deploy that changes one variable", round(added / 1e6, 3), "MB", "1")
        cluster.cli("stop", "web")
        began = time.monotonic()
        cluster.cli("start", "web", "--no-wait")
        cluster.wait(answers, PATIENCE, "the site serves")
        start_s = time.monotonic() - began
        cluster.wait(lambda: cluster.nodes[0].get("/v1/cluster-backup")["state"] == "saved", PATIENCE, "the start is saved")
        return start_s


def by_hand(folder: pathlib.Path) -> float:
    os.sync()
    began = time.monotonic()
    subprocess.run(["restic", "-r", folder / "repository", "--no-cache", "restore", "--quiet", "latest", "--tag",
                    "volume=large_data,complete", "--target", folder / "out"], check=True)
    seconds = time.monotonic() - began
    shutil.rmtree(folder / "out")
    return seconds


def by_recover(folder: pathlib.Path, binary: str | None) -> float:
    snapshots = set((folder / "repository/snapshots").iterdir())
    with new_box(binary) as cluster:
        os.sync()
        began = time.monotonic()
        words = [cluster.binary, "--data", cluster.nodes[0].data, "recover", f"restic:{folder}/repository", "--yes"]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as command:
            cluster.wait(answers, PATIENCE, "the site serves")
            seconds = time.monotonic() - began
        if command.returncode != 0:
            sys.exit("recover failed")
    for later in set((folder / "repository/snapshots").iterdir()) - snapshots:  # so that each round starts alike
        later.unlink()
    subprocess.run(["restic", "-r", folder / "repository", "--no-cache", "unlock", "--quiet", "--remove-all"], check=True)
    return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--binary", type=lambda path: str(pathlib.Path(path).resolve()), help="default: the release build")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    os.environ["RESTIC_PASSWORD"] = "bench"
    table = typing.cast(typing.Any, Table)(options.json)
    with tempfile.TemporaryDirectory(prefix="hs-recover-") as name:
        folder = pathlib.Path(name)
        start_s = back_up_site(folder, options.binary, options.megabytes, table)
        rounds = [(by_hand(folder), by_recover(folder, options.binary)) for _ in range(options.rounds)]
    hand_s, recover_s = (statistics.median(times) for times in zip(*rounds))
    table.row("restic restore by hand", round(hand_s, 1), "s")
    table.row("the app's start", round(start_s, 1), "s")
    table.row("from recover until the site serves", round(recover_s, 1), "s", f"{2 * hand_s + start_s:.1f}")


if __name__ == "__main__":
    main()
