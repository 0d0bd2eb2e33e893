"""What NETWORKS and TRAFFIC promise of calls to a service name: through the kernel and the proxy, on one box and between two."""

import concurrent.futures
import contextlib
import os
import re
import signal
import socket
import struct
import subprocess
import time
import unittest
from dataclasses import replace

from call_paths import (ECHO_PORT, FAR, FAR_PAIR, KEEPALIVE, KERNEL, NEAR, PROXY, SERVERS, PathsCase, Server, connect,
                        has_ended, outcome, repeating)
from cluster import UnixConnection, binary_path
from container_boxes import on, serve_images, service
from container_sockets import Container, containers
from released import V0_4
from support import PATIENCE, long_only, run, settle

BRIDGE_FILTER = "/proc/sys/net/bridge/bridge-nf-call-iptables"  # each network namespace has its own
NETLINK_NETFILTER = 12
FLUSH_CONNTRACK = struct.pack("IHHIII", 20, 0x102, 1, 0, 0, 0)  # IPCTNL_MSG_CT_DELETE without a tuple
ASK_ALL = "; ".join(f"nc {one.name} {ECHO_PORT} -e dd count=1 status=none of=/{one.name}; cat /{one.name}" for one in SERVERS)
LAST_PACKETS = "tcp flags & (fin | rst) != 0"
GREETINGS = "".join(server.greeting.decode() for server in SERVERS)


def setUpModule():
    serve_images("127.36.166.200:5000")


def drop_sent(container, packets):
    container.run("nft", "add table ip mute; add chain ip mute out { type filter hook output priority 0; }; "
                  f"add rule ip mute out {packets} drop")


class Promises(PathsCase):
    """The boxes have the same range of addresses. No test changes the services."""

    @classmethod
    def before_start(cls):
        for box in range(cls.SIZE):
            cls.net.run(box, "sh", "-c", f"[ ! -e {BRIDGE_FILTER} ] || echo 0 >{BRIDGE_FILTER}")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.deploy_servers(SERVERS, service("stranger", on(cls.cluster.nodes[0]), "networks: [apart]"))

    def counted(self):
        with contextlib.closing(UnixConnection(os.path.join(self.cluster.nodes[0].data, "api.sock"), 15)) as api:
            api.request("GET", "/metrics")
            rows = re.findall(r'homeostat_call_(\w+)\{from="app",to="(\w+)"\} (\S+)', api.getresponse().read().decode())
        return {(called, name): float(value) for name, called, value in rows}

    def test_the_server_sees_its_own_box_as_the_client(self):
        for server in SERVERS:
            self.call(server)
            gateway = re.findall(r"default via (\S+)", self.replicas_of(server)[0].run("ip", "route"))
            self.assertEqual(set(self.clients_of(server)), set(gateway), server.name)

    def test_a_direct_call_beside_a_call_by_name_keeps_its_address(self):
        for server in (NEAR, FAR):
            self.call(server)
            with connect(self.app, self.replicas_of(server)[0].address) as direct:
                self.assertEqual(direct.recv(100), server.greeting)
                self.assertIn(self.app.address, self.clients_of(server))

    def test_a_container_of_another_network_is_refused(self):
        (stranger,) = containers(self.cluster, "stranger")
        for server, address in self.each():
            self.assertEqual(outcome(stranger, address), "refused", server.name)

    def test_a_port_where_nothing_listens_refuses(self):
        for server, address in self.each():
            self.soon(lambda: outcome(self.app, address, ECHO_PORT + 1), "refused", server.name)

    def test_a_replica_reaches_its_own_virtual_address(self):
        for server, address in self.each(server for server in SERVERS if server.box == 0):
            self.assertEqual(outcome(self.replicas_of(server)[0], address), server.greeting)

    def test_the_first_calls_of_a_one_off_command_are_answered(self):
        self.call_all()
        done = run(self.cluster, "--data", self.cluster.nodes[0].data, "run", "--service", "app", "sh", "-c", ASK_ALL)
        self.assertEqual(done.stdout, GREETINGS, done.stderr)

    def test_data_arrives_whole_and_is_counted(self):
        """Half goes over a connection that stays, and half over short ones. The kernel counts retransmissions too."""
        size = 200_000
        for server in SERVERS:
            staying = self.call(server)
            for _ in range(5):
                with self.call(server) as short:
                    for connection in (staying, short):
                        self.assert_comes_back(connection, os.urandom(size // 10))

        def summary(counts, name):
            sent, received, other_box = (counts[name, f"{kind}_bytes_total"] for kind in ("sent", "received", "other_box"))
            return (0.95 < sent / size < 2, 0.95 < received / size < 2, round(other_box / (sent + received + 1)),
                    counts[name, "open_connections"], counts[name, "connections_total"] >= 6)
        self.soon(lambda: [summary(self.counted(), server.name) for server in SERVERS],
                  [(True, True, server.box, 1, True) for server in SERVERS], "the counts")


@long_only
@unittest.skipUnless(os.path.exists(BRIDGE_FILTER), "needs the kernel module br_netfilter")
class BesideDocker(Promises):
    """Docker filters bridged packets and drops forwarded ones. These boxes also check reverse paths strictly."""

    @classmethod
    def before_start(cls):
        for box in range(cls.SIZE):
            cls.net.run(box, "sh", "-ec", f"for on in {BRIDGE_FILTER} /proc/sys/net/ipv4/ip_forward "
                        "/proc/sys/net/ipv4/conf/all/rp_filter; do echo 1 >$on; done")
            cls.net.run(box, "nft", "add table ip filter; "
                        "add chain ip filter FORWARD { type filter hook forward priority 0; policy drop; }")


class Changes(PathsCase):
    def setUp(self):
        self.deploy_servers(SERVERS)

    def test_connections_survive_changes_of_path_and_restarts_of_the_agents(self):
        calls, addresses = self.call_all(), dict(self.each())
        doubled = [replace(server, replicas=2) for server in SERVERS]
        with repeating(lambda: self.assert_all_work(calls, "during the changes")):
            for node in self.cluster.nodes:
                self.restart_agent(node)
                self.cluster.wait_members(self.SIZE, PATIENCE)
            self.deploy_servers(doubled)
            self.call_all(doubled)
        self.deploy_servers(SERVERS)
        self.assertEqual(dict(self.each()), addresses)

    @long_only
    def test_a_stopped_service_ends_its_connections_and_refuses_new_ones(self):
        calls, addresses = self.call_all(), dict(self.each())
        self.deploy_servers(replace(server, replicas=0) for server in SERVERS)
        self.wait_all_end(calls, "with their replicas", KEEPALIVE)
        self.soon(lambda: {outcome(self.app, address) for address in addresses.values()}, {"refused"}, "new connections")
        self.deploy_servers(SERVERS)
        self.assertEqual(dict(self.each()), addresses)

    @long_only
    def test_the_first_calls_of_a_new_container_are_answered(self):
        self.call_all()
        for name in ("first", "second", "third"):
            self.deploy_servers(SERVERS, service(name, on(self.cluster.nodes[0]),
                                                 command=f"[sh, -c, '({ASK_ALL}) >/part 2>&1; mv /part /got; sleep 9999']"))
            done = run(self.cluster, "--data", self.cluster.nodes[0].data, "exec", name, "sh", "-c",
                       "until cat /got; do sleep 0.1; done")
            self.assertEqual(done.stdout, GREETINGS)

    @long_only
    def test_idle_connections_end_with_a_replica_whose_last_packets_are_lost(self):
        calls = self.call_all()
        for server in SERVERS:
            for replica in self.replicas_of(server):
                drop_sent(replica, LAST_PACKETS)
        self.deploy_servers(replace(server, version=2) for server in SERVERS)
        self.wait_all_end({NEAR.name: calls[NEAR.name]}, "within the box")
        self.wait_all_end(calls, "with their replicas", KEEPALIVE)

    @long_only
    def test_idle_connections_end_when_a_successor_gets_the_same_address(self):
        fixed = [Server(f"fixed{box}", box, lines=(f"networks: {{default: {{ipv4_address: 172.29.0.{box + 5}}}}}",))
                 for box in range(2)]
        for server in fixed:
            self.deploy_servers([*SERVERS, server])
            calls = self.call_all([server])
            drop_sent(self.replicas_of(server)[0], LAST_PACKETS)
            self.deploy_servers([*SERVERS, replace(server, version=2)])
            self.call(replace(server, version=2))
            self.wait_all_end(calls, "with their replica", KEEPALIVE)

    @long_only
    def test_connections_survive_the_restart_of_one_agent_while_the_other_is_down(self):
        for down, restarted in (self.cluster.nodes, reversed(self.cluster.nodes)):
            calls = self.call_all()
            down.stop_agent()
            try:
                self.restart_agent(restarted)
                settle(15)
                self.assert_all_work(calls, f"while {down.name} has no agent")
            finally:
                self.restart_agent(down)
            self.cluster.wait_members(self.SIZE, PATIENCE)

    @long_only
    def test_a_label_gives_new_connections_to_the_proxy(self):
        before = self.call_all([NEAR, FAR])
        for node, servers in zip(self.cluster.nodes, ([NEAR, FAR], [FAR])):
            self.cluster.cli("nodes", "label", node.name, "service-proxy=always")
            during = self.call_all(servers, PROXY)
            self.cluster.cli("nodes", "label", node.name, "--rm", "service-proxy")
            self.call_all(servers)
            self.assert_all_work(during, "of the proxy")
        self.assert_all_work(before, "of the kernel")

    @long_only
    def test_calls_work_without_agents(self):
        calls = self.call_all()
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for node in self.cluster.nodes:
                node.signal_agent(number)
        try:
            settle(10)
            later = self.call_all()
        finally:
            for node in self.cluster.nodes:
                self.restart_agent(node)
        self.cluster.wait_members(self.SIZE, PATIENCE)
        self.cluster.wait_steady(PATIENCE)
        settle(5)
        self.assert_all_work(calls, "of the former agents")
        self.assert_all_work(later, "made without agents")

    @long_only
    def test_connections_survive_a_crash_of_the_carrier(self):
        calls = self.call_all()
        for node in self.cluster.nodes:
            with open(os.path.join(node.data, "network", "resolver.lock"), encoding="utf-8") as file:
                os.kill(int(file.read()), signal.SIGKILL)
            for connection in calls.values():
                self.assert_comes_back(connection, os.urandom(1 << 20))

    @long_only
    def test_two_callers_can_use_one_source_port_in_turn(self):
        """The server closes first, and so keeps the first caller's connection in TIME-WAIT."""
        brief = Server("brief", 0)
        self.deploy_servers(SERVERS, brief.text(self.cluster.nodes).replace("; exec cat", ""))
        address = self.address_of(brief)
        self.soon(lambda: outcome(self.app, address), brief.greeting, "it serves")
        callers = [self.app, *self.replicas_of(NEAR)]
        for turn in range(2):
            settle(3)
            for port in range(20000, 20010):
                with callers[(port + turn) % 2].open(timeout=10) as connection:
                    connection.bind(("", port))
                    connection.connect((address, ECHO_PORT))
                    self.assertEqual([connection.recv(100), connection.recv(100)], [brief.greeting, b""])
                    self.assertEqual(self.net.run(0, "ss", "-Htn", "dst", f":{port}"), "", "the kernel carries it")

    @long_only
    def test_inner_ports_are_translated(self):
        self.deploy_servers(replace(server, lines=(f"x-inner-ports: ['80:{ECHO_PORT}']",)) for server in SERVERS)
        self.cluster.wait_steady(PATIENCE)
        settle(5)
        for server in SERVERS:
            self.assertEqual(outcome(self.app, self.address_of(server), 80), server.greeting)

    @long_only
    def test_an_open_connection_keeps_a_service_awake(self):
        sleepers = [Server(f"sleeper{box}", box, lines=("x-scale: {min: 0, max: 1, idle: 3s}",)) for box in range(2)]
        self.deploy_servers([*SERVERS, *sleepers])
        calls = self.call_all(sleepers, PROXY)
        settle(12)
        self.assert_all_work(calls, "after four times their idle time")
        for name, connection in calls.items():
            connection.close()
            self.soon(lambda: self.cluster.healthy(name), [], f"{name} sleeps")

    @long_only
    def test_a_connection_of_the_last_moment_keeps_a_service_awake(self):
        """A new version falls asleep about 1.1 s after it is healthy."""
        delays = {Server(f"late{number}", number % 2, lines=("x-scale: {min: 0, max: 1, idle: 3s}",)): 0.75 + 0.05 * number
                  for number in range(8)}

        def call_late(server):
            self.cluster.wait(lambda: self.cluster.healthy(server.name) or deployed.done(), 4 * PATIENCE, f"{server.name} runs")
            time.sleep(delays[server])
            return server.name, self.call(server, PROXY)
        with concurrent.futures.ThreadPoolExecutor(1 + len(delays)) as pool:
            deployed = pool.submit(self.deploy_servers, [*SERVERS, *delays])
            calls = dict(pool.map(call_late, delays))
            deployed.result()
        settle(6)
        self.assert_all_work(calls, "after twice their idle time")


@long_only
class Drain(PathsCase):
    @classmethod
    def before_start(cls):
        cls.cluster.extra = tuple(word.replace("drain_wait=300", "drain_wait=25000") for word in cls.cluster.extra)

    def test_a_replaced_replica_keeps_its_connections_while_it_drains(self):
        self.deploy_servers(SERVERS)
        calls, newer = self.call_all(), [replace(server, version=2) for server in SERVERS]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            deployed = pool.submit(self.deploy_servers, newer)
            for server in newer:
                self.soon(lambda: outcome(self.app, self.address_of(server)), server.greeting, "new calls")
            settle(14)
            self.assert_all_work(calls, "while the replicas drain")
            deployed.result()
        self.wait_all_end(calls, "after the drain")

    def test_no_call_fails_during_deploys(self):
        self.deploy_servers(SERVERS)
        addresses = dict(self.each())

        def ask():
            for server, address in addresses.items():
                self.assertIn(server.name, str(outcome(self.app, address)))
        with repeating(ask):
            for version in (2, 3):
                newer = [replace(server, version=version, box=(server.box + version) % 2) for server in SERVERS]
                self.deploy_servers(newer)
                self.assertEqual([address for _, address in self.each(newer)], list(addresses.values()))

    def test_a_caller_keeps_its_connections_while_it_stops(self):
        text = service("slow", on(self.cluster.nodes[0])).replace("stop_grace_period: 0s", "stop_grace_period: 30s")
        self.deploy_servers(SERVERS, text)
        (self.app,) = containers(self.cluster, "slow")
        calls = self.call_all()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            removed = pool.submit(self.deploy_servers, SERVERS)
            settle(20)
            self.assert_all_work(calls, "in the grace period")
            removed.result()


@long_only
class Losses(PathsCase):
    SIZE = 3

    def setUp(self):
        self.cluster.wait_members(self.SIZE, PATIENCE)
        self.deploy_servers(SERVERS)
        self.addCleanup(self.net.mend)

    def test_idle_connections_to_a_lost_box_end_and_new_ones_fail(self):
        calls, near = self.call_all([FAR, FAR_PAIR]), self.call_all([NEAR])
        self.restart_agent(self.cluster.nodes[0])  # the new agent has not seen these connections begin
        self.cluster.wait_members(self.SIZE, PATIENCE)
        self.net.unplug(1)
        self.wait_all_end({FAR.name: calls[FAR.name]}, "in the kernel")
        self.wait_all_end(calls, "when their box is lost", KEEPALIVE)
        for server in (FAR, FAR_PAIR):
            self.assertIn(outcome(self.app, self.address_of(server)), ("refused", "closed"))
        self.assert_all_work(near, "within the box")

    def test_a_server_loses_the_idle_clients_of_a_lost_box(self):
        self.call_all([FAR, FAR_PAIR])
        replicas = self.replicas_of(FAR) + self.replicas_of(FAR_PAIR)
        self.net.unplug(0)
        self.soon(lambda: [one.name for one in replicas if one.run("ss", "-Htn", "state", "established")], [], "with clients")

    def test_calls_change_to_the_proxy_while_udp_is_dropped(self):
        before = self.call(FAR)
        self.net.run(1, "nft", "add rule inet cuts input udp dport 7703 drop")
        before.sendall(b"?")
        with contextlib.suppress(ConnectionError):
            before.recv(1)  # it must not hang
        calls = self.call_all([FAR], PROXY)
        self.net.mend()
        self.call(FAR)
        self.assert_all_work(calls, "after the change back")


@long_only
class Failover(PathsCase):
    SIZE = 3

    def test_idle_connections_end_when_another_box_takes_over(self):
        nodes = self.cluster.nodes
        self.deploy_servers([], FAR.text(nodes).replace(f"== {nodes[1].name}", f"!= {nodes[0].name}"))
        calls = {KERNEL: self.call(FAR)}
        self.cluster.cli("nodes", "label", nodes[0].name, "service-proxy=always")
        calls[PROXY] = self.call(FAR, PROXY)
        self.net.unplug(self.replicas_of(FAR)[0].node.number)
        self.wait_all_end({PROXY: calls[PROXY]}, "in the proxy")
        self.wait_all_end(calls, "on both paths alike", 5)


@long_only
class Reboots(PathsCase):
    """The box is back before the other one counts it as lost, and its containers keep their addresses."""

    def reboot(self, box):
        node = self.cluster.nodes[box]
        there = [Container(self.cluster, row) for row in self.cluster.replicas() if row["node"] == node.name]
        self.net.unplug(box)
        for one in there:
            one.run("ip", "link", "delete", "eth0")
        node.kill_box()
        for one in there:
            subprocess.run(["ip", "netns", "delete", os.path.basename(one.netns)], check=True)
        self.net.run(box, "ss", "-tK")
        with self.net.inside(box), socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as kernel:
            kernel.send(FLUSH_CONNTRACK)
        self.net.mend()
        self.restart_agent(node)

    def test_a_caller_learns_that_its_idle_connections_are_gone(self):
        self.deploy_servers([FAR, FAR_PAIR])
        calls = self.call_all([FAR, FAR_PAIR])
        settle(1)  # for delayed acknowledgements
        self.reboot(1)
        self.wait_all_end(calls, "after the reboot", KEEPALIVE)

    def test_a_server_learns_that_its_idle_clients_are_gone(self):
        self.deploy_servers([FAR, FAR_PAIR])
        self.call_all([FAR, FAR_PAIR])
        settle(1)
        self.reboot(0)
        for server in (FAR_PAIR, FAR):
            self.cluster.wait(lambda: not self.clients_of(server), KEEPALIVE, f"{server.name} has no clients", every=1)


@long_only
class ForwardRules(PathsCase):
    """People block forwarding to a database's port, because ports that Docker publishes bypass the input chain."""

    def assert_answered_despite(self, verdict, box):
        server = Server(f"{verdict}{box}", box)
        self.deploy_servers([server])
        self.call(server)
        self.net.run(box, "nft", "add table ip own; add chain ip own through { type filter hook forward priority 0; }; "
                     f"add rule ip own through tcp dport {ECHO_PORT} {verdict}")
        self.addCleanup(self.net.run, box, "nft", "delete table ip own")
        settle(10)  # The agents read the rules, and a confirmation expires.
        first, *later = (outcome(self.app, self.address_of(server)) for _ in range(4))
        self.assertIn(first, [server.greeting, "refused"] if verdict == "reject" else [server.greeting])
        self.assertEqual(later, [server.greeting] * 3)

    def test_drop_on_the_callers_box(self):
        self.assert_answered_despite("drop", 0)

    def test_drop_on_the_other_box(self):
        self.assert_answered_despite("drop", 1)

    def test_reject_on_the_callers_box(self):
        self.assert_answered_despite("reject", 0)

    def test_reject_on_the_other_box(self):
        self.assert_answered_despite("reject", 1)


@long_only
class WithoutUdp(PathsCase):
    RULE = "udp dport 7703 drop"

    def test_every_call_is_answered_from_the_first(self):
        self.net.run(1, "nft", f"add rule inet cuts input {self.RULE}")
        self.deploy_servers([FAR])
        address = self.address_of(FAR)
        self.cluster.wait(lambda: outcome(self.app, address) == FAR.greeting, PATIENCE, "it serves")
        for _ in range(20):
            with connect(self.app, address) as connection:
                self.assertEqual(connection.recv(100), FAR.greeting)
                self.assert_comes_back(connection, os.urandom(50_000))
            time.sleep(0.5)


class WithoutLargeDatagrams(WithoutUdp):
    RULE = "udp dport 7703 ip length gt 1300 drop"


@long_only
class AddressReuse(PathsCase):
    def test_nothing_of_a_former_call_reaches_the_next_owner_of_an_address(self):
        """A connection attempt that the first owner never answered is repeated by the caller's kernel."""
        def owners(name, network):
            return [Server(f"{name}{box}", box, lines=(f"networks: {{{network}: {{ipv4_address: 172.29.0.{box + 5}}}}}",))
                    for box in range(2)]
        first, second = owners("first", "default"), owners("second", "apart")
        self.deploy_servers(first)
        calls, addresses, attempts = self.call_all(first), [], []
        for server in first:
            (replica,) = self.replicas_of(server)
            addresses.append(replica.address)
            drop_sent(replica, "")
            attempts.append(self.enterContext(self.app.open(timeout=0)))
            attempts[-1].connect_ex((self.address_of(server), ECHO_PORT))
        self.cluster.cli("rm", "test")
        self.soon(lambda: len(self.cluster.replicas()), 1, "only the caller runs")
        self.deploy_servers(second)
        self.assertEqual([self.replicas_of(server)[0].address for server in second], addresses)
        self.wait_all_end(calls, "with the first owners")
        for attempt in attempts:
            self.soon(lambda: has_ended(attempt), True, "the attempt fails")
            with contextlib.suppress(ConnectionError):
                self.assertEqual(attempt.recv(100, socket.MSG_DONTWAIT), b"")


@long_only
class Idle(PathsCase):
    def test_an_idle_connection_outlasts_the_timeout_of_connection_tracking(self):
        """The default is five days. The proxy's keepalive sends a packet each minute."""
        for box in range(self.SIZE):
            self.net.run(box, "sh", "-c", "echo 75 >/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established")
        self.deploy_servers(SERVERS)
        calls = self.call_all()
        settle(90)
        self.assertEqual([name for name, one in calls.items() if has_ended(one)], [])
        self.assert_all_work(calls, "after the timeout")


@long_only
class Upgrade(PathsCase):
    @classmethod
    def before_start(cls):
        cls.cluster.binary = V0_4.program(os.path.join(cls.cluster.directory, "released"))

    def upgrade(self, box):
        self.cluster.nodes[box].binary = binary_path()
        self.restart_agent(self.cluster.nodes[box])
        self.cluster.wait_members(self.SIZE, PATIENCE)
        self.cluster.wait_steady(PATIENCE)

    def test_connections_and_addresses_stay_and_a_released_box_is_called_through_the_proxy(self):
        self.deploy_servers(SERVERS)
        calls, addresses = self.call_all(path=PROXY), {server: self.address_of(server) for server in SERVERS}
        with repeating(lambda: self.assert_all_work(calls, "during the upgrade")):
            self.upgrade(0)
            settle(5)
            between = {"near": self.call(NEAR), "far": self.call(FAR, PROXY)}
            self.upgrade(1)
            self.assertEqual(dict(self.each()), addresses)
        self.assert_all_work(between, "made between the upgrades")


if __name__ == "__main__":
    unittest.main()
