"""A forwarding and do not disturb belong to the person: a real Asterisk and its spare both get each change.

tests/run systems spare_settings [CASE]
"""

import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from urllib.request import Request

from office import Page, shows
from phone_systems import PHONES, A, B, C, D, E, F
from rig import DIRECT, NODES, TOKEN, Asterisk, until
from spare_site import AsteriskWithSpare, Habit, SpareOffice, has, problems
from suite import run_cases

FAMILIES = {"forwardImmediate": "CF", "forwardBusy": "CFB", "forwardNoAns": "CFU"}
# A change is done when a server has had it for two seconds.
DONE_AFTER_S = 4


class Site(SpareOffice):
    """Each phone is registered at both servers. Each case leaves both servers running, and no setting on."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder, partial(AsteriskWithSpare, habits=[Habit.AT_BOTH]), with_password=PHONES)
        self.primary, self.spare = self.system.servers
        self.until_whole()

    def entry(self, server: Asterisk, key: str) -> str:
        lines = server.ask(f"cli database get {key}")
        return "".join(line.removeprefix("Value: ") for line in lines if line.startswith("Value: "))

    def all_have(self, key: str, value: str) -> None:
        for server in self.system.running:
            has(f"{self.system.name(server)} has the entry {key}", partial(self.entry, server, key), value)

    def forward(self, phone: str, to: str | None, kind: str = "forwardImmediate") -> None:
        self.lync[phone].do("forward", number=self.lync[to].line if to else None, kind=kind)

    def dial_code(self, server: Asterisk, phone: str, code: str) -> None:
        server.ask(f"{phone} dial {code}")
        server.phone_is(phone, "up")
        server.phone_is(phone)

    def open_changes(self) -> int:
        """The records of changes that a server may lack."""
        url = f"http://127.0.0.1:848{self.front_end.node}/api/v1/backup"
        with DIRECT.open(Request(url, headers={"authorization": f"Bearer {TOKEN}"}), timeout=30) as backup:
            return int(backup.read().count(b"site/calls/settings/"))

    def until_copied(self) -> None:
        until("each server has all changes on its disk", lambda: self.open_changes() == 0)

    def lose_primary(self) -> None:
        self.system.kill_primary()
        self.until_whole()

    def regain_primary(self) -> None:
        self.system.start_primary()
        self.until_whole()

    def rings(self, server: Asterisk, called: str, phone: str) -> None:
        """A customer's call makes this phone ring."""
        hang_up = self.system.ring_through(server, called, next(self.callers))
        server.phone_is(phone, "ringing")
        hang_up()
        server.phone_is(phone)


def each_setting(site: Site) -> None:
    """A click costs one write at each server."""
    site.until_copied()
    before = site.system.actions("kinds")["DBPut"]
    for kind, family in FAMILIES.items():
        site.forward(B, C, kind)
        site.all_have(f"{family} {B}", C)
    site.page.do("do_not_disturb", is_on=True)
    site.all_have(f"DND {A}", "YES")
    site.until_copied()
    assert site.system.actions("kinds")["DBPut"] - before == 8, site.system.actions("kinds")
    for kind, family in FAMILIES.items():
        site.forward(B, None, kind)
        site.all_have(f"{family} {B}", "")
    site.page.do("do_not_disturb", is_on=False)
    site.all_have(f"DND {A}", "")


def quick_changes(site: Site) -> None:
    for to in [C, None, D, E, None, C, None, F] * 3:
        site.forward(B, to)
    site.until_copied()
    site.all_have(f"CF {B}", F)
    site.forward(B, None)
    site.all_have(f"CF {B}", "")


def crash_and_return(site: Site) -> None:
    """The forwarding holds at the spare, and neither server brings back what the person has turned off."""
    page = Page(site.front_end, B)
    shows(page)
    page.do("forward", number=site.lync[C].line)
    site.all_have(f"CF {B}", C)
    site.lose_primary()
    site.rings(site.spare, B, C)
    page.do("forward", number=None)
    site.forward(D, E)
    site.regain_primary()
    site.all_have(f"CF {B}", "")
    site.all_have(f"CF {D}", E)
    site.rings(site.primary, B, B)
    site.forward(D, None)
    site.all_have(f"CF {D}", "")
    site.lose_primary()
    site.rings(site.spare, D, D)
    site.regain_primary()


def last_second(site: Site) -> None:
    """The primary is killed before it has written the change to its disk."""
    site.until_copied()
    # Asterisk writes a first change at once, and then waits for a second.
    site.primary.ask("cli database put test first 1")
    site.forward(B, C)
    site.primary.ask("kill")
    site.system.running = [site.spare]
    site.regain_primary()
    site.all_have(f"CF {B}", C)
    site.forward(B, None)
    site.all_have(f"CF {B}", "")


def feature_codes(site: Site) -> None:
    """Only the setting that the code changes is copied. An administrator's entry at one server is left alone."""
    site.primary.ask(f"cli database put CFB {C} {F}")
    for code, key, value in [(f"*72{D}", "CF", D), ("*73", "CF", ""), (f"*52{D}", "CFU", D), ("*53", "CFU", "")]:
        site.dial_code(site.spare, C, code)
        site.all_have(f"{key} {C}", value)
    site.dial_code(site.primary, C, "*78")
    site.all_have(f"DND {C}", "YES")
    site.dial_code(site.spare, C, "*79")
    site.all_have(f"DND {C}", "")
    site.until_copied()
    assert [site.entry(server, f"CFB {C}") for server in site.system.servers] == [F, ""]
    site.primary.ask(f"cli database del CFB {C}")


def missed_once(site: Site) -> None:
    """The latest missed change arrives, after both nodes have failed and the person has left. It arrives only once."""
    site.until_copied()
    site.lose_primary()
    site.forward(E, C)
    site.lync[E].do("do_not_disturb", is_on=True)
    site.lync[E].request("BYE", "RequestSystemStatus", "")
    site.dial_code(site.spare, E, f"*72{D}")
    has("one record for each setting waits for the primary", site.open_changes, 2)
    for _ in NODES:
        site.gather()
        site.kill_serving_node()
        site.until_whole()
    site.regain_primary()
    site.all_have(f"CF {E}", D)
    site.all_have(f"DND {E}", "YES")
    site.until_copied()

    for server in site.system.servers:
        for family in ("CF", "DND"):
            server.ask(f"cli database del {family} {E}")
    site.lose_primary()
    site.regain_primary()
    site.until_copied()
    site.all_have(f"CF {E}", "")
    site.all_have(f"DND {E}", "")


def graceful_stop(site: Site) -> None:
    """A server that stops gracefully refuses every action. It gets the changes when it serves again."""
    system, primary = site.system, site.primary
    site.until_copied()
    for ending, to in [("abort", C), ("restart", None), ("stop", D)]:
        hang_up = system.ring_through(primary, F, next(site.callers))
        primary.picks_up(F)
        system.wind_down_primary("restart" if ending == "restart" else "stop")
        until("the status names the server", lambda: "is shutting down" in str(problems(site)))
        until("the phones have moved", lambda: "1 at pbx" in site.services.command("ctl", "status").stdout)
        site.forward(B, to)
        site.page.do("do_not_disturb", is_on=bool(to))
        site.all_have(f"CF {B}", to or "")
        time.sleep(DONE_AFTER_S)
        assert site.open_changes() == 2, (ending, site.open_changes())

        if ending == "abort":
            system.abort_wind_down()
        hang_up()
        if ending == "restart":
            system.until_primary_has_restarted()
        elif ending == "stop":
            system.until_primary_has_stopped()
            system.start_primary()
        site.until_whole()
        site.all_have(f"CF {B}", to or "")
        site.all_have(f"DND {A}", "YES" if to else "")
        site.until_copied()
    site.forward(B, None)
    site.page.do("do_not_disturb", is_on=False)
    site.until_copied()


def one_node_cut_off(site: Site) -> None:
    """Whichever node has lost the spare, the other one copies."""
    for node, to in zip(NODES, (C, None), strict=True):
        with site.cut(node, site.spare):
            site.forward(B, to)
            site.all_have(f"CF {B}", to or "")
        site.until_whole()


def own_dial_plan(site: Site) -> None:
    """Its codes store at once, and set no lamp."""

    def use(keys: dict[str, str]) -> None:
        site.save({"cti": [{**site.link, **link, **keys} for link in ({}, *site.system.further_links)]})
        site.until_whole()

    use({"astdb": "always=CFIM"})
    site.forward(B, C)
    site.all_have(f"CFIM {B}", C)
    for code, step, value in [("*21", f"Set(DB(CFIM/{B})={D})", D), ("*22", f"NoOp(${{DB_DELETE(CFIM/{B})}})", "")]:
        site.primary.ask(f"cli dialplan add extension {code},1,{step} into from-internal")
        site.primary.ask(f"{B} dial {code}")
        site.all_have(f"CFIM {B}", value)
        site.primary.phone_is(B)
    use({})


CASES: dict[str, Callable[[Site], None]] = {
    case.__name__: case
    for case in (
        each_setting,
        quick_changes,
        feature_codes,
        crash_and_return,
        last_second,
        missed_once,
        graceful_stop,
        one_node_cut_off,
        own_dial_plan,
    )
}


def main() -> None:
    site = Site(Path(tempfile.gettempdir()))
    run_cases(sys.argv[1:] or list(CASES), lambda name: CASES[name](site), share_a_site=True)


if __name__ == "__main__":
    main()
