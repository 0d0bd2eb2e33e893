"""Real reboots under systemd: one box with its agent and without; three boxes in turn under load, with PostgreSQL on one."""
import collections
import http.client
import http.server
import threading
import unittest

from case import REGISTRY, MachinesCase, ask
from machines import HOST, wait
import small_postgres

# Each service tells the test of its signal, so the network must still be up. The caller takes longer.
CHAIN = """
services:
  caller:
    image: REGISTRY/busybox:1
    command: [sh, -c, "trap 'sleep 3; wget -qO- http://HOST:8099/caller; exit' USR1; while :; do sleep 99 & wait; done"]
    stop_signal: SIGUSR1
    stop_grace_period: 2m
    restart: "no"
    depends_on: [store]
  store:
    image: REGISTRY/busybox:1
    command: [sh, -c, "trap 'wget -qO- http://HOST:8099/store; exit' USR2; while :; do sleep 99 & wait; done"]
    stop_signal: SIGUSR2
    stop_grace_period: 2m
    restart: on-failure
    volumes: ["data:/data"]
volumes: {data: {}}
"""
STACK = """
services:
  web:
    image: REGISTRY/busybox:1
    command: [sh, -c, "echo hello > /tmp/index.html; exec httpd -f -p 8000 -h /tmp"]
    init: true
    expose: [8000]
    x-http: {path: /}
    x-health: {http: /, interval: 10s, timeout: 20s}
    deploy: {replicas: 2}
  db:
    image: REGISTRY/small-postgres:1
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: [CMD, psql, -c, "select 1"], interval: 10s, timeout: 30s, start_period: 10m}
    stop_grace_period: 2m
    deploy: {placement: {constraints: [node.hostname == box1]}}
volumes: {data: {}}
"""
SQL = "homeostat exec db psql -U postgres -Atc "


class Visitors:
    """Two requests a second at each door in `up`, each on a new connection."""

    def __init__(self, boxes):
        self.up, self.outcomes = set(boxes), collections.Counter()
        self.locks = {box: threading.Lock() for box in boxes}
        self.done = threading.Event()
        self.counting = threading.Lock()
        self.threads = [threading.Thread(target=self.visit, args=(box,)) for box in boxes]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.done.set()
        for thread in self.threads:
            thread.join()

    def avoid(self, box):
        with self.locks[box]:
            self.up.remove(box)

    def visit(self, box):
        while not self.done.wait(0.5):
            with self.locks[box]:
                if box in self.up:
                    outcome = fetch(box)
                    with self.counting:
                        self.outcomes[outcome] += 1


def fetch(box):
    connection = http.client.HTTPConnection(box.ip, 8080, timeout=60)
    try:
        connection.request("GET", "/")
        answer = connection.getresponse()
        return "ok" if (answer.status, answer.read()) == (200, b"hello\n") else f"{box.name}: {answer.status}"
    except (OSError, http.client.HTTPException) as error:
        return f"{box.name}: {error!r}"
    finally:
        connection.close()


def print_last_shutdown(box):
    print(box.run("journalctl -b -1 -n 25 -u homeostat -u homeostat-shutdown"), flush=True)


class OneBox(MachinesCase):
    def listen(self):
        """The paths that services ask for, in their order."""
        heard = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                heard.append(self.path)
                self.send_response(200)
                self.end_headers()

        server = self.enterContext(http.server.HTTPServer((HOST, 8099), Handler))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return heard

    def test_services_stop_in_order_at_a_reboot_and_at_no_other_time(self):
        box, heard = self.boxes[0], self.listen()
        self.deploy(CHAIN.replace("REGISTRY", REGISTRY).replace("HOST", HOST))
        work = box.run("pgrep -x homeostat-shim")
        # The restart of an upgrade starts the second unit where it is new.
        box.run("systemctl stop homeostat-shutdown && systemctl try-restart homeostat")
        wait(lambda: box.attempt("systemctl is-active homeostat-shutdown")[0] == 0, "the second unit is active")
        self.assertEqual((box.run("pgrep -x homeostat-shim"), heard), (work, []))

        for before in ("true", "systemctl stop homeostat"):
            box.run(before)
            box.reboot()
            print_last_shutdown(box)
            self.assertEqual(heard, ["/caller", "/store"], before)
            heard.clear()
            wait(lambda: box.attempt("pgrep -cfx 'sleep 99'")[1] == "2", "both run again")
            self.wait_until_well()


class Rolling(MachinesCase):
    SIZE = 3

    def test_no_request_fails_at_boxes_that_are_up_and_postgresql_stops_cleanly(self):
        first = self.boxes[0]
        self.addCleanup(lambda: print(self.boxes[1].attempt("homeostat status; homeostat events -n 150")[1]))
        small_postgres.push(self.registry)
        self.deploy(STACK.replace("REGISTRY", REGISTRY))
        first.run(SQL + "'create table kept as select 7'")
        stops = first.run("homeostat logs -n 1000 db").count("database system is shut down")
        wait(lambda: all(fetch(box) == "ok" for box in self.boxes), "all doors serve")
        with Visitors(self.boxes) as visitors:
            for box in self.boxes:
                visitors.avoid(box)
                box.reboot()
                wait(lambda: box.attempt("homeostat status --check")[0] == 0 and fetch(box) == "ok", "it is well again")
                visitors.up.add(box)
                print_last_shutdown(box)
                with visitors.counting:
                    print(f"requests up to the return of {box.name}:", dict(visitors.outcomes), flush=True)
        self.assertEqual(list(visitors.outcomes), ["ok"])
        self.assertEqual(ask(first, "status")["drained"], [])
        self.assertEqual(first.run(SQL + "'select * from kept'"), "7")
        log = first.run("homeostat logs -n 1000 db")
        self.assertEqual(log.count("database system is shut down"), stops + 1, log)
        self.assertNotRegex(log, "not properly shut down|was interrupted")


if __name__ == "__main__":
    unittest.main()
