#!/usr/bin/env python3
"""What a pool costs on real and on flat days, by `homeostat sim --pool`. See docs/internals/POOLS.md.

Three boxes and a pool; a box takes 60 s to join and holds four replicas. Each day runs at two sizes.
"""

import argparse
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
COMPOSE = """services:
  web:
    command: ["serve"]
    x-scale: {min: 1, max: 800}
    deploy: {resources: {reservations: {cpus: "1"}}}
"""


def flat_day(path: Path, rate: int, noise: float) -> Path:
    """Each minute's rate is drawn evenly within `noise` of `rate`. The simulator adds the noise of single requests."""
    draws = random.Random(rate)
    rows = (f"{60 * minute},{rate * (1 + draws.uniform(-noise, noise)):.1f}\n" for minute in range(1440))
    path.write_text("second,requests_per_second\n" + "".join(rows))
    return path


def rehearse(compose: Path, trace: Path, per_replica: int) -> dict[str, dict[str, float]]:
    program = ROOT / "build" / os.environ.get("HOMEOSTAT_PRESET", "release") / "bin" / "homeostat"
    words = [str(program), "--json", "sim", "--compose", str(compose), "--trace", str(trace), "--nodes", "3", "--pool", "100"]
    rows: dict[str, dict[str, float]] = json.loads(subprocess.check_output([*words, "--per-replica", str(per_replica)]))
    return rows


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--traces", type=Path, default=ROOT.parent / "shared" / "traces", help="folder with worldcup98-*.csv")
    parser.add_argument("--per-replica", type=int, nargs="+", default=[100, 25], help="requests a second of one replica")
    options = parser.parse_args()
    real = sorted(options.traces.glob("worldcup98-*.csv"))
    if not real:
        parser.error(f"{options.traces} has no worldcup98-*.csv")
    print("Each pair is Homeostat, then the model of Kubernetes. Box-hours are over the clairvoyant's.")
    print(f"{'day':<22}{'per replica':>12}{'box-hours':>14}{'of the pool':>14}{'missing %':>14}{'orders':>8}{'back':>6}  bar")
    all_met = True
    with tempfile.TemporaryDirectory(prefix="hs-bench-") as folder:
        compose = Path(folder, "compose.yaml")
        compose.write_text(COMPOSE)
        flat = [flat_day(Path(folder, f"{name}-{rate}.csv"), rate, noise)
                for name, noise in (("constant", 0.0), ("noisy", 0.1)) for rate in (1500, 2000, 2500)]
        for per_replica in options.per_replica:
            for trace in real + flat:
                rows = rehearse(compose, trace, per_replica)
                own, other, best = rows["homeostat"], rows["kubernetes"], rows["clairvoyant"]
                met = own["orders"] + own["given_back"] == 0 if trace in flat else (
                    own["box_hours"] <= min(1.25 * best["box_hours"], other["box_hours"])
                    and own["missing_percent"] <= min(0.1, other["missing_percent"]))
                all_met = all_met and met
                cells = [row[key] / max(best[key], 1e-9) for key in ("box_hours", "pool_hours") for row in (own, other)]
                figures = "".join(f"{cell:>7.3f}" for cell in (*cells, own["missing_percent"], other["missing_percent"]))
                print(f"{trace.stem:<22}{per_replica:>12}{figures}{own['orders']:>8}{own['given_back']:>6} ",
                      "met" if met else "MISSED", flush=True)
    return 0 if all_met else 1


if __name__ == "__main__":
    sys.exit(main())
