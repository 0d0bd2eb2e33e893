"""`build:` and local images on several machines, with the real podman, buildah and Docker."""
import json
import shutil
import subprocess
import tempfile
import unittest

import docker_engine
import needs
from image_machine import ImageMachine
from registry import MAKE, Registry
from released import V0_3, V0_4
from support import ClusterCase, long_only
from test_image_forms import layer, push

REGISTRY = "127.34.123.200:5000"
DOCKERFILE = """FROM scratch
COPY busybox /busybox
COPY app /app
HEALTHCHECK --interval=1s CMD ["/busybox", "test", "-e", "/app/note"]
CMD ["/busybox", "sleep", "1000"]
"""


def compose(keys: str, more: str = "") -> dict[str, str]:
    return {"compose.yaml": f"services:\n  web: {{{keys}, stop_grace_period: 0s}}\n{more}"}


@needs.containers
class Builds(ClusterCase):
    SIZE, FIRST = 1, "127.34.123.1"

    def machine(self, tool: str) -> ImageMachine:
        if docker_engine.missing() if tool == "docker" else not shutil.which(tool):
            self.skipTest(f"needs {tool}")
        machine = ImageMachine(self.cluster, tool)
        self.addCleanup(machine.close)
        shutil.copy("/bin/busybox", machine.project)
        machine.write({"Dockerfile": DOCKERFILE, "app/note": "one", ".dockerignore": "**/*.log", **compose("build: .")})
        (machine.home / "registries.conf").write_text(f'[[registry]]\nlocation = "{REGISTRY}"\ninsecure = true\n')
        return machine

    def registry(self) -> Registry:
        registry = Registry(REGISTRY, tempfile.mkdtemp(dir=self.cluster.directory)).__enter__()
        self.addCleanup(registry.close)
        return registry

    def read(self, path: str = "/app/note") -> str:
        return subprocess.run([self.cluster.binary, "--data", self.cluster.nodes[0].data, "exec", "web", "/busybox", "cat", path],
                              input="", capture_output=True, text=True, timeout=60, check=True).stdout.strip()

    @staticmethod
    def publish(month: int) -> None:
        push("shop", [layer({"app/note": b"month %d" % month})], REGISTRY, f"2025-{month:02}-01T00:00:00Z",
             Cmd=["/busybox", "sleep", "1000"])

    @staticmethod
    def pull(machine: ImageMachine) -> None:
        machine.run(machine.tool, "pull", f"{REGISTRY}/shop:1")

    def check_two_machines(self, first: ImageMachine, second: ImageMachine) -> None:
        self.assertIn(f"built with {first.tool}, created 20", first.cli("deploy").stderr)
        self.assertIn("/app/note", self.cluster.cli("inspect", "web"), "the health check")
        second.write({"app/debug.log": "ignored", "README": "not copied"})
        (second.project / "app/note").chmod(0o664)
        self.assertIn("the deployed image is kept", second.cli("plan").stderr)
        self.assertIn("--build asks", second.cli("plan", "--build", code=2).stdout)
        progress = "/v1/stacks/shop/progress?stamp=" + json.loads(second.cli("deploy", "--json").stdout)["stamp"]
        self.cluster.wait(lambda: self.cluster.nodes[0].get(progress)["unchanged"], 30, "no wait for doors")
        first.write({"app/note": "two"})
        self.assertIn("differ: file app/note\n", first.cli("deploy").stderr)
        self.assertEqual(self.read(), "two")
        self.assertIn("file app/note", json.loads(second.cli("plan", "--json", code=2).stdout)["images"][0]["source"])

    def test_pull_policy_always_pulls_and_builds_only_what_the_registry_lacks(self) -> None:
        machine = self.machine("podman")
        self.registry()
        machine.write(compose(f"build: ., image: {REGISTRY}/shop:1, pull_policy: always"))
        self.assertIn("built despite pull_policy: always", machine.cli("deploy").stderr)
        self.assertEqual(self.read(), "one")
        self.publish(3)
        self.assertIn("is pulled and not built", machine.cli("deploy").stderr)
        self.assertEqual(self.read(), "month 3")
        machine.cli("deploy", "--build")
        self.assertEqual(self.read(), "one")

    def test_the_same_files_are_no_change_on_a_second_machine(self) -> None:
        self.check_two_machines(self.machine("buildah"), self.machine("buildah"))

    @long_only
    def test_the_same_files_are_no_change_with_another_builder(self) -> None:
        docker = self.machine("docker")
        self.check_two_machines(docker, self.machine("podman"))
        docker.cli("plan", "--build")
        docker.run("docker", "tag", "localhost/shop-web", "localhost/other")
        docker.write(compose("image: localhost/other"))
        docker.cli("deploy")
        docker.cli("plan")

    def test_a_pull_of_the_running_image_is_no_change_and_a_stale_one_does_not_replace_it(self) -> None:
        registry, laptop = self.registry(), self.machine("buildah")
        laptop.write(compose(f"image: '{REGISTRY}/shop:1'"))
        self.publish(1)
        laptop.cli("deploy", "--no-wait")
        self.pull(laptop)
        laptop.cli("plan")
        self.publish(2)
        self.assertIn(f"from the registry {REGISTRY}, created 2025-02-01", laptop.cli("deploy", "--pull").stderr)
        self.assertIn("outdated copy from a registry", laptop.cli("deploy").stderr)
        self.assertEqual(self.read(), "month 2")
        registry.close()
        laptop.cli("plan")
        laptop.write(compose(f"image: '{REGISTRY}/shop:1', pull_policy: never"))
        self.assertRegex(laptop.cli("plan", code=2).stdout, "local store, created 2025-01-01.*replaces a newer image")
        laptop.write(compose(f"image: '{REGISTRY}/shop:1'"))
        laptop.run("buildah", "build", "--timestamp", "1600000000", "--tag", f"{REGISTRY}/shop:1", ".")
        laptop.cli("deploy")
        self.assertEqual(self.read(), "one", "a local build wins, even an older one")

    @long_only
    def test_a_newer_base_image_is_named_and_a_stale_one_is_no_change(self) -> None:
        self.registry()
        first, second = self.machine("podman"), self.machine("podman")
        for machine in (first, second):
            machine.write({"Dockerfile": f"FROM {REGISTRY}/shop:1\nCOPY app /own\n"})
        self.publish(1)
        first.cli("deploy")
        second.cli("plan")
        self.publish(2)
        self.assertIn(f"differ: base image {REGISTRY}/shop:1", second.cli("deploy", "--pull").stderr)
        self.assertEqual(self.read(), "month 2")
        first.cli("plan")

    @long_only
    def test_a_new_base_image_that_buildkit_pulls_is_deployed(self) -> None:
        machine, cache = self.machine("docker"), tempfile.mkdtemp(dir=self.cluster.directory)
        assert machine.engine
        self.enterContext(Registry(REGISTRY, cache))
        # The engine has its own network, in which a second registry serves the same files.
        inside = ["nsenter", "--net", "--target", str(machine.engine.process.pid)]
        subprocess.run([*inside, "ip", "link", "set", "lo", "up"], check=True)
        server = self.enterContext(subprocess.Popen(
            [*inside, MAKE, "--serve", REGISTRY, "--cache", cache], stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT))
        self.addCleanup(server.terminate)
        ask = [*inside, "curl", "--noproxy", "*", "-so", "/dev/null", f"http://{REGISTRY}/v2/"]
        self.cluster.wait(lambda: subprocess.run(ask, check=False).returncode == 0, 45, "the registry answers")
        machine.write({"Dockerfile": f"FROM {REGISTRY}/shop:1\nCOPY app /own\n"})
        for month in (1, 2, 1):
            self.publish(month)
            machine.cli("deploy")
            self.assertEqual(self.read(), f"month {month}")
        other = self.machine("buildah")
        shutil.copy(machine.project / "Dockerfile", other.project)
        other.cli("plan")

    def test_a_chmod_and_a_git_tag_are_changes(self) -> None:
        machine = self.machine("buildah")
        machine.write({"Dockerfile": "FROM scratch\nCOPY app .git /\n", **compose("build: ., command: x, scale: 0")})
        git = ("git", "-c", "user.name=Ann", "-c", "user.email=ann@example.org")
        machine.run(*git, "init")
        machine.run(*git, "commit", "--allow-empty", "-m", "work")
        (machine.project / "Dockerfile").chmod(0o644)
        for mode in (0o600, 0o644, 0o666):
            (machine.project / "app/note").chmod(mode)
            self.assertNotIn("the deployed image is kept", machine.cli("deploy").stderr)
        machine.run(*git, "tag", "-m", "release", "v1")
        self.assertIn("differ: file .git\n", machine.cli("plan", code=2).stdout)

    @long_only
    def test_a_change_behind_a_link_or_during_the_build_is_not_lost(self) -> None:
        machine = self.machine("buildah")
        (machine.project / "app").rename(machine.project / "real")
        (machine.project / "app").symlink_to("real")
        builder = machine.home / "bin/buildah"
        builder.unlink()
        builder.write_text(f'#!/bin/sh\n{shutil.which("buildah")} "$@" && if [ "$EDIT" ]; then echo $EDIT > real/note; fi\n')
        builder.chmod(0o755)
        for edit, served in (("two", "one"), ("", "two")):
            machine.variables["EDIT"] = edit
            machine.cli("deploy")
            self.assertEqual(self.read(), served)

    @long_only
    def test_secrets_ssh_and_contexts_reach_the_build_and_both_outputs_the_person(self) -> None:
        self.registry()
        machine = self.machine("podman")
        subprocess.run(["ssh-keygen", "-q", "-N", "", "-t", "ed25519", "-f", machine.project / "key"], check=True)
        machine.write({"token": "a", ".env": "WORD=b", "lib/c": "c", "Web": """FROM base
COPY --from=lib c /c
RUN --mount=type=secret,id=one --mount=type=secret,id=two --mount=type=ssh,id=git ["/busybox", "sh", "-c", \\
    "test -S $SSH_AUTH_SOCK && cat /run/secrets/one /run/secrets/two /c > /all && echo out$((6*7)) && echo err$((6*7)) >&2"]
""", **compose("build: {dockerfile: Web, secrets: [one, two], ssh: [git=key], network: host, shm_size: 8m, labels: [a=b], "
               f"cache_from: ['{REGISTRY}/cache:1'], additional_contexts: {{lib: lib, base: 'service:z'}}}}",
               "  z: {build: ., stop_grace_period: 0s}\nsecrets: {one: {file: token}, two: {environment: WORD}}")})
        said = machine.cli("deploy").stderr
        self.assertIn("out42", said)
        self.assertIn("err42", said)
        self.assertEqual(self.read("/all"), "abc")
        machine.write({"token": "A"})
        machine.cli("plan")
        machine.cli("deploy", "--no-cache")
        self.assertEqual(self.read("/all"), "Abc")
        machine.write({"lib/c": "C"})
        self.assertIn("file lib:c", machine.cli("plan", code=2).stdout)

    @long_only
    def test_an_image_that_a_release_deployed_is_recognized_from_every_source(self) -> None:
        self.registry()
        self.publish(1)
        machines = bare, podman, docker = self.machine("buildah"), self.machine("podman"), self.machine("docker")
        self.pull(podman)
        podman.run("podman", "save", "-o", f"{docker.home}/saved", f"{REGISTRY}/shop:1")
        docker.run("docker", "load", "-i", f"{docker.home}/saved")  # the engine has no network
        for number, (release, first) in enumerate(((V0_3, bare), (V0_4, bare), (V0_4, docker), (V0_4, podman))):
            for machine in machines:
                machine.write(compose(f"image: '{REGISTRY}/shop:1', scale: 0", f"name: shop{number}"))
            first.cli("deploy", "--no-wait", program=release.program(str(bare.home)))
            for machine in machines:
                machine.cli("plan")
        for note, seconds in ((b"month 2", "1000"), (b"month 1", "999")):
            push("shop", [layer({"app/note": note})], REGISTRY, Cmd=["/busybox", "sleep", seconds])
            self.assertRegex(bare.cli("plan", code=2).stdout, r"the content of image \S+ has changed")
        self.publish(1)
        before = self.cluster.nodes[0].get("/v1/stacks/shop3")["services"]
        for machine in (*machines, bare):
            machine.cli("deploy", "--no-wait")
            self.assertEqual(self.cluster.nodes[0].get("/v1/stacks/shop3")["services"], before)

    @long_only
    def test_plan_names_no_cache_after_an_upgrade(self) -> None:
        machine = self.machine("buildah")
        machine.write({"Dockerfile": DOCKERFILE + 'RUN ["/busybox", "mktemp", "-p", "/"]', **compose("build: {no_cache: true}")})
        for program in (V0_4.program(str(machine.home)), ""):
            machine.cli("deploy", "--no-wait", program=program)
            self.assertIn("`no_cache: true`", machine.cli("plan", code=2).stdout)

    @long_only
    def test_a_docker_layer_that_is_larger_than_its_history_says_arrives_whole(self) -> None:
        machine = self.machine("docker")
        machine.cli("deploy")
        machine.write({"app/note": "two", **{f"app/{number:0120}": "" for number in range(3500)}})
        machine.cli("deploy")
        self.assertEqual(self.read(), "two")

    @long_only
    def test_what_the_last_release_deployed_does_not_restart(self) -> None:
        self.registry()
        first, second = self.machine("buildah"), self.machine("podman")
        self.publish(1)
        self.pull(first)
        for machine in (first, second):
            machine.write(compose("build: {labels: [a=b]}", f"  db: {{image: '{REGISTRY}/shop:1', stop_grace_period: 0s}}"))
        first.cli("deploy", program=V0_4.program(str(first.home)))
        before = self.pids()
        for machine in (first, first, second, first):
            machine.cli("plan")
            machine.cli("deploy")
        self.assertEqual(self.pids(), before)


if __name__ == "__main__":
    unittest.main()
