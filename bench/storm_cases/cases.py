"""What happens to a site in each case, and which rows judge it."""

import dataclasses
import functools
import time
from typing import Callable

from storm_cases.crowd import Crowd
from storm_cases.run import Run
from storm_cases.sites import BLOG, GUNICORN, NODE, PAGES, REPORTS, SCALED, SPLIT, STATIC, STREAMED, WIDE, WORDPRESS, Site
from storm_cases.stage import PROXY, PUBLISHED_PORT, QUIET_HOST, closed_loop_rate, route

LOCK_S = 15
LISTENERS = 1000
UPGRADE = ("Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13",
           "Sec-WebSocket-Key: c3Rvcm0gbGlzdGVuZXIgMQ==")


@dataclasses.dataclass(frozen=True)
class Case:
    site: Site
    play: Callable[[Run], None]
    factors: tuple[float, ...] = (5, 20)  # of the capacity; empty: the case has no storm


def usual_rate(run: Run, capacity: float) -> float:
    """A small site gets at least one visitor a second, so that its recovery shows."""
    return max(1.0, float(run.options.usual) * capacity)


def start_storm(run: Run, capacity: float) -> Crowd:
    return run.visitors("visitors", run.phases(usual_rate(run, capacity), run.factor * capacity))


def judge_storm(run: Run, capacity: float, crowd: Crowd, least: int = 85) -> None:
    run.finish()
    run.report_goodput(capacity, least, crowd)
    run.report_recovery(crowd, run.storm.stop)


def storm(run: Run, least: int = 85) -> None:
    capacity = run.stage.capacity()
    judge_storm(run, capacity, start_storm(run, capacity), least)


def door_cpu(run: Run) -> None:
    door = run.doors[0]
    run.doors = [door]
    run.stage.limit_door(door, run.options.door_cores)
    capacity = closed_loop_rate(lambda: run.stage.ask_door(door, run.stage.site.page), 5)
    judge_storm(run, capacity, start_storm(run, capacity), least=70)


def scale(run: Run) -> None:
    capacity = run.stage.capacity()
    crowd, replicas, connections = start_storm(run, capacity), [], []
    began = time.monotonic()
    while time.monotonic() < began + run.storm.stop:
        replicas.append(len(run.stage.container_pids()) - 1)  # all but the database
        connections.append(run.stage.database_connections())
        time.sleep(1)
    judge_storm(run, capacity, crowd)
    run.row("replicas, most", max(replicas), "", at_the_storms_end=replicas[-1])
    run.row("connections to the database, most", max(connections), "", at_the_storms_end=connections[-1])


def locked_database(run: Run) -> None:
    rate = 0.5 * run.stage.capacity()
    began = time.monotonic()
    crowd = run.visitors("visitors", [(rate, run.calm.stop + LOCK_S + 1 + run.options.after)])
    time.sleep(run.calm.stop)
    run.stage.lock_database(LOCK_S)
    released = round(time.monotonic() - began)
    run.finish()
    if not any(crowd.failures().values()) and run.options.patience < LOCK_S:
        raise RuntimeError("the lock held up no visitor")
    run.report_recovery(crowd, released)


def quiet_neighbour(run: Run) -> None:
    capacity = run.stage.capacity()
    crowd = start_storm(run, capacity)
    quiet = run.visitors("the quiet site's visitors", [(0.25 * capacity, run.seconds)], "--host", QUIET_HOST, "--reloads", "0")
    judge_storm(run, capacity, crowd)
    run.report_served("the quiet site's visitors served", quiet, least=99)


def flood(run: Run, words: tuple[str, ...] = ()) -> None:
    capacity = run.stage.capacity()
    ordinary = run.visitors("ordinary visitors", [(0.5 * capacity, run.seconds)], "--reloads", "0", *words)
    run.visitors("the flood", run.phases(0, run.factor * capacity), "--addresses", "1", "--reloads", "0", *words)
    run.finish()
    run.report_served("ordinary visitors served", ordinary, least=95)


def below_capacity(run: Run) -> None:
    capacity = run.stage.capacity()
    crowd = run.visitors("visitors", run.phases(usual_rate(run, capacity), 0.7 * capacity))
    run.finish()
    run.report_failures("failed at 70 % of capacity", crowd)


def slower_dependency(run: Run, usual: float = 15, later: float = 15) -> None:
    crowd = run.visitors("visitors", [(usual, run.calm.stop), (later, run.seconds - run.calm.stop)], "--page", "/search")
    time.sleep(run.calm.stop)
    run.stage.ask_replica("/slow-down")
    run.finish()
    run.report_failures("failed although the app has room", crowd)


def hanging_endpoint(run: Run) -> None:
    crowd = run.visitors("visitors", [(0.25 * run.stage.capacity(), run.seconds)])
    run.start("searchers", [(4, run.seconds)], "--page", "/search", "--marker", run.stage.site.marker, "--patience", "15")
    time.sleep(run.calm.stop)
    run.stage.ask_replica("/hang")
    run.finish()
    run.report_failures("failures of the other pages' visitors", crowd)


def start_listeners(run: Run, count: int, *words: str) -> Crowd:
    ramp = max(1, run.calm.stop // 3)
    return run.start("listeners", [(0, ramp), (0, run.seconds - ramp)], "--listeners", str(count), "--marker", "No news",
                     "--patience", "20", *words)


def reconnect(run: Run, words: tuple[str, ...]) -> None:
    crowd = run.visitors("visitors", [(0.25 * run.stage.capacity(), run.seconds)])
    listeners = start_listeners(run, LISTENERS, "--reconnect-at", str(run.calm.stop), *words)
    time.sleep(run.calm.stop + 1)
    held = []  # several looks, since the app holds a poll only between two answers
    for _ in range(run.seconds - run.calm.stop - 2):
        time.sleep(1)
        held.append(int(run.stage.ask_replica("/listeners")))
    run.finish()
    run.report_failures("failures of listeners", listeners)
    run.report_failures("failures of visitors", crowd)
    run.row("listeners that the app holds again", max(held[-3:]), "", least=LISTENERS)


def escape(run: Run, words: tuple[str, ...], least: int = 85) -> None:
    """Only the storm's visitors use the disguise, so the door has not seen it in calm."""
    capacity = run.stage.capacity()
    ordinary = run.visitors("ordinary visitors", [(usual_rate(run, capacity), run.seconds)])
    disguised = run.visitors("disguised visitors", run.phases(0, run.factor * capacity), *words)
    run.finish()
    run.report_goodput(capacity, least, disguised, ordinary)
    run.report_recovery(ordinary, run.storm.stop)


def escape_as_poll(run: Run) -> None:
    start_listeners(run, 50, "--page", "/poll")
    escape(run, ("--page", "/poll", *headers("X-Page: 1")))


def headers(*lines: str) -> tuple[str, ...]:
    return tuple(word for line in lines for word in ("--header", line))


def viral(run: Run, least: int = 85) -> None:
    """The storm asks for a page that nobody has asked for before."""
    escape(run, ("--page", "/?shared={n}"), least)


def behind_ports(site: Site, play: Callable[..., None] = storm) -> Case:
    keys = {"ports": [f"{PUBLISHED_PORT}:80"],
            "x-health": {"http": site.health, "start_period": "120s" if site.install else "0s"}}
    return Case(site.with_keys("web", keys), functools.partial(play, least=70))


CASES = {
    "gunicorn": Case(GUNICORN, storm),
    "blog": Case(BLOG, storm),
    "ports-blog": behind_ports(BLOG),
    "wide": Case(WIDE, storm),
    "ports-wide": behind_ports(WIDE),
    "pages": Case(PAGES, storm),
    "ports-pages": behind_ports(PAGES),
    "split": Case(SPLIT, storm),
    "database": Case(REPORTS, storm),
    "ports-database": behind_ports(REPORTS),
    "wordpress": Case(WORDPRESS, storm),
    "node": Case(NODE, storm),
    "streamed": Case(STREAMED, storm),
    "ports": behind_ports(GUNICORN),
    "ports-wordpress": behind_ports(WORDPRESS),
    "ports-node": behind_ports(NODE),
    "ports-streamed": behind_ports(STREAMED),
    "viral": Case(WORDPRESS, viral),
    "ports-viral": behind_ports(WORDPRESS, viral),
    "door-cpu": Case(STATIC, door_cpu),
    "lock": Case(GUNICORN, locked_database, ()),
    "lock-pages": Case(PAGES, locked_database, ()),
    "lock-blog": Case(BLOG, locked_database, ()),
    "lock-wordpress": Case(WORDPRESS, locked_database, ()),
    "scale": Case(SCALED, scale, (5,)),
    "quiet": Case(GUNICORN.with_keys("quiet", {**GUNICORN.services["web"], **route(QUIET_HOST)}), quiet_neighbour, (5,)),
    "flood": Case(GUNICORN, flood, (5,)),
    "flood-proxy": Case(GUNICORN, functools.partial(flood, words=("--proxy", PROXY)), (5,)),
    "below": Case(GUNICORN, below_capacity, ()),
    "slower": Case(NODE, slower_dependency, ()),
    "ports-slower": Case(behind_ports(NODE).site, slower_dependency, ()),
    "slower-busier": Case(NODE, functools.partial(slower_dependency, usual=6, later=30), ()),
    "ports-slower-busier": Case(behind_ports(NODE).site, functools.partial(slower_dependency, usual=6, later=30), ()),
    "hanging": Case(NODE, hanging_endpoint, ()),
    "polls": Case(NODE, functools.partial(reconnect, words=("--page", "/poll")), ()),
    "sockets": Case(NODE, functools.partial(reconnect, words=("--page", "/socket", "--web-socket")), ()),
    "escape-upgrade": Case(GUNICORN, functools.partial(escape, words=headers(*UPGRADE)), (5,)),
    "escape-stream": Case(GUNICORN, functools.partial(escape, words=headers("Accept: text/event-stream")), (5,)),
    "escape-asset": Case(GUNICORN, functools.partial(escape, words=("--page", "/static/page-{n}.css")), (5,)),
    "escape-poll": Case(NODE, escape_as_poll, (5,)),
}
