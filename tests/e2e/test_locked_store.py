"""Backups and objects in a bucket with a default Object Lock, reached with temporary keys."""

import contextlib
import gzip
import http.client
import importlib.util
import os
import re
import unittest

import test_backup_proofs
import weed
from cluster import Cluster, Timeout
from store_relay import Relay
from support import PATIENCE, long_only

HAS_BOTOCORE = importlib.util.find_spec("botocore") is not None
if HAS_BOTOCORE:
    from store_like_aws import Gate, signed_for_store

FIRST, RELAY, STORE = "127.40.1.1", "127.40.1.200", "127.40.1.201"
RETENTION = (b'<ObjectLockConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><ObjectLockEnabled>Enabled'
             b"</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>"
             b"</ObjectLockConfiguration>")


@unittest.skipIf(weed.missing(), weed.missing())
@unittest.skipUnless(HAS_BOTOCORE, "botocore: tools/deps test")
class LockedStore(test_backup_proofs.BackupCase):
    def setUp(self) -> None:
        super().setUp()
        self.store = weed.Store(STORE)
        self.addCleanup(self.store.close)
        self.gate = Gate(self.store.url)
        self.front = Relay(RELAY, STORE, lambda _method, _target, forward: forward(), gate=self.gate)
        self.addCleanup(self.front.close)
        self.cluster = Cluster(1, first=FIRST)
        self.addCleanup(self.cluster.close)
        self.cluster.start()
        self.cluster.wait_members(1, PATIENCE)
        try:
            self.until(self.has_locked_bucket, "there is a bucket with a default retention")
        except Timeout as error:
            self.fail(f"{error}\nSeaweedFS logged:\n{self.store.last_words()}")
        self.keys = self.write("keys", self.gate.keys_text(self.front.url).encode())

    def ask(self, method: str, target: str, body: bytes = b"", more: dict[str, str] | None = None) -> tuple[int, bytes]:
        """SeaweedFS itself."""
        with contextlib.closing(http.client.HTTPConnection(STORE, 8333, timeout=PATIENCE)) as connection:
            connection.request(method, target, body, signed_for_store(method, self.store.url + target, body, more))
            answer = connection.getresponse()
            return answer.status, answer.read()

    def has_locked_bucket(self) -> bool:
        if self.store.process.poll() is not None:
            self.store.start()
        if not self.store.answers():
            return False
        self.ask("PUT", "/backups", more={"x-amz-bucket-object-lock-enabled": "true"})
        return self.ask("PUT", "/backups?object-lock=", RETENTION)[0] == 200

    def stored(self) -> list[str]:
        """Without the records of backups."""
        keys = re.findall("<Key>(.*?)</Key>", self.ask("GET", "/backups?list-type=2")[1].decode())
        return [key for key in keys if ".cluster-" not in key]

    def test_a_backup_goes_there_and_back_and_an_expired_one_stays_as_a_locked_version(self) -> None:
        plan = "every: 10s, keep: 1, " + test_backup_proofs.IN_STORE
        self.deploy(plan, "--no-wait")
        self.assertRegex(self.until(lambda: self.told("copy.made", "copy.failed", "volume.waits"), "it is told")[0], "^copy.made")
        first = self.stored()[0]
        self.until(lambda: first not in self.stored(), "the first backup expires")
        versions = self.ask("GET", "/backups?versions=")[1].decode()
        version = next(re.findall("<VersionId>(.*?)</VersionId>", entry)[0]
                       for entry in re.findall("<Version>.*?</Version>", versions) if first in entry)
        self.assertEqual(self.ask("DELETE", f"/backups/{first}?versionId={version}")[0], 403, "the lock holds")
        self.assertEqual(gzip.decompress(self.ask("GET", f"/backups/{first}?versionId={version}")[1]), self.rows)
        self.assertEqual(self.told("copy.failed"), [])

        self.gate.renew()
        listed = self.command("backup", "ls")
        self.assertEqual(listed.returncode, 1)
        self.assertIn("aws_session_token", listed.stdout + listed.stderr)
        self.write("keys", self.gate.keys_text(self.front.url).encode())
        self.deploy(plan.replace("10s", "1h"))
        self.until(lambda: self.command("backup", "ls").returncode == 0, "the new token is used")

        self.cluster.close()
        self.cluster = Cluster(1, first=FIRST)
        self.addCleanup(self.cluster.close)
        self.cluster.start()
        self.deploy(plan, "--no-wait")
        self.until(lambda: self.told("volume.back"), "a new cluster begins from the backup")
        self.assertEqual(self.restored(), self.rows)

    @long_only
    def test_a_large_backup_goes_in_parts(self) -> None:
        self.rows = os.urandom(65 << 20)
        self.write("rows", self.rows)
        self.deploy("every: 1h, " + test_backup_proofs.IN_STORE, packed=False)
        self.assertIn("copy.made", self.first_outcome())
        self.assertTrue(any("partNumber=2" in request for request in self.gate.passed))
        self.assertTrue(self.ask("GET", "/backups/" + self.stored()[0])[1] == self.rows)

    @long_only
    def test_it_is_a_backing_store_also_after_the_token_is_replaced(self) -> None:
        for name in ("first", "second"):
            self.gate.renew()
            self.write("keys", self.gate.keys_text(self.front.url).encode())
            self.cluster.cli("data", "backing", "s3://backups/all", "--keys", self.keys)
            self.cluster.cli("data", "put", self.write(name, name.encode()), "--to", "files", "--copies", "1")
            key = self.until(lambda name=name: [key for key in self.stored() if "files/" + name in key], "it is in the store")[0]
            self.assertEqual(self.ask("GET", "/backups/" + key), (200, name.encode()))
        self.cluster.cli("data", "rm", "files/first")
        self.until(lambda: not any("files/first" in key for key in self.stored()), "the store lists it no more")


if __name__ == "__main__":
    unittest.main()
