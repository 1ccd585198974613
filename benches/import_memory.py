#!/usr/bin/env python3
"""The peak memory (RssAnon) of each machine while it imports users, or replaces a users file or a contacts file.

The gateway must be built already; LYNCPIN names another program than the release build.
"""

import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "tests/support"))
from gateway import Gateway
from rig import PROGRAM, VOTERS, until
from simulated_site import ADMIN, HOST, PORTS

FIRST = 100_000
SAMPLE_S = 0.01
# A machine that uses less processor time than this in a second has finished its work.
IDLE_TICKS = 10
DETAILS = ",name,department,title,mail"
TABLES = f"""
[[cti]]
name = "none"
address = "csta://{HOST}:1"

[users]
file = "users.csv"
contacts_file = "contacts.csv"
reload_s = 0
"""


def person(n: int) -> str:
    """The columns of DETAILS, which make a row about 300 bytes long."""
    return f",Alexandra Featherstonehaugh {n},{f'Department {n} ' * 5},{f'Senior Title {n} ' * 4},alexandra.{n}@contoso.com"


def users(count: int, first_phone: int, has_details: bool) -> str:
    def row(n: int) -> str:
        phone = first_phone + n
        return f"sip:user{n}@contoso.com,tel:+14255{phone},{phone}{person(n) if has_details else ''}\n"

    return f"sip,line,device{DETAILS if has_details else ''}\n" + "".join(map(row, range(count)))


def contacts(count: int, first_phone: int, has_details: bool) -> str:
    def row(n: int) -> str:
        return f"+14255{first_phone + n},+12065{first_phone + n}{person(n) if has_details else f',Supplier {n}'}\n"

    return f"phone,mobile{DETAILS if has_details else ',name'}\n" + "".join(map(row, range(count)))


class Site:
    def __init__(self, folder: Path, machines: list[subprocess.Popen[bytes]]) -> None:
        self.folder = folder
        self.machines = machines

    def command(self, line: str) -> subprocess.Popen[bytes]:
        first, *rest = line.split()
        words = [str(PROGRAM), first, "--admin", f"http://{HOST}:{ADMIN + 1}", "--token-file", "admin-token", *rest]
        return subprocess.Popen(words, cwd=self.folder, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)

    def ticks(self) -> int:
        stats = [Path(f"/proc/{machine.pid}/stat").read_text().split() for machine in self.machines]
        return sum(int(stat[13]) + int(stat[14]) for stat in stats)

    def peaks_mb(self, file: str, content: str, line: str) -> list[int]:
        """Writes the file, runs the command, and follows all machines until they are idle again."""
        (self.folder / file).write_text(content)
        peaks = [0] * len(self.machines)
        with self.command(line) as command:
            is_busy = True
            while is_busy:
                ticks_before = self.ticks()
                is_running = command.poll() is None
                for _ in range(round(1 / SAMPLE_S)):
                    for at, machine in enumerate(self.machines):
                        found = re.findall(r"RssAnon:\s*(\d+)", Path(f"/proc/{machine.pid}/status").read_text())
                        peaks[at] = max(peaks[at], int(found[0]) // 1024)
                    time.sleep(SAMPLE_S)
                is_busy = is_running or self.ticks() - ticks_before >= IDLE_TICKS
            if command.returncode:
                raise SystemExit(f"`lyncpin {line}` has failed: {command.communicate()[1].decode()}")
        return peaks


@contextmanager
def site(voters: int) -> Iterator[Site]:
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        (folder / "users.csv").write_text("sip,line,device\nsip:first@contoso.com,tel:+14250005101,5101\n")
        (folder / "contacts.csv").write_text(contacts(1, FIRST, has_details=False))
        gateway = stack.enter_context(closing(Gateway(folder, VOTERS[:voters], ports=PORTS)))
        for voter in gateway.voters:
            gateway.write(voter, TABLES)
        started = Site(folder, [gateway.start(voter) for voter in gateway.voters])
        until("the node has started", lambda: started.command("ctl reload").wait() == 0)
        yield started


def show(what: str, peaks: list[int]) -> None:
    witness = peaks[2] if len(peaks) > 2 else "–"
    print(f"| {what} | {'a pair' if len(peaks) > 1 else 'a single node'} | {max(peaks[:2])} | {witness} |", flush=True)


def replace(what: str, voters: int, file: str, versions: list[str]) -> None:
    with site(voters) as started:
        peaks = [started.peaks_mb(file, version, "ctl reload") for version in versions]
        show(f"replacing {what}", peaks[-1])


def main() -> None:
    print("| input | at | peak of a node, MB | peak of the witness, MB |\n|---|---|---|---|")
    with site(1) as single:
        peaks = single.peaks_mb("new.csv", users(200_000, FIRST, True), "users import new.csv --dry-run")
        show("the preview of an import of 200,000 users with 300 bytes each", peaks)
    with site(1) as single:
        peaks = single.peaks_mb("new.csv", users(200_000, FIRST, False), "users import new.csv")
        show("an import of 200,000 users with three columns", peaks)
    with site(3) as pair:
        for what, first_phone in (
            ("an import of 100,000 users with three columns", FIRST),
            ("another phone for each of them", 4 * FIRST),
        ):
            show(what, pair.peaks_mb("new.csv", users(100_000, first_phone, False), "users import new.csv"))
    for has_details, rows in (False, "three columns"), (True, "300 bytes each"):
        for name, table in ("users", users), ("contacts", contacts):
            versions = [table(200_000, first_phone, has_details) for first_phone in (FIRST, 4 * FIRST)]
            replace(f"a {name} file of 200,000 people with {rows}", 1, f"{name}.csv", versions)
    versions = [users(40_000, first_phone, True) for first_phone in (FIRST, 4 * FIRST)]
    replace("a users file of 40,000 people with 300 bytes each", 3, "users.csv", versions)


if __name__ == "__main__":
    main()
