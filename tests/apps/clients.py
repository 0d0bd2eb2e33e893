"""Stores and reads numbers with each application's own client library. Runs with Debian's Python, in a container's network.

    clients.py APP read                 prints the stored numbers
    clients.py APP write FIRST COUNT    prints each number once it is acknowledged, with the monotonic time

After an error it connects again and repeats the call, until its caller ends it.
"""

import itertools
import os
import socket
import sys
import time
import urllib.parse
import urllib.request
import xmlrpc.client

import pika
import psycopg2
import pymongo
import redis

PASSWORD = os.environ["PASSWORD"]


class Postgres:
    def __init__(self):
        connection = psycopg2.connect(host="db", user="postgres", password=PASSWORD, connect_timeout=10)
        connection.autocommit = True
        self.cursor = connection.cursor()
        self.cursor.execute("CREATE TABLE IF NOT EXISTS numbers (n int)")

    def write(self, number):
        self.cursor.execute("INSERT INTO numbers VALUES (%s)", [number])

    def read(self):
        self.cursor.execute("SELECT n FROM numbers")
        return [number for number, in self.cursor]


class Wordpress:
    """Each number is an upload: a row in MariaDB, and a file in the volume of the site."""

    LOGIN = (0, "admin", PASSWORD)

    def __init__(self):
        socket.setdefaulttimeout(120)
        self.site = xmlrpc.client.ServerProxy("http://web/xmlrpc.php").wp

    def write(self, number):
        if number == 0:
            form = {"weblog_title": "Test", "user_name": "admin", "admin_password": PASSWORD, "admin_password2": PASSWORD,
                    "admin_email": "admin@web.test"}
            urllib.request.urlopen("http://web/wp-admin/install.php?step=2", urllib.parse.urlencode(form).encode()).read()
        self.site.uploadFile(*self.LOGIN, {"name": f"n{number}.txt", "type": "text/plain", "bits": f"{number}\n".encode()})

    def read(self):
        return [urllib.request.urlopen(item["link"]).read() for item in self.site.getMediaLibrary(*self.LOGIN, {"number": 9999})]


class RedisCluster:
    def __init__(self):
        nodes = [redis.cluster.ClusterNode(f"redis-{n}", 6379) for n in range(1, 7)]
        self.cluster = redis.RedisCluster(startup_nodes=nodes, socket_timeout=2, cluster_error_retry_attempts=1,
                                          require_full_coverage=True)

    def write(self, number):
        self.cluster.set(number, number)

    def read(self):
        return self.cluster.mget_nonatomic(self.cluster.keys(target_nodes=self.cluster.PRIMARIES))


class RedisSentinel:
    def __init__(self):
        sentinels = redis.Sentinel([(f"sentinel-{n}", 26379) for n in (1, 2, 3)], socket_timeout=2)
        self.master = sentinels.master_for("main")

    def write(self, number):
        # Redis itself may lose at a failover what only the master has.
        if self.master.pipeline(transaction=False).sadd("numbers", number).wait(1, 1000).execute()[1] < 1:
            raise TimeoutError("no replica has confirmed the write")

    def read(self):
        return self.master.smembers("numbers")


class Rabbitmq:
    KIND = "classic"

    def __init__(self):
        self.channel = pika.BlockingConnection(pika.URLParameters(f"amqp://app:{PASSWORD}@queue")).channel()
        self.channel.confirm_delivery()
        self.channel.queue_declare("numbers", durable=True, arguments={"x-queue-type": self.KIND})

    def write(self, number):
        self.channel.basic_publish("", "numbers", str(number), pika.BasicProperties(delivery_mode=2), mandatory=True)

    def read(self):
        """No message is acknowledged, so all return to the queue."""
        with self.channel.connection:
            return list(iter(lambda: self.channel.basic_get("numbers")[2], None))


class RabbitmqCluster(Rabbitmq):
    KIND = "quorum"


class Mongodb:
    def __init__(self):
        self.numbers = pymongo.MongoClient("mongodb://mongo-1,mongo-2,mongo-3/?replicaSet=main&w=majority",
                                           socketTimeoutMS=20000).test.numbers

    def write(self, number):
        self.numbers.insert_one({"n": number})

    def read(self):
        return self.numbers.distinct("n")


CLIENTS = {"postgres": Postgres, "wordpress": Wordpress, "redis-cluster": RedisCluster, "redis-sentinel": RedisSentinel,
           "rabbitmq": Rabbitmq, "rabbitmq-cluster": RabbitmqCluster, "mongodb": Mongodb}


def main(app, verb, first=0, count=0):
    client = None

    def insist(call):
        nonlocal client
        while True:
            try:
                client = client or CLIENTS[app]()
                return call(client)
            except Exception as error:  # each library has its own kinds
                print(repr(error), file=sys.stderr, flush=True)
                client = None
                time.sleep(0.5)

    if verb == "read":
        print(*map(int, insist(lambda it: it.read())))
    for number in itertools.islice(itertools.count(int(first)), int(count)):
        insist(lambda it: it.write(number))
        print(number, time.monotonic(), flush=True)
        time.sleep(0.05)


if __name__ == "__main__":
    main(*sys.argv[1:])
