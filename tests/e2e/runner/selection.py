"""Turns the runner's arguments into a list of tests."""

import argparse
import os

from runner.processes import list_tests
from runner.schedule import Time, read_times, within
from runner.subjects import Subject, importers, problems_of, read_subjects, subjects_of, test_files
from runner.tables import FOLDER, ROOT, Refused, covers, file_of, full_name, reasons_in

SUBJECT_S = 130  # what --for spends on one subject


class Selection:
    """Imports only the files that the arguments concern."""

    def __init__(self, options: argparse.Namespace) -> None:
        subjects = read_subjects()
        smoke_names = [name for one in subjects for name in one.smoke]
        alone_names = [full_name(name) for name, _ in reasons_in(FOLDER / "alone.txt")]
        paths = [os.path.relpath(ROOT / path, ROOT) for path in options.changed or []]
        touched = {one.name: one for path in paths for one in subjects_of(path, subjects)}.values()
        names = [*map(full_name, options.names), *importers(paths)]
        if not names and options.changed is None:
            names = smoke_names if options.smoke else alone_names if options.alone else list(test_files())
        if options.check and (problems := problems_of(subjects)):
            raise Refused("\n".join(problems))

        self.files = {*map(file_of, names), *(file for one in touched for file in one.tests)} & test_files()
        self.known = list_tests(self.files)
        self.times = read_times() | {test: Time(0, 0) for test, skipped in self.known.items() if skipped}
        self.alone = self.named(alone_names, "alone.txt")
        smoke = self.named(smoke_names, "subjects.ini")
        chosen = self.named(names, "run.py").union(*map(self.of_subject, touched))
        chosen = chosen & smoke if options.smoke else chosen - smoke if options.rest else chosen
        chosen = chosen & self.alone if options.alone else chosen - self.alone if options.beside else chosen
        if options.quarter:
            files = sorted(test_files())[options.quarter - 1::4]
            chosen = {test for test in chosen if file_of(test) in files}
        self.tests = [test for test in self.known if test in chosen]

    def named(self, names: list[str], source: str) -> set[str]:
        tests, not_imported = set(), test_files() - self.files
        for name in names:
            found = {test for test in self.known if covers(name, test) or test == file_of(name)}
            if not found and file_of(name) not in not_imported:
                raise Refused(f"{source}: there is no test {name}")
            tests |= found
        return tests

    def of_subject(self, subject: Subject) -> list[str]:
        tests = [test for test in self.known if file_of(test) in subject.tests]
        kept = self.named(subject.smoke, "subjects.ini") | {test for test in tests if self.known[test]}
        chosen = within(SUBJECT_S, tests, kept, self.alone, self.times)
        note = f" fit into {SUBJECT_S} s. For all: run.py {' '.join(subject.tests)}" if chosen != tests else ""
        print(f"# {subject.name}: {len(chosen)} of {len(tests)} tests{note}")
        return chosen
