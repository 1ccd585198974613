"""Runs the jobs of one subject, or a set of jobs, and first installs what they need. Needs root on Debian.

  tests/run trunk               all jobs of this subject
  tests/run systems cisco kill  one of them, with the name of a case as its argument
  tests/run sample              the set that each change must pass; the other sets are `rest` and `all`
  tests/run rest pair calls     only these subjects of a set

A subject runs without the job `build`. LYNCPIN names the program for the Python suites, or LYNCPIN_PROFILE its folder in
`target`. LYNCPIN_LONG=1 adds the slow variants. The first lines of a suite's run.py name its further variables.
"""

import argparse
import os
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import report
import sample
import schedule
from job import Job
from jobs import table

# Ends a job that hangs. A job that gets only idle time can last almost as long as the whole run.
JOB_TIMEOUT_S = 70 * 60
SETS = ("sample", "rest", "all")


def select(jobs: list[Job], subject: str, words: list[str]) -> list[Job]:
    """A word names a part of the subject, or else it is an argument of each chosen job."""
    of_subject = [job for job in jobs if job.subject == subject]
    named = [job for job in of_subject if job.part in words]
    arguments = [word for word in words if all(job.part != word for job in named)]
    return [replace(job, command=[*job.command, *arguments]) for job in named or of_subject if named or job.is_usual]


def select_set(jobs: list[Job], name: str, subjects: list[str]) -> list[Job]:
    """Without `subjects`, it returns the whole set."""
    if faults := list(sample.faults(jobs, sample.SAMPLE)):
        sys.exit(f"tests/runner/sample.py: {'; '.join(faults)}")
    usual = [job for job in jobs if job.is_usual]
    sampled, rest = sample.divide(usual, sample.SAMPLE)
    of_set = {"sample": sampled, "rest": rest, "all": usual}[name]
    if unknown := set(subjects) - {job.subject for job in of_set}:
        sys.exit(f"the set has no subject {', '.join(sorted(unknown))}: see `tests/run --list {name}`")
    return [job for job in of_set if not subjects or job.subject in [*subjects, *sample.PREPARATIONS]]


def main() -> None:
    parser = argparse.ArgumentParser(
        "tests/run", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--list", action="store_true", help="only print the names of the jobs")
    parser.add_argument("--keep", action="store_true", help="keep each job's files, as a failure does")
    parser.add_argument("subject", help="the first word of a job's name, or `sample`, `rest` or `all`")
    parser.add_argument("words", nargs="*", metavar="part or case")
    options = parser.parse_args()

    is_set = options.subject in SETS
    if is_set:
        jobs = select_set(table(), options.subject, options.words)
    else:
        jobs = select(table(), options.subject, options.words)
    if not jobs:
        parser.error(f"no job is named {options.subject}: see `tests/run --list all`")
    if options.list:
        print(*(job.name for job in jobs), sep="\n")
        return
    if is_set:
        os.environ["LYNCPIN_PROFILE"] = "ci"
    elif needs := sorted({job.needs for job in jobs if job.needs}):
        subprocess.run([".ci/install", *needs], check=True)

    # An exit ends the jobs, which have process groups of their own.
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    is_single = len(jobs) == 1
    settings = schedule.Settings(len(os.sched_getaffinity(0)) + 1, JOB_TIMEOUT_S, is_single, options.keep)
    if not is_single:
        report.print_heading()
    results = []
    busy_before_s = report.busy_s()
    for result in schedule.run(jobs, settings):
        report.print_ended(result)
        results.append(result)
    if not is_single:
        report.print_summary(results, report.busy_s() - busy_before_s)
    if is_set:
        report.write_times(results, Path(f"target/times-{options.subject}.txt"))
    sys.exit(not all(result.has_passed for result in results))


if __name__ == "__main__":
    main()
