"""`dump:` with MariaDB: see database_story.py."""

import unittest

from cluster import CommandFailed
from database_story import CHANGE, FILL, PASSWORD, READ, SLOW, USERS, Objects, Story, script, with_real_server


@with_real_server
class Mariadb(Story, Objects, unittest.TestCase):
    KIND, IMAGE, NET = "mariadb", "mariadb", "127.41.2"
    SERVICE = """
    environment: {{MARIADB_DATABASE: shop, MARIADB_ROOT_PASSWORD_FILE: /run/secrets/password}}
    volumes: ["data:/var/lib/mysql", "{init}"]"""
    CLIENT = ("mariadb", "-uroot", f"-p{PASSWORD}", "--default-character-set=utf8mb4", "shop", "-Ne")
    FILL = (FILL + "create user reader; create procedure one() select 1;",)
    CHANGE = (CHANGE + "create database `la``ter`; create user later; drop procedure one;",)
    READ = (READ + "show tables; show databases; select user from mysql.user order by 1;",
            "select routine_name from information_schema.routines where routine_schema = 'shop'")
    OBJECTS = (script("mysql-objects.sql"), script("mysql-root-objects.sql"))
    CATALOG, IN_CATALOG = (script("mysql-catalog.sql"), script("mysql-root-catalog.sql")), "clerk@localhost"

    def test_the_rows_are_restored_despite_a_statement_that_fails(self) -> None:
        rows = self.begin()
        self.salvage("ERROR 1146", self.damaged_backup(b"USE `shop`;", b"USE `shop`; DELETE FROM nothing;"))
        self.assertEqual(self.answer(self.READ), rows)

    def test_a_new_cluster_with_another_password_fails_the_deploy(self) -> None:
        rows = self.begin()
        self.backup_verb(0, "now")
        self.cluster.close()
        file = self.folder / "compose.yaml"
        right = file.read_text()
        file.write_text(right.replace(PASSWORD, "another-one"))
        self.start(1, f"{self.NET}.32")
        with self.assertRaises(CommandFailed) as failed:
            self.cluster.cli("deploy", "-f", str(file), timeout=2 * SLOW)
        self.assertIn("the password that root had", failed.exception.stderr)
        file.write_text(right)
        self.cluster.cli("deploy", "-f", str(file), timeout=2 * SLOW)
        self.assertEqual(self.ask(self.READ), rows)


@with_real_server
class MariadbWithoutRoot(Objects, unittest.TestCase):
    """The password of root is random, and root has made a view."""

    KIND, IMAGE, NET = "mariadb", "mariadb", "127.41.2"
    ACCOUNT = "MYSQL_RANDOM_ROOT_PASSWORD: 1, MYSQL_USER: app, MYSQL_PASSWORD_FILE"
    # The test image does not draw a password itself.
    SERVICE = Mariadb.SERVICE.replace("MARIADB_ROOT_PASSWORD_FILE", "MARIADB_ROOT_PASSWORD: drawn, " + ACCOUNT)
    CLIENT = ("mariadb", "-uapp", *Mariadb.CLIENT[2:])
    INIT = ("users.sql", USERS + "create view admins as select name from users where id = 1;")
    CHANGE, READ = (CHANGE,), (READ + "select * from admins",)
    OBJECTS, CATALOG, IN_CATALOG = Mariadb.OBJECTS[:1], Mariadb.CATALOG[:1], "tidy"


if __name__ == "__main__":
    unittest.main()
