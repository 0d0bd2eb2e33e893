"""A door whose agent is down, while the service moves to a box that the door's table does not name."""

import functools
import signal

from sickness_cases.frame import Case, Outcome, under_load
from sickness_cases.site import running_site


def without_agent(how: signal.Signals, program: str) -> Outcome:
    with running_site(program, 2, box="127.62.1.2") as site:
        def inject() -> None:
            site.cluster.nodes[0].signal_agent(how)
            site.deploy(2, "2", box=site.cluster.nodes[2].name)

        harm = under_load(site.urls[:1], 100, inject, 15, slow_hurts=False)
    return Outcome(harm, harm.hurt < 0.001 * harm.sent)


CASES = [
    Case("agent-killed", "hurt < 0.1 %", functools.partial(without_agent, signal.SIGKILL)),
    Case("agent-paused", "hurt < 0.1 %", functools.partial(without_agent, signal.SIGSTOP)),
]
