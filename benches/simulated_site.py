"""A pair at a simulated phone system, for the benchmarks. LYNCPIN names another program than the release build."""

import itertools
import json
import os
import sys
import tempfile
import threading
import time
from collections import deque
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "tests/support"))
from gateway import Gateway
from rig import PROGRAM, VOTERS, control, until

# The allocator is set as in the units, also for import_memory.py.
os.environ["MALLOC_ARENA_MAX"] = "2"
FIRST = 100_001
HOST = "127.0.0.1"
# A voter's port is one of these plus its id.
CLUSTER, ADMIN, SIP, LINK, PAGE = range(28900, 28950, 10)
PORTS = CLUSTER, ADMIN, SIP
PBX_CONTROL = 28950
NO_SESSIONS, WATCHED = "no sessions", "watched"
GIVES_UP_AFTER_S = 300


def address(phone: int) -> str:
    return f"sip:user{phone}@contoso.com"


def line(phone: int) -> str:
    return f"tel:+1425{phone:07};ext={phone}"


def processor_s(pid: int) -> float:
    """The clock's id is that of clock_getcpuclockid(3), which Python lacks."""
    return time.clock_gettime((~pid << 3) | 2)


def at_phone(op: str, phone: int, **members: object) -> None:
    reply = control(PBX_CONTROL, op, device=str(phone), **members)
    if not reply["ok"]:
        raise SystemExit(f"{op} at phone {phone}: {reply}")


def ring(phone: int) -> None:
    at_phone("ring", phone, **{"from": "+12065550111"})


def tables(voter: int, kind: str) -> str:
    return (
        f'[users]\nfile = "users.csv"\n[[cti]]\nname = "cm1"\naddress = "csta://{HOST}:{LINK + voter}"\n'
        f'[phone_page]\nlisten = ["tcp://{HOST}:{PAGE + voter}"]\n[calls]\nwatch = {json.dumps(kind == WATCHED)}\nlist = "full"\n'
    )


class Pair(Gateway):
    """Two nodes, a witness and a simulated phone system. They end with `stack`."""

    def __init__(self, stack: ExitStack, phones: int, kind: str, cluster: str = "") -> None:
        self.phones = phones
        super().__init__(Path(stack.enter_context(tempfile.TemporaryDirectory())), ports=PORTS)
        stack.callback(self.close)
        rows = (f"sip:user{n}@contoso.com,tel:+1425555{n};ext={n},{n}\n" for n in range(FIRST, FIRST + phones))
        (self.folder / "users.csv").write_text("sip,line,device\n" + "".join(rows))
        links = f"--listen {HOST}:{LINK + 1} --listen {HOST}:{LINK + 2}"
        pbx = f"lab pbx {links} --control {HOST}:{PBX_CONTROL} --first-extension {FIRST} --phones {phones}"
        self.spawn("pbx", PROGRAM, *pbx.split(), "--until-input-ends")
        for voter in VOTERS:
            self.write(voter, tables(voter, kind), cluster=cluster, sip=f"sessions_max = {2 * phones}")
            self.start(voter, "--until-input-ends")
        until("the pair stores an account", self.has_added_alice)
        if kind == WATCHED:
            self.until_monitored()

    def expect_running(self) -> None:
        for name, process in self.running.items():
            if process.poll() is not None:
                raise SystemExit(f"{name} has exited:\n" + (self.folder / f"{name}.log").read_text()[-2000:])

    def has_added_alice(self) -> bool:
        self.expect_running()
        self.add_account("alice", f"sip:user{FIRST}@contoso.com")
        return True

    def until_monitored(self) -> None:
        monitored: set[str] = set()
        after = 0

        def has_all() -> bool:
            nonlocal after
            for entry in control(PBX_CONTROL, "history", after=after, max=10_000)["entries"]:
                after = entry["seq"]
                if "MonitorStart" in entry.get("service", ()):
                    request = entry["service"]["MonitorStart"]
                    monitored.add(request.get("device") or request["object"]["Device"])
            return len(monitored) == self.phones

        until("each phone has a monitor", has_all, GIVES_UP_AFTER_S, every_s=1)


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
