#!/usr/bin/env python3
"""iperf3 between containers on two boxes, beside WireGuard set up by hand between the same boxes. See bench/README.md.

Both ways start and end in a network namespace behind a bridge of the box. They take
turns in short runs, so that whatever else the machine does meets both.
"""

import argparse
import contextlib
import json
import os
import shutil
import statistics
import subprocess
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from fleet import Table, alone  # noqa: E402
from container_sockets import Place, containers  # noqa: E402
from namespaces import Net, NetCluster  # noqa: E402
from registry import Registry  # noqa: E402

REGISTRY = "127.0.0.9:5000"
COMPOSE = f"""\
name: bench
services:
  end: {{image: "{REGISTRY}/busybox:1", command: [sleep, "99999"], deploy: {{mode: global}}}}
"""


def background(cleanups: contextlib.ExitStack, place: Place, *words: str) -> None:
    process = subprocess.Popen(["nsenter", f"--net={place.netns}", *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    cleanups.callback(process.wait)
    cleanups.callback(process.terminate)


def wireguard(cleanups: contextlib.ExitStack, net: Net, cluster: NetCluster, kernel: bool) -> list[Place]:
    """A namespace behind a bridge on each box, 10.200.I.2, and a tunnel between the boxes."""
    keys = [subprocess.check_output(["wg", "genkey"]) for _ in net.names]
    ends = []
    for i, name in enumerate(net.names):
        box, link = Place(f"/run/netns/{name}"), f"wg{os.getpid()}-{i}"
        if kernel:
            if subprocess.run([*net.prefix(i), "ip", "link", "add", link, "type", "wireguard"], check=False).returncode != 0:
                sys.exit("this kernel has no WireGuard: leave --kernel out to measure beside wireguard-go")
        else:
            background(cleanups, box, "wireguard-go", "--foreground", link)
            cluster.wait(lambda: os.path.exists(f"/run/wireguard/{link}.sock"), 30, "wireguard-go runs")
        public = subprocess.check_output(["wg", "pubkey"], input=keys[1 - i]).decode().strip()
        subprocess.run([*net.prefix(i), "wg", "set", link, "listen-port", "51820", "private-key", "/dev/stdin", "peer", public,
                        "endpoint", f"{net.address(1 - i)}:51820", "allowed-ips", f"10.200.{1 - i}.0/24"],
                       input=keys[i], check=True)
        subprocess.run(["ip", "netns", "add", link], check=True)
        cleanups.callback(subprocess.call, ["ip", "netns", "del", link])
        end = Place(f"/run/netns/{link}")
        for place, words in (
                (box, f"link set {link} mtu 1420 up"), (box, f"route add 10.200.{1 - i}.0/24 dev {link}"),
                (box, "link add byhand up type bridge"), (box, f"address add 10.200.{i}.1/24 dev byhand"),
                (box, f"link add end master byhand up type veth peer name eth0 mtu 1420 netns {link}"),
                (end, f"address add 10.200.{i}.2/24 dev eth0"), (end, "link set eth0 up"),
                (end, f"route add default via 10.200.{i}.1")):
            place.run("ip", *words.split())
        ends.append(end)
    return ends


def gbit_per_s(client: Place, address: str, seconds: int) -> float:
    result = json.loads(client.run("iperf3", "--json", "--connect-timeout", "5000", "--time", str(seconds), "--client", address))
    return float(result["end"]["sum_received"]["bits_per_second"]) / 1e9


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=int, default=5, help="of each run")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--kernel", action="store_true", help="beside the kernel's WireGuard, in place of wireguard-go")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if lacking := [tool for tool in ("iperf3", "wg", *(() if options.kernel else ("wireguard-go",))) if not shutil.which(tool)]:
        sys.exit(f"{lacking[0]} is missing: apt-get install iperf3 wireguard-tools wireguard-go")
    alone()  # type: ignore[no-untyped-call]
    os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    with Registry(REGISTRY) as registry, Net(2) as net, NetCluster(net) as cluster, contextlib.ExitStack() as cleanups:
        registry.push("busybox")
        for i in range(2):
            net.run(i, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        cluster.start()
        cluster.wait_members(2)
        path = os.path.join(cluster.directory, "compose.yaml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(COMPOSE)
        cluster.deploy(path)
        ours, theirs = containers(cluster, "end", 2), wireguard(cleanups, net, cluster, options.kernel)
        for server in (ours[1], theirs[1]):
            background(cleanups, server, "iperf3", "--server")
            cluster.wait(lambda: server.run("ss", "-Hltn", "sport = 5201"), 30, "iperf3 listens")
        runs = [(gbit_per_s(ours[0], ours[1].address, options.seconds), gbit_per_s(theirs[0], "10.200.1.2", options.seconds))
                for _ in range(options.rounds)]
    Table(options.json).row(  # type: ignore[no-untyped-call]
        f"iperf3 between replicas / {'WireGuard of the kernel' if options.kernel else 'wireguard-go'}",
        round(statistics.median(mine / other for mine, other in runs), 2), "", "0.8",
        replicas_gbit_s=round(statistics.median(mine for mine, _ in runs), 2),
        wireguard_gbit_s=round(statistics.median(other for _, other in runs), 2))


if __name__ == "__main__":
    main()
