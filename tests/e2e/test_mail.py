"""Alerts by mail, through a real SMTP server with a log-in. Python's parser reads what the server has stored."""

import email
import email.policy
import os
import pathlib
import subprocess
import tempfile
import unittest
import urllib.parse
from typing import Any

from support import HERE, PATIENCE, ClusterCase, run

HOST, PORT = "127.33.122.100", "2525"
USER, PASSWORD = "ops+bot@example.org", "p@ss:w/o?r#d;&=+[x]%"


@unittest.skipUnless(os.path.isdir("/usr/lib/python3/dist-packages/aiosmtpd"), "aiosmtpd: tools/deps test")
class Mail(ClusterCase):
    SIZE, FIRST = 1, "127.33.122.1"

    def serve(self, password: str = PASSWORD) -> None:
        self.maildir = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.directory), "mail")
        words = ["/usr/bin/python3", os.path.join(HERE, "mail_server.py"), HOST, PORT, str(self.maildir), USER, password]
        server = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        assert server.stdout is not None
        self.assertEqual(server.stdout.readline(), b"ready\n")

    def notify(self, *words: str) -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = run(self.cluster, "--data", self.cluster.any_node().data, "notify", *words)
        return done

    def use(self, login: str, query: str) -> None:
        self.tearDown()
        added = self.notify("add", f"smtp://{login}@{HOST}:{PORT}/?{query}")
        self.assertEqual(added.returncode, 0, added.stderr)

    def tearDown(self) -> None:
        for row in self.cluster.cli("notify", "ls", parse=True):
            self.cluster.cli("notify", "rm", row["address"])

    def mails(self) -> list[Any]:
        mails = [email.message_from_bytes(path.read_bytes(), policy=email.policy.strict) for path in self.maildir.glob("new/*")]
        for mail in mails:
            self.assertEqual([defect for value in mail.values() for defect in value.defects], [])
        return mails

    def test_addresses_and_log_ins_arrive_as_they_were_given(self) -> None:
        self.serve()
        encoded = ":".join(urllib.parse.quote(word, safe="") for word in (USER, PASSWORD))
        for login, query in ((f"{USER}:{PASSWORD}", "to=a+ops@example.org,b@example.org&from=c+x@example.org"),
                             (encoded, "to=a%2Bops%40example.org&from=c%2Bx@example.org&to=b@example.org")):
            self.use(login, query)
            self.cluster.cli("notify", "test")
        mails = self.mails()
        self.assertEqual([(mail["X-MailFrom"], mail["X-RcptTo"], mail["To"], mail["Subject"]) for mail in mails],
                         [("c+x@example.org", *["a+ops@example.org, b@example.org"] * 2, "Homeostat: a test")] * 2)
        self.assertEqual(len({mail["Message-ID"] for mail in mails}), 2)
        self.assertEqual({row["address"] for row in self.cluster.cli("notify", "ls", parse=True)}, {f"{HOST}-{PORT}"})

    def test_a_mail_that_is_not_taken_says_why(self) -> None:
        self.serve(password='grü "ß\\')
        for password, to, says in (("wrong", "a@example.org", "rejects the user and password"),
                                   ("gr%C3%BC%20%22%C3%9F%5C", "a@example.org,nobody@example.org", "with status 550")):
            self.use(f"{USER}:{password}", "to=" + to)
            tried = self.notify("test")
            self.assertEqual(tried.returncode, 1)
            self.assertIn(says, tried.stdout)
        self.assertEqual(self.mails(), [])

    def test_an_address_that_cannot_work_is_refused(self) -> None:
        for query in ("to=", "auto=a@b", "to=a@b&cc=c@d", "to=a%0D%0Ab@c", "to=a@b;c@d", "to=a%zz@b", "to=a@b&from=c@d,e@f"):
            self.assertEqual(self.notify("add", f"smtp://{HOST}:{PORT}/?{query}").returncode, 1, query)

    def test_a_repeated_mail_keeps_its_message_id(self) -> None:
        self.serve()
        (self.maildir / "busy").touch()
        self.use(f"{USER}:{PASSWORD}", "to=a@example.org")
        stack = self.compose('\n  report: {x-process: {command: [id]}, working_dir: /dev/null/größe, '
                             'restart: "no", x-cron: "0 0 1 1 *"}')
        self.cluster.deploy(stack)
        self.cluster.cli("restart", "--no-wait", "report")
        self.cluster.wait(lambda: len(self.mails()) == 2, 30 + PATIENCE, "the mail is sent twice")
        first, second = self.mails()
        self.assertRegex(first["Message-ID"], r"^<\S+@example\.org>$")
        self.assertEqual(first["Message-ID"], second["Message-ID"])
        self.assertIn("größe", first.get_content())


if __name__ == "__main__":
    unittest.main()
