"""A name resolves in a replica as it does on the box. The judge is the box's own getent, which replicas run too.

The box is this process, in network and mount namespaces of its own, where /etc is an overlay.
"""

import concurrent.futures
import ctypes
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import unittest

import needs
from dns_server import REFUSED, SERVFAIL, Server, question
from released import V0_2
from support import PATIENCE, ClusterCase, long_only, run

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
GOOD, SILENT, CLOSED, FAILING, REFUSING, GARBAGE, SHORT, SLOW, PUBLIC, TCP_ONLY, OTHER = (
    f"127.34.161.{i}" for i in range(1, 12))
LINK_LOCAL, REGISTRY = "fe80::53%lo", "127.34.162.1:5000"
CONF = pathlib.Path("/etc/resolv.conf")
CORP = f"nameserver {GOOD}\nsearch corp.example lab.example\n"
ZONE = {
    "wiki.corp.example": ["192.0.2.1"], "wiki.lab.example": ["192.0.2.2", "2001:db8::2"], "wiki": ["192.0.2.3"],
    "git.lab.example": ["192.0.2.4"], "mail.eu.corp.example": ["192.0.2.5"], "www.corp.example": "wiki",
    "both.eu": ["192.0.2.6"], "both.eu.corp.example": ["192.0.2.7"], "six.corp.example": ["2001:db8::6"],
    "six.lab.example": ["192.0.2.8"], "broken.corp.example": SERVFAIL, "git.corp.example": SERVFAIL,
    "many.corp.example": [f"198.51.100.{i}" for i in range(1, 101)], "db.corp.example": ["192.0.2.9"],
    "*.wild.example": ["192.0.2.99", "2001:db8::99"], "stuck.example": None, "top": ["192.0.2.10"],
}
STACK = f"""
name: dns
x-box: &box
  image: {REGISTRY}/busybox:1
  command: [sleep, "3600"]
  stop_signal: SIGKILL
  volumes: ["/usr/bin/getent:/bin/getent:ro", "/usr/lib:/lib:ro", "/usr/lib64:/lib64:ro"]
services:
  app: {{<<: *box}}
  db: {{<<: *box, networks: [default, closed]}}
  keys: {{<<: *box, dns: [{OTHER}], dns_search: [wild.example], dns_opt: ["ndots:2"]}}
  inner: {{<<: *box, networks: [closed]}}
  host: {{<<: *box, network_mode: host}}
  plain: {{x-process: {{command: [sh, -c, "exec busybox httpd -f -p $$PORT"]}}}}
networks:
  closed: {{internal: true}}
"""


def setUpModule():
    needs.containers.require()
    if not os.path.isdir("/usr/lib64"):
        raise unittest.SkipTest("needs /usr/lib64")
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    layer = tempfile.mkdtemp(prefix="hs-etc-", dir="/dev/shm")
    unittest.addModuleCleanup(shutil.rmtree, layer)
    subprocess.run(f"""set -e; mount --make-rprivate /; mkdir {layer}/upper {layer}/work
        mount -t overlay overlay -o lowerdir=/etc,upperdir={layer}/upper,workdir={layer}/work /etc
        ip link set lo up; ip address add fe80::53/64 dev lo nodad
        rm -f /etc/nsswitch.conf; echo 'hosts: files dns' >/etc/nsswitch.conf""", shell=True, check=True)


def replace_conf(text, path=CONF):
    """As DHCP clients do it."""
    draft = path.with_suffix(".new")
    draft.write_text(text)
    draft.rename(path)


def result_of(done):
    """Exit code, addresses and canonical name in what getent printed."""
    rows = [line.split() for line in done.stdout.splitlines()]
    return done.returncode, sorted({row[0] for row in rows}), [row[2] for row in rows if row[1] == "STREAM" and row[2:]]


class DnsCase(ClusterCase):
    SIZE, IMAGES_AT, EXTRA = 1, REGISTRY, ("--allow-host-paths",)

    @classmethod
    def setUpClass(cls):
        assert "upperdir=/dev/shm/hs-etc-" in pathlib.Path("/proc/self/mounts").read_text(), "/etc is the machine's own"
        cls.servers = {}
        for address, zone, fault in [
                (GOOD, ZONE, None), (SILENT, {}, "silent"), (FAILING, {}, SERVFAIL), (REFUSING, {}, REFUSED),
                (GARBAGE, {}, "garbage"), (SHORT, {}, "short"), (SLOW, ZONE, 2.0), (PUBLIC, {}, None), (LINK_LOCAL, ZONE, None),
                (TCP_ONLY, ZONE, "tcp only"), (OTHER, {"*.wild.example": ["203.0.113.1", "2001:db8::1"]}, None),
                ("127.0.0.1", ZONE, None), ("::1", ZONE, None)]:
            cls.servers[address] = Server(address, zone, fault)
            cls.addClassCleanup(cls.servers[address].close)
        replace_conf(CORP)
        super().setUpClass()

    def setUp(self):
        replace_conf(CORP)
        if not self.cluster.replicas():
            self.cluster.deploy(self.write_compose(STACK))
            self.wait_services("app", "plain", "keys", "inner")
        self.forget_questions()

    def tearDown(self):
        """The replicas live on: they have to follow every change."""

    def forget_questions(self):
        for server in self.servers.values():
            server.asked.clear()

    def wait_services(self, *callers):
        for caller in callers:
            self.cluster.wait(lambda: [a[:3] for a in self.look_up(caller, "db.")[1]] in (["10."], ["172"]), PATIENCE,
                              f"{caller} finds db", every=0.3)

    def inside(self, service, *words):
        return run(self.cluster, "exec", "--data", self.cluster.nodes[0].data, service, "--", *words)

    def look_up(self, service, name, database="ahosts"):
        """`service`: None for the box."""
        words = ["getent", "-A", database, name]
        return result_of(self.inside(service, *words) if service else subprocess.run(words, capture_output=True, text=True))

    def assert_as_on_box(self, name, address, services=("app",), database="ahosts"):
        """`address`: one that the box has to find; None: it finds none."""
        with self.subTest(name=name, conf=CONF.read_text()), concurrent.futures.ThreadPoolExecutor() as pool:
            box, *replicas = pool.map(lambda service: self.look_up(service, name, database), [None, *services])
            self.assertIn(address, box[1] or [None])
            self.assertEqual(dict(zip(services, replicas)), dict.fromkeys(services, box))

    def socket_in(self, service, kind=socket.SOCK_DGRAM):
        """Connected to the replica's resolver."""
        def connect():
            with open(f"/proc/{self.cluster.replicas(service)[0]['pid']}/ns/net", "rb") as there:
                self.assertEqual(ctypes.CDLL(None).setns(there.fileno(), CLONE_NEWNET), 0)
            return socket.socket(socket.AF_INET, kind)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            client = self.enterContext(pool.submit(connect).result())
        client.settimeout(PATIENCE)
        client.connect(("127.0.0.11", 53))
        return client

    def code_for(self, service, name):
        client = self.socket_in(service)
        client.send(question(name))
        return client.recv(512)[3] & 15


class AsOnTheBox(DnsCase):
    FIRST = "127.34.163.1"

    def test_search_domains(self):
        for name, address in [("wiki", "192.0.2.1"), ("git", "192.0.2.4"), ("mail.eu", "192.0.2.5"), ("www", "192.0.2.1"),
                              ("both.eu", "192.0.2.6"), ("six", "2001:db8::6"), ("top", "192.0.2.10"), ("nothing", None),
                              ("mail.eu.", None), ("db.corp.example", "192.0.2.9")]:
            self.assert_as_on_box(name, address)
        self.assert_as_on_box("six", "192.0.2.8", database="ahostsv4")
        self.assertFalse([name for name in self.servers[GOOD].asked if "homeostat" in name])
        replace_conf(f"nameserver {GOOD}\nsearch corp.example\ndomain lab.example\n")
        self.assert_as_on_box("wiki", "192.0.2.2")
        replace_conf(CORP + "options ndots:2\n")
        self.assert_as_on_box("both.eu", "192.0.2.7")

    def test_busybox(self):
        self.assertIn("192.0.2.1", self.inside("app", "nslookup", "wiki").stdout)
        self.assertIn(self.look_up("app", "db")[1][0], self.inside("app", "nslookup", "db").stdout)

    def test_a_first_server_that_fails(self):
        for first in (CLOSED, FAILING, REFUSING, SHORT, GARBAGE, SILENT):
            replace_conf(f"nameserver {first}\n{CORP}options timeout:2\n")
            self.assert_as_on_box("wiki.corp.example", "192.0.2.1")

    def test_a_slow_server_is_not_overruled_by_the_next(self):
        replace_conf(f"nameserver {SLOW}\nnameserver {PUBLIC}\noptions timeout:10\n")
        self.assert_as_on_box("wiki.corp.example", "192.0.2.1")

    def test_servers_at_any_address(self):
        for line in (f"nameserver {LINK_LOCAL}", "nameserver ::1", "# none", f"nameserver {TCP_ONLY}\noptions use-vc"):
            replace_conf(f"{line}\nsearch corp.example\n")
            self.assert_as_on_box("wiki.corp.example", "192.0.2.1")

    def test_rotate(self):
        replace_conf(f"nameserver {GOOD}\nnameserver {PUBLIC}\noptions rotate\n")
        self.assertEqual({self.code_for("app", "both.eu") for _ in range(6)}, {0, 3})

    def test_answers_beyond_a_datagram(self):
        for conf in (CORP, f"nameserver {TCP_ONLY}\nsearch corp.example\noptions use-vc\n"):
            replace_conf(conf)
            self.assert_as_on_box("many", "198.51.100.100")
            self.assert_as_on_box("many.corp.example", "198.51.100.100")

    def test_a_failure_is_servfail(self):
        self.assertEqual([self.code_for("app", name) for name in ("broken", "nothing")], [SERVFAIL, 3])
        for server in (CLOSED, REFUSING, GARBAGE):
            replace_conf(f"nameserver {server}\noptions timeout:1 attempts:1\n")
            self.assertEqual(self.code_for("app", "wiki.corp.example"), SERVFAIL, server)

    def test_services_win_and_are_never_asked_outside(self):
        for server in (GOOD, SILENT):
            replace_conf(f"nameserver {server}\nsearch wild.example\n")
            self.wait_services("plain")
            self.forget_questions()
            for caller in ("app", "plain", "keys"):
                address = self.look_up(caller, "db.")[1]
                for name, database in (("db", "ahosts"), ("db", "hosts"), ("db.dns", "hosts")):
                    self.assertEqual(self.look_up(caller, name, database)[1], address, (caller, name, database))
            self.assertEqual([name for one in self.servers.values() for name in one.asked if name.startswith("db")], [])

    def test_a_slow_name_holds_up_no_other(self):
        replace_conf(CORP + "options timeout:30\n")
        datagrams, stream = self.socket_in("app"), self.socket_in("app", socket.SOCK_STREAM)
        for number, name in enumerate(["stuck.example"] * 4 + ["both.eu"]):
            message = question(name, number=number)
            datagrams.send(message)
            stream.sendall(len(message).to_bytes(2, "big") + message)
        self.assertEqual(datagrams.recv(512)[:2], b"\0\4")
        self.assertEqual(stream.recv(4, socket.MSG_WAITALL)[2:], b"\0\4")

    def test_keys_of_the_file(self):
        self.assertEqual(self.look_up("keys", "wiki.eu")[1], ["2001:db8::1", "203.0.113.1"])
        self.assertEqual(set(self.servers[OTHER].asked), {"wiki.eu.wild.example"})

    def test_an_internal_network_asks_nobody(self):
        self.assertEqual(self.code_for("inner", "mail.eu.corp.example"), SERVFAIL)
        self.assertNotIn("mail.eu.corp.example", self.servers[GOOD].asked)
        self.assert_as_on_box("mail.eu.corp.example", "192.0.2.5", ["db"])

    def test_running_replicas_follow_a_replaced_file(self):
        target = pathlib.Path("/etc/resolv.vpn")

        def link(text):
            replace_conf(text, target)
            CONF.with_suffix(".link").symlink_to(target)
            CONF.with_suffix(".link").rename(CONF)
        for change, domain, address in [(replace_conf, "lab", "192.0.2.2"), (link, "corp", "192.0.2.1"),
                                        (lambda text: replace_conf(text, target), "wild", "192.0.2.99")]:
            change(f"nameserver {GOOD}\nsearch {domain}.example\n")
            self.wait_services("plain")
            self.cluster.wait(lambda: address in self.look_up("host", "wiki")[1], PATIENCE, "host follows", every=0.3)
            self.assert_as_on_box("wiki", address, ["app", "plain", "host"])

    def test_a_file_that_is_empty_for_a_moment(self):
        replace_conf(f"nameserver {OTHER}\n")
        client = self.socket_in("app")
        for _ in range(2):
            client.send(question("x.wild.example"))
            self.assertEqual(socket.inet_ntoa(client.recv(512)[-4:]), "203.0.113.1")
            CONF.write_text("")


@long_only
class Upgraded(DnsCase):
    FIRST = "127.34.164.1"

    def setUp(self):
        pass

    def test_replicas_of_0_2_resolve_as_the_box(self):
        node = self.cluster.nodes[0]
        node.kill_box()
        shutil.rmtree(node.data)
        current, self.cluster.binary = self.cluster.binary, V0_2.program(os.path.join(self.cluster.directory, "released"))
        self.cluster.start()
        self.cluster.deploy(self.write_compose(STACK))
        self.wait_services("app", "keys", "inner")  # In 0.2, `exec` does not see a plain process's resolv.conf.
        before = self.pids()
        self.assertEqual(self.look_up("app", "git")[1], [])
        node.stop_agent()
        self.cluster.binary = current
        node.start()
        self.cluster.wait(lambda: self.look_up("app", "git")[1], PATIENCE, "the new resolver answers", every=0.3)
        replace_conf(f"nameserver {FAILING}\n{CORP}")
        self.wait_services("app", "plain", "keys")
        for name, address in (("wiki", "192.0.2.1"), ("mail.eu", "192.0.2.5"), ("nothing", None)):
            self.assert_as_on_box(name, address, ["app", "plain"])
        self.assertIn("203.0.113.1", self.look_up("keys", "wiki")[1])
        self.assertEqual(self.pids(), before)
