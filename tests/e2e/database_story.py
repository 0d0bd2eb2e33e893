"""`dump:` with real servers, behind start scripts that initialise with a temporary server. The database's own client judges."""

import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest

import needs
from cluster import Cluster, CommandFailed, Timeout
from registry import Registry
from released import V0_4, V0_5, Release
from support import PATIENCE, PATIENT, long_only, run

SLOW = 4 * PATIENCE
HERE = pathlib.Path(__file__).resolve().parent
PASSWORD = "pass-w0rd"
STACK = """
name: shop
services:
  db:
    image: {registry}/{image}
    stop_grace_period: 0s
    secrets: [password]
{service}
volumes:
  data: {{x-copies: {{{schedule}, keep: 100, {commands}, return_after: 1s, to: {folder}/backups}}}}
secrets:
  password: {{content: {password}}}
"""
USERS = "create table users(id serial primary key, name text); insert into users(name) values ('admin');"
# `visits` has no key, so rows that are loaded twice show.
FILL = ("insert into users(name) values " + ",".join(f"('user é {n}')" for n in range(1000)) + ";"
        "create table visits(page text); insert into visits values ('CREATE ROLE owner;'), ('b');")
CHANGE = "delete from users where id % 2 = 0; update visits set page = 'x'; create table later(n int);"
READ = "select * from users order by id; select * from visits order by page;"


def conda(name: str, *packages: str) -> str:
    """The folder of programs that Debian lacks. They are installed at their first use."""
    prefix = pathlib.Path("/var/tmp/homeostat-databases", name)
    if not (prefix / "conda-meta/history").exists():
        if not shutil.which("micromamba"):
            raise unittest.SkipTest(f"needs micromamba to install {name}")
        subprocess.run(["micromamba", "create", "-yq", "-p", prefix, "--override-channels", "-c", "conda-forge", *packages],
                       check=True, capture_output=True)
    return str(prefix.resolve())


def script(name: str) -> str:
    return (HERE / "apps/databases" / name).read_text()


class Server:
    """A subclass gives the service, the client's command, and the client's input for each step."""

    KIND, IMAGE, NET, SERVICE, CLIENT = "", "", "", "", ()
    COMMANDS = ""  # `by` and `back`, in place of `dump`
    WARNS = False  # about x-copies, at the deploy
    INIT, FILL, CHANGE, READ = ("users.sql", USERS), (FILL,), (), ()

    def programs(self) -> str:
        return ""

    def execute(self, *words: str) -> str:
        done = run(self.cluster, "exec", "--data", self.cluster.any_node().data, "db", "--", *words, timeout=SLOW)
        if done.returncode != 0:
            raise CommandFailed(words[:-1], done.returncode, done.stdout, done.stderr)
        return str(done.stdout)

    def ask(self, inputs: tuple[str, ...]) -> str:
        return "".join(self.execute(*self.CLIENT, text) for text in inputs)

    def start(self, size: int, first: str, binary: str | None = None) -> None:
        self.cluster = Cluster(size, first=first, binary=binary,
                               extra=("--set", "drain_wait=300", *PATIENT, "--allow-host-paths"))
        self.addCleanup(self.cluster.close)
        self.cluster.start()
        self.cluster.wait_members(size, PATIENCE)
        done = run(self.cluster, "deploy", "--no-wait", "-f", str(self.folder / "compose.yaml"),
                   "--data", self.cluster.any_node().data, timeout=SLOW)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual("x-copies" in done.stdout + done.stderr, bool(self.COMMANDS) or self.WARNS, done.stdout + done.stderr)

    def backups(self) -> list[pathlib.Path]:
        return sorted(self.folder.glob("backups/shop_data/*.dump"))

    def next_backup(self) -> pathlib.Path:
        later = time.strftime("%Y-%m-%dT%H-%M-%S", time.gmtime(time.time() + 1))
        return self.cluster.wait(lambda: [path for path in self.backups() if path.name > later], SLOW, "a backup", every=0.5)[0]

    def wait_restored(self, rows: str) -> None:
        def told() -> bool:
            events = self.cluster.cli("events", "-n", "1000", parse=True)
            return any(event["kind"] == "volume.back" and "backups/shop_data/" in event["cause"] for event in events)
        try:
            self.cluster.wait(told, SLOW, "the volume is restored", every=1)
        except Timeout as late:
            status = run(self.cluster, "status", "--data", self.cluster.any_node().data).stdout
            self.fail(f"{late}\n{status}\n{sorted(path.name for path in self.folder.glob('backups/shop_data/*'))}")
        self.assertEqual(self.cluster.wait(lambda: self.ask(self.READ), SLOW, "the server answers", every=1), rows)

    def prepare(self, schedule: str = "every: 10s") -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="hs-dumps-", dir="/var/tmp"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.folder.chmod(0o755)
        for name in ("backups", "init"):
            (self.folder / name).mkdir()
        (self.folder / "init" / self.INIT[0]).write_text(self.INIT[1])
        registry = Registry(f"{self.NET}.200:5000").__enter__()
        self.addCleanup(registry.close)
        registry.push(self.IMAGE)
        service = self.SERVICE.format(init=f"{self.folder}/init:/docker-entrypoint-initdb.d:ro", programs=self.programs(),
                                      scripts=HERE / "apps/databases")
        (self.folder / "compose.yaml").write_text(STACK.format(
            registry=registry.address, image=self.IMAGE, service=service, commands=self.COMMANDS or f"dump: {self.KIND}",
            schedule=schedule, folder=self.folder, password=PASSWORD))

    def fill(self) -> str:
        self.cluster.wait(self.backups, SLOW, "the first backup, which waits for the real server", every=0.5)
        self.ask(self.FILL)
        rows = self.ask(self.READ)
        self.assertIn("user é 999", rows)
        return rows

    def begin(self) -> str:
        """Starts one box that makes backups only on request, and returns the rows."""
        self.prepare("every: 24h, test: never")
        self.start(1, f"{self.NET}.31")
        return self.fill()

    def backup_verb(self, code: int, verb: str, *words: str) -> str:
        done = run(self.cluster, "--data", self.cluster.any_node().data, "backup", verb, "shop_data", *words, timeout=2 * SLOW)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return str(done.stdout + done.stderr)

    def answer(self, inputs: tuple[str, ...]) -> str:
        return str(self.cluster.wait(lambda: self.ask(inputs), SLOW, "the server answers", every=1))

    def salvage(self, error: str, *name: str) -> str:
        """The plain restore must fail with this error. Returns what --accept-errors says."""
        self.ask(self.CHANGE)
        self.assertIn(error, self.backup_verb(1, "restore", *name, "--yes").splitlines()[-1])
        said = self.backup_verb(0, "restore", *name, "--yes", "--accept-errors")
        self.assertIn(error, said)
        self.assertIn("volume rm shop_data.kept-", said)
        return said

    def damaged_backup(self, old: bytes, new: bytes) -> str:
        self.backup_verb(0, "now")
        dump, damaged = self.backups()[-1].read_bytes(), self.folder / "backups/shop_data/2020-01-01T00-00-00Z.dump"
        self.assertTrue(old in dump)
        damaged.write_bytes(dump.replace(old, new, 1))
        return str(damaged)


class Objects(Server):
    """OBJECTS makes the kinds of object and account that the database's manual lists. CATALOG reads them back."""

    OBJECTS, CATALOG, IN_CATALOG = (), (), ""
    maxDiff = None

    def test_every_kind_of_object_is_restored(self) -> None:
        self.begin()
        self.ask(self.OBJECTS)
        catalog = self.ask(self.READ + self.CATALOG)
        self.assertIn(self.IN_CATALOG, catalog)
        self.backup_verb(0, "now")
        for options in ((), ("--accept-errors",)):
            self.ask(self.CHANGE)
            self.assertNotIn("incomplete", self.backup_verb(0, "restore", "--yes", *options))
            self.assertEqual(self.answer(self.READ + self.CATALOG).splitlines(), catalog.splitlines())


class Story(Server):
    def test_dumps_of_version_04_are_restored_and_it_restores_ours(self) -> None:
        self.exchange_dumps(V0_4)

    def test_dumps_of_the_released_version_are_restored_and_it_restores_ours(self) -> None:
        self.exchange_dumps(V0_5)

    def exchange_dumps(self, release: Release) -> None:
        self.prepare()
        released = release.program(str(self.folder / "released"))
        self.start(1, f"{self.NET}.21", released)
        rows = self.fill()
        self.next_backup()
        self.cluster.close()
        of_first_cluster = list(self.folder.glob("backups/shop_data/*"))
        self.start(1, f"{self.NET}.22")
        self.wait_restored(rows)

        self.ask(self.CHANGE)
        changed = self.ask(self.READ)
        self.assertNotEqual(changed, rows)
        self.next_backup()
        self.cluster.close()
        for path in of_first_cluster:  # A new cluster that finds the backups of two others asks which to restore.
            path.unlink(missing_ok=True)
        self.start(1, f"{self.NET}.23", released)
        self.wait_restored(changed)

    def test_the_rows_survive_a_restore_a_lost_box_and_a_lost_cluster(self) -> None:
        self.prepare()
        self.start(3, f"{self.NET}.1")
        rows = self.fill()
        backup = self.next_backup()

        self.ask(self.CHANGE)
        changed = self.ask(self.READ)
        self.assertNotEqual(changed, rows)
        cut = self.folder / "backups/shop_data/2020-01-01T00-00-00Z.dump"
        cut.write_bytes(backup.read_bytes()[:-60])
        with self.assertRaises(CommandFailed) as refused:
            self.cluster.cli("backup", "restore", "shop_data", str(cut), "--yes", timeout=SLOW)
        self.assertRegex(refused.exception.stderr, "cut off|cannot be loaded|error demultiplexing archive")
        cut.unlink()
        self.assertEqual(self.cluster.wait(lambda: self.ask(self.READ), SLOW, "the server answers", every=1), changed)
        self.cluster.cli("backup", "restore", "shop_data", str(backup), "--yes", timeout=SLOW)
        self.assertEqual(self.cluster.wait(lambda: self.ask(self.READ), SLOW, "the server answers", every=1), rows)

        self.next_backup()
        self.cluster.wait_steady(SLOW)
        home = next(row["node"] for row in self.cluster.any_node().get("/v1/volumes") if row["volume"] == "shop_data")
        next(node for node in self.cluster.nodes if node.name == home).kill_box()
        self.wait_restored(rows)

        self.cluster.close()
        self.start(1, f"{self.NET}.11")
        self.wait_restored(rows)


def with_real_server(case: type) -> type:
    return long_only(needs.containers(case))
