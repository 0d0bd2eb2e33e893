"""The disk under a mirror hangs, is slow, or has an ext4 error, while its box stays on the network."""
import time

import fault_kinds
from case import ShopCase
from shop import drbd_of, volume_on


class HungDisks(ShopCase):
    options = {**ShopCase.options, "mapped": True}

    def hang(self, box):
        self.addCleanup(box.set_disk_delay, 0)
        box.hang_disk()

    def test_the_other_copy_takes_over_from_a_hung_writer(self):
        third = self.shop.third(self.writer, self.follower)
        self.hang(self.writer)
        named = f"the disk of {self.writer.name} hangs"
        self.shop.until("status names the disk", lambda: named in str(self.shop.ask("status", box=third)))
        status = self.shop.ask("status", box=third)
        self.assertFalse(status["steady"])
        self.assertNotEqual(status["mirrors"][0]["survives"], "by-itself")
        self.assert_nothing_lost([self.follower, third])
        self.shop.until("the third box gets the copy", lambda: "UpToDate/UpToDate" in drbd_of(third), pause=1)
        self.writer.set_disk_delay(0)
        self.assertEqual(self.assert_whole_again(), (self.follower, third))

    def test_a_hung_follower_is_dropped(self):
        fault_kinds.hung_disk(self.shop, self.follower)
        self.assertEqual(self.assert_whole_again()[0], self.writer)

    def test_a_slow_disk_causes_no_failover(self):
        self.addCleanup(self.writer.set_disk_delay, 0)
        self.writer.set_disk_delay(3000)
        time.sleep(50)
        self.writer.set_disk_delay(0)
        self.assertEqual(self.assert_whole_again(), (self.writer, self.follower))

    def test_disks_that_all_hang_cause_no_failover(self):
        for box in self.shop.boxes:
            self.hang(box)
        time.sleep(35)
        for box in self.shop.boxes:
            box.set_disk_delay(0)
        self.assertEqual(self.assert_whole_again()[0], self.writer)

    def test_an_ext4_error_is_told_and_repaired(self):
        self.writer.run("echo test >/sys/fs/ext4/dm-20000/trigger_fs_error")
        self.shop.until("an event tells it", lambda: "mirror.fs-error" in self.shop.command("events").stdout)
        self.assertEqual(self.assert_whole_again()[0], self.writer)
        self.assertEqual(self.writer.run("cat /sys/fs/ext4/dm-20000/errors_count"), "0\n")
        self.assertTrue(volume_on(self.writer))


class Patience(ShopCase):
    options = {**ShopCase.options, "settings": "--set mirror_patience=15000"}

    def test_a_writer_that_pauses_keeps_the_volume(self):
        self.writer.pause(6)
        self.assertEqual(self.assert_whole_again(), (self.writer, self.follower))
        self.assertNotIn("mirror.alone", self.shop.command("events").stdout)
