"""Tries every way from every container to every service of random stacks, against what docs/NETWORKS.md promises.

A way is open if the service's own answer comes back. HS_REACH_SEEDS=3,4 chooses the seeds; each is deployed over the last.
"""

import concurrent.futures
import contextlib
import functools
import glob
import os
import re
import socket
import subprocess
import typing
import unittest

from cluster import Timeout
from container_boxes import Boxes, on, serve_images, service
from container_sockets import Place, containers
from reach_model import NETWORKS, ROUTES, by_internal_name, by_route, draw
from support import LONG, PATIENCE

SEEDS = [int(seed) for seed in os.environ.get("HS_REACH_SEEDS", "1,2,3,4" if LONG else "1,2").split(",")]
DOOR, HTTP = 8080, 8000


def setUpModule():
    serve_images("127.36.148.200:5000")


class Way(typing.NamedTuple):
    words: str
    promised: bool
    is_open: typing.Callable[[], object]


def answers(place, name, address, port, host="any", headers="", source_port=0):
    """Whether the service `name` answers this request."""
    with place.open(family=socket.AF_INET6 if ":" in address else socket.AF_INET) as asking:
        try:
            if source_port:
                asking.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                asking.bind(("", source_port))
            asking.connect((address, port))
            asking.settimeout(PATIENCE)
            asking.sendall(f"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n{headers}\r\n".encode())
            with asking.makefile("rb") as answer:
                return f"I am {name}\n".encode() in answer.read()
        except OSError:
            return False


def answers_by_name(container, name, asked):
    return any(answers(container, name, address, HTTP) for address in container.look_up(asked))


def broken_among(ways):
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        return [way for way, is_open in zip(ways, pool.map(lambda way: way.is_open(), ways)) if bool(is_open) != way.promised]


class Reach(Boxes):
    SIZE = 3 if LONG else 2

    @classmethod
    def before_start(cls):
        for box, node in enumerate(cls.cluster.nodes):
            node.door = f"0.0.0.0:{DOOR}"
            cls.net.run(box, "ip", "address", "add", f"10.77.0.{box + 51}/24", "dev", "eth0")
            cls.net.run(box, "ip", "address", "add", f"2001:db8::{box + 1}/64", "dev", "eth0", "nodad")
        # Processes of the first box often get the source ports that stand for containers.
        cls.net.run(0, "sh", "-c", "echo 56000 65535 >/proc/sys/net/ipv4/ip_local_port_range")

    def text_of(self, one, seed):
        place, page = on(self.cluster.nodes[one.box]), f"echo I am {one.name} >index.html"
        if not one.networks:
            command = f"[sh, -c, '{page}; exec busybox httpd -f -p $HOST:$PORT']"
            return f"  {one.name}:\n    x-process: {{command: {command}}}\n    {place}\n"
        route = [f"x-http: {{host: {one.name}.test{ROUTES[one.route]}}}"] if one.route else []
        return service(one.name, place, f"networks: [{', '.join(one.networks)}]", f"expose: [{HTTP}]", *route,
                       f"environment: [SEED={seed}]", command=f"[sh, -c, '{page}; exec httpd -f -p {HTTP}']")

    def one_off(self, one, cleanups):
        """The network of a `run --service`, which lasts until its input ends."""
        node = self.cluster.nodes[one.box]
        argv = [self.cluster.binary, "--data", node.data, "run", "--service", one.name, "-i", "sh", "-c",
                "busybox stat -Lc %i /proc/self/ns/net; cat"]
        command = cleanups.enter_context(subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        inode = int(command.stdout.readline())
        return next(Place(path) for path in glob.glob(self.places[one].netns.rpartition("-")[0] + "-*0ff00ff0")
                    if os.stat(path).st_ino == inode)

    def door_ways(self, caller, place, services):
        gateway = re.findall(r"default via (\S+)", place.run("ip", "route"))
        doors = [(caller.box, address) for address in gateway]
        for box in range(self.SIZE):
            doors += [(box, self.net.address(box)), (box, f"10.77.0.{box + 51}"), (box, f"2001:db8::{box + 1}")]
        for called in services:
            name = f"{called.name}.internal"
            forms = [(name,), (f"{name.upper()}:80",), (name, "X-Forwarded-For: 127.0.0.1\r\n")]
            for box, address in doors:
                ask = functools.partial(answers, place, called.name, address, DOOR)
                tries = [(form, by_internal_name(caller, called, box)) for form in forms]
                tries += [((f"{called.name}.test",), by_route(caller, called, box)),
                          (("any", f"X-Homeostat-Service: {called.name}\r\n"), False)]
                for form, promised in tries:
                    if not (promised and ":" in address):  # not every container has IPv6
                        yield Way(f"{caller} to {called}: door {address}, {form}", promised, functools.partial(ask, *form))

    def direct_ways(self, caller, called):
        place = self.places[caller]
        ask = functools.partial(answers, place, called.name)
        tries = {name: functools.partial(answers_by_name, place, called.name, name)
                 for name in (called.name, f"{called.name}.{called.stack}", f"tasks.{called.name}")}
        if called.networks:
            address = self.places[called].address
            tries["its address"] = functools.partial(ask, address, HTTP)
            tries["UDP"] = functools.partial(place.seen_as, address, socket.SOCK_DGRAM)
            for other, there in self.places.items():
                if other.box == caller.box and other.reaches(called) and not caller.reaches(called):
                    tries.update({f"{found}, which {other.name} looked up": functools.partial(ask, found, HTTP)
                                  for found in there.look_up(called.name)})
        else:
            address, port = self.cluster.healthy(called.name)[0]["address"].split(":")
            tries["its port"] = functools.partial(ask, address, int(port))
        return [Way(f"{caller} to {called}: {how}", caller.reaches(called), ask) for how, ask in tries.items()]

    def ways_of_processes(self, services):
        for box in range(self.SIZE):
            place = Place(f"/run/netns/{self.net.names[box]}")
            for number, called in enumerate(services):
                for door in [*map(self.net.address, range(self.SIZE)), f"10.77.0.{box + 51}", "127.0.0.1"]:
                    ask = functools.partial(answers, place, called.name, door, DOOR, f"{called.name}.internal")
                    yield Way(f"a process of box {box} to {called}: door {door}", True, ask)
                    if box == 1 and door == self.net.address(0):
                        yield Way(f"a process with a high port to {called}", True,
                                  functools.partial(ask, source_port=62000 + number))

    def judge(self, ways, when):
        """Closed ways get one try, once all open ones have worked."""
        missing = [way for way in ways if way.promised]

        def all_work():
            missing[:] = broken_among(missing)
            return not missing
        with contextlib.suppress(Timeout):
            self.cluster.wait(all_work, 2 * PATIENCE, "the open ways work", every=0.5)
        closed = [way for way in ways if not way.promised]
        leaks = broken_among(closed)
        print(f"{when}: {len(leaks)} of {len(closed)} closed ways are open, "
              f"{len(missing)} of {len(ways) - len(closed)} open ones are closed", flush=True)
        self.assertFalse([f"open: {way.words}" for way in leaks[:8]] + [f"closed: {way.words}" for way in missing[:8]])

    def deploy_drawn(self, seed):
        services = draw(seed, self.SIZE, self.SIZE)
        for stack in sorted({one.stack for one in services}):
            self.deploy(*(self.text_of(one, seed) for one in services if one.stack == stack), name=stack,
                        more="" if stack == "plain" else NETWORKS)
        self.cluster.wait_steady(2 * PATIENCE)
        self.places = {one: containers(self.cluster, one.name)[0] for one in services if one.networks}
        return services

    def test_only_the_ways_of_the_manual_are_open(self):
        for seed in SEEDS:
            services = self.deploy_drawn(seed)
            ways = list(self.ways_of_processes(services))
            for caller, place in self.places.items():
                place.serve(self.cleanups)
                ways += self.door_ways(caller, place, services)
                ways += [way for called in services for way in self.direct_ways(caller, called)]
            with contextlib.ExitStack() as cleanups:
                more = []
                for caller in {one.confined: one for one in self.places}.values():
                    more += [way._replace(words=f"a one-off of {way.words}")
                             for way in self.door_ways(caller, self.one_off(caller, cleanups), services) if not way.promised]
                self.judge(ways + more, f"seed {seed}")
        self.cluster.nodes[0].kill_agent()
        self.judge([way for way in ways if ": door 10." in way.words], "without an agent")


if __name__ == "__main__":
    unittest.main()
