"""The operator's steps on the stack: edits of the project, and the verbs that deploy, replace and stop its services.

A step is a method `do_VERB`. One that does not fit the state returns SKIPPED, so that any part of a list of steps can run.
"""

import contextlib
import itertools
import os
import re
import shutil
import socket
import time

from operator_boxes import LEDGER_IP, PATIENCE_S, RESTIC_ENV, wait
from operator_judge import AGREEMENT_S, insist
from operator_ledger import Violation, is_seed
from operator_projects import (ABOVE, NEIGHBOUR, NEIGHBOUR_STACK, STACK, STORE_KEYS, Service, compose_text, members,
                               place_of, stack_of, volumes_of)
from operator_status import UNSET

SKIPPED = "skipped"
BRIEF_S = 5  # for a command that may have to wait for ever
DATA = (("project",), "./data")
AWKWARD = {
    "accents": [("caf\u00e9", "file", 0o644), ("cafe\u0301", "file", 0o600), ("u\u0308ber", "folder", 0o750)],
    "bytes": [("latin-\udce9\udcff", "file", 0o640), ("two\nlines", "file", 0o755), ("-a \\b", "link", 0o777)],
    "many": [(f"page{number:02}", "file", 0o444) for number in range(12)],
}


def asks(done):
    return done.returncode == 1 and "--yes" in done.text


class StackSteps:
    def __init__(self, site, ledger, writers, judge):
        self.site, self.ledger, self.writers, self.judge = site, ledger, writers, judge
        self.folder, self.turns = site.folder / "shop", itertools.count()
        self.services, self.uploads = {}, set()  # the project as it is edited
        self.asked = judge.asked
        self.pins = set()  # of all services that were ever deployed; "": one had none
        self.troubled = False  # since the cluster began, something happened after which a good version may have to wait
        self.ambiguous = set()  # volumes for which the cluster may ask which backup it is to restore
        self.do_checkout()
        (self.folder / ABOVE).mkdir()
        (self.folder / ABOVE / "upload-readme").write_text("of both stacks")

    def box(self):
        """Commands go to one box for as long as it runs, so that each sees what the one before has written."""
        return self.site.running()[0]

    def command(self, *words, **more):
        return self.site.command(self.box(), *words, **more)

    def confirmed(self, *words, **more):
        """Runs a command without --yes, and again with it if it asks."""
        done = self.command(*words, **more)
        return self.command(*words, "--yes", **more) if asks(done) else done

    def do_service(self, *words):
        self.services[words[0]] = Service.parse(*words)

    def do_drop(self, name):
        self.services.pop(name, None)

    def do_uploads(self):
        """Files in ./data that git ignores."""
        batch = next(self.turns)
        for name in (f"upload-{batch}-{number}" for number in range(7)):
            (self.folder / "data" / name).write_text(name)
            self.uploads.add(name.encode())

    def do_checkout(self):
        """A fresh clone of the project takes the place of the working copy."""
        shutil.rmtree(self.folder, ignore_errors=True)
        (self.folder / "data/db").mkdir(parents=True)
        (self.folder / "data/upload-readme").write_text("in git")
        (self.folder / "app.db").touch()
        self.uploads = set()

    def give_up_uploads(self, keep):
        with self.ledger.lock:
            content = self.ledger.place(DATA).content
            for name in [name for name in content if is_seed(name) and name not in keep]:
                del content[name]

    def require_uploads(self):
        """Uploads that a deploy has brought into the volume must stay."""
        for writer, mount in [(w, mount) for w in self.writers.live() for mount, place in w.mounts if place.key == DATA]:
            for name in self.uploads:
                if os.path.exists(f"{writer.proc}/root{mount.path}/{name.decode()}"):
                    with self.ledger.lock:
                        self.ledger.place(DATA).content[name] = (("file", 0o644, name), time.time())

    def hidden_by(self, stack, services):
        """Mounts at which a service would get other content than the rows that it has stored there."""
        hidden = []
        for old in members(self.asked.deployed(stack)[0]).values():
            new = members(services).get(old.name)
            for mount in old.mounts if new and "global" not in (old.mode, new.mode) else []:
                key = place_of(old, mount, None)
                now = [place_of(new, each, None) for each in new.mounts if each.target == mount.target]
                if not mount.read_only and now != [key] and key in self.ledger.places and self.ledger.places[key].content:
                    hidden.append(f"{old.name} at {mount.path}")
        return hidden

    def must_succeed(self, stack, services):
        """A service may have to wait where its pin or its two mounts ask for different boxes."""
        beside = self.asked.deployed(NEIGHBOUR_STACK if stack == STACK else STACK)[0]
        wanted = {**beside, **services}.values()
        pins = self.pins | {each.pin for each in wanted}
        fits = (len(pins) == 1 and "" not in pins) or not any(each.pin or len(each.mounts) > 1 for each in wanted)
        may_ask = self.ambiguous & {volume for each in members(services).values() for volume in volumes_of(each)}
        return fits and not self.troubled and may_ask <= set(self.ledger.homes) and not any(each.broken for each in wanted)

    def roll_out(self, stack, services, uploads, answer, *words):
        """`deploy` or `rollback`. With the answer `no` a question ends it."""
        before, hidden = self.asked.revision(stack), self.hidden_by(stack, services)
        self.pins |= {each.pin for each in services.values()}
        is_due = self.must_succeed(stack, services)
        seconds = PATIENCE_S if is_due else BRIEF_S
        with self.ledger.lock:
            self.writers.sharing |= set(itertools.product(services, services))
        done = self.command(*words, seconds=seconds)
        asked = asks(done)
        if asked and self.asked.revision(stack) != before:
            raise Violation("changed-before-asking", done.text)
        if asked and answer != "no":
            if re.search(r"\b\d+ files?\b", done.text):
                self.give_up_uploads(keep=uploads)
            done = self.command(*words, "--yes", seconds=seconds)
        if done.returncode is None:
            wait(lambda: self.asked.revision(stack) != before, BRIEF_S)
        if (number := self.asked.revision(stack)) != before and number is not None:
            self.asked.add_revision(stack, services, uploads)
            if hidden and not asked:
                raise Violation("other-content-unasked", ", ".join(hidden))
        if done.returncode == 0:
            self.check_runs(services)
        elif number != before and is_due:
            raise Violation("good-version-fails", done.text[-400:])
        return done

    def check_runs(self, services):
        """Exit code 0 says that each service runs its new version."""
        def problem():
            wanted = {row["service"] for row in self.box().get("/v1/services") or [] if row["desired"]}
            running = {writer.service for writer in self.writers.live()}
            lacking = [name for name, service in members(services).items()
                       if name in wanted and service.lasts and service not in running]
            return Violation("exit-0-and-not-running", lacking) if lacking else None
        insist(problem, AGREEMENT_S)

    def check_warns(self, services, text):
        """The ledger has separate places for two kinds of mount that Docker shares. `deploy` must say so."""
        def mounting(source, among):
            return [each.name for each in among.values() if any(mount.source == source for mount in each.mounts)]
        stacks = {stack_of(name) for name in mounting(ABOVE, self.asked.services())}
        for source, is_split in (("memory", len(mounting("memory", services)) > 1),
                                 (ABOVE, mounting(ABOVE, services) and len(stacks) > 1)):
            if is_split and not re.search(f"{re.escape(source)}.* not shared", text):
                self.writers.faults.setdefault(f"unshared-without-a-warning of {source.lstrip('./')}", text[-400:])

    def write_project(self, stack, folder, services):
        sources = {mount.source for service in services.values() for mount in service.mounts}
        (folder / "compose.yaml").write_text(compose_text(stack, services, LEDGER_IP))
        for service in services.values():
            (folder / service.conf).mkdir(exist_ok=True)
            (folder / service.conf / "version").write_text(service.version)
        if sources & {"cloud", "piped"}:
            (folder / STORE_KEYS).write_text(self.site.start_store().keys_text())
        (folder / "restic.txt").write_text("".join(f"{name}={value}\n" for name, value in RESTIC_ENV.items()))
        return folder / "compose.yaml"

    def deploy(self, stack, folder, services, uploads, answer):
        if any(mount.source == "given" for service in services.values() for mount in service.mounts):
            self.command("volume", "create", "given")
        done = self.roll_out(stack, services, uploads, answer, "deploy", "--file", self.write_project(stack, folder, services))
        if done.returncode == 0:
            self.check_warns(services, done.text)
        return done

    def do_deploy(self, answer="yes"):
        if not self.services:
            return SKIPPED
        if self.deploy(STACK, self.folder, dict(self.services), set(self.uploads), answer).returncode == 0:
            self.require_uploads()

    def do_neighbour(self, *words):
        """Deploys the second stack, with this service."""
        folder = self.site.folder / NEIGHBOUR_STACK
        folder.mkdir(exist_ok=True)
        self.deploy(NEIGHBOUR_STACK, folder, {NEIGHBOUR: Service.parse(NEIGHBOUR, *words)}, set(), "yes")

    def do_rollback(self, back="1"):
        number = (self.asked.revision() or 0) - int(back)
        if (STACK, number) not in self.asked.revisions:
            return SKIPPED
        services, uploads = self.asked.revisions[STACK, number]
        self.give_up_uploads(keep=uploads)  # as the manual says, a rollback takes the changes of a folder back
        self.roll_out(STACK, services, uploads, "yes", "rollback", STACK, number)

    def do_restart(self, name):
        services, uploads = self.asked.deployed()
        if name not in services:
            return SKIPPED
        self.command("restart", name, seconds=PATIENCE_S if self.must_succeed(STACK, services) else BRIEF_S)
        self.asked.add_revision(STACK, services, uploads)

    def do_tick(self, name):
        """Waits for the next run of a service with a schedule."""
        services, before = self.asked.deployed()[0], self.writers.live()
        if name not in services or services[name].mode != "cron":
            return SKIPPED
        is_due = self.must_succeed(STACK, services) and self.asked.levels_of(name) == {UNSET}

        def has_begun():
            return any(writer.service == services[name] and writer not in before for writer in self.writers.live())
        if not wait(has_begun, AGREEMENT_S if is_due else BRIEF_S) and is_due:
            raise Violation("schedule-does-not-run", name)

    def sleeper(self, name):
        """The deployed service, if it sleeps when idle and nothing keeps it from waking."""
        services = self.asked.deployed()[0]
        if name not in services or services[name].mode != "sleepy" or self.asked.levels_of(name) != {UNSET}:
            return None
        has_run = self.writers.last_box.get(services[name]) in self.site.running()
        is_free = has_run and not services[name].after and not self.asked.has_troubled_box() and not self.site.skipped_s
        return services[name] if is_free or self.must_succeed(STACK, services) else None

    def do_sleep(self, name):
        if not self.sleeper(name):
            return SKIPPED
        self.writers.resting.add(name)
        try:
            return self.check_ended("idle", [name], AGREEMENT_S)
        finally:
            self.writers.resting.discard(name)

    def knock(self, service):
        """Whether a request to its published port is answered."""
        with contextlib.suppress(OSError), socket.create_connection((self.box().ip, service.port), BRIEF_S) as connection:
            connection.sendall(b"GET /rows.sh HTTP/1.0\r\n\r\n")
            return connection.recv(100).startswith(b"HTTP")
        return False

    def do_wake(self, name):
        if (service := self.sleeper(name)) is None:
            return SKIPPED
        if not wait(lambda: self.knock(service) and any(writer.service == service for writer in self.writers.live())):
            raise Violation("does-not-wake", name)

    def do_scale(self, name, level):
        if name not in self.asked.deployed()[0]:
            return SKIPPED
        count, was_crowd = UNSET if level == "auto" else int(level), name in self.writers.crowds
        if count == 2:
            self.writers.crowds.add(name)
        if self.command("scale", f"{name}={level}").returncode == 0:
            self.asked.scale(name, count)
            if count != 2:
                wait(lambda: sum(writer.service.name == name for writer in self.writers.live()) < 2, BRIEF_S)
                self.writers.crowds.discard(name)
        elif not was_crowd:
            self.writers.crowds.discard(name)

    def check_ended(self, verb, names, seconds):
        def problem():
            left = [writer for writer in self.writers.live() if writer.service.name in names]
            return Violation(f"writes-after-{verb}", left) if left else None
        insist(problem, seconds)

    def do_stop(self, name):
        if name not in self.asked.deployed()[0]:
            return SKIPPED
        code = self.command("stop", name, seconds=2 * BRIEF_S).returncode
        self.asked.stop(name, is_sure=code == 0)
        if code == 0:
            self.check_ended("stop", [name], BRIEF_S)

    def do_start(self, name):
        if name not in self.asked.deployed()[0]:
            return SKIPPED
        self.asked.start(name, is_sure=self.command("start", name, seconds=BRIEF_S).returncode == 0)

    def do_rm(self, stack=STACK):
        if self.asked.revision(stack) is None:
            return SKIPPED
        if self.command("rm", stack).returncode == 0:
            self.asked.remove_stack(stack)
            names = [writer.service.name for writer in self.writers.live()]
            self.check_ended("rm", [name for name in names if stack_of(name) == stack], AGREEMENT_S)

    def do_touch(self, how):
        """The operator makes a file in a mount of the only replica of a service: by `exec`, `run`, `cp` or `volume`."""
        services, live = self.asked.services(), self.writers.live()
        targets = [(writer.service, mount, place) for writer in live for mount, place in writer.mounts
                   if writer.service in services.values() and writer.service.mode in ("one", "singleton", "numbered")
                   and not writer.in_crowd and place.key[0][0] == "volume" and not mount.read_only
                   and self.ledger.takes_writes(place) and place.volume not in self.ledger.may_return]
        if not targets:
            return SKIPPED
        service, mount, place = min(targets, key=lambda each: (each[0].name, each[1].target))
        name = f"by-{how}-{next(self.turns)}"
        file, path, value = self.site.folder / name, f"{mount.path}/{name}", ("file", 0o644, name.encode())
        file.write_text(name)
        script = ["/bin/busybox", "sh", "-c", f"umask 022; printf {name} > {path}"]
        with self.ledger.lock:
            place.content[name.encode()] = (value, None)
        done = {"exec": lambda: self.command("exec", service.name, "--", *script),
                "run": lambda: self.command("run", "--service", service.name, "--", *script),
                "cp": lambda: self.command("cp", file, f"{service.name}:{path}"),
                "volume": lambda: self.confirmed("volume", "cp", file, f"{place.volume}:{place.key[1]}/{name}")}[how]()
        if done.returncode == 0:
            with self.ledger.lock:
                place.content[name.encode()] = (value, time.time())
        wait(lambda: any(writer.service == service for writer in self.writers.live()), BRIEF_S)

    def do_write(self, kind):
        """Each service writes awkward files into its folders."""
        with self.ledger.lock:
            targets = {place: (writer, mount) for writer in self.writers.live() for mount, place in writer.mounts
                       if not mount.read_only and not mount.is_file and self.ledger.takes_writes(place)}
            batch = next(self.turns)
            for place, (writer, mount) in targets.items():
                for text, what, mode in AWKWARD[kind]:
                    name = f"{text}.{batch}".encode(errors="surrogateescape")
                    self.writers.order_file(writer, mount, place, name, (what, mode, b"" if what == "folder" else name + b"\n"))
        wait(lambda: not any(writer.alive and len(writer.orders) > 2 for writer, _ in targets.values()))
        return None if targets else SKIPPED
