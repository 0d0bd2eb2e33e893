#!/usr/bin/env python3
"""How long a floating address does not answer after its box is killed or goes silent, beside keepalived at its defaults.

Three boxes in network namespaces hold two addresses: one by Homeostat and one by keepalived. Both lead to the same doors, and a
client on the same switch asks for a page. See bench/README.md."""

import argparse
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import fleet  # noqa: E402
from floating import FloatingCluster, FloatingNet  # noqa: E402

ADDRESSES = {"homeostat": "10.77.0.100", "keepalived": "10.77.0.200"}
BARS = {"killed": "0.3 s", "silent": "2 s"}
FLEET: Any = fleet  # it has no types
REST_S = 7  # announcements are over, and the boxes have been together for more than 5 s
STACK = """name: bench
services:
  blob:
    x-process: {bundle: blob, command: ["python3", "-S", "-E", "-u", "blob.py"]}
    x-http: {path: /}
    x-health: {http: /, interval: 1s, timeout: 1s}
    deploy: {mode: global}
"""


class Keepalived:
    """One on each box, with equal priorities and the default interval of 1 s."""

    def __init__(self, net: Any, directory: str) -> None:
        self.net, self.directory = net, directory
        self.running: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, box: int) -> None:
        base = os.path.join(self.directory, f"keepalived{box}")
        with open(base + ".conf", "w", encoding="utf-8") as file:
            file.write("vrrp_instance bench {\n interface eth0\n virtual_router_id 7\n"
                       f" virtual_ipaddress {{\n  {ADDRESSES['keepalived']}/24\n }}\n}}\n")
        for stale in (base + ".pid", base + ".vrrp"):
            if os.path.exists(stale):
                os.remove(stale)
        argv = ["keepalived", "--dont-fork", "--vrrp", "--no-syslog", "-f", base + ".conf",
                "-p", base + ".pid", "-r", base + ".vrrp"]
        self.running[box] = subprocess.Popen([*self.net.prefix(box), *argv], start_new_session=True,
                                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def kill(self, box: int) -> None:
        process = self.running.pop(box)
        os.killpg(process.pid, signal.SIGSTOP)  # or the child says goodbye when its parent dies
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def is_served(ip: str) -> bool:
    try:
        with socket.create_connection((ip, 8080), timeout=0.05) as connection:
            connection.settimeout(2)
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return connection.recv(12).endswith(b"200")
    except OSError:
        return False


def first_answer(net: Any, ip: str) -> float | None:
    """When the first request that begins from now on is answered. One begins every 20 ms."""
    answers: list[float] = []
    threads: list[threading.Thread] = []

    def ask() -> None:
        with net.inside(net.client):
            if is_served(ip):
                answers.append(time.monotonic())
    until = time.monotonic() + 20
    while not answers and time.monotonic() < until:
        threads.append(threading.Thread(target=ask))
        threads[-1].start()
        time.sleep(0.02)
    for thread in threads:
        thread.join()
    return min(answers, default=None)


def measure(net: Any, cluster: Any, keepalived: Keepalived, ip: str, fault: str) -> float | None:
    cluster.wait_members(3, 60)
    cluster.wait(lambda: len(cluster.healthy("blob")) == 3, 400, "each box has its replica")
    time.sleep(REST_S)
    box = cluster.wait(lambda: len(found := net.holders(ip)) == 1 and found, 30, f"one box holds {ip}")[0]
    if first_answer(net, ip) is None:
        raise RuntimeError(f"{ip} does not answer before the fault")
    if fault == "killed":
        keepalived.kill(box)
        began: float = cluster.nodes[box].kill_box()
    else:
        began = time.monotonic()
        net.set_wire(box, False)
    answered = first_answer(net, ip)
    if fault == "killed":
        # A reboot would remove keepalived's address.
        subprocess.run([*net.prefix(box), "ip", "addr", "del", ADDRESSES["keepalived"] + "/24", "dev", "eth0"],
                       capture_output=True, check=False)
        cluster.nodes[box].start()
        keepalived.start(box)
    net.set_wire(box, True)
    return None if answered is None else answered - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if shutil.which("keepalived") is None:
        sys.exit("keepalived is missing: apt-get install keepalived")
    table = FLEET.Table(options.json)
    # A box that fails again and again would wait minutes for its replica.
    extra = ("--set", "quarantine_base=1000", "--set", "quarantine_max=1000")
    with FloatingNet(3) as net, FloatingCluster(net, door="0.0.0.0:8080", extra=extra) as cluster:
        cluster.start()
        cluster.wait_members(3)
        shutil.copytree(os.path.join(fleet.ROOT, "bench", "routes_app"), os.path.join(cluster.directory, "stack", "blob"))
        with open(os.path.join(cluster.directory, "stack", "compose.yaml"), "w", encoding="utf-8") as file:
            file.write(STACK)
        cluster.deploy(file.name)
        cluster.cli("address", "add", ADDRESSES["homeostat"] + "/24")
        keepalived = Keepalived(net, cluster.directory)  # the cluster ends all that names its directory
        for box in range(3):
            keepalived.start(box)
        for fault, bar in BARS.items():
            for name, ip in ADDRESSES.items():
                times = FLEET.summary([measure(net, cluster, keepalived, ip, fault) for _ in range(options.runs)])
                table.row(f"{name}: answers again after its box is {fault}", times.pop("median"), "s",
                          bar if name == "homeostat" else None, **times)


if __name__ == "__main__":
    main()
