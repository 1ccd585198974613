#!/usr/bin/env python3
"""What watched phones cost a pair, and the delay from ringing to the notification in Chromium.

Three pairs run in turn, with the same users and the same calls: one without sessions, one with a Lync client for each phone,
and one that watches all phones. The gateway must be built already; LYNCPIN names another program than the release build.
"""

import argparse
import itertools
import json
import math
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections import deque
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).parents[1] / "tests/support"))
from browser import Browser, ask, start_driver
from rig import (
    PASSWORD,
    PROGRAM,
    VOTERS,
    WITNESS,
    Processes,
    control,
    until,
    voter_tables,
)

# The allocator is set as in the units, also for import_memory.py.
os.environ["MALLOC_ARENA_MAX"] = "2"
FIRST = 100_001
HOST = "127.0.0.1"
# A voter's port is one of these plus its id. Each node has its own link, so the phone system's history names the node.
CLUSTER, ADMIN, SIP, LINK, PAGE = range(28900, 28950, 10)
ADDRESSES = {voter: f"{HOST}:{CLUSTER + voter}" for voter in VOTERS}
PBX_CONTROL, USERS_CONTROL = 28950, 28951
NO_SESSIONS, LYNC, WATCHED = "no sessions", "Lync users", "watched"
SETTLE_S, IDLE_S, CALLS_S = 4, 8, 12
GIVES_UP_AFTER_S = 300

# Notes when the browser has accepted the notification of a ringing call.
STOPWATCH = """
const show = ServiceWorkerRegistration.prototype.showNotification;
ServiceWorkerRegistration.prototype.showNotification = async function (...given) {
  await show.apply(this, given);
  if (given[1].data.call) window.on_shown?.(Date.now());
};
"""


def at_phone(op: str, phone: int, **members: object) -> None:
    reply = control(PBX_CONTROL, op, device=str(phone), **members)
    if not reply["ok"]:
        raise SystemExit(f"{op} at phone {phone}: {reply}")


def ring(phone: int) -> None:
    at_phone("ring", phone, **{"from": "+12065550111"})


def configuration(voter: int, phones: int, kind: str, cluster: str) -> str:
    text = voter_tables(voter, ADDRESSES, cluster=cluster) + f'[admin]\nlisten = ["tcp://{HOST}:{ADMIN + voter}"]\n'
    if voter == WITNESS:
        return text
    return text + (
        f'[sip]\nlisten = ["tcp://{HOST}:{SIP + voter}"]\nsessions_max = {2 * phones}\n[users]\nfile = "users.csv"\n'
        f'[[cti]]\nname = "cm1"\naddress = "csta://{HOST}:{LINK + voter}"\n'
        f'[phone_page]\nlisten = ["tcp://{HOST}:{PAGE + voter}"]\n[calls]\nwatch = {json.dumps(kind == WATCHED)}\nlist = "full"\n'
    )


class Pair(Processes):
    """Two nodes, a witness and a simulated phone system. They end with `stack`."""

    def __init__(self, stack: ExitStack, phones: int, kind: str, cluster: str = "") -> None:
        self.stack, self.phones = stack, phones
        super().__init__(Path(stack.enter_context(tempfile.TemporaryDirectory())))
        stack.callback(self.close)
        rows = (f"sip:user{n}@contoso.com,tel:+1425555{n};ext={n},{n}\n" for n in range(FIRST, FIRST + phones))
        (self.folder / "users.csv").write_text("sip,line,device\n" + "".join(rows))
        links = f"--listen {HOST}:{LINK + 1} --listen {HOST}:{LINK + 2}"
        self.start("pbx", f"lab pbx {links} --control {HOST}:{PBX_CONTROL} --first-extension {FIRST} --phones {phones}")
        self.voters = {
            voter: self.start_voter(voter, configuration(voter, phones, kind, cluster), "--until-input-ends")
            for voter in VOTERS
        }
        until("the pair stores an account", self.add_account)
        if kind == LYNC:
            ports = f"--gateway {HOST}:{SIP + 1} --node {HOST}:{SIP + 1} --pbx {HOST}:{PBX_CONTROL} --control {HOST}:{USERS_CONTROL}"
            self.start("users", f"lab office {ports} --users {phones} --first-extension {FIRST}")
            until("all users sign in", lambda: control(USERS_CONTROL, "status")["Ok"]["is_open"], GIVES_UP_AFTER_S)
        self.working = (
            1 if kind == NO_SESSIONS else int(self.last_of_all("MonitorStart", 0)["link"].removeprefix("pbx"))
        )
        self.standby = 3 - self.working

    def start(self, name: str, arguments: str) -> None:
        self.spawn(name, PROGRAM, *arguments.split(), "--until-input-ends")

    def expect_voters(self) -> None:
        for voter, process in self.voters.items():
            if process.poll() is not None:
                raise SystemExit(
                    f"voter {voter} has exited:\n" + (self.folder / f"voter{voter}.log").read_text()[-2000:]
                )

    def add_account(self) -> bool:
        self.expect_voters()
        line = f"ctl --admin http://{HOST}:{ADMIN + 1} account add alice --role user --user sip:user{FIRST}@contoso.com"
        return (
            subprocess.run(
                [PROGRAM, *line.split()], input=PASSWORD, text=True, capture_output=True, check=False
            ).returncode
            == 0
        )

    def last_of_all(self, service: str, after: int) -> Any:
        """Waits until the phone system has received this service for each phone. Returns the last phone's entry of its history."""
        entries: dict[str, Any] = {}

        def has_all() -> bool:
            nonlocal after
            for entry in control(PBX_CONTROL, "history", after=after, max=10_000)["entries"]:
                after = entry["seq"]
                if service in entry.get("service", ()):
                    request = entry["service"][service]
                    entries.setdefault(request.get("device") or request["object"]["Device"], entry)
            return len(entries) == self.phones

        until(f"each phone gets {service}", has_all, GIVES_UP_AFTER_S, every_s=1)
        return list(entries.values())[-1]

    def processor_per_cent(self, seconds: int) -> float:
        """Of one core, for all voters during the next seconds."""

        def used_s() -> float:
            stats = (
                Path(f"/proc/{voter.pid}/stat").read_text().rsplit(")")[-1].split() for voter in self.voters.values()
            )
            return sum(int(stat[11]) + int(stat[12]) for stat in stats) / os.sysconf("SC_CLK_TCK")

        before = used_s()
        time.sleep(seconds)
        self.expect_voters()
        return 100 * (used_s() - before) / seconds

    def memory_mb(self) -> str:
        files = (Path(f"/proc/{self.voters[voter].pid}/statm") for voter in (self.working, self.standby, WITNESS))
        return " / ".join(
            f"{int(file.read_text().split()[1]) * os.sysconf('SC_PAGE_SIZE') / 1e6:.0f}" for file in files
        )

    def takeover_ms(self) -> int:
        """Kills the working node. Returns the time until the other one has asked for the calls of each monitored phone."""
        self.expect_voters()
        # Both nodes may have begun watches.
        for order in ("drain", "undrain"):
            subprocess.run(
                [PROGRAM, "ctl", "--admin", f"http://{HOST}:{ADMIN + self.standby}", order],
                capture_output=True,
                check=True,
            )
        time.sleep(SETTLE_S)
        after = control(PBX_CONTROL, "history", max=1)["last_seq"]
        # It changes nothing, but its entry has the time on the phone system's clock.
        control(PBX_CONTROL, "heal")
        self.voters[self.working].kill()
        mark = next(
            entry for entry in control(PBX_CONTROL, "history", after=after)["entries"] if entry["kind"] == "fault"
        )
        return int(self.last_of_all("SnapshotDevice", mark["seq"])["ms"] - mark["ms"])


@contextmanager
def calls(phones: int, per_second: int) -> Iterator[None]:
    """Meanwhile all phones but the first are called in turn. Each rings for half a second, and talks as long."""
    is_over = threading.Event()

    def go_on() -> None:
        began, busy = time.monotonic(), deque[int]()
        for nth, phone in enumerate(itertools.cycle(range(FIRST + 1, FIRST + phones))):
            if is_over.wait(began + nth / per_second - time.monotonic()):
                break
            ring(phone)
            busy.appendleft(phone)
            if len(busy) > per_second // 2:
                at_phone("answer", busy[per_second // 2])
            if len(busy) > per_second:
                at_phone("hangup", busy.pop())
        for phone in busy:
            at_phone("hangup", phone)

    with ThreadPoolExecutor() as threads:
        calling = threads.submit(go_on)
        try:
            time.sleep(1)
            yield
        finally:
            is_over.set()
            calling.result()


def open_page(pair: Pair) -> Browser:
    """At the standby, from where the way to the phone's session is longer."""
    origin = f"http://{HOST}:{PAGE + pair.standby}"
    start_driver(pair.folder)
    pair.stack.callback(ask, "/shutdown")
    # The headless shell denies notifications. No name resolves, so the browser reaches no other machine.
    browser = Browser("*", f"~NOTFOUND, EXCLUDE {HOST}", "chromium", "--window-size=800,600")
    browser.devtools("Browser.grantPermissions", origin=origin, permissions=["notifications"])
    browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=STOPWATCH)
    browser.open(origin)
    browser.run(f"await import('/page/phone_api.js').then((api) => api.sign_in('alice', '{PASSWORD}', true))")
    browser.open(origin)
    return browser


def notification_ms(browser: Browser) -> float:
    """One call: from the request that lets the phone ring, until the browser has accepted the notification."""
    browser.run("window.shown = new Promise((resolve) => { window.on_shown = resolve; })")
    rang_ms = time.time() * 1000
    ring(FIRST)
    shown_ms = browser.run("return shown")
    at_phone("hangup", FIRST)
    # The notification of the missed call stays.
    shown = "navigator.serviceWorker.getRegistrations().then(([worker]) => worker.getNotifications())"
    is_gone = f"return {shown}.then((all) => !all.some((one) => one.data.call))"
    until("the notification goes", lambda: browser.run(is_gone), every_s=0.03)
    return float(shown_ms - rang_ms)


def measure(pair: Pair, kind: str, rate: int, rings: int) -> Iterator[tuple[str, str]]:
    time.sleep(SETTLE_S)
    idle = pair.processor_per_cent(IDLE_S)
    yield "memory of working node / standby / witness, MB", pair.memory_mb()
    yield "processor time of all voters, idle, % of a core", f"{idle:.1f}"
    with calls(pair.phones, rate):
        yield f"the same with {rate} calls a second", f"{pair.processor_per_cent(CALLS_S):.1f}"
    yield "memory after these calls, MB", pair.memory_mb()
    if kind == WATCHED and rings:
        browser = open_page(pair)
        # The first call also waits for the page to load.
        notification_ms(browser)
        with calls(pair.phones, rate):
            delays = sorted(notification_ms(browser) for _ in range(rings))
        shares = (delays[math.ceil(rings * share) - 1] for share in (0.5, 0.99, 1))
        yield (
            f"ringing to notification during such calls, {rings} times: p50 / p99 / longest, ms",
            " / ".join(f"{ms:.0f}" for ms in shares),
        )
    yield "monitors at the phone system", str(control(PBX_CONTROL, "stats")["monitors"])
    if kind != NO_SESSIONS:
        yield "all are monitored again after `kill -9`, ms", str(pair.takeover_ms())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("phones", type=int, nargs="?", default=10_000)
    parser.add_argument(
        "--rate", type=int, default=30, help="calls a second; the default is 11 an hour at each of 10,000 phones"
    )
    parser.add_argument("--rings", type=int, default=300, help="notifications to measure; 0 needs no browser")
    wanted = parser.parse_args()
    if not 0 < wanted.rate < wanted.phones - 1 or wanted.rings < 0:
        parser.error("--rate must be from 1 to the number of phones minus 2, and --rings at least 0")
    if wanted.rings and not (shutil.which("chromium") and shutil.which("chromedriver")):
        parser.error("install chromium and chromium-driver, or add --rings 0")
    kinds = (NO_SESSIONS, LYNC, WATCHED)
    rows: dict[str, dict[str, str]] = {}
    for kind in kinds:
        with ExitStack() as stack:
            for name, value in measure(Pair(stack, wanted.phones, kind), kind, wanted.rate, wanted.rings):
                print(f"{kind}: {name}: {value}", file=sys.stderr)
                rows.setdefault(name, {})[kind] = value
    print(f"| {wanted.phones:,} phones | {' | '.join(kinds)} |\n|---|---|---|---|")
    for name, values in rows.items():
        print(f"| {name} | {' | '.join(values.get(kind, '') for kind in kinds)} |")


if __name__ == "__main__":
    main()
