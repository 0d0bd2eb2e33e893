"""The judges of tests/e2e/year. Clients and the database tell them what is true, and they hold the product to it."""

import collections
import pathlib
import time

from cluster import CommandFailed
from year_releases import COPY_S, HOSTS, REPLICAS, TICK_S, VOLUME
from year_visitors import FAILURES
from year_world import PATIENCE_S

NEWS_S = 10  # until every box knows what one box knows


class Judges:
    def __init__(self, world, record, client, visitors, database):
        self.world, self.record, self.client, self.visitors, self.database = world, record, client, visitors, database
        self.told = set()
        self.next_tick = None  # the first scheduled time that is not judged yet, in periods since 1970

    def _once(self, judge, text):
        """For what stays in the database, and would be found again after each step."""
        if text not in self.told:
            self.told.add(text)
            self.record.disagree(judge, text)

    # ---------------------------------------------------------------------------------- objections: a text, or nothing

    def doors_differ(self, release):
        for box in self.world.boxes:
            for host, path, wanted in [*((host, "/", release.answer()) for host in HOSTS), (HOSTS[0], "/page", release.page)]:
                try:
                    got = self.client.ask(box, host, path)
                except FAILURES as error:
                    got = str(error)
                if got != wanted:
                    return f"{host}{path} at {box.name} answers {got}, not {wanted}"
        return None

    def replicas_differ(self, release, others_may_run=False):
        try:
            running = [(version, login) for version, login, _ in self.database.connected("web")]
        except OSError as error:
            return str(error)
        right = running.count((release.version, release.login))
        if right == REPLICAS and (others_may_run or len(running) == REPLICAS):
            return None
        return f"the database sees {running}, not {REPLICAS} of {release.version} as {release.login}"

    def status_differs(self, box, code, naming):
        with self.world.command(box, "status", "--check") as status:
            words = status.communicate()[0]
        troubles = [line for line in words.splitlines() if line.startswith(("down", "partly", "short", "pending"))]
        if naming and not any(naming in line for line in troubles):
            return f"{box.name} names no trouble of {naming}:\n{words}"
        return None if status.returncode == code else f"{box.name} ends with {status.returncode}, not {code}:\n{words}"

    # ------------------------------------------------------------------------------------------------------- verdicts

    def serves(self, release, others_may_run=False):
        """Every door answers with this release at once, and all its replicas run."""
        objection = self.doors_differ(release)
        self.record.expect("version", not objection, objection)
        self.record.expect_soon("replicas", lambda: self.replicas_differ(release, others_may_run), 3 * NEWS_S)

    def comes_to_serve(self, release, others_may_run=False):
        return self.record.expect_soon(
            "recovery", lambda: self.replicas_differ(release, others_may_run) or self.doors_differ(release), PATIENCE_S)

    def status_is(self, code, seconds=NEWS_S, naming=""):
        boxes = self.world.cluster.up_nodes()
        self.record.expect_soon(
            "status", lambda: next(filter(None, (self.status_differs(box, code, naming) for box in boxes)), None),
            seconds)

    def migrated(self, release):
        """A rollback past a failed migration does not run the earlier one again: that is still the last that succeeded."""
        last = [row["version"] for row in self.database.migrations() if row["succeeded"]][-1:]
        self.record.expect("migration", last == [release.version],
                           f"{release.version} is called healthy, and the last migration that succeeded is {last}")

    def records(self):
        """What must hold after every step."""
        acknowledged = set(self.visitors.acknowledged.copy())
        for note in sorted(acknowledged - self.database.notes()):
            self._once("rows", f"note {note} was acknowledged and is not in the database")
        migrations = self.database.migrations()
        for earlier, later in zip(migrations, migrations[1:]):
            if later["began"] < earlier["seen"]:
                self._once("migration", f"that of {later['version']} began while that of {earlier['version']} ran")
        for version in sorted(self.database.started_unmigrated()):
            self._once("migration", f"web {version} started before its migration had succeeded")
        self._schedule()

    def _schedule(self):
        over = int(time.time() // TICK_S)
        runs = collections.Counter(int(at // TICK_S) for at in self.database.ticks())
        for period in range(self.next_tick or over, over):
            due = period * TICK_S
            # A run whose box or database dies starts again, and may take the place of the next one.
            if runs[period] != 1 and not self.record.is_excused("schedule", due - TICK_S, due + TICK_S):
                self.record.disagree("schedule", f"{time.strftime('%H:%M:%S', time.gmtime(due))} had {runs[period]} runs")
        self.next_tick = over

    def newest_copy(self):
        """(name, when it was begun) as the product lists it; ("", 0) while it lists none."""
        try:
            copies = self.world.cluster.cli("backup", "ls", VOLUME, parse=True)
        except CommandFailed as error:
            self.record.note(str(error))
            copies = []
        if not copies:
            return "", 0
        newest = max(copies, key=lambda copy: copy["at_ms"])
        return newest["name"], newest["at_ms"] / 1000

    def copy_after(self, moment):
        """Waits for a copy that was stored after `moment`. Returns its name, or nothing."""
        made = self.record.expect_soon("copies", lambda: self.newest_copy()[1] <= moment and "no new copy is listed", PATIENCE_S)
        return self.newest_copy()[0] if made else None

    def copy_is_whole(self):
        """A recent copy goes into a second database. It has the notes that were acknowledged one period before it was stored."""
        if not self.copy_after(time.time() - 3 * COPY_S):
            return
        name, stored = self.newest_copy()
        file = pathlib.Path(self.world.cluster.directory, "copy.sql")
        try:
            self.world.cluster.cli("data", "get", name, str(file))
            self.database.run(file.read_text(), "restored")
        except (OSError, CommandFailed) as error:
            self.record.disagree("copies", f"{name} cannot be restored: {error}")
            return
        finally:
            file.unlink(missing_ok=True)
        missing = {note for note, at in self.visitors.acknowledged.copy().items() if at < stored - COPY_S}
        missing -= self.database.notes("restored")
        self.record.expect("copies", not missing, f"{name} lacks {len(missing)} notes")
