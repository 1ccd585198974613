"""Runs jobs side by side, as far as their loads fit the machine. A failure stops only the jobs that come after it."""

import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from job import IDLE, RESULT_LINE, Job, Outcome, Result

POLL_S = 0.1
NAMESPACES = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
# The shell stays as process 1, which collects the orphans.
FIRST_PROCESS = ["sh", "-c", 'ip link set lo up && "$@"; exit', "-"]


@dataclass(frozen=True)
class Settings:
    capacity: float
    timeout_s: float
    # The output goes to the terminal as it appears, instead of into the result.
    is_output_live: bool = False
    # Also the folder of a job that has passed is kept.
    keeps_folders: bool = False


class Running:
    """A job's process, which leads a process group."""

    def __init__(self, job: Job, settings: Settings) -> None:
        self.job, self.settings, self.began = job, settings, time.monotonic()
        # The name is short, because the path of a Unix socket has at most 107 bytes.
        self.folder = Path(tempfile.mkdtemp(prefix="job-"))
        # Some programs of the tests change to a user of their own.
        self.folder.chmod(0o755)
        self.log = self.folder / "job.log"
        priority = ["chrt", "--idle", "0"] if job.load == IDLE else ["env"]
        isolation = [*NAMESPACES, *FIRST_PROCESS] if job.is_isolated else []
        environment = {**os.environ, **job.environment, "TMPDIR": str(self.folder)}
        with self.log.open("w") as log:
            output = None if settings.is_output_live else log
            self.process = subprocess.Popen(
                [*priority, *isolation, *job.command_line()],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env=environment,
                process_group=0,
            )

    def load(self) -> float:
        if self.job.prepared_load is not None and (self.folder / "prepared").exists():
            return self.job.prepared_load
        return self.job.load

    def kill(self) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)

    def filter_faults(self, output: str) -> list[str]:
        """A misspelt or outdated filter selects no test, which a test program takes for a success."""
        if self.settings.is_output_live or self.job.resume:
            return []
        faults = [
            f"No test matches `{name}`: correct it in tests/runner." for name in self.job.unmatched_filters(output)
        ]
        if {passed for passed, *_ in RESULT_LINE.findall(output)} == {"0"}:
            faults.append("The job has run no test.")
        return faults

    def result(self, run_began: float) -> Result | None:
        """Returns `None` while the job runs."""
        now = time.monotonic()
        is_late = now - self.began > self.settings.timeout_s
        if is_late:
            self.kill()
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if pid == 0:
            return None
        self.process.returncode = os.waitstatus_to_exitcode(status)
        self.kill()
        output = self.log.read_text(errors="replace")
        faults = self.filter_faults(output) if status == 0 else []
        output += "".join(f"{fault}\n" for fault in faults)
        outcome = Outcome.PASSED if status == 0 and not faults else Outcome.TIMED_OUT if is_late else Outcome.FAILED
        is_kept = status != 0 or self.settings.keeps_folders
        if not is_kept:
            shutil.rmtree(self.folder, ignore_errors=True)
        processor_s = usage.ru_utime + usage.ru_stime
        return Result(
            self.job, outcome, now - run_began, now - self.began, processor_s, output, self.folder if is_kept else None
        )


def next_to_start(waiting: Sequence[Job], running: Sequence[Running], capacity: float) -> Job | None:
    """The first job that is ready, if it fits. No later job overtakes it, or one that needs the whole machine would come last."""
    unfinished = {job.subject for job in [*waiting, *(one.job for one in running)]}
    ready = next((job for job in waiting if unfinished.isdisjoint(job.after)), None)
    load = sum(one.load() for one in running)
    return ready if ready is not None and (load == 0 or load + ready.load <= capacity) else None


def continuation(failed: Result) -> Job | None:
    """The job for the cases after a failed one, if the suite asks for it. New namespaces give them a clean site."""
    if failed.folder is None or not (failed.folder / "resume").exists():
        return None
    return replace(failed.job, resume=(failed.folder / "resume").read_text())


def run(jobs: Sequence[Job], settings: Settings) -> Iterator[Result]:
    """Yields each job's result when the job has ended. A job's process group ends with it, and in namespaces every process."""
    began, waiting = time.monotonic(), list(jobs)
    running: list[Running] = []
    failed_subjects: set[str] = set()
    try:
        while waiting or running:
            results = [result for one in running if (result := one.result(began))]
            hopeless = [job for job in waiting if not failed_subjects.isdisjoint(job.after)]
            results += [Result(job, Outcome.NOT_RUN, time.monotonic() - began) for job in hopeless]
            for result in results:
                running = [one for one in running if one.job is not result.job]
                waiting = [job for job in waiting if job is not result.job]
                if not result.has_passed:
                    failed_subjects.add(result.job.subject)
                    if later_cases := continuation(result):
                        waiting.insert(0, later_cases)
                yield result
            if results:
                continue
            if job := next_to_start(waiting, running, settings.capacity):
                waiting.remove(job)
                running.append(Running(job, settings))
            else:
                time.sleep(POLL_S)
    finally:
        for one in running:
            one.kill()
