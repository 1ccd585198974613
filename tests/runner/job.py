"""A row of the table of jobs, and what came of it."""

import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path

# The load of a job whose short timers need the whole machine.
ALONE = math.inf
# The load of a job that gets only the processor time that the others leave idle.
IDLE = 0.0
# Rust's test programs and tests/support/suite.py print these lines.
TEST_LINE = re.compile(r"^test (\S+)(?: - should panic)? \.\.\. (ok|FAILED) <([\d.]+)s>$", re.MULTILINE)
RESULT_LINE = re.compile(r"^test result: \w+\. (\d+) passed; (\d+) failed; (\d+) ignored", re.MULTILINE)


@dataclass(frozen=True, eq=False)
class Job:
    """One command, with a folder of its own as TMPDIR."""

    subject: str
    command: Sequence[str]
    # Tells the jobs of one subject apart.
    part: str = ""
    # The subjects that must have passed, if the run has them.
    after: Sequence[str] = ()
    # The argument of .ci/install that provides its programs.
    needs: str = ""
    # Its share of the machine, which carries one more than its number of cores.
    load: float = 1.0
    # The load from the moment when the job creates the file `prepared` in its folder.
    prepared_load: float | None = None
    # In namespaces of its own all ports are free, no other machine can be reached, and every process ends with the job.
    is_isolated: bool = False
    # Without this, the job runs only if it is named.
    is_usual: bool = True
    environment: Mapping[str, str] = field(default_factory=dict)
    # A test runs if its name contains one of `only`, and none of `skipped`. Without `only`, any name will do.
    only: Sequence[str] = ()
    skipped: Sequence[str] = ()
    # The text that an earlier start of this job left in its file `resume`, to continue after a failed case.
    resume: str = ""

    @property
    def name(self) -> str:
        name = f"{self.subject} {self.part}".strip()
        return f"{name}, resumed" if self.resume else name

    def command_line(self) -> list[str]:
        """Rust's test programs get the filters as arguments, and tests/support/suite.py gets them as variables."""
        if self.command[0] == "cargo":
            return [*self.command, *self.only, *(f"--skip={name}" for name in self.skipped)]
        filters = [f"CASES_ONLY={' '.join(self.only)}", f"CASES_SKIPPED={' '.join(self.skipped)}"]
        return ["env", *filters, f"CASES_RESUME={self.resume}", *self.command]

    def unmatched_filters(self, output: str) -> list[str]:
        """The names of `only` for which the output has no test, although no name of `skipped` narrows them."""
        # The output of a test's child process can break the line after the name, so TEST_LINE is too strict.
        tests = re.findall(r"test (\S+)(?: - should panic)? \.\.\. ", output)
        return [name for name in self.only if not any(name in test for test in [*tests, *self.skipped])]


class Outcome(Enum):
    PASSED = "ok"
    FAILED = "FAILED"
    TIMED_OUT = "TIMED OUT"
    # A job that it comes after has not passed.
    NOT_RUN = "NOT RUN"


@dataclass(frozen=True)
class Result:
    job: Job
    outcome: Outcome
    # Since the start of the run.
    ended_s: float
    wall_s: float = 0.0
    # Without processes that were still running when the job ended.
    processor_s: float = 0.0
    output: str = ""
    # If the job's files were kept.
    folder: Path | None = None

    @property
    def has_passed(self) -> bool:
        return self.outcome is Outcome.PASSED

    def test_times(self) -> list[tuple[float, str]]:
        return [(float(seconds), name) for name, _, seconds in TEST_LINE.findall(self.output)]

    def counts(self) -> tuple[int, int, int]:
        """The tests that passed, failed and were skipped. A job that reports no tests is one itself."""
        rows = [[int(count) for count in row] for row in RESULT_LINE.findall(self.output)]
        passed, failed, skipped = (sum(column) for column in zip(*rows or [[int(self.has_passed), 0, 0]], strict=True))
        return passed, max(failed, int(not self.has_passed)), skipped
