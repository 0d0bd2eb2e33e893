"""A compose file that a released version accepted is still accepted."""

import glob
import json
import os
import pathlib
import re
import tempfile
import unittest

from cluster import ROOT, binary_path
from compose_judge import run
from compose_projects import Project, generate
from released import V0_1, V0_2, V0_3, V0_4, V0_5
from support import LONG

ROUTER = "traefik.http.routers.a"
NETWORKS = "networks: {n: {}, m: {}, lan: {driver: macvlan}}"
# Keys of one container that a release accepted, and a later release refused.
ONCE_REFUSED = [
    "networks: {n: {ipv4_address: 172.28.0.5}}, deploy: {replicas: 2}",
    "networks: {n: {ipv4_address: 172.28.0.5}}, deploy: {mode: global}",
    "networks: {n: {ipv4_address: 172.28.0.5}, m: {ipv4_address: 172.29.0.5}}",
    "networks: {lan: {ipv4_address: 192.168.1.5}}",
    "networks: {n: {ipv4_address: 10.62.0.5}}",
    "networks: {n: {ipv4_address: '${SUBNET}.5'}}",
    f"labels: ['{ROUTER}.rule=Host(`a.test`)', {ROUTER}.tls=true]",
    f"labels: ['{ROUTER}.rule=PathPrefix(`/a`)', {ROUTER}.tls.certresolver=le]",
    "labels: ['traefik.frontend.rule=Host:a.test', traefik.frontend.entryPoints=https]",
    "labels: ['traefik.http.services.a.loadbalancer.sticky.cookie.name=a!b']",
    "hostname: '{{.Service.ID}}-{{.Task.Slot}}', deploy: {replicas: 2}",
    "environment: {N: '{{.Task.Slot}}'}, deploy: {replicas: 300}",
    "deploy: {endpoint_mode: round-robin}",
    "volumes: [{type: bind, source: /a, target: /a, bind: {propagation: none}}]",
    "env_file: [{path: a.env, required: false, format: dotenv}]",
    "x-service: web",
    "x-note: '${A:=x}'",
    'environment: {KEY: "${KEY:-first\\nsecond}"}',
    """command: "run `a'b` c'" """,
    """command: "run '${E:+{}' ${E}" """,
]
# The exceptions of docs/UPGRADES.md: a malformed or missing env file, and a variable that the file requires.
ONLY_0_2_ACCEPTED = r"env:\d+: |COMPOSE_ENV_FILES: .+: there is no such file|the variable \w+ is not set: "


def project_with(keys):
    return Project({"compose.yaml": f"services: {{a: {{{keys}}}}}\n{NETWORKS if 'networks' in keys else ''}\n"})


def keys_of_the_readers():
    sources = pathlib.Path(ROOT, "src", "wire", "compose").glob("*_reader.cc")
    return sorted({key for source in sources for key in re.findall(r'\{"(x-[a-z-]+)",', source.read_text())})


class ReleasedFiles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = tempfile.TemporaryDirectory(prefix="hs-files-")
        cls.addClassCleanup(directory.cleanup)
        cls.directory = directory.name
        cls.programs = {release: release.program(directory.name) for release in (V0_1, V0_2, V0_3, V0_4, V0_5)}

    def write(self, project):
        return project.write(os.path.join(tempfile.mkdtemp(dir=self.directory), "shop"))

    def refusal(self, program, project, cwd):
        """Returns why the program would not deploy the project, or an empty string."""
        if program == self.programs[V0_1]:
            # It has no `config`. Its `deploy` looks for the node only after it has accepted the file.
            nowhere = os.path.join(self.directory, "no-node")
            said = run([program, "--data", nowhere, "deploy", *project.flags], project, cwd).stderr
            return "" if nowhere in said else said
        done = run([program, "config", *project.flags, "--json"], project, cwd)
        return f"{done.returncode}: {done.stderr}" if done.returncode else "\n".join(json.loads(done.stdout)["missing"])

    def accepting(self, project, cwd):
        return [release for release, program in self.programs.items() if not self.refusal(program, project, cwd)]

    def assert_still_accepted(self, project):
        cwd = self.write(project)
        why = self.refusal(binary_path(), project, cwd)
        releases = self.accepting(project, cwd) if why else []
        if releases == [V0_2] and all(re.search(ONLY_0_2_ACCEPTED, line) for line in why.splitlines()):
            return
        self.assertEqual(releases, [], why)

    def test_each_release_can_accept_and_refuse(self):
        for keys, count in (("command: x", 5), ("command: x, nonsense: 1", 0)):
            project = project_with(keys)
            self.assertEqual(len(self.accepting(project, self.write(project))), count, keys)

    def test_files_that_people_have(self):
        paths = glob.glob(os.path.join(os.path.dirname(ROOT), "shared", "compose", "*", "*.yaml"))
        self.assertTrue(paths)
        for path in paths:
            with self.subTest(path):
                self.assert_still_accepted(Project({}, flags=["-f", path]))

    def test_options_of_a_network_with_unset_variables(self):
        network = "{enable_ipv6: $V6, driver_opts: {com.docker.network.driver.mtu: $MTU}}"
        self.assert_still_accepted(Project({"compose.yaml": f"services: {{a: {{image: x}}}}\nnetworks: {{default: {network}}}"}))

    def test_generated_projects(self):
        for seed in range(3000) if LONG else range(300, 400):
            with self.subTest(seed):
                self.assert_still_accepted(generate(seed))

    def test_what_a_later_release_refused_gives_a_warning(self):
        for keys in ONCE_REFUSED:
            with self.subTest(keys):
                project = project_with("image: x, " + keys)
                cwd = self.write(project)
                self.assertTrue(self.accepting(project, cwd))
                done = run([binary_path(), "config", "--json"], project, cwd)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertTrue(json.loads(done.stdout)["warnings"])

    def test_values_that_compose_refuses_are_those_of_the_release_that_accepted_them(self):
        project = project_with("""image: x, environment: {KEY: "${KEY:-a\\nb}"}, command: "run '${E:+{}' ${E}`'` d'" """)
        cwd = self.write(project)
        for program in (self.programs[V0_2], binary_path()):
            said = run([program, "config", "--show-secrets"], project, cwd).stdout
            self.assertIn('KEY: "a\\nb"', said)
            self.assertIn('[run, "", "`` d"]', said)

    def test_a_default_of_several_lines_is_read_whole_wherever_it_stands(self):
        labels = {f"{ROUTER}.rule": "Host(`a.test`)", f"{ROUTER}.middlewares": "m",
                  "traefik.http.middlewares.m.ipallowlist.sourcerange": "10.2.0.0/16${Z:+,\n10.1.0.0/16}"}
        keys = {"image": "x", "labels": labels, "environment": {"A": '${Z:-{\n"a": {"b": 1},\n"c": 2}}'}}
        project = project_with(json.dumps(keys)[1:-1])
        done = run([binary_path(), "config", "--json", "--show-secrets"], project, self.write(project))
        service = json.loads(done.stdout)["services"][0]
        self.assertEqual(dict(service["environment"])["A"], '{\n"a": {"b": 1},\n"c": 2}')
        self.assertEqual(service["http"]["host"], "a.test")
        self.assertIn("10.2.0.0/16", json.dumps({**service, "labels": []}))

    def test_a_misplaced_or_misspelled_key_is_named_and_refuses_no_more_than_before(self):
        self.assertIn("x-copies", keys_of_the_readers())
        for key in keys_of_the_readers():
            for keys in (f"image: x, {key}z: 1", f"command: x, {key}z: 1", f"image: x, deploy: {{{key}: 1}}"):
                with self.subTest(keys):
                    project = project_with(keys)
                    self.assert_still_accepted(project)
                    self.assertIn("belongs under", run([binary_path(), "config"], project, self.write(project)).stderr)
