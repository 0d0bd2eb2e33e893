"""One amd64 and one arm64 box in a cluster, each with its own package. The one for arm64 is cross-built first."""
import os
import pathlib
import tempfile

import arm
import case
import disks
from case import REGISTRY, ROOT, SUITE, MachinesCase, Registry, ask
from image_index import push_index
from machines import Machines, wait

COMMAND = ["/busybox", "sh", "-c", "echo runs $(/busybox cat /variant) $(/busybox uname -m) $SAID; /busybox mkdir /www; "
           "/busybox cp /variant /www/index.html; exec /busybox httpd -f -p 80 -h /www"]


class Architectures(MachinesCase):
    @classmethod
    def setUpClass(cls):
        package = disks.run("env", "DPKG_DEB_COMPRESSOR_TYPE=zstd", "DPKG_DEB_COMPRESSOR_LEVEL=1", f"{ROOT}/tools/package",
                            "--arch", "arm64", os.path.join(ROOT, "build", "vm")).splitlines()[-1]
        disk, machines = arm.disk(), Machines(1, SUITE)
        cls.boxes = machines.__enter__()
        cls.addClassCleanup(machines.__exit__)
        cls.amd, cls.arm = cls.boxes[0], machines.add(disk, arm.Machine)
        cls.addClassCleanup(Registry("0.0.0.0:5000", cls.enterClassContext(tempfile.TemporaryDirectory())).__enter__().close)
        variants = {platform: (pathlib.Path(busybox).read_bytes(), {"Cmd": COMMAND, "Env": [f"SAID={said}"]})
                    for platform, busybox, said in (("amd64", "/bin/busybox", "one"), ("arm64/v8", disk + "/busybox", "two"))}
        push_index("127.0.0.1:5000", "both", variants)
        push_index("127.0.0.1:5000", "arm", {"arm64/v8": variants["arm64/v8"]})
        token = ""
        for box, file in ((cls.arm, package), (cls.amd, None)):
            case.trust_registry(box)
            case.install(box, file)
            case.start_node(box, token)
            token = token or box.run("homeostat token show").split()[-1]
        cls.wait_until_well()

    def printed(self, service):
        """What the replicas of the service printed, by box."""
        rows = [row for row in ask(self.amd, "ps") or [] if row["service"] == service]
        return {row["node"]: self.amd.attempt(f"homeostat logs {row['replica']}")[1].partition("runs ")[2] for row in rows}

    def test_each_box_runs_its_own_variant(self):
        self.assertEqual({row["name"]: row["architecture"] for row in ask(self.arm, "nodes")}, {"box1": "amd64", "box2": "arm64"})
        text = f"""
            services:
              each: {{image: {REGISTRY}/both:1, deploy: {{mode: global}}}}
              web: {{image: {REGISTRY}/arm:1, ports: ["8099:80"]}}
              bound: {{image: {REGISTRY}/both:1, deploy: {{placement: {{constraints: [node.platform.arch != aarch64]}}}}}}
            """
        self.arm.write("/root/trial/compose.yaml", text)
        self.assertIn("web: does not run on box1 (amd64)", self.arm.run("cd /root/trial && homeostat deploy"))
        amd, other = {"box1": "amd64 x86_64 one"}, {"box2": "arm64/v8 aarch64 two"}
        for service, expected in (("each", amd | other), ("web", other), ("bound", amd)):
            wait(lambda: self.printed(service) == expected, f"{service} printed {expected}")
        wait(lambda: self.amd.attempt(f"curl -s -m 20 http://{self.amd.ip}:8099/")[1] == "arm64/v8", "box1 serves the page")

        before = {row["replica"] for row in ask(self.amd, "ps")}
        self.deploy(text)  # on the other architecture
        self.assertEqual({row["replica"] for row in ask(self.amd, "ps")}, before)

    def test_tasks_of_a_job_run_the_variant_of_their_box(self):
        for image, variants in (("both", {"amd64 x86_64", "arm64/v8 aarch64"}), ("arm", {"arm64/v8 aarch64"})):
            self.amd.run(f"homeostat run --image {REGISTRY}/{image}:1 -e SAID=all --tasks 6 --to {image} -- "
                         "/busybox sh -c 'echo $(/busybox cat /variant) $(/busybox uname -m)'")
            self.assertLessEqual({self.amd.run(f"homeostat data get {image}/{task} -") for task in range(6)}, variants)
