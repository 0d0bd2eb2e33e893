"""Calls between services outlast ordinary administration, and a box reports the paths that it cannot repair."""

import contextlib
import itertools
import os
import pathlib
import re
import signal
import time
import unittest

from call_paths import ECHO_PORT, FAR, FAR_PAIR, KERNEL, NEAR, NEAR_PAIR, PROXY, SERVERS, PathsCase, Server, outcome, repeating
from container_boxes import serve_images
from support import PATIENCE, long_only, settle

# The commands of Debian's default /etc/nftables.conf.
RELOAD = "flush ruleset; add table inet filter; " + "; ".join(
    f"add chain inet filter {hook} {{ type filter hook {hook} priority filter; }}" for hook in ("input", "forward", "output"))


def setUpModule():
    serve_images("127.77.4.200:5000")


class RepairCase(PathsCase):
    @contextlib.contextmanager
    def busy(self, calls, what, size=100_000):
        """Data flows both ways over each call during the block, and must arrive whole. Prints the longest stall."""
        stalls = dict.fromkeys(calls, 0.0)

        def ask(name):
            began = time.monotonic()
            try:
                self.assert_comes_back(calls[name], os.urandom(size))
            except (OSError, AssertionError) as error:
                raise AssertionError(f"{what}: {name}: {error}") from error
            stalls[name] = round(max(stalls[name], time.monotonic() - began), 2)
        with contextlib.ExitStack() as threads:
            for name in calls:
                threads.enter_context(repeating(lambda name=name: ask(name)))
            yield stalls
        print(f"{what}: the longest stalls in seconds: {stalls}", flush=True)

    def shell(self, box, script):
        """The script gets the names of the agent's bridge and main table, and of the veths."""
        node = re.findall(r"(?m)^node (\w{8})", pathlib.Path(self.cluster.nodes[box].data, "identity").read_text())[0]
        wires = " ".join(re.findall(r"hsv\w+", self.net.run(box, "ip", "link")))
        return self.net.run(box, "env", f"bridge=hs-{node}", f"table=hs_{node}", f"wires={wires}", "sh", "-ec", script)

    def troubles(self):
        return "\n".join(str(row) for row in self.cluster.nodes[0].get("/v1/status")["trouble"])


class Administration(RepairCase):
    def setUp(self):
        self.deploy_servers(SERVERS)

    def test_busy_connections_survive_reloads_of_the_firewall(self):
        idle = self.call_all()
        with self.busy(self.call_all(), "reloads", 1 << 20) as stalls:
            for box in (0, 1) * 6:
                self.net.run(box, "nft", RELOAD)
                self.assert_all_work(idle, f"after a reload on box {box}")
                self.assert_comes_back(idle[FAR.name], bytes(1 << 20))
        self.assertLess(max(stalls.values()), 15, "a call that conntrack has lost hangs until the next keepalive")

    def test_a_server_may_send_and_a_call_may_begin_while_the_rules_are_missing(self):
        """A reload in the middle of a repair leaves only some of the tables."""
        removals = (f"nft '{RELOAD}'", 'nft "flush ruleset; $(nft list table ip ${table}_resets)"')
        for removal, (box, node) in itertools.product(removals, enumerate(self.cluster.nodes)):
            calls, late = self.call_all(), self.enterContext(self.app.open(timeout=0))
            address = self.address_of(NEAR_PAIR)
            servers = [pid for one in SERVERS for replica in self.replicas_of(one)
                       for pid in map(int, re.findall(r"pid=(\d+)", replica.run("ss", "-Htnp", "state", "established")))]
            for pid in servers:
                os.kill(pid, signal.SIGSTOP)
            for connection in calls.values():
                connection.sendall(b"!")
            settle(0.3)
            node.signal_agent(signal.SIGSTOP)
            self.shell(box, removal)
            late.connect_ex((address, ECHO_PORT))
            for pid in servers:
                os.kill(pid, signal.SIGCONT)
            settle(0.3)
            node.signal_agent(signal.SIGCONT)
            self.assertEqual({connection.recv(1) for connection in calls.values()}, {b"!"})
            self.assert_all_work(calls, f"after {removal} on box {box}")
            late.settimeout(PATIENCE)
            self.assertEqual(late.recv(100), NEAR_PAIR.greeting)

    def test_changed_tables_are_restored_and_intact_ones_are_left_alone(self):
        def listing(flags=""):
            return self.shell(0, f"nft -s {flags} list table ip $table; nft -t {flags} list table ip ${{table}}_calls")
        self.call_all()
        before = listing()
        for command in ("flush table ip $table", "flush set ip $table serving", "flush chain ip ${table}_calls leaving",
                        "insert rule ip $table through drop", "add table ip $table '{ flags dormant; }'"):
            self.shell(0, f"nft {command}")
            self.soon(listing, before, command)
        self.call_all()
        handles = re.findall(r"table .* handle \d+", listing("-a"))
        self.deploy_servers([NEAR, FAR])
        settle(3)
        self.assertEqual(re.findall(r"table .* handle \d+", listing("-a")), handles)

    def test_connections_survive_the_loss_of_routes_and_interfaces(self):
        calls = self.call_all()
        for command in ("ip route flush table all proto 104; ip rule del priority 104; ip rule del priority 105",
                        "ip route flush dev $bridge", "ip address flush dev $bridge", "ip link set $bridge down",
                        "for wire in $wires; do ip link set $wire nomaster; done", "ip link delete $bridge",
                        "ip link set ${bridge}t down; ip link set ${bridge}t up || true",
                        "for wire in $wires; do ip link delete $wire; done"):
            for box in range(self.SIZE):
                self.shell(box, command)
            self.assert_all_work(calls, command)
        self.shell(0, "tc qdisc del dev $bridge clsact; for wire in $wires; do bridge link set dev $wire isolated off; done")
        self.soon(lambda: set(re.findall(r"bpf|isolated \w+", self.shell(0, "tc f show dev $bridge egress; bridge -d link"))),
                  {"bpf", "isolated on"}, "the filter and the isolation")
        for links in ("$bridge", "$wires"):
            self.shell(0, f"for link in {links}; do ip link set $link mtu 1300; done")
            self.soon(lambda: set(re.findall(r"mtu \d+", self.shell(0, "ip link show $bridge; ip link show master $bridge"))),
                      {"mtu 1500"}, f"the MTU of {links}")
        self.call_all()


@long_only
class Probes(RepairCase):
    def setUp(self):
        self.deploy_servers(SERVERS)
        self.call_all()

    def test_paths_that_stay_broken_are_reported_until_they_work(self):
        other = self.cluster.nodes[1].name
        self.assertEqual(self.troubles(), "")
        self.net.run(1, "nft", "add rule inet cuts input tcp dport 7703 drop")
        self.shell(0, "ip rule add priority 1 iif $bridge blackhole")
        for words in (f"proxy on {other}: connections to TCP port 7703 get no answer", f"containers on {other}, although"):
            self.soon(lambda: words in self.troubles(), True, words)
        self.net.mend()
        self.shell(0, "ip rule del priority 1; ip route replace 10.80.0.0/16 dev eth0")
        self.soon(lambda: "another route or interface uses 10.80.0.0/16" in self.troubles(), True, "the route is named")
        self.shell(0, "ip route del 10.80.0.0/16; nft 'table ip own { chain ports { type filter hook forward priority 0; "
                   "tcp dport < 1024 drop; }; }'")
        settle(30)
        self.soon(self.troubles, "", "no trouble")

    def test_a_route_that_takes_one_container_is_named(self):
        address = self.shell(0, "ip -4 neighbour show dev $bridge nud reachable nud stale nud permanent").split()[0]
        self.shell(0, f"ip route replace {address}/32 dev eth0")
        self.soon(lambda: f"another route or interface uses {address}/32" in self.troubles(), True, "the route is named")
        self.shell(0, f"ip route del {address}/32")
        self.soon(self.troubles, "", "no trouble")

    def test_a_proxy_that_hangs_is_replaced(self):
        (worker,) = re.findall(r"pid=(\d+)", self.net.run(1, "ss", "-Hltnp", "sport = 7703"))
        os.kill(int(worker), signal.SIGSTOP)
        self.soon(lambda: outcome(self.app, self.address_of(FAR_PAIR)), FAR_PAIR.greeting, "it answers again")
        self.soon(self.troubles, "", "no trouble")


@long_only
class Outages(RepairCase):
    SIZE = 3

    @classmethod
    def before_start(cls):
        cls.cluster.extra = ()  # Boxes are missed as quickly as by default.

    def test_connections_survive_if_the_same_replica_serves_afterwards(self):
        """`cache` may move, and `far` may not."""
        nodes, cache = self.cluster.nodes, Server("cache", 1)
        self.cluster.cli("nodes", "label", nodes[1].name, "cache=yes")
        self.deploy_servers([FAR], cache.text(nodes).replace(f"hostname == {nodes[1].name}", "labels.cache == yes"))
        calls = {f"{one.name} {KERNEL}": self.call(one) for one in (FAR, cache)}
        self.cluster.cli("nodes", "label", nodes[0].name, "service-proxy=always", "cache=yes")
        calls |= {f"{one.name} {PROXY}": self.call(one, PROXY) for one in (FAR, cache)}
        for boxes, seconds, names in (([0, 1, 2], 20, ""), ([0], 10, ""), ([1], 20, "far")):
            with self.busy({name: one for name, one in calls.items() if names in name}, f"{seconds} s without {boxes}", 100):
                for box in boxes:
                    self.net.unplug(box)
                settle(seconds)
                self.net.mend()
                self.cluster.wait_members(self.SIZE, PATIENCE)
                self.cluster.wait_steady(PATIENCE)


@long_only
class Rotation(RepairCase):
    SIZE = 5

    def test_calls_go_on_while_the_keys_change(self):
        self.deploy_servers([FAR, FAR_PAIR])
        with self.busy(self.call_all([FAR, FAR_PAIR]), "token rotate", 100) as stalls:
            self.cluster.cli("token", "rotate", timeout=10 * PATIENCE)
        self.assertLess(max(stalls.values()), 3, "a box has the new key several seconds before the next one")
        self.assertEqual([node.name for node in self.cluster.nodes if os.path.exists(f"{node.data}/network/keys")], [])


if __name__ == "__main__":
    unittest.main()
