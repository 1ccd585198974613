"""Tests of the runner itself, with real processes. A runner that hid a failure would make every other test worthless."""

import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import sample
import schedule
from job import ALONE, Job, Outcome, Result
from jobs import SUITE_PATH, module_tests, table
from main import select


def shell(subject: str, script: str, **members: Any) -> Job:
    return Job(subject, ["sh", "-c", script], **members)


def suite(cases: str, **members: Any) -> Job:
    """Its cases share a site. A case whose name begins with `bad` damages that site, and fails."""
    script = f"""
from suite import run_cases
site = []
def run(name):
    site.append(name)
    assert not any(case.startswith("bad") for case in site)
run_cases({cases.split()}, run, share_a_site=True)
"""
    return Job("suite", [sys.executable, "-B", "-c", script], environment=SUITE_PATH, **members)


def cases_of_each_start(*jobs: Job) -> list[tuple[str, tuple[int, int, int]]]:
    results = schedule.run(jobs, schedule.Settings(capacity=1, timeout_s=600))
    return [(" ".join(name for _, name in result.test_times()), result.counts()) for result in results]


def run(*jobs: Job, timeout_s: float = 600) -> dict[str, Result]:
    return {
        result.job.name: result for result in schedule.run(jobs, schedule.Settings(capacity=2, timeout_s=timeout_s))
    }


def outcomes(results: dict[str, Result]) -> dict[str, Outcome]:
    return {name: result.outcome for name, result in results.items()}


class Runner(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_a_failure_stops_only_the_jobs_that_come_after_it(self) -> None:
        results = run(
            shell("build", "exit 1"),
            shell("unit", "true", after=["build"]),
            shell("report", "true", after=["unit"]),
            Job("missing", ["no-such-program"]),
            shell("format", "true"),
        )
        failed = {
            "build": Outcome.FAILED,
            "unit": Outcome.NOT_RUN,
            "report": Outcome.NOT_RUN,
            "missing": Outcome.FAILED,
        }
        self.assertEqual(outcomes(results), failed | {"format": Outcome.PASSED})

    def test_a_failure_in_namespaces_is_reported(self) -> None:
        results = run(shell("exits", "exit 3", is_isolated=True), shell("is killed", "kill -KILL $$", is_isolated=True))
        self.assertEqual(set(outcomes(results).values()), {Outcome.FAILED})

    def test_a_job_that_finds_no_test_fails(self) -> None:
        results = run(shell("none", "echo 'test result: ok. 0 passed; 0 failed; 0 ignored'"))
        self.assertEqual(outcomes(results), {"none": Outcome.FAILED})

    def test_a_job_that_hangs_is_killed(self) -> None:
        self.assertEqual(outcomes(run(shell("hangs", "sleep 600"), timeout_s=0)), {"hangs": Outcome.TIMED_OUT})

    def test_a_job_that_runs_alone_keeps_its_place_and_has_no_neighbour(self) -> None:
        order = self.folder / "order"
        jobs = [
            (name, f"echo {name} >>{order}; sleep 0.3; echo {name} >>{order}") for name in ["first", "alone", "last"]
        ]
        run(*(shell(name, script, load=ALONE if name == "alone" else 1) for name, script in jobs))
        self.assertEqual(order.read_text().split(), ["first", "first", "alone", "alone", "last", "last"])

    def test_a_prepared_job_makes_room(self) -> None:
        marker = self.folder / "marker"
        waits = shell(
            "waits", f"touch $TMPDIR/prepared; until [ -e {marker} ]; do sleep 0.05; done", load=2, prepared_load=1
        )
        self.assertEqual(set(outcomes(run(waits, shell("ends it", f"touch {marker}"))).values()), {Outcome.PASSED})

    def test_a_failed_job_counts_as_a_failure_whatever_it_prints(self) -> None:
        line = "echo 'test result: ok. 3 passed; 0 failed; 1 ignored'"
        results = run(shell("passes", f"{line}; {line}"), shell("crashes", f"{line}; exit 1"), shell("silent", "true"))
        counts = {name: result.counts() for name, result in results.items()}
        self.assertEqual(counts, {"passes": (6, 0, 2), "crashes": (3, 1, 1), "silent": (1, 0, 0)})

    def test_each_test_of_a_program_is_in_exactly_one_job(self) -> None:
        def is_run_by(job: Job, test: str) -> bool:
            filters = job.command_line()[len(job.command) :]
            skipped = [word.removeprefix("--skip=") for word in filters if word.startswith("--skip=")]
            wanted = [word for word in filters if not word.startswith("--skip=")] or [""]
            return any(word in test for word in wanted) and not any(word in test for word in skipped)

        whole = list(module_tests("pair"))
        sampled, rest = sample.divide(whole, sample.SAMPLE)
        tests = ["takeover::kills", "admin::takeover::kills", "health::admin::shows", "new_module::works"]
        tests += [name for job in [*whole, *sampled] for name in job.only]
        for jobs in whole, [*sampled, *rest]:
            for test in tests:
                self.assertEqual(sum(is_run_by(job, test) for job in jobs), 1, test)

    def test_the_rest_has_the_jobs_that_the_sample_leaves_out_and_the_build(self) -> None:
        jobs = [Job("build", []), Job("lint", []), Job("day", [], "cisco"), Job("day", [], "avaya")]
        sampled, rest = sample.divide(jobs, {"day": {"cisco": sample.WHOLE}})
        self.assertEqual([job.name for job in sampled], ["build", "lint", "day cisco"])
        self.assertEqual([job.name for job in rest], ["build", "day avaya"])

    def test_the_rest_has_the_cases_that_the_sample_leaves_out(self) -> None:
        sampled, rest = sample.divide([suite("a::1 b::2 a::3 c::4")], {"suite": {"": ["a::", "4"]}})
        self.assertEqual(cases_of_each_start(*sampled, *rest), [("a::1 a::3 c::4", (3, 0, 0)), ("b::2", (1, 0, 0))])

    def test_a_name_that_matches_no_test_fails_its_job(self) -> None:
        result = run(suite("kill freeze", only=["kill", "renamed"]))["suite"]
        self.assertEqual(result.outcome, Outcome.FAILED)
        self.assertIn("No test matches `renamed`", result.output)

    def test_a_row_of_the_sample_must_fit_a_job(self) -> None:
        rows: sample.Sample = {"pear": {}, "pair": {"gone": sample.WHOLE, "admin": ["admin::users::", "users::"]}}
        faults = ["there is no subject `pear`", "there is no job `pair gone`", "`users::` must contain admin::"]
        self.assertEqual(list(sample.faults(list(module_tests("pair")), rows)), faults)

    def test_the_cases_after_a_failure_get_a_new_site_and_none_is_repeated(self) -> None:
        job = suite("omitted one bad1 two bad2 one", only=["one", "two", "bad"], is_isolated=True)
        starts = [("one bad1", (1, 1, 0)), ("two bad2", (1, 1, 0)), ("one", (1, 0, 0))]
        self.assertEqual(cases_of_each_start(job), starts)

    def test_a_suite_ends_when_its_fourth_site_has_failed(self) -> None:
        starts = cases_of_each_start(suite("bad1 bad2 bad3 bad4 one two"))
        self.assertEqual(starts[3:], [("bad4", (0, 1, 2))])

    def test_each_job_comes_after_subjects_that_exist(self) -> None:
        jobs = table()
        subjects = {job.subject for job in jobs}
        for job in jobs:
            self.assertLessEqual(set(job.after), subjects, job.name)

    def test_words_name_parts_or_else_are_arguments(self) -> None:
        jobs = [
            Job("systems", ["run"], "cisco"),
            Job("systems", ["run"], "avaya", is_usual=False),
            Job("calls", ["run"]),
        ]
        for words, expected in [(["kill"], [("cisco", ["run", "kill"])]), (["avaya"], [("avaya", ["run"])])]:
            self.assertEqual([(job.part, job.command) for job in select(jobs, "systems", words)], expected)


if __name__ == "__main__":
    unittest.main()
