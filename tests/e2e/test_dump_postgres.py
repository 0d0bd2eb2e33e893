"""`dump:` with PostgreSQL: see database_story.py."""

import pathlib
import re
import unittest

from cluster import CommandFailed
from database_story import CHANGE, FILL, READ, SLOW, Objects, Server, Story, conda, script, with_real_server

PATH = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


class PostgresServer(Server):
    KIND, IMAGE, NET = "postgres", "postgres", "127.41.1"
    SERVICE = """
    environment: {{POSTGRES_USER: owner, POSTGRES_DB: shop, POSTGRES_PASSWORD_FILE: /run/secrets/password}}
    volumes: ["data:/var/lib/postgresql/data", "{init}"]"""
    CLIENT = ("sh", "-c", 'printf %s "$0" | psql -U owner -d shop -At -v ON_ERROR_STOP=1')
    FILL = (FILL, "create role reader; grant select on users to reader")
    CHANGE = (CHANGE, "create database later", "create role later")
    READ = (READ, "\\dp", "select datname from pg_database order by 1", "select rolname from pg_roles order by 1")


@with_real_server
class Postgres(PostgresServer, Story, Objects, unittest.TestCase):
    OBJECTS, CATALOG, IN_CATALOG = (script("postgres-objects.sql"),), (script("postgres-catalog.sql"),), "max_connections|333"

    def test_the_rows_are_restored_despite_functions_that_need_the_search_path(self) -> None:
        self.begin()
        self.ask(("""alter system set max_connections = 333; create extension unaccent;
            create function bare(text) returns text language sql immutable as 'select unaccent($1)';
            create index on users (bare(name));
            create table a_notes as select unnest(array['create database injected;', 'it''s', 'COPY x FROM stdin;']) note;
            create table towns (name text check (bare(name) <> ''), plain text generated always as (bare(name)) stored);
            insert into towns values ('Orléans')""",))
        read = (READ, "table towns", "select datname from pg_database order by 1")
        rows = self.ask(read)
        damaged = self.damaged_backup(b"note text", b"note nothing")
        self.assertRegex(self.backup_verb(1, "test"), r"failed: .*function unaccent\(text\) does not exist")
        said = self.salvage('type "nothing" does not exist', damaged)
        self.assertIn("CREATE INDEX users_bare_idx", said)
        self.assertEqual(self.answer((*read, "show max_connections")), rows + "333\n")

        dump = pathlib.Path(damaged).read_bytes()
        pathlib.Path(damaged).write_bytes(dump[:dump.index("\tuser é 700".encode())])
        self.assertIn("cut off", self.backup_verb(0, "restore", damaged, "--yes", "--accept-errors"))
        self.assertEqual(self.answer(("select count(*) from users",)), "701\n")
        pathlib.Path(damaged).write_text("no\ndump\n")
        self.backup_verb(1, "restore", damaged, "--yes", "--accept-errors")


@with_real_server
class PostgresUpgrade(PostgresServer, unittest.TestCase):
    def test_the_steps_that_a_failed_deploy_names_reach_the_next_major_version(self) -> None:
        prefix = conda("postgresql-17", "postgresql=17")
        self.begin()
        rows = self.ask((READ,))
        old, new = self.folder / "compose.yaml", self.folder / "new.yaml"
        new.write_text(old.read_text().replace("environment: {", f"environment: {{PG_MAJOR: 17, PATH: '{prefix}/bin:{PATH}', ")
                       .replace('volumes: ["data:', f'volumes: ["{prefix}:{prefix}:ro", "data:'))
        with self.assertRaises(CommandFailed) as failed:
            self.cluster.cli("deploy", "-f", str(new), timeout=SLOW)
        steps = re.findall(r"homeostat (backup \w+ shop_data|stop db|start db)", failed.exception.stderr)
        self.assertEqual(len(steps), 4, failed.exception.stderr)
        for file, commands in ((old, steps[:2]), (new, steps[2:])):
            self.cluster.cli("deploy", "-f", str(file), timeout=SLOW)
            for command in commands:
                self.cluster.cli(*command.split(), *["--yes"] * command.startswith("backup"), timeout=SLOW)
        self.assertRegex(self.answer(("show server_version",)), r"^17\.")
        self.assertEqual(self.answer((READ,)), rows)


@with_real_server
class PostgresByHand(PostgresServer, Story, unittest.TestCase):
    """The commands that earlier manuals gave. `psql` ends with 0 whatever fails, and the init script has made a row."""

    NET, COMMANDS = "127.41.9", 'by: "pg_dumpall -U owner", back: "psql -U owner -d postgres"'


if __name__ == "__main__":
    unittest.main()
