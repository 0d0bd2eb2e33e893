"""`dump:` with MongoDB: see database_story.py."""

import unittest

from database_story import PASSWORD, Story, conda, with_real_server


@with_real_server
class Mongodb(Story, unittest.TestCase):
    KIND, IMAGE, NET = "mongodb", "redis", "127.41.5"  # the image only lends its Debian
    SERVICE = """
    entrypoint: [sh, /scripts/mongodb.sh]
    environment: {{PATH: "{programs}/bin:/usr/bin:/bin", MONGO_INITDB_ROOT_USERNAME: owner,
                  MONGO_INITDB_ROOT_PASSWORD_FILE: /run/secrets/password}}
    volumes: ["data:/data", "{init}", "{programs}:{programs}:ro", "{scripts}:/scripts:ro"]"""
    CLIENT = ("mongo", "--quiet", "-u", "owner", "-p", PASSWORD, "--authenticationDatabase", "admin", "shop", "--eval")
    INIT = ("users.js", "db.users.insertOne({name: 'admin'})")
    FILL = ("db.users.insertMany(Array.from({length: 1000}, (_, n) => ({n, name: 'user é ' + n})))",)
    CHANGE = ("db.users.deleteMany({n: {$lt: 500}}); db.later.insertOne({}); db.getSiblingDB('later').a.insertOne({})",)
    READ = ("printjson([db.users.find().sort({n: 1}).toArray(), db.getCollectionNames(), db.getMongo().getDBNames()])",)

    def programs(self) -> str:
        return conda("mongodb", "mongodb<6", "mongo-tools")  # later ones come without a shell


if __name__ == "__main__":
    unittest.main()
