"""A box returns with older data, with none, or with damaged blocks. No older state is ever served."""
import fault_kinds
from case import ShopCase
from shop import DATA, drbd_of, volume_on


class BadDisks(ShopCase):
    def test_the_older_copy_returns_first_and_waits(self):
        self.follower.pull_plug()
        fault_kinds.writes_without(self.shop, self.follower)
        self.writer.pull_plug()
        self.shop.boot(self.follower)
        self.await_words(f"the copy on {self.follower.name} is older", self.follower)
        self.assertNotIn("Primary", drbd_of(self.follower))
        self.shop.boot(self.writer)
        self.assertEqual(self.assert_whole_again(), (self.writer, self.follower))

    def test_the_writer_returns_at_once_without_its_copy(self):
        self.writer.pull_plug()
        self.writer.boot()
        self.writer.run(f"rm -r {DATA}/mirrors")
        self.shop.start_agent(self.writer)
        self.assertEqual(self.assert_whole_again()[0], self.follower)

    def test_the_disk_under_each_copy_fills_and_writes_go_on(self):
        for box in (self.writer, self.follower):
            self.addCleanup(box.run, "rm -f /data/filler")
            box.attempt("fallocate -l 1T /data/filler")
            self.assertIn("No space left", box.attempt("dd if=/dev/zero bs=4k >>/data/filler")[1])
            self.writer.run(f"cd {volume_on(self.writer)}; dd if=/dev/urandom of=new bs=1M count=16 conv=fsync; rm new")
            self.assert_nothing_lost()
            self.assertIn("ds:UpToDate/UpToDate", drbd_of(self.writer))
            box.run("rm /data/filler")
            self.assertEqual(self.assert_whole_again(), (self.writer, self.follower))

    def test_both_boxes_are_lost_and_the_writer_returns_from_an_old_snapshot(self):
        writer, follower = self.writer, self.follower
        follower.pull_plug()
        snapshot = follower.snapshot()
        self.shop.boot(follower)
        self.assert_whole_again()
        writer.pull_plug()
        self.assert_nothing_lost()
        self.shop.boot(writer)
        self.assertEqual(self.assert_whole_again(), (follower, writer))
        follower.pull_plug()
        writer.pull_plug()
        follower.restore(snapshot)
        self.shop.boot(follower)
        self.await_words("snapshot", follower)
        self.assertFalse(volume_on(follower))
        self.shop.boot(writer)
        self.assertEqual(self.assert_whole_again(), (writer, follower))
        writer.pull_plug()  # the restored copy has all again
        self.assert_nothing_lost()


class EmptyDisk(ShopCase):
    def test_the_disk_of_the_writer_is_replaced(self):
        self.writer.pull_plug()
        self.assert_nothing_lost()
        self.shop.command("nodes", "rm", self.writer.name, box=self.follower)
        self.writer.empty_disk()
        self.shop.boot(self.writer, f"--join {self.shop.join_token}")
        self.assertEqual(self.assert_whole_again()[0], self.follower)
        self.follower.pull_plug()
        self.assert_nothing_lost()


class Comparison(ShopCase):
    options = {**ShopCase.options, "environment": "HOMEOSTAT_MIRROR_COMPARE_S=20"}

    def test_a_block_that_differs_is_found_and_mended(self):
        block = "bs=4096 count=1 status=none"
        self.follower.run(f"dd if=/dev/urandom of=$(echo {DATA}/mirrors/*/data) {block} seek=15000 conv=notrunc oflag=direct")
        self.shop.until("a comparison finds it", lambda: self.shop.mirror().get("differed_bytes"))
        read = f"dd if=$(echo {DATA}/mirrors/*/data) {block} skip=15000 iflag=direct | md5sum"
        self.shop.until("the block is equal", lambda: self.follower.run(read) == self.writer.run(read))
        self.assert_whole_again()
