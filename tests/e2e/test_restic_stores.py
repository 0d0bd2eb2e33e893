"""Restic repositories that stall, fill up, lose data or refuse to delete. Plain restic judges what they hold."""

import contextlib
import json
import os
import pathlib
import ssl
import subprocess
import sys
import typing
import unittest

import needs
from rest_store import RestStore
from restic_case import STACK, ResticCase, tree
from support import long_only

NOW = ("backup", "now", "keep_data", "--yes")
CHURN = """
import itertools, os, sys
os.chdir(sys.argv[1])
for number in itertools.count():
    open(f"temporary-{number}", "w").close()
    if number >= 2000:
        os.remove(f"temporary-{number - 2000}")
"""


class StoreCase(ResticCase):
    def files(self, kind: str) -> set[pathlib.Path]:
        return {path for path in (self.top / "repository" / kind).rglob("*") if path.is_file()}

    def conditions(self, kind: str) -> list[typing.Any]:
        status = json.loads(self.command("status", "--json").stdout)
        return [condition for condition in status["conditions"] if condition["type"] == kind]

    def serve(self, tls: ssl.SSLContext | None = None) -> RestStore:
        store = RestStore(self.FIRST + "00", self.top / "repository", tls)
        self.addCleanup(store.close)
        self.repository = store.repository
        return store

    def back_up_a_hundred_files(self) -> pathlib.Path:
        """Returns the pack that holds the file `lost`, and no other."""
        for number in range(99):
            (self.volume() / f"file-{number}").write_bytes(os.urandom(10_000))
        self.back_up()
        before = self.files("data")
        (self.volume() / "lost").write_bytes(os.urandom(100_000))
        self.back_up()
        return max(self.files("data") - before, key=lambda path: path.stat().st_size)

    def restore_the_intact_files(self) -> None:
        wanted = tree(self.volume())
        self.fails("--accept-errors", "backup", "restore", "keep_data", "--yes")
        self.assertEqual(tree(self.volume()), wanted)
        done = self.command("backup", "restore", "keep_data", "--yes", "--accept-errors")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('"lost"', done.stderr)
        del wanted["lost"]
        self.assertEqual(tree(self.volume()), wanted)


class Stores(StoreCase):
    FIRST = "127.62.34.1"

    def test_a_restore_gets_the_intact_files_of_a_corrupt_repository(self) -> None:
        self.start()
        self.begin("stop: false")
        pack = self.back_up_a_hundred_files()
        pack.chmod(0o600)
        pack.write_bytes(b"rot" + pack.read_bytes()[3:])
        self.restore_the_intact_files()

    def test_manual_backups_stay_until_they_are_deleted_at_every_destination(self) -> None:
        self.start()
        in_folder = STACK.replace('"restic:{repository}", keys: store', '"{repository}"')
        self.succeeds("deploy", "-f", self.compose("keep: {daily: 7}", in_folder))
        self.assertIn("copy.made", self.first_outcome())
        first, second = self.back_up(), self.back_up()
        self.assertEqual(self.listed().count(first), 2)
        self.fails("not among", "backup", "rm", "keep_data", first, "../../keys", "--yes")
        self.fails("takes no NAME", "backup", "rm", "keep_data", first, "--unused", "--yes")
        self.fails("only a restic repository", "backup", "rm", "keep_data", "--unused")
        self.succeeds("backup", "rm", "keep_data", first, "--yes")
        self.assertEqual([path for path in self.files("keep_data") if first in path.name], [])
        self.assertEqual((self.listed().count(first), self.listed().count(second)), (0, 2))
        self.fails("not among", "backup", "rm", "keep_data", first, "--yes")


@long_only
class Stalls(StoreCase):
    FIRST = "127.62.36.1"

    def test_a_stalled_upload_fails_and_delays_no_other_destination(self) -> None:
        self.start()
        other = STACK.replace("name: keep", "name: other").replace("db:", "web:")
        self.succeeds("deploy", "-f", self.compose("", other.replace('to: "restic:{repository}", keys: store,', "")))
        self.until(lambda: self.told("copy.made"), "the other volume has a backup")
        store = self.serve()
        store.flows.clear()
        self.send("stop: false")
        self.until(store.stalled.is_set, "the upload stalls")
        self.succeeds("backup", "now", "other_data", "--yes")
        self.assertEqual(self.told("copy.failed"), [])
        failures = self.cluster.wait(lambda: self.told("copy.failed"), 300, "the backup fails")  # type: ignore[no-untyped-call]
        self.assertIn("no progress", failures[0])
        store.flows.set()
        self.back_up()
        self.assertEqual(tree(self.by_hand() / "keep_data"), tree(self.volume()))


@long_only
class StoreFaults(StoreCase):
    FIRST = "127.62.35.1"

    def test_a_lost_pack_is_reported_until_the_repository_is_repaired(self) -> None:
        self.start()
        self.begin("stop: false, keep: 3")
        self.back_up_a_hundred_files().unlink()
        self.back_up()  # the first backup expires, and the prune fails
        self.assertIn("is damaged", json.dumps(self.until(lambda: self.conditions("repository-fails"), "the loss is reported")))
        damaged = self.listed()[1:]
        self.restore_the_intact_files()
        self.succeeds("backup", "rm", "keep_data", *damaged, "--yes")
        self.back_up()
        self.until(lambda: not self.conditions("repository-fails"), "the condition ends")
        self.restic("check", "--no-lock", "--read-data")

    def test_a_corrupt_snapshot_blocks_only_a_new_volume_and_the_check_reports_it(self) -> None:
        self.restic("init")
        corrupt = self.top / "repository" / "snapshots" / ("ab" * 32)
        corrupt.write_bytes(os.urandom(300))
        self.start()
        self.send()
        self.assertIn("abababab", self.until(lambda: self.told("volume.waits"), "the volume waits")[0])
        corrupt.unlink()
        self.script("on-check", f'#!/bin/sh\nhead -c 300 /dev/urandom >{corrupt}\nexec "$@"')
        self.until(lambda: self.conditions("repository-fails"), "the first check finds the damage")
        (self.top / "on-check").unlink()
        self.assertEqual(self.back_up(), self.listed()[-1])
        corrupt.unlink()
        self.back_up()
        self.until(lambda: not self.conditions("repository-fails"), "the repeated check passes")

    @needs.mounts
    def test_backup_rm_frees_a_disk_without_a_free_byte(self) -> None:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=12m", "none", self.repository], check=True)
        self.addCleanup(subprocess.check_call, ["umount", "-l", self.repository])
        self.start()
        self.begin("stop: false")
        (self.volume() / "large").write_bytes(os.urandom(7_000_000))
        self.back_up()
        (self.volume() / "large").write_bytes(os.urandom(7_000_000))
        self.fails("is full.*backup rm", *NOW)
        for _ in range(2):
            with contextlib.suppress(OSError):
                pathlib.Path(self.repository, "filler").write_bytes(bytes(12 << 20))
            self.assertEqual(os.statvfs(self.repository).f_bavail, 0)
            self.succeeds("backup", "rm", "keep_data", self.listed()[-1], "--yes")
            os.remove(f"{self.repository}/filler")
            (self.volume() / "large").write_bytes(os.urandom(7_000_000))
            self.back_up()
        self.restic("check", "--no-lock", "--read-data")

    def test_temporary_files_holes_a_corrupt_cache_and_a_killed_restic(self) -> None:
        self.start()
        self.begin("stop: false")
        with open(self.volume() / "sparse", "wb") as file:
            file.truncate(50 << 20)
        (self.volume() / "tmp").mkdir()
        with subprocess.Popen([sys.executable, "-c", CHURN, self.volume() / "tmp"]) as app:
            try:
                self.back_up()
            finally:
                app.kill()
        for path in pathlib.Path(self.home().data).glob("restic/*/*/??/*"):
            path.chmod(0o600)
            path.write_bytes(os.urandom(path.stat().st_size))
        self.back_up()
        wanted, changed = tree(self.volume()), (self.volume() / "sparse").stat().st_mtime_ns
        self.succeeds("backup", "restore", "keep_data", "--yes")
        restored = (self.volume() / "sparse").stat()
        self.assertEqual((tree(self.volume()), restored.st_mtime_ns), (wanted, changed))
        self.assertLess(restored.st_blocks, 100)
        locks = f"{self.repository}/locks"
        self.script("on-backup", f'#!/bin/sh\n(until ls {locks} | grep -qx "[0-9a-f]*"; do :; done; kill -9 $$) &\nexec "$@"')
        self.fails("killed", *NOW)
        self.assertEqual(os.listdir(locks), [])

    def test_an_append_only_store_with_its_own_authority(self) -> None:
        key, certificate = f"{self.folder}/key.pem", f"{self.folder}/certificate.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=store", "-keyout", key,
                        "-out", certificate, "-addext", f"subjectAltName=IP:{self.FIRST}00"], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        store = self.serve(tls)
        self.variables["RESTIC_CACERT"] = certificate
        self.start()
        self.begin("stop: false")
        [name] = self.listed()
        store.append_only = True
        self.fails("403", "backup", "rm", "keep_data", name, "--yes")
        self.assertEqual(self.listed(), [name])
        (self.volume() / "rows").write_bytes(self.rows)
        self.assertEqual([name, self.back_up()], self.listed())
        self.assertEqual(tree(self.by_hand("--cacert", certificate) / "keep_data"), tree(self.volume()))


if __name__ == "__main__":
    unittest.main()
