"""What happens in tests/e2e/year. A step is a function of the operator, and leaves a good release serving.

A new feature gets a function here, and its name in GOOD, BAD or BETWEEN.
"""

import contextlib
import os
import pathlib
import signal
import time

from year_database import processes_with
from year_releases import HOSTS, LICENCE, STACK, VOLUME
from year_visitors import FAILURES, WebSocket
from year_world import CERTIFICATE_S, PATIENCE_S

CROWD = 300
HANG_S = 6  # how long the operator waits for a migration that never ends


@contextlib.contextmanager
def nothing_restarts(operator):
    def seen():
        return operator.database.connected("web"), len(operator.database.migrations())
    before = seen()
    yield
    after = seen()
    operator.record.expect("restarts", after == before, f"replicas and number of migrations were {before}, and are {after}")


# ------------------------------------------------------------------------------------------------------------ good deploys


def first_deploy(operator):
    release = operator.new_version()
    operator.allow(release)
    operator.expect(0, *operator.deploy_words(release))
    operator.record.expect_soon("certificate", lambda: operator.judges.doors_differ(release), CERTIFICATE_S / 2)
    operator.client.awaits_certificates = False
    operator.succeeded_with(release)
    operator.visitors.start()


def new_version(operator):
    operator.deploy_good(operator.new_version())


def new_secret(operator):
    operator.deploy_good(operator.changed(**operator.new_login()))


def new_page(operator):
    with nothing_restarts(operator):
        operator.deploy_good(operator.changed(page=f"page {next(operator.numbers)}"))


def unchanged(operator):
    with nothing_restarts(operator):
        operator.expect(0, *operator.deploy_words(operator.serving))
        operator.succeeded_with(operator.serving)


def regretted(operator):
    """A good version with a new secret, deployed again unchanged, and taken back."""
    before = operator.serving
    operator.deploy_good(operator.new_version(**operator.new_login()))
    unchanged(operator)
    operator.roll_back(to=before)


# ------------------------------------------------------------------------------------------------------------- bad deploys


def recover(operator):
    """After a version that failed: a repaired one, a rollback, or two rollbacks."""
    way = operator.draw.choice(["repair", "back", "back", "back twice"])
    operator.record.note(way)
    if way == "repair":
        return new_version(operator)
    operator.roll_back(to=operator.serving)
    if way == "back twice" and operator.served:
        operator.roll_back(to=operator.served[-1])


def failing_migration(operator):
    operator.deploy_bad(operator.new_version("migration fails"), "migrate", status=1)
    recover(operator)


def endless_migration(operator):
    operator.deploy_bad(operator.new_version("migration hangs"), "migrate", "--timeout", f"{HANG_S}s")
    recover(operator)
    operator.record.expect_soon("migration", lambda: operator.database.connected("migrate"), PATIENCE_S)


def crashing_app(operator):
    operator.deploy_bad(operator.new_version("crashes"), "web")
    recover(operator)


def failing_health_check(operator):
    operator.deploy_bad(operator.new_version("unhealthy"), "web")
    recover(operator)


def wrong_secret(operator):
    """An old replica ends after the deploy has failed. It must start again with the password that it had."""
    old = [pid for box in operator.world.boxes for pid in processes_with(box, "python /app/app.py web")]
    operator.deploy_bad(operator.changed(password="wrong"), "web")
    with operator.record.excusing("requests", "sockets"):
        before = operator.database.connected("web")
        with contextlib.suppress(ProcessLookupError):  # the judges have told that it is gone
            os.kill(operator.draw.choice(old), signal.SIGKILL)
        operator.record.expect_soon("replicas", lambda: operator.database.connected("web") == before and "none ended", PATIENCE_S)
        operator.judges.comes_to_serve(operator.serving)
    recover(operator)


def missing_image(operator):
    with nothing_restarts(operator):
        operator.expect(1, *operator.deploy_words(operator.changed(version="missing")), naming="shop:missing")
        operator.succeeded_with(operator.serving)


def killed_deploy(operator):
    """Killed while it uploads, a deploy can be repeated. Killed after the cluster has accepted it, it goes on by itself."""
    release = operator.new_version()
    operator.allow(release)
    words = operator.deploy_words(release)
    with operator.record.excusing("sockets"):
        with operator.start(*words) as deploy:
            time.sleep(operator.draw.uniform(0, 0.6))
            deploy.kill()
        with operator.start(*words) as deploy:
            accepted = any(line.startswith(STACK) for line in deploy.stdout)
            time.sleep(operator.draw.uniform(0, 3))
            deploy.kill()
        operator.record.expect("exit code", accepted, "the deploy after a killed one is not accepted")
        operator.judges.comes_to_serve(release)
        operator.succeeded_with(release)


def deleted_secret(operator):
    """One revision uses a secret, the next does not, and the secret is removed. No replica may start without it."""
    licensed = operator.changed(licence=f"licence {next(operator.numbers)}")
    plain = operator.serving
    file = pathlib.Path(operator.world.cluster.directory, "licence.txt")
    file.write_text(licensed.licence)
    operator.expect(0, "secret", "create", LICENCE, str(file))
    operator.deploy_good(licensed)
    operator.deploy_good(plain)
    operator.expect(0, "secret", "rm", LICENCE)
    with nothing_restarts(operator):
        operator.expect(1, *operator.deploy_words(licensed), naming=LICENCE)
        operator.expect(1, "rollback", STACK, naming=LICENCE)
        operator.succeeded_with(plain)
    new_version(operator)  # a later rollback has a revision that it can go to


# ----------------------------------------------------------------------------------------------------- between two deploys


def agent_restart(operator):
    box = operator.draw.choice(operator.world.restartable)
    with nothing_restarts(operator):
        box.signal_agent(operator.draw.choice([signal.SIGTERM, signal.SIGKILL]))
        operator.world.start_agent(box)
        operator.judges.status_is(0, PATIENCE_S)
        operator.judges.serves(operator.serving)


def reboot(operator, box=None):
    box = box or operator.world.restartable[0]
    with operator.record.excusing("requests", "sockets", "schedule"):
        operator.world.switch_off(box)
        if box is operator.world.database_box:
            operator.judges.status_is(1, PATIENCE_S)
        time.sleep(operator.draw.uniform(0, 3))
        operator.world.start_agent(box)
        operator.judges.comes_to_serve(operator.serving)
        operator.judges.status_is(0, PATIENCE_S)
        settle(operator)


def reboot_of_database(operator):
    reboot(operator, operator.world.database_box)


def crowd(operator):
    """Many idle web sockets are all let in, and pages are served beside them."""
    with contextlib.ExitStack() as exits:
        sockets = []
        try:
            for _ in range(CROWD):
                sockets.append(WebSocket(operator.client, operator.draw.choice(operator.world.boxes), HOSTS[1]))
                exits.callback(sockets[-1].close)
            operator.judges.serves(operator.serving)
            for web_socket in sockets:
                web_socket.echo()
        except FAILURES as error:
            operator.record.disagree("sockets", f"with {len(sockets)} of {CROWD} open: {error}")


def copy_tried(operator):
    operator.judges.copy_is_whole()


# --------------------------------------------------------------------------------------------------------------- the rest


def settle(operator):
    """Until each box runs one replica of the app and one of nginx, as after a deploy."""
    def uneven():
        counts = [len(processes_with(box, program)) for program in ("python /app/app.py web", "nginx: master")
                  for box in operator.world.boxes]
        return set(counts) != {1} and f"replicas of web and of nginx on each box: {counts}"
    operator.record.expect_soon("recovery", lambda: uneven() or operator.judges.replicas_differ(operator.serving), PATIENCE_S)


def lost_rows(operator):
    """The last step: all notes are deleted, and `backup restore` brings them back."""
    operator.visitors.stop()
    notes = operator.database.notes()
    # The first copy that is stored from now on may have begun before the last note.
    name = operator.judges.copy_after(time.time()) and operator.judges.copy_after(time.time())
    if name:
        operator.database.run("TRUNCATE notes")
        operator.expect(0, "backup", "restore", VOLUME, name, "--yes")
        back = operator.database.notes()
        operator.record.expect("copies", back == notes, f"{len(back)} of {len(notes)} notes are back")


GOOD = [new_version] * 9 + [new_secret] * 2 + [unchanged] * 3 + [new_page, regretted]
BAD = [failing_migration, wrong_secret, endless_migration, crashing_app, killed_deploy, failing_health_check, missing_image,
       deleted_secret]
BETWEEN = [agent_restart, agent_restart, reboot, reboot_of_database, crowd, copy_tried]


def shuffled_for_ever(steps, draw):
    """Each comes once before any comes again."""
    while True:
        yield from draw.sample(steps, len(steps))


def plan(deploys, draw):
    """For each deploy its steps. One of every five is bad, and every fourth has another step before it."""
    good, bad, between = (shuffled_for_ever(steps, draw) for steps in (GOOD, BAD, BETWEEN))
    bad_ones = {first + draw.randrange(1, 5) for first in range(0, deploys, 5)}
    # HAProxy keeps the memory of its busiest moment, so one crowd comes before the boxes are measured.
    rounds = [[first_deploy, crowd]]
    for number in range(1, deploys):
        before = [next(between)] if number % 4 == 3 else []
        rounds.append([*before, next(bad if number in bad_ones else good)])
    return rounds
