"""Values are what Docker Compose says: `homeostat config` against `docker-compose config`, on generated projects.

Where Compose is not installed, the answers of tests/golden/compose_answers.txt stand in for it.

    HS_RECORD=1 python3 tests/e2e/run.py compose_values      # records them again, after a change of the generator
    HS_SEEDS=700:720 python3 tests/e2e/run.py compose_values  # these seeds only
"""

import hashlib
import json
import os
import re
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import needs
from cluster import ROOT
from compose_judge import REFUSED, Answer, ask_compose, ask_homeostat, differences, find_compose
from compose_projects import Project, generate
from support import LONG

RECORDED = os.path.join(ROOT, "tests", "golden", "compose_answers.txt")
RECORDED_SEEDS = range(200)
NO_COMPOSE = needs.of_conda_forge("Docker Compose")


def answers(project: Project) -> tuple[Answer | None, Answer]:
    """That of Compose, if it is installed, and ours."""
    with tempfile.TemporaryDirectory(prefix="hs-compose-") as top:
        directory = os.path.join(os.path.realpath(top), "shop")
        cwd = project.write(directory)
        return ask_compose(project, directory, cwd) if find_compose() else None, ask_homeostat(project, cwd)


def digest(value: Any) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:10]


def record_of(seed: int, project: Project, answer: Answer) -> list[str]:
    return [str(seed), digest(str(project)), "refused" if answer.values == REFUSED else digest(answer.values)]


def is_wanted_difference(project: Project, theirs: Answer, ours: Answer) -> bool:
    """Rows of `Differences` that variables bring about, so that the generator cannot leave them out."""
    if ours.values == REFUSED:
        return False
    services = ours.values.get("services", {})
    if command := re.search(r"'services\[(.+?)\]\.\w+' invalid command line string", theirs.said):
        words = [word for values in services.values() for key in ("command", "entrypoint") for word in values.get(key, [])]
        return command[1] not in services or any(set(word) & set("()`") for word in words)
    if template := re.search(r'Invalid template: "(.+)"', theirs.said):
        return bool(re.search(r"\$\{\w+:?[-+]" + re.escape(template[1]), str(project)))
    return bool(re.search(r"\.ports items at \d+ and \d+ are equal", theirs.said))


class Generated(unittest.TestCase):
    def test_values_and_refusals_are_those_of_compose(self) -> None:
        if not find_compose():
            self.skipTest(NO_COMPOSE + ": only the recorded answers are compared")
        given = os.environ.get("HS_SEEDS")
        seeds = range(*map(int, given.split(":"))) if given else range(10_000) if LONG else RECORDED_SEEDS

        def judge(seed: int) -> tuple[list[str], str]:
            project = generate(seed)
            theirs, ours = answers(project)
            assert theirs
            if is_wanted_difference(project, theirs, ours):
                return record_of(seed, project, ours), ""
            wrong = differences(theirs.values, ours.values)
            if not wrong and theirs.values != REFUSED:
                wrong = [f"only homeostat warns that {name} is not set" for name in sorted(ours.unset - theirs.unset)]
            report = "\n".join([f"seed {seed}", *wrong, theirs.said, ours.said, str(project)]) if wrong else ""
            return record_of(seed, project, theirs), report

        with ThreadPoolExecutor(2) as pool:
            results = list(pool.map(judge, seeds))
        if os.environ.get("HS_RECORD") == "1" and not given:
            with open(RECORDED, "w", encoding="utf-8") as file:
                file.write("# seed, digest of the project, digest of what Docker Compose says; see test_compose_values.py\n")
                file.writelines(" ".join(results[seed][0]) + "\n" for seed in RECORDED_SEEDS)
        failed = {record[0]: report for record, report in results if report}
        if failed:
            self.fail(f"{len(failed)} of {len(seeds)} differ: {' '.join(failed)}\n{min(failed.values(), key=len)}")
        if not given:
            refused = sum(record[2] == "refused" for record, _ in results)
            self.assertTrue(0.05 < refused / len(seeds) < 0.3, f"{refused} refused: both values and refusals must be compared")
            self.assertEqual([record for record, _ in results[:len(RECORDED_SEEDS)]], self.recorded(), "run with HS_RECORD=1")

    def test_without_compose_the_recorded_answers_judge(self) -> None:
        if find_compose():
            return self.assertEqual(len(self.recorded()), len(RECORDED_SEEDS))
        print(f"{NO_COMPOSE}: comparing with {len(RECORDED_SEEDS)} recorded answers")
        for seed, recorded in zip(RECORDED_SEEDS, self.recorded(), strict=True):
            project = generate(seed)
            _, ours = answers(project)
            record = record_of(seed, project, ours)
            self.assertEqual(record[:2], recorded[:2], "the generator has changed: run with Compose and HS_RECORD=1")
            self.assertEqual(record, recorded, f"{ours}\n{project}")

    @staticmethod
    def recorded() -> list[list[str]]:
        with open(RECORDED, encoding="utf-8") as file:
            return [line.split() for line in file if not line.startswith("#")]


def service(lines: str, **files: str) -> Project:
    """The service `a` with these keys. `over` is the override file, `dotenv` is .env, any other word WORD.env."""
    names = {"over": "compose.override.yaml", "dotenv": ".env"}
    return Project({"compose.yaml": f"services:\n  a: {{image: x, {lines}}}\n",
                    **{names.get(word, word + ".env"): text for word, text in files.items()}})


def value_of(answer: Answer, path: str) -> Any:
    """`name`, or a path below the service `a`."""
    if answer.values == REFUSED:
        return "refused"
    value = answer.values if path == "name" else answer.values["services"].get("a")
    for key in path.split("/"):
        value = (value or {}).get(key)
    return value


class Differences(unittest.TestCase):
    """The table "Differences from Compose" of docs/COMPOSE.md, row by row."""

    A = "environment/A"
    NESTED = {"compose.yaml": "include: [p/c.yaml]", "p/c.yaml": "include: [{path: q/c.yaml, project_directory: q}]",
              "p/q/c.yaml": "services: {a: {image: x, environment: {A: '${A:-none}'}}}", "p/q/.env": "A=1"}
    INCLUDE = {"compose.yaml": "include: [p/c.yaml]", "p/c.yaml": "services: {a: {image: x, environment: {A: }}}",
               "p/.env": "A=1"}
    ROWS = [  # the project, what is compared, what Compose says, what homeostat says
        (service("environment: {A: 022}"), A, "18", "022"),
        (service("environment: {A: 1.10}"), A, "1.1", "1.10"),
        (service("environment: {A: True}"), A, "true", "True"),
        (service("environment: [A=1]", over="services: {a: {environment: {A: !reset null}}}"), A, "1", None),
        (service("environment: [A=1]", over="services: {a: {environment: [A=2, A=1]}}"), A, "2", "1"),
        (Project(INCLUDE), A, None, "1"),
        (Project(NESTED, cwd="sub"), A, "none", "1"),
        (service("env_file: e.env", e="A=1\rB=2\r"), A, "1\rB=2", "1"),
        (service("env_file: e.env", e="A", dotenv="A=1"), A, None, "1"),
        (service("env_file: e.env", e="A=\udce9\n"), A, "\ufffd", "refused"),
        (service("command: f(x)"), "command", "refused", ["f(x)"]),
        (service("ports: [{target: 81, published: '80'}, {target: 81, published: 80}]"), "ports", "refused", ["80:81/tcp"]),
        (service("environment: {A: $Z}", dotenv="Z={}${Z:+pg://u:p@h/db${_X1-${A:}}}\n"), A, "refused", "{}"),
        (service("user: 1000"), "user", "refused", "1000"),
        (service("user: "), "image", "refused", "x"),
        (service("user: a, user: a"), "user", "refused", "a"),
        (Project({"compose.yaml": "name: my_shop\nservices: {a: {image: x}}"}), "name", "my_shop", "my-shop"),
        (Project({"compose.yaml": "name: My.Shop\nservices: {a: {image: x}}"}), "name", "myshop", "refused"),
        (service("profiles: [p]"), "image", None, "refused"),
        (service("ports: ['80:81', '80:82']"), "ports", ["80:81/tcp", "80:82/tcp"], "refused"),
    ]

    def test_each_is_as_the_table_says(self) -> None:
        for project, path, of_compose, of_homeostat in self.ROWS:
            with self.subTest(repr(project.files)):
                theirs, ours = answers(project)
                self.assertEqual(value_of(ours, path), of_homeostat, ours.said)
                if theirs:
                    self.assertEqual(value_of(theirs, path), of_compose, theirs.said)


class Warnings(unittest.TestCase):
    def test_a_dollar_that_eats_part_of_a_value_is_named_with_its_place(self) -> None:
        eaten = "\nPW=pa$sword\n"
        included = {"compose.yaml": "include: [p/c.yaml]", "p/c.yaml": "services: {a: {image: x}}", "p/.env": eaten}
        for project, place in [
                (service("environment: {PW: pa$sword}"), "compose.yaml:2:31: services.a.environment.PW"),
                (service("environment: [PW=1]", over="services: {a: {environment: [PW=pa$sword]}}"), "services.a.environment.PW"),
                (service("env_file: e.env", e=eaten), "e.env:2: PW"),
                (service("env_file: e.env", e='PW="pa$sword"'), "e.env:1: PW"),
                (service("user: u", dotenv=eaten), ".env:2: PW"),
                (Project(included), "p/.env:2: PW")]:
            with self.subTest(place):
                theirs, ours = answers(project)
                self.assertIn(f"{place}: the variable sword is not set", ours.said)
                self.assertEqual(ours.unset, theirs.unset if theirs else {"sword"})

    def test_what_is_not_taken_as_it_is_written_is_named(self) -> None:
        twice = Project({"compose.yaml": "services: {a: {image: x}}", "docker-compose.yml": "services: {b: {image: x}}"})
        for project, warning in [(service("command: a && b"), "services.a.command: the command is cut off at the first &"),
                                 (service("environment: {A: 022}"), "services.a.environment.A: is passed on as it is written"),
                                 (twice, "docker-compose.yml: is ignored, because compose.yaml takes precedence")]:
            self.assertIn(warning, answers(project)[1].said)
        self.assertEqual(answers(service("environment: {A: '022', B: 0, C: 1.5, D: 1.2.0, E: true, F: e1, G: 10}"))[1].said, "")


if __name__ == "__main__":
    unittest.main()
