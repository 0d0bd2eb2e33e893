"""`dump:` with MariaDB: see database_story.py."""

import unittest

from database_story import CHANGE, FILL, PASSWORD, READ, Story, with_real_server


@with_real_server
class Mariadb(Story, unittest.TestCase):
    KIND, IMAGE, NET = "mariadb", "mariadb", "127.41.2"
    SERVICE = """
    environment: {{MARIADB_DATABASE: shop, MARIADB_ROOT_PASSWORD_FILE: /run/secrets/password}}
    volumes: ["data:/var/lib/mysql", "{init}"]"""
    CLIENT = ("mariadb", "-uroot", f"-p{PASSWORD}", "--default-character-set=utf8mb4", "shop", "-Ne")
    FILL = (FILL + "create user reader; create procedure one() select 1;",)
    CHANGE = (CHANGE + "create database `la``ter`; create user later; drop procedure one;",)
    READ = (READ + "show tables; show databases; select user from mysql.user order by 1;",
            "select routine_name from information_schema.routines where routine_schema = 'shop'")


if __name__ == "__main__":
    unittest.main()
