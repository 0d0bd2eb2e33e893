"""`dump:` with PostgreSQL: see database_story.py."""

import unittest

from database_story import CHANGE, FILL, READ, Story, with_real_server


@with_real_server
class Postgres(Story, unittest.TestCase):
    KIND, IMAGE, NET = "postgres", "postgres", "127.41.1"
    SERVICE = """
    environment: {{POSTGRES_USER: owner, POSTGRES_DB: shop, POSTGRES_PASSWORD_FILE: /run/secrets/password}}
    volumes: ["data:/var/lib/postgresql/data", "{init}"]"""
    CLIENT = ("psql", "-U", "owner", "-d", "shop", "-Atc")
    FILL = (FILL, "create role reader; grant select on users to reader")
    CHANGE = (CHANGE, "create database later", "create role later")
    READ = (READ, "\\dp", "select datname from pg_database order by 1", "select rolname from pg_roles order by 1")


class PostgresByHand(Postgres):
    """The commands that earlier manuals gave. `psql` ends with 0 whatever fails, and the init script has made a row."""

    NET, COMMANDS = "127.41.9", 'by: "pg_dumpall -U owner", back: "psql -U owner -d postgres"'


if __name__ == "__main__":
    unittest.main()
