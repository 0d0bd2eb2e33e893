"""etcd loses its majority, or all its data, while clients write."""
import time

from case import ShopCase
from shop import DATA, drbd_of


class EtcdLoss(ShopCase):
    def test_without_a_majority_a_lone_writer_holds_its_writes(self):
        third = self.shop.third(self.writer, self.follower)
        third.pull_plug()
        self.assert_nothing_lost()
        self.follower.pull_plug()
        self.await_words("etcd does not answer", self.writer)
        held = time.monotonic()
        time.sleep(6)  # the handler has given up
        self.assertIn(" s-", drbd_of(self.writer))
        self.assertIsNone(self.shop.writers[0].first_after(held))
        self.shop.boot(third)
        self.assert_nothing_lost()
        self.shop.boot(self.follower)
        self.assertEqual(self.assert_whole_again(), (self.writer, self.follower))

    def test_all_of_etcd_is_lost_and_a_takeover_works_afterwards(self):
        def generation():
            return self.writer.run(f"grep '^generation' {DATA}/mirrors/*/state")
        before = generation()
        for box in self.shop.boxes:
            self.shop.stop_agent(box)
            box.run(f"kill -KILL $(pgrep -x etcd); while pgrep -x etcd; do sleep 0.1; done; rm -r {DATA}/etcd/data")
        self.assert_nothing_lost()
        for box in self.shop.boxes:
            self.shop.start_agent(box)
        self.shop.until("the record is in a new etcd", lambda: generation() != before)
        self.assertEqual(self.assert_whole_again(), (self.writer, self.follower))
        self.writer.pull_plug()
        self.assert_nothing_lost()
