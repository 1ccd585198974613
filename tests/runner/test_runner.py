"""Tests of the runner itself, with real processes. A runner that hid a failure would make every other test worthless."""

import tempfile
import unittest
from pathlib import Path
from typing import Any

import schedule
from job import ALONE, Job, Outcome, Result
from jobs import module_tests, table
from main import select


def shell(subject: str, script: str, **members: Any) -> Job:
    return Job(subject, ["sh", "-c", script], **members)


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
            pairs = list(zip(job.command, job.command[1:]))
            skipped = [word for before, word in pairs if before == "--skip"]
            wanted = [word for before, word in pairs if before != "--skip" and word.endswith("::")]
            return all(word in test for word in wanted) and not any(word in test for word in skipped)

        for test in ["takeover::kills", "admin::takeover::kills", "health::admin::shows", "new_module::works"]:
            self.assertEqual(sum(is_run_by(job, test) for job in module_tests("pair")), 1, test)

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
