"""Containers under a real systemd with cgroup v2: limits as the kernel has them, propagation, and `systemctl kill`."""
import re

from case import CONFIG, REGISTRY, MachinesCase
from machines import wait

STACK = """
services:
  own:
    image: REGISTRY/busybox:1
    command: [sh, -c, "trap 'echo stopped > /box/signal' USR2; while true; do sleep 1; done"]
    stop_signal: SIGUSR2
    stop_grace_period: 4s
    mem_limit: 64m
    cpus: 0.5
    pids_limit: 50
    ulimits: {nofile: 777}
    volumes: ["/srv/box:/box:rslave", "/srv/box:/private"]
  host:
    image: REGISTRY/busybox:1
    command: [sleep, "86399"]
    stop_grace_period: 1s
    cgroup: host
    volumes: [{type: bind, source: /srv/box, target: /box, bind: {propagation: slave}}]
"""
MORE = """
services:
  sized:
    image: REGISTRY/busybox:1
    command: [sleep, "86399"]
    stop_grace_period: 1s
    cpu_quota: 20000
    cpu_period: 50000
    mem_reservation: 32m
    pids_limit: 20
    ulimits: {nofile: {soft: 100, hard: 200}, core: 0}
    shm_size: 2m
    volumes: [{type: tmpfs, target: /small, tmpfs: {size: 1m}}]
  greedy:
    image: REGISTRY/busybox:1
    command: [sh, -c, "until rm /eat 2>/dev/null; do sleep 1; done; exec dd if=/dev/zero of=/dev/null bs=100M count=1"]
    stop_grace_period: 1s
    privileged: true
    deploy: {resources: {limits: {memory: 48m, cpus: "0.75", pids: 30}}}
    volumes: ["/srv/both:/both:rshared"]
  plain:
    x-process: {command: [sleep, "86399"]}
    healthcheck: {disable: true}
    stop_grace_period: 1s
    mem_limit: 32m
    cpus: 0.25
    pids_limit: 10
    ulimits: {nofile: 333}
"""


class Limits(MachinesCase):
    @classmethod
    def form_cluster(cls):
        super().form_cluster()
        cls.boxes[0].run(f"echo 'allow-host-paths = yes' >> {CONFIG} && systemctl restart homeostat")

    def test_each_limit_is_enforced_and_shared_mounts_reach_the_box(self):
        box = self.boxes[0]

        def inside(service, command):
            return box.attempt(f"homeostat exec {service} sh -c '{command}'")[1].splitlines()

        def mounts():
            return [point for point in box.run("findmnt -rno TARGET").splitlines() if re.match("/srv|/var/lib", point)]

        box.run("fallocate -l 200M /swap && chmod 600 /swap && mkswap /swap && swapon /swap")
        self.deploy(MORE.replace("REGISTRY", REGISTRY), "more")
        self.assertEqual(inside("sized", "cd /sys/fs/cgroup; cat cpu.max memory.max; ulimit -Sn; ulimit -Hn; ulimit -Hc"),
                         ["40000 100000", "max", "100", "200", "0"])
        self.assertEqual(inside("sized", "for f in /dev/shm/f /small/f; do cat /dev/zero >$f 2>/dev/null; stat -c %s $f; done"),
                         [str(2 << 20), str(1 << 20)])
        self.assertIn("can't fork", inside("sized", "for i in $(busybox seq 30); do sleep 3 >/dev/null 2>&1 & done")[-1])
        limits = "cat memory.max memory.swap.max cpu.max pids.max"
        self.assertEqual(inside("greedy", f"cd /sys/fs/cgroup; {limits}"), [str(48 << 20), "0", "75000 100000", "30"])
        self.assertEqual(inside("plain", f"cd /sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup); {limits}; ulimit -n"),
                         [str(32 << 20), "0", "25000 100000", "10", "333"])

        self.assertEqual(mounts(), [])
        inside("greedy", "mkdir /both/made && mount -t tmpfs made /both/made && echo kept > /both/made/file")
        self.assertEqual(mounts(), ["/srv/both/made"])
        inside("greedy", "touch /eat")
        wait(lambda: "it needed more memory than its limit of 48 MiB" in box.run("homeostat events greedy"), "the kill is told")
        wait(lambda: inside("greedy", "cat /both/made/file") == ["kept"], "it runs again, and sees its mount")

        # A reservation sets no limit: it decides where a replica fits.
        box.write("/root/large/compose.yaml", "services: {large: {x-process: {command: [sleep, '9']}, mem_reservation: 8g}}")
        self.assertRegex(box.attempt("cd /root/large && homeostat plan")[1], "large.*memory")
        box.run("homeostat rm more")
        wait(lambda: box.run("ls /var/lib/homeostat/replicas") == "", "the replicas are removed")
        self.assertEqual(box.run("cat /srv/both/made/file"), "kept")

    def test_limits_and_propagation_hold_and_systemctl_kill_ends_all(self):
        box = self.boxes[0]
        self.deploy(STACK.replace("REGISTRY", REGISTRY))
        box.run("mkdir /srv/box/later && mount -t tmpfs later /srv/box/later && touch /srv/box/later/file")
        seen = box.run("homeostat exec own sh -c 'cd /sys/fs/cgroup; cat memory.max memory.swap.max cpu.max pids.max "
                       "/proc/self/cgroup /proc/1/oom_score_adj; ulimit -n; ls /box/later; ls /private/later'")
        lines = seen.splitlines()
        self.assertIn(int(lines.pop(5)), range(1, 1001))
        self.assertEqual(lines, ["67108864", "0", "50000 100000", "50", "0::/", "777", "file"])
        self.assertRegex(box.run("homeostat exec host sh -c 'cat /proc/self/cgroup; ls /box/later'"),
                         r"^0::/homeostat-\S+\nfile$")

        box.run("systemctl stop homeostat; systemctl kill homeostat || true")
        wait(lambda: box.attempt("pgrep -x 'homeostat-shim|sleep'")[0] == 1, "all work has ended", 40)
        self.assertEqual(box.run("cat /srv/box/signal"), "stopped")
