"""Faults for a Shop whose mirror survives a loss. Each begins with both copies in step, and ends with all boxes running.

After a single fault, writes must resume while it lasts. After two, they must resume when all is mended.
"""
import time

from shop import drbd_of


def writes_without(shop, box):
    """Until writes are acknowledged although `box` is gone, or is not connected."""
    shop.until(f"another box than {box.name} goes on alone", lambda: any(
        "ro:Primary/Unknown" in (state := drbd_of(other)) and " r-" in state for other in shop.running()))
    shop.await_writes()


def plug_of_writer(shop, writer, follower, chance):
    writer.pull_plug()
    writes_without(shop, writer)
    shop.boot(writer)


def plug_of_follower(shop, writer, follower, chance):
    plug_of_writer(shop, follower, writer, chance)


def cut_writer(shop, writer, follower, chance):
    shop.net.cut(writer)
    writes_without(shop, writer)
    shop.net.heal()


def cut_follower(shop, writer, follower, chance):
    cut_writer(shop, follower, writer, chance)


def cut_pair(shop, writer, follower, chance):
    """Both still reach the third box, and so etcd and each other."""
    shop.net.cut(writer, [follower])
    time.sleep(3)
    shop.await_writes()
    shop.net.heal()


def cut_one_way(shop, writer, follower, chance):
    """One of the pair hears nobody, or is heard by nobody."""
    box, deaf = chance.choice([writer, follower]), chance.random() < 0.5
    for other in shop.boxes:
        if other is not box:
            shop.net.cut_one_way(*((other, box) if deaf else (box, other)))
    writes_without(shop, box)
    shop.net.heal()


def short_cut(shop, writer, follower, chance):
    """It heals while the boxes decide."""
    shop.net.cut(chance.choice([writer, follower]))
    time.sleep(chance.uniform(1, 4))
    shop.net.heal()


def both_in_turn(shop, writer, follower, chance):
    pair = chance.sample([writer, follower], 2)
    pair[0].pull_plug()
    time.sleep(chance.uniform(0, 8))
    pair[1].pull_plug()
    for box in chance.sample(pair, 2):
        shop.boot(box)


def during_catch_up(shop, writer, follower, chance):
    follower.pull_plug()
    writes_without(shop, follower)
    shop.boot(follower)
    shop.until("the follower connects", lambda: "/Secondary" in drbd_of(writer), pause=0.1)
    victim = chance.choice([writer, follower])
    victim.pull_plug()
    shop.boot(victim)


def hung_disk(shop, box):
    """Returns the seconds until a write is acknowledged again. The boxes must be `mapped`."""
    box.hang_disk()
    began = time.monotonic()
    try:
        # A row that was sent in the first moment may have passed the disk already.
        shop.until("writes resume", lambda: all(writers.first_after(began + 1) for writers in shop.writers), pause=0.1)
        return max(writers.first_after(began + 1) for writers in shop.writers) - began
    finally:
        box.set_disk_delay(0)


def hung_disk_of_writer(shop, writer, follower, chance):
    return hung_disk(shop, writer)


def hung_disk_of_follower(shop, writer, follower, chance):
    return hung_disk(shop, follower)


FAULTS = [plug_of_writer, plug_of_follower, cut_writer, cut_follower, cut_pair, cut_one_way, short_cut, both_in_turn,
          during_catch_up, hung_disk_of_writer, hung_disk_of_follower]
