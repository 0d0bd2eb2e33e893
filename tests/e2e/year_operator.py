"""The person in tests/e2e/year: makes releases, runs commands, and knows which release should serve."""

import dataclasses
import itertools
import subprocess

from year_database import Database
from year_judges import Judges
from year_releases import STACK, Release
from year_visitors import Client, Visitors

COMMAND_S = 330  # `deploy` and `rollback` give up by themselves after 300 s


class Operator:
    def __init__(self, world, record, draw):
        self.world, self.record, self.draw = world, record, draw
        self.database = Database(world.database_box)
        self.client = Client(world.authority, record)
        self.visitors = Visitors(self.client, world.boxes, record)
        self.judges = Judges(world, record, self.client, self.visitors, self.database)
        self.numbers = itertools.count(1)
        self.serving = Release(version="", login="postgres", password="the owner's password", page="first")
        self.served = []  # good releases before it, the latest last

    # ------------------------------------------------------------------------------------------------------- releases

    def changed(self, **changes):
        return dataclasses.replace(self.serving, **changes)

    def new_version(self, fault="", **changes):
        version = f"v{next(self.numbers)}"
        self.world.images.push(version, fault)
        return self.changed(version=version, **changes)

    def new_login(self):
        """The old logins stay valid, as long as a rollback may need them."""
        login, password = f"shop{next(self.numbers)}", f"{self.draw.getrandbits(64):x}"
        self.database.add_login(login, password)
        return {"login": login, "password": password}

    def allow(self, release):
        self.visitors.allowed.append(release.answer())

    def now_serves(self, release):
        if release != self.serving and self.serving.version:
            self.served.append(self.serving)
        self.serving = release

    # ------------------------------------------------------------------------------------------------------- commands

    def start(self, *words):
        box = self.draw.choice(self.world.cluster.up_nodes())
        self.record.note(f"{box.name}$ homeostat {' '.join(words)}")
        return self.world.command(box, *words)

    def run(self, *words):
        """(exit code, output), at any box."""
        with self.start(*words) as process:
            try:
                output = process.communicate(timeout=COMMAND_S)[0]
            except subprocess.TimeoutExpired:
                process.kill()
                output = process.communicate()[0]
        self.record.note(f"exit code {process.returncode}\n{output.rstrip()}")
        return process.returncode, output

    def expect(self, code, *words, naming=""):
        """Runs a command that must end with `code`. Its last lines must have the word `naming`."""
        got, output = self.run(*words)
        ending = output[max(output.rfind("homeostat:"), 0):].strip()[-400:]
        if self.record.expect("exit code", got == code, f"{words[0]} ends with {got}, not {code}: {ending}"):
            self.record.expect("message", naming in ending, f"{words[0]} does not name {naming}: {ending}")

    def deploy_words(self, release):
        return ["deploy", *self.world.project.check_out(release)]

    def succeeded_with(self, release):
        """A command has ended with 0: all judges must see this release."""
        self.now_serves(release)
        self.judges.migrated(release)
        self.judges.serves(release)
        self.judges.status_is(0)

    def deploy_good(self, release):
        self.allow(release)
        with self.record.excusing("sockets"):
            self.expect(0, *self.deploy_words(release))
            self.succeeded_with(release)

    def deploy_bad(self, release, naming, *words, status=0):
        """The cluster takes it, and it does not come to serve. `status --check` ends with 0 while each service has its
        healthy replicas, of whichever version, and names the rollout."""
        self.expect(1, *self.deploy_words(release), *words, naming=naming)
        self.judges.serves(self.serving, others_may_run=True)
        self.judges.status_is(status, naming=naming)

    def roll_back(self, to):
        with self.record.excusing("sockets"):
            self.expect(0, "rollback", STACK)
            self.succeeded_with(to)
