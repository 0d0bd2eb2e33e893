"""A disk that hangs: under stateless work, and under the writer of a mirror."""

import os
import re
import subprocess
import typing

from cluster import ROOT, Cluster
from freezing import freeze, own_disk
from sickness_cases.frame import Case, Harm, Outcome, under_load
from sickness_cases.site import Site


def under_a_box(program: str) -> Outcome:
    """Clients use the doors of the other two boxes."""
    with Cluster(3, first="127.63.2.1", binary=program) as cluster, typing.cast(typing.Any, own_disk)(cluster.nodes[0]):
        cluster.start()
        cluster.wait_members(3)
        site, sick = Site(cluster), cluster.nodes[0]
        if site.deploy(3) != 0:
            raise RuntimeError(f"the first deploy failed: {cluster.describe()}")
        harm = under_load(site.urls[1:], 40, lambda: typing.cast(typing.Any, freeze)(sick), 30)
        rows = cluster.nodes[1].get("/v1/replicas")
        moved = sum(row["node"] != sick.name and row["health"] == "healthy" for row in rows)
    return Outcome(harm, moved == 3 and harm.is_well_within(30), {"replicas_elsewhere": moved})


def under_a_mirror(program: str) -> Outcome:
    """It needs user-mode Linux. The rows that count as hurt are the acknowledged ones that were lost."""
    argv = [os.path.join(ROOT, "tests", "uml", "faults"), "--only", "hung_disk_of_writer", "--count", "1",
            "--databases", "sqlite"]
    done = subprocess.run(argv, env={**os.environ, "HOMEOSTAT_BIN": program}, stdout=subprocess.PIPE, text=True, check=False)
    waited = re.search(r"writes resumed after ([\d.]+) s", done.stdout)
    rows = re.search(r"(\d+) of (\d+) acknowledged rows lost", done.stdout)
    lost, acknowledged = map(int, rows.groups()) if rows else (0, 0)
    return Outcome(Harm(float(waited[1]) if waited else None, lost, acknowledged), done.returncode == 0)


CASES = [
    Case("disk-hangs", "work moves, well within 30 s", under_a_box),
    Case("mirror-disk-hangs", "writes within 30 s, no row lost", under_a_mirror),
]
