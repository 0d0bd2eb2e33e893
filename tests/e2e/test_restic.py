"""Backups in a restic repository. Plain restic judges what they hold."""

import contextlib
import os
import shutil
import sqlite3
import subprocess
import sys
import unittest

import needs
import weed
from restic_case import RESTIC, STACK, ResticCase, tree
from support import long_only

NOW = ("backup", "now", "keep_data", "--yes")
# Around the first pass. The second write goes to a dirty page, so it changes no time of the file.
MAPPED_WRITES = """#!{python}
import mmap, os, subprocess, sys
os.remove(sys.argv[0])
with open("keep_data/mapped", "r+b") as file, mmap.mmap(file.fileno(), 0) as pages:
    pages[:5] = b"early"
    code = subprocess.call(sys.argv[1:])
    pages[:5] = b"later"
sys.exit(code)
"""


class FilesCase(ResticCase):
    def fill(self) -> None:
        volume = self.volume()
        (volume / "uploads").mkdir()
        (volume / "uploads" / "photo [1]*\n.jpg").write_bytes(os.urandom(300_000))
        (volume / "mapped").write_bytes(b"." * 100)
        (volume / "link").symlink_to("uploads")
        os.link(volume / "mapped", volume / "second name")
        volume.chmod(0o1775)

    def back_up_under_writes(self) -> str:
        self.script("on-backup", MAPPED_WRITES.format(python=sys.executable))
        name = self.back_up()
        self.assertEqual((self.volume() / "mapped").read_bytes()[:5], b"later")
        return name

    def lose_box_and_cluster(self, more: str, name: str, content: bytes) -> None:
        home = self.home()
        home.kill_box()
        self.cluster.wait_members(2)
        self.succeeds("nodes", "rm", home.name, "--yes")
        for new_cluster in (False, True):
            if new_cluster:
                self.cluster.close()
                self.start()
                self.send(more)
            self.until(lambda: any("as it was in" in line for line in self.told("volume.back")), "the volume is restored")
            self.serving()
            self.assertEqual((self.volume() / name).read_bytes(), content)


class Files(FilesCase):
    FIRST = "127.62.31.1"

    def test_files_go_there_and_back(self) -> None:
        self.start()
        self.begin("keep: 2")
        self.fill()
        self.back_up_under_writes()
        wanted = tree(self.volume())
        self.assertEqual(tree(self.by_hand() / "keep_data"), wanted)
        self.assertEqual(["complete" in each["tags"] for each in self.snapshots()], [True, True])
        self.assertEqual(self.inside(), {})
        shutil.rmtree(self.volume() / "uploads")
        (self.volume() / "surplus").touch()
        self.succeeds("backup", "restore", "keep_data", "--yes")
        self.assertEqual(tree(self.volume()), wanted)

    @long_only
    def test_in_a_store_through_the_loss_of_a_box_and_of_the_cluster(self) -> None:
        if weed.missing():
            self.skipTest(weed.missing())
        store = weed.Store("127.62.31.200")
        self.addCleanup(store.close)
        self.repository = f"s3:{store.url}/backups/shop"
        self.variables.update(AWS_ACCESS_KEY_ID=weed.KEYS["accessKey"], AWS_SECRET_ACCESS_KEY=weed.KEYS["secretKey"])
        self.start(3, host_paths=False)
        self.until(lambda: store.make_bucket("backups") or store.ask("backups"), "there is a bucket")
        self.until(lambda: store.returns_bytes("backups/probe"), "the store has started")
        self.begin()
        self.fill()
        self.back_up_under_writes()
        wanted = tree(self.volume())
        self.assertEqual(tree(self.by_hand() / "keep_data"), wanted)
        self.succeeds("backup", "test", "keep_data")
        (self.volume() / "surplus").touch()
        other = next(node for node in self.cluster.nodes if node is not self.home())
        other.cli("backup", "restore", "keep_data", "--yes")
        self.assertEqual(tree(self.volume()), wanted)
        self.lose_box_and_cluster("", "mapped", (self.volume() / "mapped").read_bytes())
        self.assertEqual(tree(self.volume()), wanted)
        store.stop()
        self.fails("not listed", "backup", "ls")

    @long_only
    def test_dumps(self) -> None:
        self.script("service", f"cd {self.folder}/seen; test -e rows || echo new >rows; exec sleep 10000")
        dump = f'by: "cat {self.folder}/seen/rows && test ! -e {self.folder}/broken", back: "cat >{self.folder}/seen/rows"'
        self.start(3)
        self.begin(dump)
        (self.volume() / "rows").write_bytes(self.rows)
        self.back_up()
        self.assertEqual((self.by_hand() / "keep_data.dump").read_bytes(), self.rows)
        self.assertEqual(self.inside(), {})
        self.succeeds("backup", "test", "keep_data")
        (self.volume() / "rows").write_bytes(self.rows[::-1])
        good = self.listed()
        hook = self.script("on-backup", '#!/bin/sh\nhead -c 1500 | "$@"')
        self.fails("1500 of 2000 bytes", *NOW)
        broken = hook.rename(self.top / "broken")
        self.fails("code 1", *NOW)
        self.assertEqual(self.listed(), good)
        broken.unlink()
        self.succeeds("backup", "restore", "keep_data", f"backups/keep_data/{good[-1]}", "--yes")
        self.assertEqual((self.volume() / "rows").read_bytes(), self.rows)
        self.lose_box_and_cluster(dump, "rows", self.rows)

    @long_only
    def test_without_a_stop(self) -> None:
        self.start()
        database = STACK.replace("{folder}/seen", "/var/lib/postgresql/data")
        self.fails("PostgreSQL", "deploy", "-f", self.compose("stop: false", database))
        self.begin("stop: false")
        replica = self.serving()["pid"]
        self.fill()
        self.back_up_under_writes()
        self.succeeds("backup", "now", "keep_data")
        self.assertEqual(tree(self.by_hand() / "keep_data"), tree(self.volume()))
        with contextlib.closing(sqlite3.connect(self.volume() / "uploads" / "index")) as index:
            index.execute("create table photos (name)")
        self.fails("SQLite database at ./uploads/index", *NOW)
        self.fails("not among", "backup", "restore", "keep_data", "2020-01-01T00-00-00Z.files", "--yes")
        self.assertEqual(self.serving()["pid"], replica)

    @long_only
    def test_backups_in_the_cluster_expire_after_a_change_to_restic(self) -> None:
        self.script("service", f"seq 1000 >{self.folder}/seen/rows; exec sleep 10000")
        self.start()
        self.succeeds("deploy", "-f", self.compose("", STACK.replace('to: "restic:{repository}", keys: store,', "keep: 1")))
        self.assertIn("copy.made", self.first_outcome())
        self.send("keep: 1")
        self.until(lambda: len(self.told("copy.made")) > 1, "the repository gets a backup")
        self.assertEqual((self.inside(), len(self.listed())), ({}, 1))

    @long_only
    def test_an_old_archive_wins_neither_after_a_change_to_restic_nor_after_the_change_back(self) -> None:
        in_cluster = STACK.replace('to: "restic:{repository}", keys: store,', "keep: 7")
        self.start()
        self.succeeds("deploy", "-f", self.compose("", in_cluster))
        self.assertIn("copy.made", self.first_outcome())
        for stack, content in ((STACK, "1"), (in_cluster, "2")):
            made = len(self.told("copy.made"))
            (self.volume() / "rows").write_text(content)
            self.succeeds("deploy", "-f", self.compose("", stack), "--yes")
            self.until(lambda: len(self.told("copy.made")) > made, "the new destination gets a backup")
            self.assertIn(max(self.listed()), self.succeeds("backup", "test", "keep_data"))
        (self.volume() / "rows").unlink()
        self.succeeds("backup", "restore", "keep_data", "--yes")
        self.assertEqual((self.volume() / "rows").read_text(), "2")

    @long_only
    def test_the_last_file_backup_outlasts_two_dumps_that_cannot_be_restored(self) -> None:
        self.start()
        self.begin("keep: 1")
        files = self.back_up()
        for rows in (1000, 1001):
            more = f'keep: 1, by: "seq {rows}", back: "false"'
            self.succeeds("deploy", "-f", self.compose(more, STACK.replace("test: never,", "")), "--yes")
            self.back_up()
            self.assertIn(files, self.listed())


@long_only
class Faults(FilesCase):
    FIRST = "127.62.32.1"

    @needs.other_users
    def test_neither_an_incomplete_snapshot_nor_a_first_pass_counts(self) -> None:
        self.start()
        self.begin("keep: 1")
        good = self.listed()
        self.fill()
        (self.volume() / "closed").touch(0)
        self.script("on-backup", '#!/bin/sh\nexec setpriv --bounding-set=-dac_override,-dac_read_search --inh-caps=-all "$@"')
        self.fails("status 3.*closed", *NOW)
        self.assertEqual((self.listed(), len(self.snapshots())), (good, 1))
        self.serving()

        box = self.home()
        kills_agent = MAPPED_WRITES.replace("sys.exit(code)", f"os.kill({box.process.pid}, 9)")
        self.script("on-backup", kills_agent.format(python=sys.executable))
        self.assertNotEqual(self.command(*NOW).returncode, 0)
        self.assertEqual(len(self.snapshots()), 2)
        box.process.wait()
        box.start()
        self.serving()
        self.assertEqual(self.listed(), good)
        name = self.back_up()
        self.assertEqual((self.listed(), len(self.snapshots())), ([name], 1))
        wanted = tree(self.volume())
        self.assertEqual(tree(self.by_hand() / "keep_data"), wanted)
        self.script("on-restore", '#!/bin/sh\n"$@" --exclude uploads; exit 1')
        self.fails("status 1", "backup", "restore", "keep_data", "--yes")
        self.assertEqual(tree(self.volume()), wanted)
        self.serving()

    def test_a_new_volume_waits_while_the_repository_cannot_be_read(self) -> None:
        self.restic("init")
        for why, below, host_paths, variables in (("wrong password", "", True, {"RESTIC_PASSWORD": "mistyped"}),
                                                  ("not a directory on this box", "/unmounted", True, {}),
                                                  ("allow-host-paths", "", False, {}),
                                                  ("line 2 .* not allowed", "", True, {"RESTIC_PASSWORD_COMMAND": "true"})):
            self.repository = f"{self.folder}/repository{below}"
            self.start(host_paths=host_paths)
            self.send(**variables)
            self.assertRegex(self.until(lambda: self.told("volume.waits"), "the volume waits")[0], why)
            self.fails(why, "backup", "ls")
            self.assertEqual(self.cluster.healthy("db"), [])
            self.cluster.close()

    def test_locks_and_snapshots_of_others(self) -> None:
        self.restic("init")
        self.restic("backup", "--tag", "homeostat,volume=keep_data", f"{self.folder}/rows")
        [foreign] = self.snapshots()
        self.start()
        self.begin("keep: 1")
        with subprocess.Popen([RESTIC, "backup", "--stdin", "--quiet"], env=self.environment(), stdin=subprocess.PIPE) as other:
            self.until(lambda: os.listdir(f"{self.repository}/locks"), "another process has a lock")
            (self.volume() / "large").write_bytes(os.urandom(3_000_000))
            self.assertEqual(self.back_up(), self.listed()[-1])
            self.assertEqual(tree(self.by_hand() / "keep_data"), tree(self.volume()))
            other.kill()
        (self.volume() / "large").write_bytes(os.urandom(1_000_000))
        self.assertEqual([self.back_up()], self.listed())
        self.assertEqual(self.snapshots()[:-1], [foreign])
        self.assertLess(sum(path.stat().st_size for path in self.top.glob("repository/data/*/*")), 2_000_000)
        self.restic("check")
        os.rename(self.repository, self.top / "unmounted")
        os.mkdir(self.repository)
        self.fails("mount its disk", *NOW)
        self.assertEqual(os.listdir(self.repository), [])

    def test_two_boxes_create_one_repository(self) -> None:
        self.start(2)
        for number, box in enumerate(self.cluster.nodes):
            self.succeeds("volume", "create", f"keep{number}_data", "--box", box.name)
        for number in range(2):
            stack = STACK.replace("name: keep", f"name: keep{number}").replace("db:", f"db{number}:")
            self.succeeds("deploy", "-f", self.compose("stop: false", stack), "--no-wait")
        self.until(lambda: len(self.told("copy.made")) == 2, "both volumes have a backup")
        self.assertEqual(len({each["hostname"] for each in self.snapshots()}), 2)
        self.assertEqual((len(os.listdir(f"{self.repository}/keys")), self.told("copy.failed")), (1, []))


if __name__ == "__main__":
    unittest.main()
