"""The calls in progress at a real Asterisk with a spare, when the primary crashes or stands still."""

import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime
from functools import partial
from pathlib import Path

from office import Page, shows
from phone_systems import A, B, C, D, HangUp
from rig import Asterisk
from spare_site import AsteriskWithSpare, Habit, SpareOffice, has
from suite import chosen, run_cases
from teams_tenant import Tenant

PHONES = A, B, C, D
# The pair's time may differ from this machine's.
CLOCKS_DIFFER_S = 1


class Site(SpareOffice):
    """Each phone is registered at both servers, and each person has Lync and the phone page."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder, partial(AsteriskWithSpare, habits=[Habit.AT_BOTH]), with_password=PHONES)
        self.pages = {phone: Page(self.front_end, phone) for phone in PHONES}
        self.tenant = Tenant()
        self.save({"teams": self.tenant.settings})

    def teams_shows(self, *phones: str) -> None:
        has("Teams shows who is in a call", self.tenant.in_call.copy, {f"{phone}@contoso.com" for phone in phones})

    def links_up(self, node: int) -> int:
        return sum(link["state"] == "up" for link in self.admin("GET", "links", node=node))

    def has_ended_between(self, caller: str, earliest: float, latest: float) -> None:
        self.has_one_record(caller, "answered", is_estimated=True)
        for kind in ("ended", "completed"):
            event = self.crm.gets(kind, number=caller)
            ended_at = datetime.fromisoformat(event["ended_at"]).timestamp()
            assert earliest - CLOCKS_DIFFER_S <= ended_at <= latest + CLOCKS_DIFFER_S, (earliest, latest, event)

    def shows(self, phone: str, *states: str) -> None:
        shows(self.lync[phone], *states)
        shows(self.pages[phone], *states)

    def ring(self, phone: str, server: Asterisk) -> tuple[str, HangUp]:
        caller = next(self.callers)
        hang_up = self.system.ring_through(server, phone, caller)
        self.shows(phone, "incoming")
        server.phone_is(phone, "ringing")
        return caller, hang_up

    def talk(self, phone: str, server: Asterisk) -> tuple[str, HangUp]:
        caller, hang_up = self.ring(phone, server)
        server.ask(f"{phone} answer")
        self.shows(phone, "talking")
        has(f"the CRM has the answer of {caller}", lambda: len(self.crm.events("answered", number=caller)), 1)
        return caller, hang_up

    @contextmanager
    def primary_stands_still(self, for_s: float) -> Iterator[None]:
        continues_at = time.monotonic() + for_s
        self.system.pause(True)
        try:
            yield
            time.sleep(max(0, continues_at - time.monotonic()))
        finally:
            self.system.pause(False)

    def has_one_record(self, caller: str, result: str, is_estimated: bool = False, whole: str = "") -> None:
        """`whole`: the estimated result of the whole call, if it differs."""

        def ends(kind: str) -> list[tuple[object, object]]:
            return [(event["result"], event["is_estimated"]) for event in self.crm.events(kind, number=caller)]

        ended = result, is_estimated
        for kind, end in {"ended": ended, "completed": (whole, True) if whole else ended}.items():
            has(f"the CRM has one call.{kind} of {caller}", partial(ends, kind), [end])
        assert len(self.crm.events("ringing", number=caller)) == 1, self.crm.events("ringing", number=caller)


def shown_again(site: Site) -> None:
    """As in a snapshot of the primary's machine. The provider sends one of the calls again through the spare."""
    primary, spare = site.system.servers
    hang_ups = [site.ring(B, primary)[1], site.ring(C, primary)[1], site.talk(D, primary)[1]]
    with site.primary_stands_still(for_s=10):
        for phone in (B, C, D):
            site.shows(phone)
        _, hang_up = site.ring(C, spare)
        hang_up()
        site.shows(C)
    for phone, state in {B: "incoming", C: "incoming", D: "talking"}.items():
        site.shows(phone, state)
    site.pages[B].do("answer", call=next(iter(site.pages[B].view())))
    site.shows(B, "talking")
    for hang_up in hang_ups:
        hang_up()


def hang(site: Site) -> None:
    """Teams follows the page, and the records wait for the server."""
    primary, spare = site.system.servers
    answered, missed, elsewhere = site.talk(A, primary), site.ring(B, primary), site.talk(D, spare)
    site.teams_shows(A, D)
    with site.primary_stands_still(for_s=15):
        site.teams_shows(D)
    site.teams_shows(A, D)
    site.until_whole()
    site.shows(B, "incoming")
    for _, hang_up in (answered, missed, elsewhere):
        hang_up()
    site.teams_shows()
    # A second record would arrive before that of a later call.
    later, hang_up = site.ring(C, primary)
    hang_up()
    site.has_one_record(later, "missed")
    for caller, _ in (answered, elsewhere):
        site.has_one_record(caller, "answered")
    # No link has seen whether another phone has answered during the pause.
    site.has_one_record(missed[0], "missed", whole="unknown")


def crash(site: Site) -> None:
    """The primary stays down, and a conversation through the spare continues."""
    primary, spare = site.system.servers
    (lost, _), (other, hang_up) = site.talk(A, primary), site.talk(D, spare)
    site.teams_shows(A, D)
    before = time.time()
    site.system.kill_primary()
    site.until_whole()
    noticed = time.time()
    site.teams_shows(D)
    assert not site.crm.events("ended", number=lost), "Teams has waited for the record"
    # The record takes longer than one wait.
    time.sleep(20)
    site.has_ended_between(lost, before, noticed)
    site.teams_shows(D)
    hang_up()
    site.has_one_record(other, "answered")
    site.system.start_primary()


def reset(site: Site) -> None:
    """The primary's machine closes no connection, and starts again before its calls are given up."""
    system = site.system
    before = time.time()
    # The scripted phone A may still have the call of a killed server.
    lost, _ = site.talk(C, system.primary)
    site.teams_shows(C)
    system.pause(True)
    stopped = time.time()
    site.teams_shows()
    # A node that has not noticed the silence would date the call at the reset.
    for node in site.nodes:
        has(f"node {node} has lost a link", partial(site.links_up, node), 1)
    system.primary.ask("kill")
    system.start_primary()
    site.has_ended_between(lost, before, stopped)
    site.teams_shows()


CASES: dict[str, Callable[[Site], None]] = {case.__name__: case for case in (shown_again, hang, crash, reset)}


def main() -> None:
    names = chosen(list(CASES), CASES)
    site = Site(Path(tempfile.gettempdir()))

    def run(name: str) -> None:
        site.until_whole()
        site.until_idle()
        CASES[name](site)

    run_cases(names, run, share_a_site=True)


if __name__ == "__main__":
    main()
