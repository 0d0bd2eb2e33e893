"""The random operator (docs/internals/CHAOS.md): a few seeds, and the shrunk lists of steps that once broke a rule."""

import concurrent.futures
import pathlib
import shutil
import tempfile
import unittest

from cluster import binary_path
from operator_boxes import missing
from operator_draw import count_steps, draw_steps
from operator_ledger import Place
from operator_runs import read_steps, run, shrink
from support import long_only

CASES = pathlib.Path(__file__).resolve().parent / "operator_cases"
SEEDS, STEPS = (58, 155, 683), 10  # archives and a move; paths and a drain; a restore and a removed box


@unittest.skipIf(missing(), missing())
class Runs(unittest.TestCase):
    def assert_no_violation(self, runs):
        out = pathlib.Path(tempfile.mkdtemp(prefix="operator-"))
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            outcomes = dict(zip(runs, pool.map(lambda name: run(runs[name], binary_path(), out / name), runs)))
        broken = {name: outcome.violations for name, outcome in outcomes.items() if outcome.violations}
        self.assertEqual(broken, {}, f"steps and logs are in {out}")
        for name, outcome in outcomes.items():
            self.assertGreater(outcome.steps, 0, name)
        shutil.rmtree(out)

    def test_a_few_seeds_break_no_rule(self):
        self.assert_no_violation({f"seed-{seed}": draw_steps(seed, STEPS) for seed in SEEDS})

    def test_shrunk_cases_break_no_rule(self):
        self.assert_no_violation({file.stem: read_steps(file) for file in sorted(CASES.glob("*.steps"))})

    @long_only
    def test_many_seeds_break_no_rule(self):
        self.assert_no_violation({f"seed-{seed}": draw_steps(seed, 40) for seed in range(100, 124)})


class Parts(unittest.TestCase):
    def test_a_seed_draws_the_same_steps_again(self):
        for seed in range(20):
            self.assertEqual(draw_steps(seed, 40), draw_steps(seed, 40))
            self.assertEqual(count_steps(draw_steps(seed, 40)), 40)

    def test_shrinking_leaves_the_lines_that_matter(self):
        self.assertEqual(shrink(list("abcdefghijk"), lambda lines: {"c", "g"} <= set(lines)), list("cgk"))

    def test_the_ledger_names_lost_doubled_and_foreign_rows(self):
        place = Place((("volume", "data"), "."))
        place.content = {1: (1, 10), 2: (1, None)}  # the second was not acknowledged
        for found, verdict in (({1: 1}, None), ({1: 1, 2: 1}, None), ({2: 1}, ("rows-lost", [1])),
                               ({1: 2}, ("rows-changed", [1])), ({1: 1, 3: 1}, ("rows-foreign", [3]))):
            self.assertEqual(place.judge(found, 20), verdict, found)
