"""DRBD never answers a flush that completes while it holds I/O. See docs/internals/HUNG-DISKS.md."""
import time

import fault_kinds
from case import ShopCase
from shop import drbd_of

FLUSHES = "python3 -c 'import os\ndevice = os.open(\"/dev/drbd20000\", os.O_RDONLY)\nwhile True: os.fsync(device)'"
DISCONNECT = r"drbdsetup disconnect $(drbdsetup show | sed -n 's/.*address.*ipv4 \(.*\);/ipv4:\1/p' | tac) --force"


class LostFlush(ShopCase):
    options = {**ShopCase.options, "mapped": True, "environment": "HOMEOSTAT_MIRROR_SPARE_MB=64"}

    def setUp(self):
        super().setUp()
        self.writer.set_disk_delay(30)
        self.writer.start(FLUSHES)
        time.sleep(4)

    def test_a_writer_is_named_and_its_reset_loses_nothing(self):
        self.follower.run(DISCONNECT)
        self.await_words(f"DRBD on {self.writer.name} has lost a request", self.follower)
        self.assertRegex(self.shop.command("status", box=self.follower).stdout, "trouble .*writes are held")
        self.writer.pull_plug()
        self.shop.boot(self.writer)
        self.assert_whole_again()

    def test_the_third_box_replaces_a_former_writer(self):
        self.addCleanup(self.writer.pull_plug)
        fault_kinds.hung_disk(self.shop, self.writer)
        self.assertEqual(self.assert_whole_again(), (self.follower, self.shop.third(self.writer, self.follower)))
        self.assertIn("ro:Primary", drbd_of(self.writer))
        self.assertIn("Reset that box", self.shop.command("events", "-n", "200", box=self.follower).stdout)
