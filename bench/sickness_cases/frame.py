"""What a case of bench/sickness.py is, and how a client's results become its figures."""

import dataclasses
import time
import typing

from load import Load

WELL_FOR_S = 5.0  # without a hurt request, at the end of a case


@dataclasses.dataclass(frozen=True)
class Harm:
    """What a client saw from the injection on."""

    well_after_s: float | None  # None: it was still hurt at the end
    hurt: int  # requests or writes that failed or were slow
    sent: int

    def is_well_within(self, seconds: float) -> bool:
        return self.well_after_s is not None and self.well_after_s <= seconds


@dataclasses.dataclass(frozen=True)
class Outcome:
    harm: Harm
    met: bool  # the case's bar
    more: dict[str, object] = dataclasses.field(default_factory=dict)  # further figures of its row


@dataclasses.dataclass(frozen=True)
class Case:
    name: str  # for --only
    bar: str  # in few words
    run: typing.Callable[[str], Outcome]  # gets the path of `homeostat`, and ends all that it starts


def harm_of(buckets: list[dict[str, typing.Any]], since: float, slow_hurts: bool = True) -> Harm:
    """`buckets`: of one or more results of load.py. `since`: the monotonic time of the injection."""
    after = [bucket for bucket in buckets if bucket["t"] + 0.1 > since]
    hurt = [(bucket["t"] + 0.1, bucket["failed"] + slow_hurts * bucket["slow"]) for bucket in after]
    last = max((end for end, count in hurt if count), default=since)
    well = hurt and max(end for end, _ in hurt) - last >= WELL_FOR_S
    return Harm(round(last - since, 1) if well else None, sum(count for _, count in hurt),
                sum(bucket["sent"] for bucket in after))


def under_load(urls: list[str], rate: float, inject: typing.Callable[[], object], seconds: float,
               slow_hurts: bool = True) -> Harm:
    """Shares `rate` requests a second among `urls`: 5 s before `inject`, during it, and `seconds` after it has returned."""
    loads: list[typing.Any] = [Load(url, rate=rate / len(urls)) for url in urls]
    started = []
    try:
        for load in loads:
            started.append(load.start())
        time.sleep(5)
        since = time.monotonic()
        inject()
        time.sleep(seconds)
        return harm_of([bucket for load in loads for bucket in load.stop()["buckets"]], since, slow_hurts)
    finally:
        for load in started:
            load.__exit__()
