"""A mirrored database that sleeps loses its box. A client then wakes it on the other box, and reads every row."""
import unittest

from boxes import missing
from shop import Shop, volume_on


class SleepyShop(Shop):
    def stack(self, survive=True):
        stack = super().stack(survive)
        stack["services"]["sqlite"]["x-scale"] = {"min": 0, "max": 1, "idle": "3s"}
        return stack

    def write_and_fall_asleep(self):
        earlier = self.writers
        self.start_writers()
        self.writers[0].stop()
        self.writers += earlier
        self.until("it sleeps", lambda: (self.ask("status") or {}).get("asleep") and self.ask("ps") == [])


@unittest.skipIf(missing(), f"needs {missing()}")
class Sleep(unittest.TestCase):
    def test_it_gets_a_mirror_and_fails_over_while_it_sleeps(self):
        shop = self.enterContext(SleepyShop(databases=["sqlite"], size_mb=64))
        shop.deploy(survive=False)
        shop.write_and_fall_asleep()
        shop.deploy("--yes")
        for _ in range(2):
            shop.write_and_fall_asleep()
            writer, follower = shop.await_protected()
            writer.pull_plug()
            shop.until("the follower has the volume", lambda box=follower: volume_on(box))
            self.assertEqual(shop.lost(), [])
            shop.boot(writer)
