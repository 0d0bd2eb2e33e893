"""`dump:` with Redis: see database_story.py."""

import unittest

from database_story import PASSWORD, Story, with_real_server


@with_real_server
class Redis(Story, unittest.TestCase):
    KIND, IMAGE, NET = "redis", "redis", "127.41.4"
    SERVICE = f"""
    command: redis-server --appendonly yes --requirepass {PASSWORD}
    environment: [REDIS_PASSWORD_FILE=/run/secrets/password]
    volumes: ["data:/data"]"""
    CLIENT = ("sh", "-c", f'REDISCLI_AUTH={PASSWORD} redis-cli -e --raw EVAL "$0" 0')
    FILL = ("for n = 0, 999 do redis.call('RPUSH', 'users', 'user é ' .. n) end",)
    CHANGE = ("redis.call('LTRIM', 'users', 0, 500) redis.call('SET', 'later', 1)",)
    READ = ("return {redis.call('LRANGE', 'users', 0, -1), redis.call('DBSIZE')}",)


if __name__ == "__main__":
    unittest.main()
