"""A service that leaks on a box of 400 MiB, beside a database that holds half of it."""

import contextlib
import os
import pathlib
import typing

from cluster import Cluster
from small_box import SmallBox, hog_service
from support import PATIENCE, get

from sickness_cases.frame import Case, Outcome, under_load

LEAKS = 6
LEAK_MIB_PER_S = 20
RESERVED = "deploy: {resources: {reservations: {memory: 230M}}}\n    x-priority: 900"


def leak(program: str) -> Outcome:
    """The clients are those of the database. The service leaks again after each of its restarts."""
    with Cluster(1, first="127.66.8.1", binary=program) as cluster, contextlib.ExitStack() as stack:
        node = cluster.start().nodes[0]
        stack.callback(SmallBox(node, 400).close)
        stack.callback(cluster.close)
        path = pathlib.Path(cluster.directory, "compose.yaml")
        path.write_text("name: shop\nservices:" + hog_service("db", 200, RESERVED) + hog_service("app"), encoding="utf-8")
        cluster.deploy(str(path))
        kills = {"db": 0, "app": 0}

        def pid(target: str) -> int:
            def ask() -> int:
                status, _, body = typing.cast(typing.Any, get)(node.door, target)
                return status == 200 and int(body)
            return int(cluster.wait(ask, PATIENCE, f"{target} answers"))

        def inject() -> None:
            for _ in range(LEAKS):
                pids = {"db": pid("/db"), "app": pid(f"/app/leak?{LEAK_MIB_PER_S},300")}
                kills[cluster.wait(lambda pids=pids: next(name for name in pids if not os.path.exists(f"/proc/{pids[name]}")),
                                   PATIENCE, "one is killed")] += 1

        pid("/db")
        harm = under_load([f"http://{node.door}/db"], 40, inject, 6)
        named = any(row.get("code") == "memory-kill" and row["what"].startswith("app-")
                    for row in cluster.status().get("trouble", []))
    return Outcome(harm, kills["db"] == 0 and named, {"database_kills": kills["db"], "leak_kills": kills["app"], "named": named})


CASES = [Case("memory-leak", "only the leak goes, named", leak)]
