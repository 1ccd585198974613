#!/usr/bin/env python3
"""Times the table of outside calls at a pair whose histories are full. LYNCPIN names another program than the release build.

The files have the calls of 30 days, or as many days as fit into the history's default size. The second node lacks one hour of each day.
"""

import argparse
import json
import signal
import statistics
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from random import Random

from simulated_site import FIRST, NO_SESSIONS, Pair

HOUR_MS, DAY_MS = 3_600_000, 86_400_000
DAYS_MAX, BYTES_MAX, FILE_BYTES_MAX = 30, 250 * 2**20, 8 * 2**20
# For each person and day.
CALLS, OUTSIDE_SHARE = 10, 0.5
PEOPLE_FOR_EACH_GROUP = 50
ROUNDS = 5


def lines_of_call(random: Random, people: int, at_ms: int) -> Iterator[object]:
    """The entry of the call's user, and the row of `src/node/history/customers.rs`."""
    phone = FIRST + random.randrange(people)
    yield {
        "at_ms": at_ms,
        "kind": "call",
        "user": f"sip:user{phone}@contoso.com",
        "user_name": f"Person {phone}",
        "began_ms": at_ms,
        "device": str(phone),
        "number": "+xxxxxxxxx02",
        "says": "was called, talked for 45 s",
        "reason": "answered",
        "id": random.randbytes(8).hex(),
    }
    if random.random() < OUTSIDE_SHARE:
        fact = {random.choice(["answered"] * 4 + ["lost"]): random.randrange(60)}
        group = random.choice(["", str(600 + random.randrange(people // PEOPLE_FOR_EACH_GROUP + 1))])
        yield [at_ms, random.getrandbits(64), fact, group]


def write_history(folder: Path, people: int, now_ms: int, lacks_an_hour: bool) -> None:
    """Backwards in time, so that the newest calls are kept."""
    random, total = Random(people), 0
    lines: list[str] = []
    size = 0
    for at_ms in range(now_ms, now_ms - DAYS_MAX * DAY_MS, -DAY_MS // (people * CALLS)):
        text = "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines_of_call(random, people, at_ms))
        if not (lacks_an_hour and at_ms % DAY_MS < HOUR_MS):
            lines.append(text)
        size += len(text)
        if size >= min(FILE_BYTES_MAX, people * CALLS * len(text)):
            (folder / f"{at_ms:013}.jsonl").write_text("".join(reversed(lines)))
            total, size, lines = total + size, 0, []
            if total + FILE_BYTES_MAX > BYTES_MAX:
                break


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("people", type=int)
    people = parser.parse_args().people
    with ExitStack() as stack:
        pair, now_ms = Pair(stack, people, NO_SESSIONS), int(time.time() * 1000)
        for node in pair.nodes:
            pair.stop(node, signal.SIGTERM)
            folder = pair.folder / f"data{node}/history"
            for file in folder.glob("*.jsonl"):
                file.unlink()
            write_history(folder, people, now_ms, lacks_an_hour=node == 2)
            pair.start(node, "--until-input-ends")
            pair.until_ready()
        for query in ("span=day", "span=week", "since_ms=0"):
            for node in pair.nodes:
                times = []
                for _ in range(ROUNDS):
                    began = time.perf_counter()
                    table = pair.admin("GET", f"history/customers?{query}", node=node)
                    times.append(time.perf_counter() - began)
                calls = sum(group["calls"] for group in table["groups"])
                print(f"{query} at node {node}: {calls} calls in {statistics.median(times):.3f} s", *table["gaps"][-1:])


if __name__ == "__main__":
    main()
