#!/usr/bin/env python3
"""Restarts a pair with a full store under the memory limits of docs/install/sizing.md, and prints the peaks. Run it as root.

All phones are watched, the past calls fill their budget, and each log is about to be cut. The witness has also missed a
cut, so it receives a snapshot while it still holds its own records and log. Then calls arrive, and a node is killed.
The gateway and chaos must be built already; LYNCPIN and LYNCPIN_CHAOS name other programs than the release build.
"""

import argparse
import json
import os
import random
import re
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).parents[1] / "tests/support"))
from gateway import page_token
from rig import NODES, PROGRAM, VOTERS, WITNESS, accepted, control, until
from simulated_site import (
    FIRST,
    HOST,
    NO_SESSIONS,
    PAGE,
    PBX_CONTROL,
    WATCHED,
    Pair,
    calls,
)

CHAOS = os.environ.get("LYNCPIN_CHAOS") or PROGRAM.with_name("chaos")
GUIDE = Path(__file__).parents[1] / "docs/install/sizing.md"
MIB = 1024 * 1024
PATIENCE_S = 900
# The stored form of past calls, which never changes: see src/node/calls.
JOURNAL, EARLIER_CALLS = "\x01" + chr(80), "\x01" + chr(95)
DICTIONARY = '"line":"tel:+","is_outgoing":false,"number":"tel:+","started_ms":1'
RECENT_MAX = 50
# The store counts this for each record, and the budget does not.
RECORD_OVERHEAD_BYTES = 64
PHONES_AT_ONCE = 20
EMPTY_COMMIT = {"create": {"count": 0, "dictionary": ""}}


def guide(phones: int) -> list[int]:
    """The bytes of a node, of the witness and of the past calls, from the guide's row for this many users."""
    for row in GUIDE.read_text().splitlines():
        if row.startswith(f"| {phones:,} |"):
            return [
                int(number) * (MIB if unit == "M" else 1024 * MIB)
                for number, unit in re.findall(r"(\d+) ([MG])iB", row)
            ]
    raise SystemExit(f"{GUIDE} has no row for {phones:,} users")


def log_bytes_max(records_bytes: int) -> int:
    """The rule of cluster/src/node/housekeeping.rs."""
    return max(6 * MIB, min(records_bytes, 24 * MIB), records_bytes // 4)


def phone_hash(phone: int) -> str:
    """FNV-1a, as in `Appearance::phone_hash`."""
    value = 0xCBF29CE484222325
    for byte in f"\n{phone}".encode():
        value = (value ^ byte) * 0x100000001B3 % 2**64
    return f"{value:016x}"


def past_calls(phone: int, count: int) -> Iterator[str]:
    """The records of a phone with this many calls in the last days, as lines for `chaos part-fill`."""
    users = f'"users":["sip:user{phone}@contoso.com"]'
    people = f'"people":[{{"first_address":"user{phone}@contoso.com","generation":0}}]'
    at_ms = int(time.time() * 1000) - 6 * 86_400_000
    entries = []
    for _ in range(count):
        at_ms += random.getrandbits(19)
        entries.append(
            f'{{"id":"{at_ms:011x}{random.getrandbits(64):016x}",{users},{people},"line":"tel:+1425555{phone};ext={phone}",'
            f'"is_outgoing":false,"number":"tel:+1206{random.getrandbits(23):07}","has_origin":true,"name":"","started_ms":{at_ms},'
            f'"answered_ms":{at_ms + random.getrandbits(13)},"ended_ms":{at_ms + 9000 + random.getrandbits(17)},"has_failed":false,'
            f'"pbx_id":"{random.getrandbits(24)}"}}'
        )
    name, archived = phone_hash(phone), 0
    while count - archived > RECENT_MAX:
        earlier = entries[archived : archived + RECENT_MAX + 1]
        archived += len(earlier)
        yield f'site/calls/earlier/{name}/{at_ms + archived:015}-{archived} {EARLIER_CALLS}{{"calls":[{",".join(earlier)}]}}'
    recent = ",".join(entries[-RECENT_MAX:])
    yield f'site/calls/phones/{name} {JOURNAL}{{"recent":[{recent}],{users},"ended":{count},"archived":{archived},"open":[]}}'


def fill(pair: Pair, wanted_bytes: int) -> int:
    """Fills the stores of the stopped pair. Returns the number of past calls."""
    command = [CHAOS, "part-fill", pair.folder, *pair.addresses.values()]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as filler:

        def ask(request: object, *lines: str) -> int:
            assert filler.stdout
            print(json.dumps(request), *lines, sep="\n", file=filler.stdin, flush=True)
            return int(filler.stdout.readline())

        records_bytes = other_bytes = ask(EMPTY_COMMIT)
        total, bytes_per_call = 0, 100.0
        for done in range(0, pair.phones, PHONES_AT_ONCE):
            count = round((wanted_bytes + other_bytes - records_bytes) / (pair.phones - done) / bytes_per_call)
            lines = [line for phone in range(done, done + PHONES_AT_ONCE) for line in past_calls(FIRST + phone, count)]
            records_bytes = ask({"create": {"count": len(lines), "dictionary": DICTIONARY}}, *lines)
            other_bytes += RECORD_OVERHEAD_BYTES * len(lines)
            total += count * PHONES_AT_ONCE
            bytes_per_call = (records_bytes - other_bytes) / total
        full_log = {"fill_log": {"bytes": log_bytes_max(records_bytes) - MIB // 4, "at_once": 256}}
        ask(EMPTY_COMMIT)
        ask(full_log)
        ask("stop_witness")
        ask(EMPTY_COMMIT)
        ask(EMPTY_COMMIT)
        ask(full_log)
    report("all records / the log, MiB", f"{records_bytes // MIB} / {log_bytes_max(records_bytes) // MIB}")
    return total


def limited(stack: ExitStack, voter: int, limit_bytes: int) -> list[str]:
    """The words before a command that run it in a memory cgroup of its own, without swap."""
    own = re.search(r":memory:(.*)", Path("/proc/self/cgroup").read_text())
    if not own:
        return ["systemd-run", "--scope", "--quiet", "-p", f"MemoryMax={limit_bytes}", "-p", "MemorySwapMax=0"]
    group = Path(f"/sys/fs/cgroup/memory{own[1]}/full-store-{os.getpid()}-{voter}")
    group.mkdir()
    stack.callback(group.rmdir)
    (group / "memory.limit_in_bytes").write_text(str(limit_bytes))
    (group / "memory.swappiness").write_text("0")
    return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(group / "cgroup.procs")]


def follow_peak(process: subprocess.Popen[bytes], peaks: dict[int, int], voter: int) -> None:
    """Notes the highest `RssAnon` in MiB, until the process exits."""
    try:
        while found := re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text()):
            peaks[voter] = max(peaks.get(voter, 0), int(found[1]) // 1024)
            time.sleep(0.05)
    except OSError:
        return


def admin(pair: Pair, voter: int, path: str = "node") -> Any:
    pair.expect_running()
    return pair.admin("GET", path, node=voter)


def await_service(pair: Pair, node: int, watches: int, spare_failures: int) -> None:
    def is_served() -> bool:
        has_caught_up = admin(pair, node)["voter"] and admin(pair, node, "cluster")["spare_failures"] == spare_failures
        return bool(has_caught_up and control(PBX_CONTROL, "stats")["monitors"] >= watches)

    until("all voters have caught up, and all phones are monitored", is_served, PATIENCE_S, every_s=1)


def listed_calls() -> int:
    """The length of the first phone's list on the phone page."""
    page = f"http://{HOST}:{PAGE + 1}"
    return len(accepted("GET", f"{page}/api/v1/phone/recent", token=page_token(page, "alice")))


def report(name: str, value: object) -> None:
    print(f"| {name} | {value} |", flush=True)


def measure(stack: ExitStack, phones: int, per_cent: int, kind: str) -> None:
    watches = phones if kind == WATCHED else 0
    node_bytes, witness_bytes, budget_bytes = guide(phones)
    limits = {voter: limited(stack, voter, witness_bytes if voter == WITNESS else node_bytes) for voter in VOTERS}
    pair = Pair(stack, phones, kind, cluster='pace = "wan"')
    for voter in VOTERS:
        pair.stop(voter)
    report("past calls for each phone", fill(pair, budget_bytes * per_cent // 100) // phones)

    peaks: dict[int, int] = {}
    pair.launchers = limits
    for voter in VOTERS:
        process = pair.start(voter, "--until-input-ends")
        threading.Thread(target=follow_peak, args=(process, peaks, voter), daemon=True).start()
    await_service(pair, 1, watches, spare_failures=1)
    report("peaks of the restart: node / node / witness, MiB", " / ".join(str(peaks[voter]) for voter in VOTERS))
    until("the phone page lists the past calls", listed_calls)
    listed = listed_calls()
    with calls(phones, 10):
        time.sleep(10)
    if per_cent > 100:
        until("the list is shortened", lambda: listed_calls() < listed, PATIENCE_S, every_s=10)
        report("calls of one phone before / after the budget", f"{listed} / {listed_calls()}")
        report("status", "{headline}. {says}".format(**admin(pair, 1, "health")))
    report("the log after some calls, MiB", admin(pair, 1)["voter"]["log_bytes"] // MIB)

    spare, working = sorted(NODES, key=lambda node: admin(pair, node)["service"]["sessions"])
    pair.stop(working)
    until(
        "the other node has all sessions",
        lambda: admin(pair, spare)["service"]["sessions"] >= watches,
        PATIENCE_S,
        every_s=1,
    )
    await_service(pair, spare, watches, spare_failures=0)
    report("peak of a node / its limit, MiB", f"{max(peaks[node] for node in NODES)} / {node_bytes // MIB}")
    report("peak of the witness / its limit, MiB", f"{peaks[WITNESS]} / {witness_bytes // MIB}")
    report("the witness's store on disk, MiB", admin(pair, WITNESS)["voter"]["disk_bytes"] // MIB)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("phones", type=int, help="a number of users in the guide's table")
    parser.add_argument(
        "--per-cent", type=int, default=100, help="of the budget; with more, as after an upgrade, the lists must shrink"
    )
    parser.add_argument("--unwatched", action="store_true", help="measure the store alone, without sessions")
    wanted = parser.parse_args()
    random.seed(1)
    print(f"| phones | {wanted.phones:,} |\n|---|---|")
    with ExitStack() as stack:
        measure(stack, wanted.phones, wanted.per_cent, NO_SESSIONS if wanted.unwatched else WATCHED)


if __name__ == "__main__":
    main()
