"""`up --syslog` forwards every line of every replica. Debian's rsyslog, with its default limits, receives and parses them."""

import json
import os
import re
import signal
import socket
import subprocess
import time
from pathlib import Path

import needs
from cluster import ROOT
from container_boxes import Boxes, on, serve_images, service
from support import PATIENCE, ClusterCase, get, long_only, run
from test_logs import talker

PREFIX = Path(ROOT, "build", "rsyslog")
RSYSLOG = needs.Need("rsyslog (tools/deps full)", (PREFIX / "usr/sbin/rsyslogd").exists, needs.programs("openssl", "ss"))
CONFIG = r"""
global(workDirectory="{folder}" processInternalMessages="on" defaultNetstreamDriverCAFile="{folder}/cert.pem"
       defaultNetstreamDriverCertFile="{folder}/cert.pem" defaultNetstreamDriverKeyFile="{folder}/key.pem")
module(load="imtcp" {driver})
module(load="mmpstrucdata")
input(type="imtcp" address="{ip}" port="6514" ruleset="boxes")
template(name="row" type="string" string="%pri-text% %hostname% %app-name% %msgid%\t%$!rfc5424-sd%\t%msg%\n")
ruleset(name="boxes") {{ action(type="mmpstrucdata") action(type="omfile" file="{folder}/received" template="row") }}
action(type="omfile" file="{folder}/own")
"""
TLS_DRIVER = 'streamDriver.name="ossl" streamDriver.mode="1" streamDriver.authMode="anon"'


class SyslogCase(ClusterCase):
    SIZE = 1

    def setUp(self):
        RSYSLOG.require()
        self.box = self.cluster.nodes[0]
        self.folder = Path(self.cluster.directory, "rsyslog")
        self.folder.mkdir()
        (self.folder / "received").touch()
        self.certify(self.FIRST)

    def certify(self, ip):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=logs", "-addext", f"subjectAltName=IP:{ip}", "-keyout", "key.pem", "-out", "cert.pem"],
                       cwd=self.folder, check=True, capture_output=True)

    def start_receiver(self, driver=""):
        config = self.folder / "rsyslog.conf"
        config.write_text(CONFIG.format(folder=self.folder, ip=self.FIRST, driver=driver))
        modules = next(PREFIX.glob("usr/lib/*/rsyslog"))
        self.receiver = subprocess.Popen([PREFIX / "usr/sbin/rsyslogd", "-n", "-iNONE", "-f", config, "-M", modules],
                                         env={**os.environ, "LD_LIBRARY_PATH": str(modules.parent)}, stderr=subprocess.DEVNULL)
        self.addCleanup(self.kill_receiver)
        self.cluster.wait(lambda: not socket.create_connection((self.FIRST, 6514)).close(), PATIENCE, "rsyslog listens")

    def kill_receiver(self):
        self.receiver.kill()
        self.receiver.wait()

    def has_unread_bytes(self):
        rows = subprocess.check_output(["ss", "-Htn", "src", f"{self.FIRST}:6514"], text=True).splitlines()
        return any(int(row.split()[1]) > 1 for row in rows)

    def restart_agent(self, scheme, trusts=False, how=signal.SIGTERM):
        config = self.folder / "homeostat.conf"
        config.write_text(f"syslog = {scheme}://{self.FIRST}:6514\n" + trusts * f"syslog-ca = {self.folder}/cert.pem\n")
        self.box.signal_agent(how)
        self.box.start(extra=["--config", str(config)])
        self.cluster.wait(self.box.answers, PATIENCE, "the agent answers")

    def rows(self):
        """Each has the header, the structured data and the text."""
        whole_lines = (self.folder / "received").read_bytes().split(b"\n")[:-1]
        return [line.decode().split("\t") for line in whole_lines]

    def wait_texts(self, texts):
        self.cluster.wait(lambda: {row[-1] for row in self.rows()} >= set(texts), PATIENCE, "rsyslog has all lines", every=0.3)

    def wait_event(self, words):
        self.cluster.wait(lambda: words in self.box.cli("events", "--json"), PATIENCE, f"an event says '{words}'", every=0.3)

    def wait_printed(self, service, text):
        self.cluster.wait(lambda: text in self.box.cli("logs", service, "-n", "1"), PATIENCE, f"{service} prints", every=0.2)

    def wait_away(self, away):
        self.cluster.wait(lambda: any(row.get("code") == "syslog-away" for row in self.cluster.status()["trouble"]) == away,
                          30 + PATIENCE, "the outage is reported" if away else "the outage ends", every=0.3)

    def gate(self, name):
        return f"until test -e {self.folder}/{name}; do sleep 0.1; done"


class OverTcp(SyslogCase):
    FIRST = "127.37.31.101"

    def test_lines_in_the_socket_of_a_killed_receiver_are_sent_again(self):
        self.start_receiver()
        self.restart_agent("tcp")
        self.wait_event("syslog.ok")
        self.receiver.send_signal(signal.SIGSTOP)
        self.cluster.deploy(self.compose(talker("web", "seq 100"), name="shop"))
        self.wait_printed("web", "| 100")
        self.cluster.wait(self.has_unread_bytes, PATIENCE, "lines wait in the socket")
        self.box.cli("rm", "shop")
        self.kill_receiver()
        self.start_receiver()
        self.wait_texts([str(n) for n in range(1, 101)])


class AccessLog(SyslogCase):
    FIRST = "127.79.4.1"

    def test_the_requests_of_a_route_with_an_access_log_are_forwarded_and_no_others(self):
        self.start_receiver()
        self.restart_agent("tcp")
        self.deploy_echo(1, more="x-http: [{host: logged.test, access_log: true}, {host: closed.test, from: 192.0.2.1}]")
        self.assertEqual(get(self.box.door, "/", "closed.test")[0], 403)
        request_id = self.echo(self.box, "/", "logged.test")["headers"]["x-request-id"]
        (row,) = self.cluster.wait(lambda: [row for row in self.rows() if request_id in row[-1]], PATIENCE, "rsyslog has it")
        self.assertEqual(row[0], f"daemon.info {self.box.name} echo access")
        self.assertRegex(row[2], r"^GET logged.test/ 200 \d+ms \w+ replica=echo-\w+ door=\S+ client=127\S+ bytes=\d+ id=")
        self.assertNotIn("closed.test", str(self.rows()))


@long_only
class InCluster(Boxes):
    SIZE = 2

    @classmethod
    def before_start(cls):
        serve_images("127.77.7.200:5000")
        cls.cluster.nodes[0].words = ["--syslog", f"tcp://{cls.net.address(0)}:1514"]

    def test_lines_are_sent_again_after_the_receivers_box_has_lost_power(self):
        sender, receiver = self.cluster.nodes
        file = Path(receiver.data, "volumes/test_logs/all")
        self.deploy(service("logs", on(receiver), "ports: ['1514:1514']", "volumes: ['logs:/logs']",
                            command="[nc, -ll, -p, '1514', -e, sh, -c, 'cat >>/logs/all; true']"),
                    service("web", on(sender), command="[sh, -c, 'for i in $$(seq 9999); do echo =$$i=; sleep 0.1; done']"),
                    more="volumes: {logs: {}}")

        def missing(last):
            return set(range(1, last)) - set(map(int, re.findall(r"=(\d+)=", file.read_text())))
        self.soon(lambda: missing(150), set(), "missing lines")
        self.net.unplug(1)
        receiver.kill_box()
        os.truncate(file, file.stat().st_size // 2)  # The rest was only in the page cache.
        self.soon(lambda: "=300=" in sender.cli("logs", "web", "-n", "999", check=False), True, "the app goes on")
        self.net.mend()
        receiver.start()
        self.soon(lambda: missing(350), set(), "missing lines")


class OverTls(SyslogCase):
    FIRST = "127.37.31.102"

    def test_only_a_verified_receiver_gets_lines_and_long_ones_keep_every_character(self):
        lines = ["x" + "é€😀" * 5000, "y" * 16384, "z" * 16383 + "😀", "", "end"]
        (self.folder / "text").write_bytes("".join(line + "\n" for line in lines).encode())
        self.cluster.deploy(self.compose(talker("web", f"cat {self.folder}/text >&2"), name="shop"))
        self.wait_printed("web", "| end")
        pieces = [json.loads(line) for line in self.box.cli("logs", "web", "--json").splitlines()]
        self.assertTrue("".join(p["line"] + "\n" * ("partial" not in p) for p in pieces).splitlines() == lines)
        self.assertEqual(["+ | " in line for line in self.box.cli("logs", "web").splitlines()], ["partial" in p for p in pieces])

        self.certify("127.37.31.109")
        self.start_receiver(TLS_DRIVER)
        self.restart_agent("tls")
        self.wait_event("not trusted: self-signed certificate")
        self.restart_agent("tls", trusts=True)
        self.cluster.wait(lambda: "IP address mismatch" in str(self.cluster.status()["trouble"]), PATIENCE, "status says why")
        self.wait_away(True)
        self.kill_receiver()
        self.assertEqual(self.rows(), [])

        self.certify(self.FIRST)
        self.start_receiver(TLS_DRIVER)
        self.wait_event("syslog.ok")
        self.cluster.wait(lambda: "syslog" not in str(self.cluster.status()["trouble"]), PATIENCE, "the trouble ends")
        self.wait_texts(["end"])
        rows = self.rows()
        self.assertTrue("".join(text + "\n" * ("partial" not in data) for _, data, text in rows).splitlines() == lines)
        self.assertEqual(rows[-1][0], f"daemon.err {self.box.name} web stderr")
        self.assertEqual(json.loads(rows[-1][1])["homeostat@32473"],
                         {"stack": "shop", "service": "web", "replica": pieces[0]["replica"], "box": self.box.name})

        for url in (f"udp://{self.FIRST}", "tcp://", f"tcp://{self.FIRST}:65536", f"tls://{self.FIRST}/path"):
            refused = run(self.cluster, "up", "--data", self.box.data, "--listen", self.box.address, "--syslog", url)
            self.assertIn("give tcp://HOST[:PORT]", refused.stderr)


@long_only
class LongOutage(SyslogCase):
    FIRST = "127.37.31.103"

    def test_100000_lines_arrive_with_the_receiver_away_for_a_minute_and_the_agent_restarted(self):
        self.start_receiver(TLS_DRIVER)
        self.restart_agent("tls", trusts=True)
        self.wait_event("syslog.ok")
        lines = [f"{n:0400}" for n in range(1, 100_001)]  # five log files
        script = f"seq -f %0400g 1000; {self.gate('go')}; seq -f %0400g 1001 100000"
        self.cluster.deploy(self.compose(talker("web", script), name="shop"))
        self.wait_texts(lines[:1000])
        self.receiver.send_signal(signal.SIGSTOP)
        (self.folder / "go").touch()
        self.wait_printed("web", lines[-1])
        self.wait_event("the receiver is not reading")
        self.kill_receiver()
        back_at = time.monotonic() + 60
        self.restart_agent("tls", trusts=True)
        self.cluster.deploy(self.compose('\n  job:\n    x-process: {command: [echo, migrated]}\n    restart: "no"\n',
                                         name="shop"))
        self.wait_printed("job", "migrated")
        self.box.cli("rm", "shop")
        time.sleep(max(0, back_at - time.monotonic()))
        self.start_receiver(TLS_DRIVER)
        self.wait_texts(lines[:5000])
        self.restart_agent("tls", trusts=True, how=signal.SIGKILL)
        self.wait_texts([*lines, "migrated"])
        rows = self.rows()
        self.assertEqual({json.loads(data)["homeostat@32473"]["stack"] for data in {row[1] for row in rows}}, {"shop"})
        self.assertTrue(list(dict.fromkeys(row[2] for row in rows if len(row[2]) == 400)) == lines, "in order")
        print(f"100,001 lines arrived in {len(rows):,} messages")


@long_only
class Away(SyslogCase):
    FIRST = "127.154.2.1"

    def test_a_receiver_that_refuses_or_does_not_read_is_reported_until_lines_flow(self):
        self.cluster.deploy(self.compose(talker("web", "while sleep 1; do echo line; done"), name="shop"))
        for scheme, driver in (("tcp", ""), ("tls", TLS_DRIVER)):
            self.restart_agent(scheme, trusts=scheme == "tls")
            self.wait_away(True)
            self.start_receiver(driver)
            self.wait_away(False)
            self.receiver.send_signal(signal.SIGSTOP)
            self.wait_away(True)
            self.receiver.send_signal(signal.SIGCONT)
            self.wait_away(False)
            self.kill_receiver()
            self.wait_away(True)
