#!/usr/bin/env python3
"""Times every feature through each interface, at a small and at a large site. LYNCPIN names another program than the release build.

It fails if the program has a route without a row. A figure that misses its goal is no failure.
"""

import argparse
import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing
from pathlib import Path

ROOT = Path(__file__).parents[2]
sys.path += [str(ROOT / folder) for folder in ("benches", "tests/support", "tests/asterisk")]
from company import Company
from meter import Cost, Meter
from rig import PROGRAM, VOTERS
from rows import NOT_TIMED, ROWS, Row

WAIT_MAX_S = 0.1
SAME_JOB_MAX, SHARE_OF_GROWTH_MAX = 2.0, 1.2
# The idle site's own work varies by this much.
RESOLUTION_S = 0.01


def routes_without_row() -> Iterator[str]:
    names = [row.name for row in ROWS] + [name for text in NOT_TIMED.values() for name in text.split(",")]
    requests = {" ".join(name.split()[:2]).partition("?")[0] for name in names}
    for path, methods in json.loads(subprocess.check_output([PROGRAM, "openapi"]))["paths"].items():
        pattern = re.sub(r"\{\w+\}", "[^/]+", path.removeprefix("/api/v1/"))
        for method in map(str.upper, methods):
            if not any(re.fullmatch(f"{method} {pattern}", request) for request in requests):
                yield f"{method} {path}"


def measure(people: int, only: str, rounds: int, seed: int) -> dict[str, Cost]:
    with tempfile.TemporaryDirectory() as folder, closing(Company(Path(folder), people, seed)) as site:
        site.open()
        meter = Meter([site.running[f"voter{voter}"].pid for voter in VOTERS])
        print(f"{people} people: idle, the three machines use {meter.idle_share:.0%} of a core", flush=True)
        costs = {}
        for row in ROWS:
            if re.search(only, row.name):
                times = rounds if row.is_repeatable else 1
                each = [meter.measure(row.prepare(site), not row.is_repeatable) for _ in range(times)]
                costs[row.name] = Cost.median(each)
        site.expect_running()
        return costs


def excess(row: Row, small: Cost, large: Cost, growth: float) -> float:
    """Above 1, the row misses a goal."""
    ratio = large.processor_s / max(small.processor_s, RESOLUTION_S)
    ratio_max = SHARE_OF_GROWTH_MAX * growth if row.is_bulk or row.is_search else SAME_JOB_MAX
    return max(ratio / ratio_max, 0 if row.is_bulk else large.wait_s / WAIT_MAX_S)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--people", type=int, nargs=2, default=[2_000, 20_000])
    parser.add_argument("--only", default="", help="a regular expression for the names of the rows")
    parser.add_argument("--rounds", type=int, default=5, help="a row shows their median")
    parser.add_argument("--seed", type=int, default=1, help="of the generated names")
    parser.add_argument("--check", action="store_true", help="only check that each route has a row")
    options = parser.parse_args()
    if missing := list(routes_without_row()):
        raise SystemExit("benches/growth/rows.py has no row for " + ", ".join(missing))
    if options.check:
        return

    sites = []
    for people in options.people:
        # Its servers keep their ports until the process ends.
        with ProcessPoolExecutor(1) as process:
            sites.append(process.submit(measure, people, options.only, options.rounds, options.seed).result())
    small, large = sites
    growth = options.people[1] / options.people[0]
    excesses = {row.name: excess(row, small[row.name], large[row.name], growth) for row in ROWS if row.name in small}
    print(f"{'worst first, in ms':52}{'wait':>16}{'processor':>16}")
    for name in sorted(excesses, key=lambda name: -excesses[name]):
        figures = small[name].wait_s, large[name].wait_s, small[name].processor_s, large[name].processor_s
        print(f"{name[:52]:52}", *(f"{1000 * seconds:7.0f}" for seconds in figures), "MISSED" * (excesses[name] > 1))
    print(f"{sum(excess > 1 for excess in excesses.values())} of {len(excesses)} rows miss a goal")


if __name__ == "__main__":
    main()
