"""One case on its stage: starts its crowds, and prints its rows."""

import argparse
import sys
from typing import Any

from storm_cases.crowd import Crowd, Phases
from storm_cases.stage import HOST, Stage

SETTLING_S = 5  # the first seconds of a storm do not count


class Run:
    def __init__(self, name: str, stage: Stage, factor: float, options: argparse.Namespace, table: Any) -> None:
        self.name, self.stage, self.factor, self.options, self.table = name, stage, factor, options, table
        self.calm = range(options.calm)
        self.storm = range(options.calm, options.calm + options.storm)
        self.seconds = self.storm.stop + options.after
        self.doors = stage.cluster.nodes
        self.crowds: list[Crowd] = []
        self.passed = True
        self._pids_before = stage.container_pids()

    def phases(self, usual: float, storm: float) -> Phases:
        return [(usual, self.options.calm), (storm, self.options.storm), (usual, self.options.after)]

    def start(self, name: str, phases: Phases, *words: str) -> Crowd:
        """Each crowd has addresses and random arrivals of its own. Later `words` override earlier ones."""
        number, stage = len(self.crowds), self.stage
        crowd = Crowd(name, ["--doors", ",".join(f"{node.ip}:{stage.port}" for node in self.doors), "--host", HOST,
                             "--from", f"127.{128 + 16 * (number % 8)}.0.1", "--seed", str(self.options.seed + number),
                             *(["--tls"] if stage.tls else []), *words], phases)
        stage.callback(crowd.close)
        self.crowds.append(crowd)
        return crowd

    def visitors(self, name: str, phases: Phases, *words: str) -> Crowd:
        site, options = self.stage.site, self.options
        assets = [word for path, size in self.stage.asset_bytes.items() for word in ("--asset", f"{path}:{size}")]
        return self.start(name, phases, "--page", site.page, "--marker", site.marker, *assets,
                          "--patience", str(options.patience), "--reloads", str(options.reloads),
                          "--connections", str(options.connections), *words)

    def finish(self) -> None:
        for crowd in self.crowds:
            crowd.finish()
            if self.options.verbose:
                print(crowd.as_text(), file=sys.stderr)
            if crowd.complaint:
                self.row("the load generator kept up", None, "", least=1, crowd=crowd.name, complaint=crowd.complaint)

    def row(self, what: str, value: float | None, unit: str, least: float | None = None, most: float | None = None,
            **more: object) -> None:
        """A run in which the generator fell behind has measured the generator, so its rows are marked."""
        bar = f">= {least}" if least is not None else f"<= {most}" if most is not None else None
        met = not bar or (value is not None and (least is None or value >= least) and (most is None or value <= most))
        self.passed &= met
        verdict = "invalid" if any(crowd.complaint for crowd in self.crowds) else "met" if met else "MISSED"
        self.table.row(f"{self.name}: {what}", value, unit, bar, verdict=verdict if bar else None, **more)

    def report_goodput(self, capacity: float, least: int, *crowds: Crowd) -> None:
        counted = self.storm[SETTLING_S:]

        def share(key: str, seconds: range) -> float:
            return round(100 * sum(crowd.total(key, seconds) for crowd in crowds) / len(seconds) / capacity, 1)

        self.row("whole visits, of capacity", share("served", counted), "%", least=least, capacity=round(capacity, 1),
                 pages=share("pages", counted), first_5_s=share("served", self.storm[:SETTLING_S]),
                 **crowds[0].failures(counted))

    def report_recovery(self, crowd: Crowd, end: int) -> None:
        self.row("normal again after", crowd.normal_after(self.calm, end), "s", most=3, watched_s=crowd.seconds - end)

    def report_served(self, what: str, crowd: Crowd, least: int) -> None:
        arrived = crowd.total("arrived", self.storm)
        self.row(what, round(100 * crowd.total("first_try", self.storm) / arrived, 1) if arrived else None, "%", least=least,
                 visitors=arrived, **crowd.failures())

    def report_failures(self, what: str, crowd: Crowd, seconds: range | None = None) -> None:
        failures = crowd.failures(seconds)
        self.row(what, sum(failures.values()), "", most=0, arrived=crowd.total("arrived", seconds), **failures)

    def report_interventions(self) -> None:
        counts = self.stage.interventions(self._pids_before)
        self.row("restarts, ejections, rollbacks", sum(counts.values()), "", None, 0, **counts)
