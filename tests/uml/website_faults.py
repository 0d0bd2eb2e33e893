"""Faults for a Website. Each begins with the mirror whole, and ends with all boxes running and connected.

While one box is off or without its cable, the site must serve. After other faults it must serve when all is mended.
A fault returns the box that it chose, if any.
"""
import time

from boxes import each
from fault_kinds import both_in_turn, cut_pair, during_catch_up, short_cut


def choose_box(site, writer, chance):
    """The boxes of the database and of the address are chosen more often."""
    return chance.choice([writer, site.holder(), chance.choice(site.boxes)])


def serves_meanwhile(site, chance):
    site.await_writes()
    time.sleep(chance.uniform(0, 20))  # the bus replaces a server after 15 s
    site.await_writes()
    site.assert_nothing_lost()


def plug(site, writer, follower, chance):
    box = choose_box(site, writer, chance)
    box.pull_plug()
    serves_meanwhile(site, chance)
    site.boot(box)
    return box


def cable(site, writer, follower, chance):
    box = choose_box(site, writer, chance)
    box.set_cable(False)
    serves_meanwhile(site, chance)
    box.set_cable(True)
    return box


def cut_from_boxes(site, writer, follower, chance):
    """In one direction or both. The client still reaches the box, which may take the address while the cut lasts."""
    box = choose_box(site, writer, chance)
    directions = chance.choice([[1], [-1], [1, -1]])
    for other in site.boxes:
        for direction in directions if other is not box else []:
            site.net.cut_one_way(*(box, other)[::direction])
    time.sleep(chance.uniform(5, 20))
    site.net.heal()
    return box


def reboot(site, writer, follower, chance):
    box = choose_box(site, writer, chance)
    site.shut_down(box)
    site.await_writes()
    site.boot(box)
    return box


def power_cut(site, writer, follower, chance):
    for box in site.boxes:
        box.pull_plug()
    each(site.boxes, site.boot)


def deploy_app(site, writer, follower, chance):
    site.version += 1
    site.deploy()
    site.await_version()


def deploy_database(site, writer, follower, chance):
    site.database_version += 1
    site.deploy()
    site.await_version()


def plug_in_deploy(site, writer, follower, chance):
    box = choose_box(site, writer, chance)
    site.version += 1
    site.database_version += chance.randrange(2)
    site.deploy("--no-wait")
    time.sleep(chance.uniform(0, 4))
    box.pull_plug()
    site.await_version()
    serves_meanwhile(site, chance)
    site.boot(box)
    return box


# One round. The plain faults occur twice.
FAULTS = [plug, plug, cable, cable, reboot, reboot, cut_from_boxes, cut_pair, short_cut, both_in_turn, during_catch_up, power_cut,
          deploy_app, deploy_database, plug_in_deploy]
