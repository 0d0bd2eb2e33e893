"""A mirror has the room of its disks at once, and its catch-ups and comparisons are short, share the path and resume."""
import re
import time

from boxes import host
from case import ShopCase
from shop import DATA, drbd_of, volume_on

MIB = 1 << 20
DATA_OF = "tr '\\0' x </dev/zero | dd of={} bs=1M count={} iflag=fullblock conv=fsync"


def counter(box, name):
    """A counter of /proc/drbd in bytes: ns was sent, oos is out of sync."""
    return int(re.search(rf"\b{name}:(\d+)", drbd_of(box))[1]) << 10


def free_in(box, folder):
    return int(box.run(f"echo $(($(stat -fc '%a * %S' {folder})))"))


class NewMirror(ShopCase):
    options = {"databases": ["sqlite"], "size_mb": 1024, "disk_mb": 7400}

    def test_it_is_whole_without_its_free_space_and_takes_a_large_file_at_once(self):
        self.assertLess(counter(self.writer, "ns"), 100 * MIB, "neither free space nor zeros are sent")
        folder = volume_on(self.writer)
        self.writer.run(f"fallocate -l 1500M {folder}/big; rm {folder}/big")
        self.shop.say(self.writer.run(f"dd if=/dev/zero of={folder}/big bs=1M count=1500 conv=fsync", 900))
        self.assertEqual(self.assert_whole_again(), (self.writer, self.follower))
        for box in (self.writer, self.follower):
            self.assertGreater(free_in(box, "/data"), 1024 * MIB, "plain volumes have room too")

    def test_the_file_system_is_repaired_after_an_error(self):
        self.writer.run("echo test >/sys/fs/ext4/dm-20000/trigger_fs_error")
        self.shop.until("it is repaired", lambda: "mirror.fs-repaired" in self.shop.command("events").stdout)
        self.assertIn("mirror.fs-error", self.shop.command("events").stdout)
        writer, _ = self.assert_whole_again()
        self.assertEqual(writer.run("cat /sys/fs/ext4/dm-20000/errors_count"), "0\n")


class Forecast(ShopCase):
    def test_a_mirror_that_fills_the_smaller_disk_of_its_follower_is_named_before_it_is_full(self):
        folder = volume_on(self.writer)
        self.follower.run(f"fallocate -l {free_in(self.follower, '/data') - 700 * MIB} /data/other")
        share = (free_in(self.writer, folder) + 700 * MIB) // 70
        for number in range(70):
            due = time.monotonic() + 4
            self.writer.run(f"fallocate -l {share} {folder}/{number}")
            if re.search(f"{self.follower.name}.*mirrored volume shop_data will be full", self.shop.command("status").stdout):
                return
            time.sleep(max(0, due - time.monotonic()))
        self.fail("no forecast")


class SlowPath(ShopCase):
    options = {**ShopCase.options, "environment": "HOMEOSTAT_MIRROR_SPARE_MB=512 HOMEOSTAT_MIRROR_RESET_MB=1"}
    CARRIES = 4 * MIB

    def sent_a_second(self, seconds):
        before, began = counter(self.writer, "ns"), time.monotonic()
        time.sleep(seconds)
        return (counter(self.writer, "ns") - before) / (time.monotonic() - began)

    def await_state(self, state):
        self.shop.until(f"DRBD is {state}", lambda: f"cs:{state}" in drbd_of(self.writer))

    def test_a_catch_up_takes_half_of_the_path_lets_the_mirror_grow_and_resumes_after_a_reboot(self):
        writer, follower, folder = self.writer, self.follower, volume_on(self.writer)
        writer.run(DATA_OF.format(folder + "/old", 250))
        follower.pull_plug()
        follower.boot()
        follower.run(f"rm -r {DATA}/mirrors")
        host("tc", "qdisc", "add", "dev", follower.tap, "root", "tbf", "rate", f"{self.CARRIES}bps", "burst", "128k",
             "latency", "100ms")
        self.shop.start_agent(follower)
        self.await_state("SyncSource")
        self.shop.until("free space is skipped", lambda: counter(writer, "oos") < 400 * MIB, patience=30)
        share = self.sent_a_second(30) / self.CARRIES
        self.shop.say(f"the catch-up takes {share:.2f} of the path")
        self.assertTrue(0.2 < share < 0.8, share)

        free = free_in(writer, folder)
        writer.run(f"fallocate -l {free * 3 // 4} {folder}/new")
        self.shop.until("it grows", lambda: free_in(writer, folder) > free // 2, patience=30)
        self.assertIn("UpToDate/Inconsistent", drbd_of(writer))

        self.await_state("SyncSource")
        self.shop.until("the new space is skipped", lambda: counter(writer, "oos") < 250 * MIB, patience=30)
        follower.pull_plug()
        writer.run("dmesg -C")
        host("tc", "qdisc", "del", "dev", follower.tap, "root")
        self.shop.boot(follower)

        self.shop.until("the comparison is under way", lambda: writer.attempt(f"grep compare_at {DATA}/mirrors/*/state")[0] == 0)
        self.shop.net.cut(follower, [writer])
        self.await_state("WFConnection")
        since_the_plug = writer.run("dmesg -c")
        self.assertIn("Began resync", since_the_plug)
        self.assertNotIn("full sync required", since_the_plug)
        self.assertNotEqual(self.shop.mirror(writer)["survives"], "by-itself", "the copy counts after its comparison")
        self.shop.net.heal()
        self.assertEqual(self.assert_whole_again(), (writer, follower))
        self.assertTrue(self.shop.mirror().get("compared_ms"))
        self.assertNotEqual(re.search(r"Verify from sector (\d+)", writer.run("dmesg"))[1], "0")
        self.assertEqual(self.shop.mirror()["differed_bytes"], 0)

        digest = writer.run(f"md5sum <{folder}/old")
        writer.pull_plug()
        self.assert_nothing_lost()
        self.assertEqual(follower.run(f"md5sum <{folder}/old"), digest)
