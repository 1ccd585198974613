"""The table of jobs, in the order in which they start. sample.py chooses those that each change must pass.

A job with real timers leaves a part of the machine idle. Work without timers starts before it, at idle priority, and uses that part.
"""

import json
import os
import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from job import ALONE, IDLE, Job

BUILT = ("build",)
READY = ("build", "install")
# Cargo locks its folder while it compiles, so `cargo test` would only wait for that job.
CARGO_READY = (*READY, "build_units")
IS_LONG = bool(os.environ.get("LYNCPIN_LONG"))
# The longest first.
SYSTEMS = ["csta", "cisco", "asterisk", "genesys", "avaya"]
# Each of these jobs has one site, whereas a job of Rust tests has two.
SYSTEM_LOAD = 0.65
GROWTH = [sys.executable, "-B", "benches/growth/run.py"]
SUITE_PATH = {"PYTHONPATH": "tests/support:tests/asterisk"}

# One profile and one set of features serve all jobs, because each other choice would compile the large crates again.
CARGO_OPTIONS = ["--all-features", "--profile", "ci", "--locked"]
BUILD = [".ci/build", "cargo", "test", "--no-run", "--workspace", *CARGO_OPTIONS]
CARGO_ENVIRONMENT = {"RUSTC_WORKSPACE_WRAPPER": str(Path(".ci/rustc").resolve()), "CARGO_TERM_COLOR": "never"}
# Without this variable, the slowest unit tests try only a sample of their inputs.
TEST_ENVIRONMENT = CARGO_ENVIRONMENT | {"LYNCPIN_FULL": "1"}
# The ignored tests are those that need the installed programs. Only the test programs may use unstable options.
TEST_OPTIONS = ["--config", "target.'cfg(all())'.runner = ['env', 'RUSTC_BOOTSTRAP=1']", "--no-fail-fast"]
HARNESS_OPTIONS = ["--include-ignored", "-Zunstable-options", "--report-time", "--test-threads", "2"]
# These modules of the two large test programs are jobs of their own, the longest first.
MODULES = {
    "node": ["asterisk", "active_directory", "people", "bad_input"],
    "pair": ["takeover", "admin", "health", "setup"],
}
# The parts of these programs that run beside no other job, with their filters.
PARTS_ALONE = {
    "pair": {
        # The tests with `Load::Alone`, which fail in any other job.
        "whole_machine": [
            "switchover::a_node_that_is_stopped_waits",
            "switchover::a_question_that_is_open",
            "up::a_contact_centre",
            "up::a_drill",
        ],
        # These pairs have the default pace, whose lease is 300 ms.
        "layouts": ["layouts::"],
    }
}
# These programs use no real clock, so they can fill the time in which the cases of the trunk wait.
PROGRAMS_WITHOUT_TIMERS = ["protocol", "simulation"]
# The usual load saturates a program that is not optimised, so its rate would measure the machine. This one is lighter and longer.
LIVE_CHAOS = {"CHAOS_SCENARIOS": "kill power-all", "CHAOS_EASE": "4", "CHAOS_CALM_S": "20"}


def readme_test_command() -> list[str]:
    """The command stands only in the README, so that the two cannot differ."""
    return next(line for line in Path("README.md").read_text().splitlines() if line.startswith("cargo test ")).split()


def rust_tests(subject: str, targets: Sequence[str], part: str = "", load: float = 1) -> Job:
    command = [*readme_test_command(), *CARGO_OPTIONS, *TEST_OPTIONS, *targets, "--", *HARNESS_OPTIONS]
    environment = TEST_ENVIRONMENT if load == ALONE else TEST_ENVIRONMENT | {"LYNCPIN_SHARES_MACHINE": "1"}
    return Job(subject, command, part, CARGO_READY, needs="rust", load=load, is_isolated=True, environment=environment)


def module_tests(program: str) -> Iterator[Job]:
    """A filter matches anywhere in a name. Each job skips the earlier filters, so every test runs exactly once."""
    alone = PARTS_ALONE.get(program, {})
    parts = alone | {module: [f"{module}::"] for module in MODULES[program]}
    parts["others"] = []
    skipped: list[str] = []
    for part, filters in parts.items():
        job = rust_tests(program, ["--test", program], part, ALONE if part in alone else 1)
        yield replace(job, only=filters, skipped=skipped)
        skipped = [*skipped, *filters]


def small_test_programs() -> Iterator[Job]:
    """Cargo lists the test programs, so that a new one cannot be forgotten."""
    workspace = json.loads(subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version", "1"]))
    for package in workspace["packages"]:
        for target in package["targets"]:
            if target["kind"] == ["test"] and target["name"] not in MODULES:
                load = IDLE if target["name"] in PROGRAMS_WITHOUT_TIMERS else 1
                job = rust_tests(target["name"], ["--test", target["name"]], load=load)
                if job.subject == "protocol":
                    # The README's command tries only a sample of the inputs.
                    job = replace(job, environment={**job.environment, "LYNCPIN_LONG": "1"})
                yield job
    if any(target["doctest"] for package in workspace["packages"] for target in package["targets"]):
        yield rust_tests("examples", ["--doc"])


def suite(subject: str, part: str = "", script: str = "run.py", is_usual: bool = True) -> Job:
    command = [sys.executable, "-B", f"tests/{subject}/{script}"]
    environment = SUITE_PATH | {"ROUND": part or "all"}
    return Job(
        subject, command, part, READY, needs=subject, is_isolated=True, is_usual=is_usual, environment=environment
    )


def phone_page() -> list[Job]:
    if os.environ.get("LYNCPIN_FIREFOX"):
        return [suite("phone_page", "firefox", "steps.py")]
    # Some steps change the browser permanently, so each width of a full run has its own.
    whole = [suite("phone_page", width, "steps.py", is_usual=IS_LONG) for width in ["desk", "phone"]]
    return [
        *whole,
        suite("phone_page", "", "steps.py", is_usual=not IS_LONG),
        suite("phone_page", "failover", "failover.py"),
        suite("phone_page", "upgrade", "upgrade.py", is_usual=False),
    ]


def trunk() -> Iterator[Job]:
    """A site needs the processor mostly while it starts. It then waits for the timers of SIP."""
    script = [sys.executable, "-B", "tests/trunk/run.py"]
    for line in subprocess.check_output([*script, "--list"], env=os.environ | SUITE_PATH, text=True).splitlines():
        case, kind = line.split()
        is_usual = IS_LONG or kind == "usual"
        yield Job(
            "trunk",
            [*script, case],
            case,
            READY,
            "trunk",
            prepared_load=0.25,
            is_isolated=True,
            is_usual=is_usual,
            environment=SUITE_PATH,
        )


def systems() -> list[Job]:
    jobs = [suite("systems", system) for system in SYSTEMS]
    jobs += [
        suite("systems", name, f"{name}.py") for name in ["countries", "dialling", "origins", "spare", "one_asterisk"]
    ]
    jobs.append(suite("systems", "spare_calls", "spare_calls.py"))
    jobs.append(suite("systems", "spare_settings", "spare_settings.py"))
    jobs.append(suite("systems", "spare_desk", "spare_desk.py"))
    jobs.append(suite("systems", "spare_restart", "spare_restart.py"))
    # `chaos goals asterisk` runs this measurement.
    jobs.append(suite("systems", "spare_goal", "spare_goal.py", is_usual=False))
    return [replace(job, load=SYSTEM_LOAD) for job in jobs]


def table() -> list[Job]:
    pair = list(module_tests("pair"))
    return [
        # These report within the first minutes.
        Job("tidy", ["cargo", "test", "--package", "lyncpin-tidy", "--locked", "--target-dir", "target/tidy"]),
        Job("format", ["cargo", "fmt", "--all", "--check"]),
        Job("lint", [".ci/lint.sh"]),
        # With the test programs, Cargo builds `lyncpin` and `chaos`.
        Job("build", [*BUILD, "--test=*"], environment=CARGO_ENVIRONMENT),
        Job("dependencies", [".ci/deny.sh"]),
        Job("runner", [sys.executable, "-B", "tests/runner/test_runner.py"], after=["install"]),
        Job("install", [".ci/install", "all"]),
        Job("cisco", ["tests/cisco/run.sh"], after=["install"], needs="systems", is_isolated=True),
        # A run with too few operations proves nothing.
        Job("chaos", [".ci/chaos", "live"], "live", READY, load=ALONE, environment=LIVE_CHAOS),
        Job("types", [".ci/types.sh"], after=BUILT, load=IDLE),
        Job("growth", [*GROWTH, "--check"], "routes", BUILT, load=IDLE),
        Job("growth", [*GROWTH, "--people", "20", "40", "--rounds", "1"], "rows", READY, is_isolated=True),
        Job("openapi", [".ci/openapi.sh"], after=BUILT, load=IDLE),
        Job(
            "chaos", ["target/ci/chaos", "sim", "--seeds", "24", "--no-corpus", "--twice", "2"], "sim", BUILT, load=IDLE
        ),
        # These end before Cargo compiles again.
        *(replace(job, after=READY) for job in pair if job.load == ALONE),
        # The benches are compiled to be linted.
        Job(
            "build_units",
            [*BUILD, "--lib", "--bins", "--bench=*"],
            after=READY,
            load=IDLE,
            environment=CARGO_ENVIRONMENT,
        ),
        Job("sipp", ["tests/sipp/run.sh", "100", "3", "3"], after=READY, needs="sipp", load=ALONE, is_isolated=True),
        # The build above has planted bugs, OpenSSL and the simulator's runtime. A user's own build has none of these.
        Job(
            "shipped",
            [".ci/build", "cargo", "check", "--no-default-features", "--locked"],
            after=CARGO_READY,
            load=IDLE,
        ),
        # The calls of a day are shorter than the delays of a saturated node.
        *(replace(suite("systems", system, "day.py"), subject="day", load=ALONE) for system in SYSTEMS),
        replace(suite("systems", "spare", "spare_day.py"), subject="day", load=ALONE),
        Job("old_tls", ["tests/setup/old_tls.py", "target/ci/lyncpin"], after=READY, needs="rust", is_isolated=True),
        suite("people"),
        suite("admin_page", "views"),
        # This part mostly waits for the timers of failovers and new settings.
        replace(suite("admin_page", "changes"), load=0.5),
        replace(suite("admin_page", "conflicts"), load=0.5),
        suite("admin_page", "guide", "guide.py"),
        *phone_page(),
        suite("calls"),
        *(job for job in pair if job.load != ALONE),
        rust_tests("unit", ["--lib", "--bins", "--exclude", "lyncpin-tidy"]),
        *module_tests("node"),
        # At idle priority, Cargo holds its lock for long. So no other Cargo starts after those jobs.
        *sorted(small_test_programs(), key=lambda job: job.load == IDLE),
        *trunk(),
        *systems(),
    ]
