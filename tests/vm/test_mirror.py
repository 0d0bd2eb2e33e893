"""x-survive with PostgreSQL in a container on three boxes: the plug of its box is pulled while a client writes, twice."""
import os
import subprocess
import threading
import time
import unittest

from case import REGISTRY, MachinesCase, ask
import disks
from machines import wait
import small_postgres

STACK = """
services:
  db:
    image: REGISTRY/small-postgres:1
    command: postgres --hba_file=/hba.conf --listen_addresses=0.0.0.0 --unix_socket_directories= --shared_buffers=16MB
    configs: [{source: hba, target: /hba.conf}]
    volumes: ["data:/var/lib/postgresql/data"]
    ports: ["5432:5432"]
    healthcheck: {test: [CMD, psql, -c, "select 1"], interval: 10s, timeout: 30s, start_period: 10m}
    stop_grace_period: 2m
    x-survive: 1
volumes: {data: {}}
configs: {hba: {content: "host all all all trust\\n"}}
"""


def sql(box, statement):
    """The answer through the door of `box` to this machine's own psql; None where there is none."""
    try:
        done = subprocess.run(["psql", "-XqAt", "-vON_ERROR_STOP=1", "-h", box.ip, "-U", "postgres", "-c", statement],
                              capture_output=True, text=True, timeout=30, check=False,
                              env={**os.environ, "PGCONNECT_TIMEOUT": "10", "PGSSLMODE": "disable"})
    except subprocess.TimeoutExpired:
        return None
    return done.stdout if done.returncode == 0 else None


class Client(threading.Thread):
    """Inserts one numbered row after the other through `door`. `acknowledged` has the time at which each insert began."""

    def __init__(self, door):
        super().__init__()
        self.door, self.acknowledged, self.done = door, [], threading.Event()

    def run(self):
        number = 0
        while not self.done.is_set():
            number += 1
            began = time.monotonic()
            if sql(self.door, f"insert into rows values ({number})") is None:
                self.done.wait(0.2)
            else:
                self.acknowledged.append((number, began, time.monotonic()))

    def since(self, moment):
        return [row for row in list(self.acknowledged) if row[1] > moment]

    def stop(self):
        self.done.set()
        self.join()


class PulledPlug(MachinesCase):
    SIZE, INSTALLED = 3, disks.NEEDED + disks.MIRRORING

    @classmethod
    def form_cluster(cls):
        for box in cls.boxes:
            box.run("systemctl disable --now etcd")  # Debian's own member, which only costs time here
        super().form_cluster()

    def in_step(self):
        """The writer and the follower, as their kernels say."""
        roles = {}
        for box in self.boxes:
            state = box.attempt("cat /proc/drbd")[1]
            for role in ("Primary/Secondary", "Secondary/Primary"):
                if f"cs:Connected ro:{role} ds:UpToDate/UpToDate" in state:
                    roles[role] = box
        return len(roles) == 2 and (roles["Primary/Secondary"], roles["Secondary/Primary"])

    def explain(self):
        for box in self.boxes:
            if box.qemu:
                print(box.name, box.attempt("homeostat status; homeostat events -n 60; cat /proc/drbd")[1], flush=True)

    def test_writes_resume_and_every_acknowledged_row_is_there(self):
        self.addCleanup(self.explain)
        small_postgres.push(self.registry)
        self.boxes[0].write("/root/trial/compose.yaml", STACK.replace("REGISTRY", REGISTRY))
        print(self.boxes[0].run("cd /root/trial && homeostat deploy --yes --timeout 14m"), flush=True)
        wait(lambda: sql(self.boxes[0], "create table if not exists rows (number int primary key)") is not None, "it answers")
        client = Client(self.boxes[0])
        client.start()
        self.addCleanup(client.stop)
        for _ in range(2):
            writer, follower = wait(self.in_step, "both copies are in step")
            wait(lambda: (ask(follower, "status") or {}).get("steady"), "the record has both copies, and etcd all its members")
            client.door, chosen = follower, time.monotonic()
            wait(lambda: len(client.since(chosen)) >= 20, "the client writes")
            writer.pull_plug()
            pulled = time.monotonic()
            wait(lambda: "/mirrors/" in follower.run("cat /proc/mounts"), f"{follower.name} has mounted its copy")
            mounted = time.monotonic()
            wait(lambda: len(client.since(pulled)) >= 5, "writes resume")
            print(f"after the plug of {writer.name}: mounted on {follower.name} in {mounted - pulled:.1f} s, "
                  f"first commit in {client.since(pulled)[0][2] - pulled:.1f} s", flush=True)
            acknowledged = {row[0] for row in list(client.acknowledged)}
            stored = {int(word) for word in wait(lambda: sql(follower, "select number from rows"), "the rows").split()}
            self.assertEqual(acknowledged - stored, set())
            self.assertEqual(ask(follower, "volume ls")[0]["node"], follower.name)
            print(f"{len(acknowledged)} of {len(acknowledged)} acknowledged rows are there", flush=True)
            writer.power_on()
            writer.wait_for_boot()
        wait(self.in_step, "the box that returned has caught up")


if __name__ == "__main__":
    unittest.main()
