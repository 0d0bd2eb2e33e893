"""Releases of 70 MiB on a disk of 700 MiB, and a volume that fills such a disk by 1 MiB a second."""

import pathlib
import shutil
import time

from small_releases import Shop, empty_registry, small_boxes

from sickness_cases.frame import Case, Outcome, under_load

RELEASES = 12
WARNING_MIN_S = 300


def releases(program: str) -> Outcome:
    with empty_registry("127.67.8.200:5000") as registry, small_boxes("127.67.8.1", ["700m"], [program]) as cluster:
        shop = Shop(cluster, 70, registry)
        codes = [shop.release(1).returncode]

        def inject() -> None:
            while len(codes) < RELEASES and not any(codes):
                codes.append(shop.release(len(codes) + 1).returncode)

        harm = under_load([f"http://{cluster.nodes[0].door}/"], 40, inject, 6, slow_hurts=False)
        deleted = list(shop.outcomes().values()).count("deleted")
        goes_back = shop.run("rollback", "shop").returncode == 0
    return Outcome(harm, not any(codes) and goes_back, {"releases": codes.count(0), "revisions_deleted": deleted})


def filling(program: str) -> Outcome:
    with small_boxes("127.67.9.1", ["700m"], [program]) as cluster:
        node = cluster.nodes[0]
        Shop(cluster, 1).release(1)
        grows = pathlib.Path(node.data, "volumes", "shop_data", "grows")
        grows.parent.mkdir(parents=True)
        told: dict[str, object] = {}

        def inject() -> None:
            began = time.monotonic()
            while "shop_data" not in str(node.get("/v1/status")["trouble"]) and shutil.disk_usage(node.data).free > 2 << 20:
                with grows.open("ab") as file:
                    file.write(bytes(1 << 20))
                time.sleep(1)
            told["told_after_s"] = round(time.monotonic() - began)

        harm = under_load([f"http://{node.door}/"], 40, inject, 6, slow_hurts=False)
        ahead_s = shutil.disk_usage(node.data).free >> 20
    return Outcome(harm, ahead_s >= WARNING_MIN_S, {**told, "told_ahead_s": ahead_s})


CASES = [
    Case("small-disk", f"{RELEASES} releases and a rollback", releases),
    Case("filling-disk", f"named {WARNING_MIN_S} s ahead", filling),
]
