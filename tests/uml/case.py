"""A test case whose tests share one Shop. Each begins with the mirror whole, and ends by reading every acknowledged row back."""
import contextlib
import unittest

from boxes import missing
from shop import Shop


@unittest.skipIf(missing(), f"needs {missing()}")
class ShopCase(unittest.TestCase):
    options = {"databases": ["sqlite"], "size_mb": 64}
    survives = "by-itself"

    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.shop = stack.enter_context(Shop(**cls.options))
        cls.shop.deploy()
        cls.shop.start_writers()

    def setUp(self):
        self.shop.net.heal()
        for box in self.shop.boxes:
            if not box.kernel:
                self.shop.boot(box)
        self.writer, self.follower = self.shop.await_protected(self.survives)
        self.shop.await_writes()

    def assert_nothing_lost(self, boxes=None):
        self.shop.await_writes()
        self.assertEqual(self.shop.lost(boxes), [])

    def assert_whole_again(self):
        pair = self.shop.await_protected(self.survives)
        self.assert_nothing_lost()
        return pair

    def await_words(self, words, box=None):
        """Until `status` says them of the mirror."""
        self.shop.until(f"status says '{words}'", lambda: words in str(self.shop.mirror(box)))
