"""Containers without reservations on boxes with a size, in MiB. The judges are the OOM killer, pids and real requests."""

import os
import pathlib
import signal
import subprocess
import unittest

import needs
import small_box
from container_boxes import on, serve_images
from load import Load
from pool_machines import PROGRAM, put
from sized_site import SizedSite
from small_box import restart_agent
from support import PATIENCE, get, long_only, run, settle

FIRST, REGISTRY = "127.74.1.1", "127.74.1.200:5000"
MIB = 1 << 20


def setUpModule():
    needs.memory_limits.require()
    serve_images(REGISTRY)


class SizedCase(unittest.TestCase):
    def start(self, *sizes, **more):
        self.site = self.enterContext(SizedSite(list(sizes), FIRST, REGISTRY, **more))
        self.cluster, self.nodes, self.service = self.site.cluster, self.site.cluster.nodes, self.site.service
        return self.site

    def wait(self, condition, what, seconds=PATIENCE):
        return self.cluster.wait(condition, seconds, what, every=0.2)

    def establish(self, *services, name="site"):
        self.site.deploy(*services, name=name)
        self.wait(lambda: all(self.top(process.service)["estimate"]["usual_memory_bytes"] for process in self.site.running()),
                  "all services are measured")

    def top(self, service):
        return next(row for row in self.cluster.any_node().get("/v1/top")["services"] if row["service"] == service)

    def estimate(self, service):
        return self.wait(lambda: self.top(service)["estimate"]["memory_bytes"], f"{service} has an estimate") / MIB

    def wait_short(self, service):
        """Returns the missing MiB."""
        def missing():
            self.assert_no_kill()
            return next(row["memory_missing_bytes"] for row in self.cluster.status()["short"] if row["service"] == service)
        return self.wait(missing, f"{service} is short of memory") / MIB

    def boxes_of(self, service):
        """Has an entry for each start."""
        return sorted(process.box for process in self.site.started(service))

    def story(self):
        return "\n" + self.cluster.cli("events", "-n", "60")

    def assert_no_kill(self):
        if kills := self.site.kernel_kills():
            self.fail(f"the kernel killed {kills} times{self.story()}")

    def assert_undisturbed(self, processes, starts):
        """The count of starts shows what the agent killed before the kernel could."""
        self.assert_no_kill()
        self.assertLessEqual(processes, self.site.running(), self.story())
        self.assertEqual(len(self.site.started()), starts, self.story())

    def reboot(self):
        self.cluster.cut_power()
        for node in self.nodes:
            node.start()
        self.cluster.wait_members(len(self.nodes), PATIENCE)


class Rush(SizedCase):
    def rush(self, meanwhile):
        site = self.site
        site.deploy(self.service("db", 300, volume=True), self.service("web", 80, "x-scale: {min: 2, max: 20}"))
        before, url = site.running(), f"http://{self.nodes[0].door}/web/work"
        with Load(url, rate=10):
            settle(3)  # The door learns the response time of an idle service.
        with Load(url, rate=200, timeout=20) as load:
            self.wait_short("web")
            self.wait(lambda: len(site.running("web")) >= 4, "four replicas run")
            self.assertIn("memory", self.cluster.cli("why", "web", check=False))
            meanwhile()
            self.wait(lambda: self.top("web")["refused_s"] > 0, "the door sheds the rest")
            site.wait_answer("db")
            result = load.stop()
        self.assert_undisturbed(before, starts=5)
        self.assertGreater(result["ok"], 0)
        self.assertEqual(set(result["reasons"]), {"status 503"})

    def order_a_box(self):
        provider = self.site.project.with_name("provider")
        (provider / "machines").mkdir(parents=True)
        program = put(provider / "program", PROGRAM.format(folder=provider), 0o755)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", provider / "key"], check=True)
        self.cluster.cli("pool", "add", "burst", "--by", str(program), "--ssh-key", str(provider / "key"), "--max", "2")
        # One machine may be ordered only to survive the loss of a box.
        self.wait(lambda: len(os.listdir(provider / "machines")) == 2, "the pool orders boxes")

    @needs.programs("ssh-keygen")
    def test_replicas_stop_at_the_memory_of_the_box_and_a_pool_orders_more(self):
        self.start(700)
        self.rush(self.order_a_box)

    @long_only
    def test_a_minute_of_it_kills_nothing(self):
        self.start(700)
        self.rush(lambda: settle(60))


class Placement(SizedCase):
    def six_stacks(self, *flags):
        site = self.start(2000, 400, 400)
        names = [f"db{number}" for number in range(6)]
        for name in names:
            self.cluster.cli("deploy", "-f", site.write(self.service(name, 220, volume=True), name=name), *flags)
            self.assert_no_kill()
        site.wait_answer(*names)
        self.assert_undisturbed(site.started(), starts=6)

    def test_six_stacks_with_volumes_run_on_unequal_boxes(self):
        self.six_stacks()

    @long_only
    def test_they_also_run_when_deployed_at_once(self):
        self.six_stacks("--no-wait")

    def test_replicas_that_wait_for_memory_do_not_start_when_the_agent_restarts(self):
        site = self.start(700)
        self.establish(self.service("db", 300, volume=True), self.service("web", 150))
        self.cluster.cli("scale", "web=5", check=False)
        self.wait(lambda: len(self.cluster.healthy(None)) == 3, "the second replica runs")
        self.wait_short("web")
        before = site.running()
        for _ in range(3):  # The first measurement comes at any time in the agent's first second.
            restart_agent(self.nodes[0])
            self.wait_short("web")
            self.assert_undisturbed(before, starts=3)

    @long_only
    def test_work_leaves_a_tight_box_until_it_is_no_longer_tight(self):
        site = self.start(900, 900)
        self.cluster.cli("drain", self.nodes[1].name)
        self.establish(self.service("db", 400, volume=True), self.service("one", 200), self.service("two", 200))
        database = site.running("db")
        with Load(f"http://{self.nodes[0].door}/one", rate=10) as one, Load(f"http://{self.nodes[0].door}/two", rate=10) as two:
            self.cluster.cli("drain", "--undo", self.nodes[1].name)
            self.wait(lambda: sorted(process.box for process in site.running()) == [0, 0, 1], "one has moved", 2 * PATIENCE)
            settle(30)
            self.assertEqual([load.stop()["reasons"] for load in (one, two)], [{}, {}])
        self.assert_undisturbed(database, starts=4)

    @long_only
    def test_work_leaves_a_box_whose_cores_are_busy(self):
        site = self.start(400, 400, cores=0.2)
        self.cluster.cli("drain", self.nodes[1].name)
        self.establish(self.service("one", 10), self.service("two", 10))
        site.wait_answer("one/spin", "two/spin")
        self.cluster.cli("drain", "--undo", self.nodes[1].name)
        self.wait(lambda: sorted(process.box for process in site.running()) == [0, 1], "one service has moved", 6 * PATIENCE)


class LostBox(SizedCase):
    def lose_a_box(self, small, large_priority=500):
        """The survivors hold 300 and three times `small` of their 400. Returns their processes."""
        site = self.start(400, 400, 400)
        site.deploy(self.service("large", 300, on(self.nodes[0]), f"x-priority: {large_priority}"),
                    *(self.service(f"small{number}", small, on(self.nodes[1])) for number in range(3)), name="others")
        others = site.running()
        self.establish(self.service("app", 220))
        self.assertEqual(self.boxes_of("app"), [2], self.story())
        self.nodes[2].kill_box()
        return others

    @long_only
    def test_its_work_goes_where_it_fits(self):
        others = self.lose_a_box(10)
        self.site.wait_answer("app")
        self.assert_undisturbed(others, starts=6)
        self.assertEqual(self.boxes_of("app"), [1, 2])

    def test_work_that_fits_nowhere_waits_until_memory_is_free(self):
        others = self.lose_a_box(80)
        self.assertTrue(60 <= self.wait_short("app") <= 130, self.cluster.status()["short"])
        self.assertRegex(self.cluster.cli("why", "app", check=False), r"\d+ Mi?B")
        self.assert_undisturbed(others, starts=5)
        self.cluster.cli("scale", "small0=0", "small1=0")
        self.site.wait_answer("app")
        self.assert_no_kill()
        self.assertEqual(self.boxes_of("app"), [1, 2])

    @long_only
    def test_a_higher_priority_displaces_a_lower_one(self):
        others = self.lose_a_box(80, large_priority=100)
        self.wait_short("large")
        self.site.wait_answer("app")
        settle(10)
        self.assert_undisturbed({process for process in others if process.box == 1}, starts=6)
        self.assertEqual(self.boxes_of("app"), [0, 2])


class Rollouts(SizedCase):
    def stack(self, version, *more):
        """300, 150 and 150, each with a runtime of 3."""
        small = [self.service(name, 153, *more, version=version) for name in ("one", "two")]
        return [self.service("db", 303, volume=True), *small]

    def prepare(self, size):
        self.start(size)
        self.establish(*self.stack("1"))
        return self.site.running("db")

    def plan(self, services):
        return self.cluster.cli("plan", "-f", self.site.write(*services), check=False, parse=True)

    def test_second_copies_start_one_after_the_other(self):
        database = self.prepare(800)
        self.assertFalse(self.plan(self.stack("2")).get("stopped_first"))
        since = len(self.site.history)
        self.site.deploy(*self.stack("2"))
        self.site.wait_answer("one", "two", version="2")
        self.assert_undisturbed(database, starts=5)
        self.assertEqual(set(map(len, self.site.history[since:])), {3, 4}, self.story())

    @long_only
    def test_no_request_fails_meanwhile(self):
        database = self.prepare(800)
        with Load(f"http://{self.nodes[0].door}/one", rate=20) as one, Load(f"http://{self.nodes[0].door}/two", rate=20) as two:
            self.site.deploy(*self.stack("2"))
            self.site.wait_answer("one", "two", version="2")
            self.assertEqual([load.stop()["reasons"] for load in (one, two)], [{}, {}], self.story())
        self.assert_undisturbed(database, starts=5)

    def test_without_memory_for_a_second_copy_the_old_one_stops_first_as_planned(self):
        database = self.prepare(700)
        planned = self.plan(self.stack("2"))
        deployed = run(self.cluster, "deploy", "-f", self.site.write(*self.stack("2")), "--data", self.nodes[0].data,
                       timeout=2 * PATIENCE)
        self.assertEqual(deployed.returncode, 0, deployed.stderr)
        self.assertIn("two: the old replica stops first", deployed.stderr)
        self.site.wait_answer("one", "two", version="2")
        self.assert_undisturbed(database, starts=5)
        self.assertEqual(planned["stopped_first"], ["one", "two"])

    @long_only
    def test_a_broken_version_that_stopped_the_old_one_is_rolled_back(self):
        database = self.prepare(700)
        self.cluster.cli("deploy", "-f", self.site.write(*self.stack("broken")), check=False, timeout=4 * PATIENCE)
        self.site.wait_answer("one", "two")
        self.assert_no_kill()
        self.assertEqual(self.site.running("db"), database)

    @long_only
    def test_start_first_waits_for_memory_and_keeps_the_old_version(self):
        database = self.prepare(700)
        before, wanted = self.site.running(), self.stack("2", "deploy: {update_config: {order: start-first}}")
        planned = self.plan(wanted)
        self.cluster.cli("deploy", "-f", self.site.write(*wanted), "--no-wait")
        self.wait_short("one")
        settle(10)
        self.assert_undisturbed(before, starts=3)
        self.assertEqual((planned["stopped_first"], {row["service"] for row in planned["short"]}), ([], {"one", "two"}))
        small_box.limit_memory(self.site.boxes[0].group, 800)
        self.site.wait_answer("one", "two", version="2")
        self.assert_undisturbed(database, starts=5)


@long_only
class SecondTime(SizedCase):
    def peak(self, service, size, usual):
        self.site.wait_answer(f"{service}/hold?{size}")
        self.wait(lambda: self.estimate(service) >= size, "the estimate has risen")
        self.site.wait_answer(f"{service}/hold?{usual}")

    def test_the_estimate_survives_a_deploy_a_new_controller_and_a_power_cut(self):
        site = self.start(400, 400, 400)
        self.establish(self.service("app", 50))
        self.peak("app", 200, 50)
        site.deploy(self.service("app", 50, version="2"))
        self.assertGreaterEqual(self.estimate("app"), 200)
        controller = self.cluster.status()["controller"]
        next(node for node in self.nodes if node.name == controller).kill_box()
        self.wait(lambda: self.cluster.status()["controller"] not in (None, controller), "another box controls")
        for fault in (lambda: None, self.reboot):
            fault()
            site.wait_answer("app", version="2")
            settle(6)
            self.assertGreaterEqual(self.estimate("app"), 200)

    def test_a_box_whose_peaks_exceed_it_comes_back_whole(self):
        site = self.start(500)
        names = ("db", "one", "two")
        self.establish(*(self.service(name, 100, volume=name == "db") for name in names))
        for name in names:
            self.peak(name, 240, 100)
        self.assert_undisturbed(site.started(), starts=3)
        self.reboot()
        site.wait_answer(*names)
        self.assert_undisturbed(set(), starts=6)

    def test_a_box_that_is_nearly_full_comes_back_whole(self):
        site = self.start(600)
        self.establish(self.service("db", 200, volume=True), self.service("web", 90, "deploy: {replicas: 3}"))
        small_box.limit_memory(site.boxes[0].group, 510)
        self.reboot()
        self.wait(lambda: len(self.cluster.healthy(None)) == len(site.running()) == 4, "all run again")
        self.assert_undisturbed(set(), starts=8)

    def test_a_past_peak_does_not_keep_an_only_replica_down(self):
        site = self.start(200, 600)
        self.establish(self.service("app", 100))
        self.assertEqual(self.boxes_of("app"), [1], self.story())
        self.peak("app", 450, 100)
        self.nodes[1].kill_box()
        site.wait_answer("app")
        self.assertEqual(self.boxes_of("app"), [0, 1])

    def test_memory_is_measured_while_the_door_hangs(self):
        self.start(400)
        self.establish(self.service("app", 50))
        pid_file = pathlib.Path(self.nodes[0].data, "door", "haproxy.pid")
        master = int(pid_file.read_text().split()[0])
        os.kill(master, signal.SIGSTOP)  # Its worker still serves, but the agent gets no statistics.
        self.assertEqual(get(self.nodes[0].door, "/app/hold?200")[0], 200)
        self.wait(lambda: self.estimate("app") >= 200, "the estimate has risen")
        self.assertIn("T (stopped)", pathlib.Path(f"/proc/{master}/status").read_text())
        os.kill(master, signal.SIGCONT)

    def test_page_cache_does_not_count(self):
        site = self.start(400)
        self.establish(self.service("db", 50, volume=True), self.service("web", 80))
        site.wait_answer("db/cache?250")
        settle(3)
        self.assertLess(self.estimate("db"), 60)
        before = site.running()
        self.cluster.cli("scale", "web=3")
        self.wait(lambda: len(self.cluster.healthy("web")) == 3, "three replicas run")
        self.assert_undisturbed(before, starts=4)


class Limits(SizedCase):
    def capacity(self):
        box = self.cluster.cli("inspect", self.nodes[0].name, parse=True)
        return box["memory_bytes"] / MIB, box["cpu_millicores"]

    def wait_measured(self, **expected):
        self.wait(lambda: expected.items() <= self.nodes[0].get("/v1/top")["nodes"][0].items(), f"top shows {expected}")

    def test_the_limits_of_a_cgroup_and_of_a_guest_are_believed(self):
        site = self.start(700, cores=1.5)
        self.assertEqual(self.capacity(), (700, min(1500, 1000 * len(os.sched_getaffinity(0)))))
        meminfo = put(site.project / "meminfo", "MemTotal: 512000 kB\nMemAvailable: 409600 kB\n")
        self.nodes[0].prefix = ["taskset", "-c", str(max(os.sched_getaffinity(0))), "unshare", "--mount",
                                "sh", "-c", 'mount --bind "$0" /proc/meminfo && exec "$@"', str(meminfo)]
        restart_agent(self.nodes[0])
        self.assertEqual(self.capacity(), (500, 1000))
        self.wait_measured(memory_total_bytes=500 * MIB, memory_used_bytes=100 * MIB, cores=1)

    @long_only
    @needs.plain_build
    def test_a_limit_of_the_agent_alone_does_not_size_containers(self):
        unit = small_box.ROOT / f"homeostat-unit-{os.getpid()}"
        unit.mkdir()
        self.addCleanup(unit.rmdir)
        small_box.limit_memory(unit, 200)
        site = self.start(900)
        self.nodes[0].prefix = small_box.prefix_into(unit)
        restart_agent(self.nodes[0])
        self.assertEqual(self.capacity()[0], 200)
        self.establish(self.service("web", 250))
        self.cluster.cli("scale", "web=2")
        self.wait(lambda: len(site.running()) == 2, "two replicas run")
        restart_agent(self.nodes[0])
        self.assertEqual(self.capacity()[0], 900)

    @long_only
    def test_reservations_above_a_new_limit_keep_running_and_return_after_a_reboot(self):
        site = self.start(2000)
        reserved = "deploy: {resources: {reservations: {memory: 600M}}}"
        self.establish(self.service("one", 50, reserved), self.service("two", 50, reserved))
        small_box.limit_memory(site.boxes[0].group, 400)
        restart_agent(self.nodes[0])
        settle(10)
        self.assert_undisturbed(site.started(), starts=2)
        self.reboot()
        site.wait_answer("one", "two")


if __name__ == "__main__":
    unittest.main()
