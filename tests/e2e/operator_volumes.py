"""The operator's steps on volumes and their backups. A volume is named as the cluster names it."""

import calendar
import json
import os
import re
import tarfile
import time

from operator_boxes import wait
from operator_ledger import Violation, as_of, difference, is_seed, read_place
from operator_projects import copies_of
from operator_stack import SKIPPED, StackSteps

FIRST_BACKUP_S = 25  # it is made about 10 s after the start
BLOCK = 512


def time_of(backup):
    """When it began, by its name; 0 for any other name."""
    date = re.search(r"(\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d)Z\.[a-z.]+$", backup)
    return calendar.timegm(time.strptime(date[1], "%Y-%m-%dT%H-%M-%S")) if date else 0


def sure_time(backups):
    """Of (name, size): a time before which the backup that the cluster chooses has all. It passes over far smaller ones."""
    times = [time_of(name) for name, _ in backups] or [0]
    sizes = [size for _, size in backups] or [0]
    return max(times) if min(sizes) * 4 > max(sizes) else min(times)


class VolumeSteps(StackSteps):
    def __init__(self, *parts):
        super().__init__(*parts)
        self.archives = {}  # volume -> (file, content by place)

    def holder(self, volume):
        """The box that `volume ls` names, or None."""
        names = [row["node"] for row in self.box().get("/v1/volumes") or [] if row["volume"] == volume]
        return next((box for box in self.site.made if box.name in names and not box.is_clone), None)

    def is_at_hand(self, volume):
        box = self.holder(volume)
        return box is not None and box.up and box is self.ledger.homes.get(volume) and volume not in self.ledger.may_return

    def users(self, volume):
        return [writer for writer in self.writers.live() if any(place.volume == volume for _, place in writer.mounts)]

    def await_users(self, count, volume):
        wait(lambda: len(self.users(volume)) >= count, 5)

    def backups(self, volume):
        done = self.command("backup", "ls", volume, "--json")
        return [(row["name"], row["size"]) for row in json.loads(done.stdout)] if done.returncode == 0 else []

    def forget(self, volume, cause):
        outside = [(path, size) for path, size in self.site.files_outside() if f"/{volume}/" in path and time_of(path)]
        with self.ledger.lock:
            self.ledger.forget(volume, sure_time(outside), cause)

    def do_remove(self, volume):
        box, users = self.holder(volume), self.users(volume)
        if box is None or not (box.up or box.removed) or volume in self.ledger.may_return:
            return SKIPPED
        with self.ledger.lock:
            self.ledger.held.add(volume)
        if self.confirmed("volume", "rm", volume).returncode == 0:
            if not wait(lambda: not any(writer.alive for writer in users), 1):
                raise Violation("volume-removed-in-use", f"{volume} under {users}")
            self.forget(volume, "volume rm")
        with self.ledger.lock:
            self.ledger.held.discard(volume)

    def do_move(self, volume, steps="1"):
        """To the box that is so many slots further."""
        if not self.is_at_hand(volume) or self.ledger.may_return:
            return SKIPPED
        old, users = self.holder(volume), len(self.users(volume))
        new = self.site.slots[(old.slot + int(steps) - 1) % 3 + 1]
        if self.confirmed("volume", "move", volume, new.name).returncode != 0:
            return None
        if not wait(lambda: self.holder(volume) is new):
            raise Violation("exit-0-and-not-moved", volume)
        moved = [name for name, box in list(self.ledger.homes.items()) if box is old and self.holder(name) is new]
        with self.ledger.lock:
            for name in {volume, *moved}:  # with those that its services have too
                self.ledger.homes[name] = new
            for place in self.ledger.places.values():
                place.cause = "move" if self.ledger.homes.get(place.volume) is new else place.cause
        self.await_users(users, volume)

    def contents(self, volume, moment):
        with self.ledger.lock:
            return {place: [as_of(content, moment) for content in place.choices or [place.content]]
                    for place in self.ledger.of_volume(volume)}

    def do_export(self, volume):
        if not self.is_at_hand(volume):
            return SKIPPED
        file, began, users = self.site.folder / f"export-{next(self.turns)}.tar", time.time(), len(self.users(volume))
        if self.confirmed("volume", "export", volume, "-o", file).returncode == 0:
            self.archives[volume] = (file, self.contents(volume, began))
        self.await_users(users, volume)

    def replace(self, volume, words, then):
        """Runs a command that replaces the volume's content, and after exit code 0 `then` under the ledger's lock."""
        users = len(self.users(volume))
        with self.ledger.lock:
            self.ledger.held.add(volume)
        done = self.confirmed(*words)
        with self.ledger.lock:
            if done.returncode == 0:
                then()
            self.ledger.held.discard(volume)
        self.await_users(users, volume)

    def do_import(self, volume, how="whole"):
        """Its last export. `cut`: only the blocks before the middle entry."""
        if volume not in self.archives or not self.is_at_hand(volume):
            return SKIPPED
        file, contents = self.archives[volume]
        if how == "cut":
            with tarfile.open(file) as tar:
                entries = tar.getmembers()
            whole, file = file.read_bytes(), file.with_suffix(".cut.tar")
            file.write_bytes(whole[:max(entries[len(entries) // 2].offset, BLOCK) if entries else BLOCK // 2])

        def imported():
            if how == "cut":
                raise Violation("cut-archive-accepted", f"{volume} is replaced by a part of {len(entries)} entries")
            for place in self.ledger.of_volume(volume):
                # The next replica brings the project's folder into the volume again, with or without the archive's uploads.
                place.replace([{key: item for key, item in content.items() if not is_seed(key)}
                               for content in contents.get(place, [{}])], "import")
        self.replace(volume, ["volume", "import", volume, file, "--replace"], imported)

    def do_copy(self, volume):
        """`volume cp` of all its files to the operator's machine."""
        root = self.ledger.places.get((("volume", volume), "."))
        if root is None or not self.is_at_hand(volume):
            return SKIPPED
        folder, began, users = self.site.folder / f"copy-{next(self.turns)}", time.time(), len(self.users(volume))
        os.mkdir(folder)
        if self.confirmed("volume", "cp", "-a", f"{volume}:.", folder).returncode == 0:
            wrong = [difference(content, read_place(folder), began) for content in self.contents(volume, began)[root]]
            if all(wrong):
                raise Violation(f"{wrong[0][0]} after cp", f"{volume}: {wrong[0][1][:4]}")
        self.await_users(users, volume)

    def do_backup(self, volume):
        """`backup now`; with programs that lack it, a wait for the first backup."""
        if not copies_of(volume) or not self.is_at_hand(volume) or not self.users(volume):
            return SKIPPED
        began, users = int(time.time()), len(self.users(volume))
        if not re.search(r"^ +now ", self.command("backup", "--help").stdout, re.M):
            wait(lambda: self.backups(volume), FIRST_BACKUP_S)
        elif self.confirmed("backup", "now", volume, seconds=FIRST_BACKUP_S).returncode == 0:
            if not self.troubled and not wait(lambda: any(time_of(name) >= began - 5 for name, _ in self.backups(volume)), 10):
                raise Violation("exit-0-and-no-backup", volume)
        self.await_users(users, volume)

    def do_restore(self, volume):
        backups = self.backups(volume) if copies_of(volume) and self.is_at_hand(volume) and self.users(volume) else []
        if not backups:
            return SKIPPED
        self.replace(volume, ["backup", "restore", volume], lambda: self.ledger.restore(volume, sure_time(backups), "restore"))
