"""Versions and replicas whose health checks pass, and whose answers hurt."""

import functools
import json
import time
import urllib.error
import urllib.request

from sickness_cases.frame import Case, Outcome, under_load
from sickness_cases.site import running_site


def versions_at(urls: list[str]) -> set[str]:
    """The versions that answer 60 requests."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    versions = set()
    for url in urls * (60 // len(urls)):
        try:
            with opener.open(url, timeout=5) as answer:
                versions.add(json.load(answer)["version"])
        except urllib.error.HTTPError:
            pass
    return versions


def worse_version(old_fails: float, new_fails: float, failed_max: int | None, program: str) -> Outcome:
    with running_site(program, 10, fails=old_fails) as site:
        codes: list[int] = []
        harm = under_load(site.urls, 200, lambda: codes.append(site.deploy(10, "2", new_fails)), 10, slow_hurts=False)
        versions = versions_at(site.urls)
    stopped = codes == [1] and versions == {"1"}
    return Outcome(harm, stopped and (failed_max is None or harm.hurt < failed_max),
                   {"exit_code": codes[0], "versions_that_answer": "+".join(sorted(versions)) or "none"})


def one_sick(sickness: str, program: str) -> Outcome:
    """Its first requests and each later trial hurt, so the bar is a share of all requests."""
    with running_site(program, 3) as site:
        sick = min(site.processes())
        harm = under_load(site.urls, 40, lambda: site.make_sick(sick, sickness), 60)
        replaced = sick not in site.processes()
    return Outcome(harm, replaced and harm.well_after_s is not None and harm.hurt < 0.02 * harm.sent, {"replaced": replaced})


def all_sick(program: str) -> Outcome:
    """As if their database were away for 20 s."""
    away_s = 20
    with running_site(program, 3) as site:
        before = site.processes()

        def outage() -> None:
            for sickness, seconds in (("fails", away_s), ("", 0)):
                for replica in before:
                    site.make_sick(replica, sickness)
                time.sleep(seconds)

        harm = under_load(site.urls, 40, outage, 10, slow_hurts=False)
        restarted = len(before.items() - site.processes().items())
    return Outcome(harm, restarted == 0 and harm.is_well_within(away_s + 1), {"away_s": away_s, "restarted": restarted})


CASES = [
    Case("bad-version", "hurt < 50", functools.partial(worse_version, 0.0, 1.0, 50)),
    Case("worse-version", "stopped", functools.partial(worse_version, 0.001, 0.05, None)),
    Case("one-fails", "hurt < 2 %", functools.partial(one_sick, "fails")),
    Case("one-slow", "hurt < 2 %", functools.partial(one_sick, "slow")),
    Case("all-fail", "no restart", all_sick),
]
