"""The rules that tests/e2e/operator checks after each step. Each must hold within a bounded time, however slow the machine is."""

import collections
import json
import re
import time

from operator_boxes import wait
from operator_ledger import Violation, difference, read_place
from operator_projects import path_below, place_of, volumes_of
from operator_status import Asked, boxes_differ, services_differ

AGREEMENT_S = 60
# A restore may still be at work behind a replica that runs. Any other difference is final, and is read again only to be sure.
RESTORE_S, REREAD_S = 30, 1


def insist(problem, seconds):
    """Raises the Violation that `problem` still returns after `seconds`."""
    if not wait(lambda: not problem(), seconds) and (violation := problem()):
        raise violation


class Judge:
    def __init__(self, site, ledger, writers):
        self.site, self.ledger, self.writers = site, ledger, writers
        self.objects = {}  # name -> bytes, of those that must exist
        self.asked = Asked(site)
        self.was_down = None  # whether a service was down when `status --check` last ran

    def after_step(self):
        insist(self.replicas_differ, AGREEMENT_S)
        blocked = self.blocked(self.site.running()[0].get("/v1/replicas") or [])
        for writer in self.writers.live():
            for mount, place in writer.mounts if writer.service.name not in blocked else []:
                self.check_view(writer, mount, place)
        insist(self.migration_is_lost, AGREEMENT_S)
        insist(self.volumes_differ, AGREEMENT_S)
        insist(self.status_differs, AGREEMENT_S)

    def blocked(self, rows):
        """Services that are rightly not healthy: another service must load their volume's dump, and does not run."""
        running = {writer.service.name for writer in self.writers.live()}
        volumes = {volume for each in self.asked.services().values() if each.name not in running for volume in volumes_of(each)}
        return {row["service"] for row in rows for volume in volumes
                if row["error"].startswith(f"its volume {volume} waits until")}

    def check_view(self, writer, mount, place):
        """A backup may restart the replica of a place that is not settled. Its successor is then judged."""
        if not place.choices or not writer.service.lasts:
            return insist(lambda: self.view_differs(writer, mount, place), RESTORE_S if place.choices else REREAD_S)
        last = None

        def problem():
            nonlocal last
            for each in [each for each in self.writers.live() if (mount, place) in each.mounts][:1]:
                last = self.view_differs(each, mount, place) or (last if place.choices else None)
            return last
        return insist(problem, RESTORE_S)

    def migration_is_lost(self):
        """An app does not go on with data that has returned from before the last run of its migration."""
        services = self.asked.services()
        for app in [writer.service for writer in self.writers.live() if writer.service in services.values()]:
            migration = services.get(app.after)
            if migration not in self.writers.migrated_at_row:
                continue
            database = services.get(migration.needs)
            owners = [migration, database] if database and not database.after else [migration]
            for place in [self.ledger.places.get(place_of(each, mount, None)) for each in owners for mount in each.mounts]:
                if place and place.cause == "return" and not place.choices:
                    if place.newest_row < self.writers.migrated_at_row[migration] < place.returned_at_row:
                        return Violation("migration-not-repeated", f"{app.name} runs on {place.key} from before {migration}")
        return None

    def status_differs(self):
        box = self.site.running()[0]
        if (status := box.get("/v1/status")) is None:
            return Violation("no-answer", f"{box} has no status")
        if words := boxes_differ(status, self.site):
            return Violation("status-of-boxes-differs", words)
        blocked = self.blocked(box.get("/v1/replicas") or [])
        writers = [each for each in self.writers.live() if each.service.name not in blocked]
        if words := services_differ(status, self.asked, writers):
            return Violation("status-of-services-differs", words)
        if bool(status["down"]) != self.was_down:
            done = self.site.command(box, "status", "--check")
            if done.returncode != bool(status["down"]):
                return Violation("status-check-differs", f"exit code {done.returncode}; down: {status['down']}")
            self.was_down = bool(status["down"])
        return None

    def replicas_differ(self):
        """The replicas that the cluster calls healthy are those that write."""
        rows, up = self.site.running()[0].get("/v1/replicas"), {box.name for box in self.site.running()}
        if rows is None:
            return Violation("no-answer", f"{self.site.running()[0]} does not list the replicas")
        writers = self.writers.live()
        services = [*self.asked.services().values(), *(writer.service for writer in writers)]
        ending = {each.name for each in services if not each.lasts} | self.blocked(rows)
        lasting = [writer for writer in writers if writer.service.name not in ending]
        real = collections.Counter((writer.service.name, writer.box.name) for writer in lasting)
        told = collections.Counter((row["service"], row["node"]) for row in rows if row["node"] in up
                                   and row["service"] not in ending and (row["state"], row["health"]) == ("running", "healthy"))
        return Violation("replicas-differ", f"healthy: {dict(told)}; writing: {dict(real)}") if told != real else None

    def view_differs(self, writer, mount, outer):
        """A mount shows what the ledger has for its place, and for each place inside that."""
        with self.ledger.lock:
            places = [(place, way) for place in self.ledger.places.values()
                      if (way := path_below(outer.key, place.key)) is not None]
        for place, way in places:
            moment = time.time()
            try:
                found = read_place(f"{writer.proc}/root{mount.path}{way}", mount.is_file)
            except OSError as error:
                print(f"  {writer} at {mount.path}{way}: {error}")
                found = {}
            with self.ledger.lock:
                if not writer.alive or not writer.box.up:
                    return None
                if way and place.choices:
                    wrong = all(difference(choice, found, moment) for choice in place.choices) and place.judge(found, moment)
                else:
                    wrong = place.judge(found, moment)
            if wrong and self.still_runs(writer):
                kind, keys = wrong
                print(f"  {writer} at {mount.path}{way} shows {len(found)} items, such as {list(found)[:8]}")
                return Violation(kind + (f" after {place.cause}" if place.cause else ""),
                                 f"{writer} at {mount.path}{way}, which is {place.key}: {len(keys)}, such as {keys[:4]}")
        return None

    @staticmethod
    def still_runs(writer):
        try:
            return bool(read_place(f"{writer.proc}/root/srv/bin"))
        except OSError:
            return False

    def volumes_differ(self):
        """`volume ls` has each volume that holds rows, and names the box on which it is written."""
        listed = {row["volume"]: row["node"] for row in self.site.running()[0].get("/v1/volumes") or []}
        with self.ledger.lock:
            for volume, box in self.ledger.homes.items():
                if box.up and volume not in self.ledger.may_return and listed.get(volume) != box.name:
                    return Violation("volume-ls-differs", f"{volume} is on {box}, and is listed on {listed.get(volume)}")
        return None

    def check_objects(self):
        """A list is whole or fails. While all boxes run it succeeds, and each object has its bytes."""
        if not self.objects:
            return
        box, whole = self.site.running()[0], all(box.up or box.removed for box in self.site.slots.values())

        def problem():
            done = self.site.command(box, "data", "ls", "--json", lines=1)
            if done.returncode != 0:
                return Violation("objects-not-listed", done.text) if whole else None
            if lacking := set(self.objects) - {row["name"] for row in json.loads(done.stdout)}:
                raise Violation("objects-lost" if whole else "list-is-a-part", f"exit code 0 without {sorted(lacking)}")
            name = max(self.objects)
            got = self.site.command(box, "data", "get", name, "-", lines=1)
            if got.returncode == 0 and got.stdout != self.objects[name]:
                raise Violation("object-changed", name)
            if got.returncode != 0 and re.search("no (such )?object", got.text):
                raise Violation("object-denied", got.text)
            return Violation("object-not-read", got.text) if whole and got.returncode != 0 else None
        insist(problem, AGREEMENT_S)
