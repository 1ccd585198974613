"""What the runner prints: each job when it ends, and all of them at the end."""

import os
from collections.abc import Sequence
from pathlib import Path

from job import TEST_LINE, Result

SLOWEST_MAX = 20
OUTPUT_LINES_MAX = 300
NODE_LOG_LINES_MAX = 25
SUMMARY_LINES_MAX = 8
SUMMARY_LINE_CHARS_MAX = 200


def clock(seconds: float) -> str:
    return f"{int(seconds) // 60:2}:{int(seconds) % 60:02}"


def busy_s() -> float:
    """The machine's processor time since it has started. Unlike a job's time, it includes the browsers and nodes that are killed last."""
    user, nice, system, _idle, _iowait, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def row(result: Result) -> str:
    return f"{result.outcome.value:<10}{result.job.name:<34}{clock(result.ended_s):>6}{result.wall_s:8.0f}{result.processor_s:13.0f}"


def failure(result: Result) -> list[str]:
    """The end of the job's output without its passed tests, after the ends of its nodes' logs."""
    lines = []
    for log in sorted(result.folder.glob("voter[12].log")) if result.folder else []:
        lines += [f"--- the end of {log}", *log.read_text(errors="replace").splitlines()[-NODE_LOG_LINES_MAX:]]
    output = [line for line in result.output.splitlines() if not ((test := TEST_LINE.match(line)) and test[2] == "ok")]
    return [*lines, f"--- the output of {result.job.name}", *output[-OUTPUT_LINES_MAX:]] if output else lines


def reasons(result: Result) -> list[str]:
    """The failed tests, or else the job's last lines. A forge may keep only the end of a log."""
    failed = [test for test, outcome, _ in TEST_LINE.findall(result.output) if outcome != "ok"]
    return failed or result.output.splitlines()[-SUMMARY_LINES_MAX:]


def print_heading() -> None:
    print(f"{'result':<10}{'job':<34}{'ended':>6}{'wall s':>8}{'processor s':>13}", flush=True)


def print_ended(result: Result) -> None:
    lines = [row(result)]
    if result.has_passed:
        # A check that cannot reach its source passes, but must not do so silently.
        lines += [line for line in result.output.splitlines() if line.startswith("NOT CHECKED")]
    else:
        lines += failure(result)
    if result.folder:
        lines.append(f"The files of {result.job.name} are in {result.folder}.")
    print(*lines, sep="\n", flush=True)


def write_times(results: Sequence[Result], file: Path) -> None:
    """Each job's row and the seconds of all its tests, from which the sample is chosen."""
    lines = []
    for result in results:
        lines.append(row(result))
        lines += [f"{seconds:16.1f} s  {test}" for seconds, test in sorted(result.test_times(), reverse=True)]
    file.parent.mkdir(exist_ok=True)
    file.write_text("\n".join(lines) + "\n")


def print_summary(results: Sequence[Result], processor_s: float) -> None:
    """The failures come last, where a reader of a long log begins."""
    times = [(seconds, f"{result.job.subject} {test}") for result in results for seconds, test in result.test_times()]
    if times:
        print("\nThe slowest tests:")
    for seconds, test in sorted(times, reverse=True)[:SLOWEST_MAX]:
        print(f"{seconds:6.1f} s  {test}")
    print()
    print_heading()
    for result in sorted(results, key=lambda result: (not result.has_passed, -result.wall_s)):
        print(row(result))
        for reason in [] if result.has_passed else reasons(result):
            print(f"{'':<12}{reason[:SUMMARY_LINE_CHARS_MAX]}")
    wall_s = max(result.ended_s for result in results)
    print(
        f"\nThe run took {clock(wall_s).strip()} minutes, and {clock(processor_s).strip()} of the machine's processor time."
    )
    passed, failed, skipped = (sum(column) for column in zip(*(result.counts() for result in results), strict=True))
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
