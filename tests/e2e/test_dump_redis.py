"""`dump:` with Redis: see database_story.py."""

import unittest

from database_story import PASSWORD, SLOW, Server, Story, with_real_server

# Each type in its compact and in its large encoding, and a database after the cache.
OBJECTS = """
for _, size in ipairs({3, 600}) do
  for n = 1, size do
    redis.call('HSET', 'hash' .. size, n, string.rep('x', n))
    redis.call('SADD', 'numbers' .. size, n)
    redis.call('SADD', 'set' .. size, 'member' .. n)
    redis.call('ZADD', 'scores' .. size, n / 7, n)
    redis.call('XADD', 'stream' .. size, n, 'n', n)
    redis.call('PFADD', 'visitors' .. size, n)
  end
end
redis.call('XGROUP', 'CREATE', 'stream600', 'workers', 0)
redis.call('XREADGROUP', 'GROUP', 'workers', 'first', 'COUNT', 2, 'STREAMS', 'stream600', '>')
redis.call('GEOADD', 'places', 1, 2, 'here')
redis.call('SETBIT', 'bits', 100, 1)
redis.call('SELECT', 15)
redis.call('SET', 'count', 70000, 'EXAT', 4000000000)
redis.call('SET', 'file', string.rep('0123456789', 4000000))
"""
LIBRARY = "#!lua name=shop\nredis.register_function('one', function() return 1 end)"
CACHE = "redis.call('SELECT', 1) for n = 1, 20000 do redis.call('SET', n, redis.sha1hex(n), 'EX', 20) end"


class RedisServer(Server):
    KIND, IMAGE, NET = "redis", "redis", "127.41.4"
    SERVICE = f"""
    command: redis-server --appendonly yes --enable-debug-command local --requirepass {PASSWORD}
    environment: [REDIS_PASSWORD_FILE=/run/secrets/password]
    volumes: ["data:/data"]"""
    CLIENT = ("sh", "-c", f'REDISCLI_AUTH={PASSWORD} redis-cli -e --raw EVAL "$0" 0')
    FILL = ("for n = 0, 999 do redis.call('RPUSH', 'users', 'user é ' .. n) end",)
    CHANGE = ("redis.call('LTRIM', 'users', 0, 500) redis.call('SET', 'later', 1)",)
    READ = ("return {redis.call('LRANGE', 'users', 0, -1), redis.call('DBSIZE')}",)

    def command(self, *words: str) -> str:
        return self.execute("env", f"REDISCLI_AUTH={PASSWORD}", "redis-cli", "-e", *words)


@with_real_server
class Redis(RedisServer, Story, unittest.TestCase):
    def test_every_type_is_restored_after_a_cache_has_expired(self) -> None:
        self.begin()
        self.ask((OBJECTS,))
        self.command("FUNCTION", "LOAD", LIBRARY)
        questions = ("DEBUG DIGEST", "FUNCTION LIST WITHCODE", "XINFO GROUPS stream600", "-n 15 EXPIRETIME count")
        catalog = [self.command(*question.split()) for question in questions]
        self.ask((CACHE,))
        self.backup_verb(0, "now")
        self.cluster.wait(lambda: "db1:" not in self.command("INFO", "keyspace"), SLOW, "the cache expires", every=1)
        self.ask(self.CHANGE)
        self.backup_verb(0, "restore", "--yes")
        self.answer(self.READ)
        self.assertEqual([self.command(*question.split()) for question in questions], catalog)


@with_real_server
class RedisCluster(RedisServer, unittest.TestCase):
    SERVICE, WARNS = RedisServer.SERVICE.replace("--appendonly", "--cluster-enabled yes --appendonly"), True

    def fill(self) -> str:
        self.cluster.wait(lambda: self.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383"), SLOW, "the server answers", every=1)
        self.cluster.wait(lambda: "state:ok" in self.command("CLUSTER", "INFO"), SLOW, "the slots are served", every=1)
        return super().fill()

    def test_deploy_warns_and_the_keys_need_accept_errors(self) -> None:
        rows = self.begin()
        self.backup_verb(0, "now")
        self.salvage("to back up files")
        self.assertEqual(self.answer(self.READ), rows)

    def test_a_backup_of_the_files_is_restored(self) -> None:
        self.prepare("every: 24h, test: never")
        file, self.WARNS = self.folder / "compose.yaml", False
        file.write_text(file.read_text().replace("dump: redis, ", ""))
        self.start(1, f"{self.NET}.31")
        self.backups = lambda: list(self.folder.glob("backups/shop_data/2*"))
        self.cluster.wait(self.backups, SLOW, "the first backup, which stops the server", every=0.5)
        rows = self.fill()
        self.backup_verb(0, "now", "--yes")
        self.answer(self.CHANGE + self.READ)
        self.backup_verb(0, "restore", "--yes")
        self.assertEqual(self.answer(self.READ), rows)


@with_real_server
class RedisReplica(RedisServer, unittest.TestCase):
    def test_the_keys_need_accept_errors(self) -> None:
        rows = self.begin()
        self.backup_verb(0, "now")
        self.ask(self.CHANGE)
        file = self.folder / "compose.yaml"
        file.write_text(file.read_text().replace("--appendonly", "--replicaof 127.0.0.1 1 --appendonly"))
        self.cluster.cli("deploy", "-f", str(file), timeout=SLOW)
        self.assertIn("--accept-errors", self.backup_verb(1, "restore", "--yes"))
        self.assertIn("restore the primary", self.backup_verb(0, "restore", "--yes", "--accept-errors"))
        self.assertEqual(self.answer(self.READ), rows)


if __name__ == "__main__":
    unittest.main()
