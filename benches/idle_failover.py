#!/usr/bin/env python3
"""Compares the minute after a failover with an ordinary one, among idle Lync users with standby monitors.

In the second minute, one further user after another sends a command, and gets a call. It needs `ss`. LYNCPIN names another
program than the release build.
"""

import argparse
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

sys.path += [str(Path(__file__).parents[1] / folder) for folder in ("tests/support", "tests/asterisk")]
from gateway import PORTS, Gateway, pbx
from lync import Client, FrontEnd
from rig import PROGRAM, VOTERS, WITNESS, until
from simulated_site import FIRST, GIVES_UP_AFTER_S, address, line, processor_s

MINUTE_S, SOON_S = 60, 0.002
PROBES, PROBE_EVERY_S = 100, 0.2
SERVING, SURVIVOR = 1, 2


class Site(Gateway):
    def open(self, users: int) -> None:
        links = "--listen 127.0.0.1:28901 --listen 127.0.0.1:28902"
        self.start_pbx(*f"{links} --first-extension {FIRST} --phones {users}".split())
        rows = (f"{address(phone)},{line(phone)},{phone}\n" for phone in range(FIRST, FIRST + users))
        (self.folder / "users.csv").write_text("sip,line,device\n" + "".join(rows))
        for voter in VOTERS:
            link = f'[[cti]]\nname = "pbx"\naddress = "csta://127.0.0.1:2890{voter}"\n'
            tables = f'[users]\nfile = "users.csv"\nusers_max = {users}\n{link}'
            self.write(voter, tables, cluster='pace = "wan"', sip=f"sessions_max = {users}")
        self.start_missing()
        self.until_ready()

        front_end = FrontEnd()
        self.probes = {phone: Client(front_end, address(phone), line(phone)) for phone in range(FIRST, FIRST + PROBES)}
        front_end.node = SURVIVOR
        self.spawn(
            "users",
            PROGRAM,
            *f"lab users --users {users - PROBES} --first {FIRST + PROBES} --quiet --listen 127.0.0.1:5061".split(),
            f"--gateway=127.0.0.1:{PORTS[2] + SERVING}",
            *("--user-pattern", "sip:user{n}@contoso.com", "--line-pattern", "tel:+1425{n:07};ext={n}"),
            *("--sign-ins-per-s=600", "--calls-per-s=0", "--duration-s=3600", "--patience-ms=60000"),
        )
        until("all users have signed in", lambda: self.at_links("sessions") >= users, GIVES_UP_AFTER_S, 1)
        until("both nodes monitor each phone", lambda: self.at_links("monitors") >= 2 * users, GIVES_UP_AFTER_S, 1)

    def at_links(self, member: str) -> int:
        return sum(link[member] for node in self.nodes for link in self.admin("GET", "links", node=node))

    def sent_to_witness(self) -> dict[str, int]:
        """The bytes of each connection, by its far end."""
        listing = subprocess.check_output(["ss", "-tinHO", f"sport = :{PORTS[0] + WITNESS}"], text=True)
        return {
            row.split()[4]: int(found[1])
            for row in listing.splitlines()
            if (found := re.search(r"bytes_received:(\d+)", row))
        }

    def minute(self, name: str, meanwhile: Callable[[], object]) -> None:
        ends_at = time.monotonic() + MINUTE_S
        used_s, sent = (
            {node: processor_s(self.running[f"voter{node}"].pid) for node in self.nodes},
            self.sent_to_witness(),
        )
        meanwhile()
        time.sleep(max(0.0, ends_at - time.monotonic()))
        running = [node for node in self.nodes if f"voter{node}" in self.running]
        times = [
            f"{processor_s(self.running[f'voter{node}'].pid) - used_s[node]:.1f} s at node {node}" for node in running
        ]
        bits = 8 * sum(count - sent.get(far_end, 0) for far_end, count in self.sent_to_witness().items())
        print(f"{name}: {', '.join(times)}, {bits / MINUTE_S / 1e6:.2f} Mbit/s to the witness", flush=True)

    def fail_over(self) -> None:
        self.stop(SERVING)
        waits = [self.probe(phone, is_command=bool(phone % 2)) for phone in self.probes]
        print(f"the first command waits {waits[0]:.2f} s, and the slowest command or call {max(waits):.2f} s")

    def probe(self, phone: int, is_command: bool) -> float:
        client, began = self.probes[phone], time.monotonic()
        if is_command:
            client.do("do_not_disturb", is_on=True)
        else:
            pbx("ring", device=str(phone), **{"from": "+12065550111"})
            until("Lync shows the call", client.view, every_s=SOON_S)
        wait_s = time.monotonic() - began
        time.sleep(max(0.0, PROBE_EVERY_S - wait_s))
        return wait_s


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("users", type=int)
    users = parser.parse_args().users
    with tempfile.TemporaryDirectory() as folder, closing(Site(Path(folder))) as site:
        site.open(users)
        # A session's first keep-alive may be recorded.
        time.sleep(MINUTE_S)
        site.minute("an ordinary minute", lambda: None)
        site.minute("the minute after kill -9", site.fail_over)


if __name__ == "__main__":
    main()
