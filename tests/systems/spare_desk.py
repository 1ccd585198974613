"""The front desk at a real Asterisk with a spare: it sees the callers of both servers, and fetches each one there."""

import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from lync import Refused
from office import Page, shows
from phone_systems import PHONES, A, B, C, D, HangUp
from rig import NODES, Asterisk, until
from spare_site import (
    AsteriskWithSpare,
    Habit,
    SpareOffice,
    colleague,
    has,
    parked_callers,
    problems,
    queued_callers,
)
from suite import chosen, run_cases

# The phone that is registered only at the primary.
AT_PRIMARY = D
HABITS = [Habit.UNREGISTERS if phone == AT_PRIMARY else Habit.AT_BOTH for phone in PHONES]
# A node reads the queues once a second.
READINGS_S = 3


class Site(SpareOffice):
    """The front desk has a page at each node."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder, partial(AsteriskWithSpare, habits=HABITS), with_password=PHONES)
        self.desks = [Page(self.front_end, A, node) for node in NODES]
        self.pages = {phone: Page(self.front_end, phone) for phone in PHONES}

    def desks_show(self, what: str, read: Callable[[Page], list[str]], *callers: str) -> None:
        for desk in self.desks:
            has(f"node {desk.node} lists {what}", partial(read, desk), [f"tel:{caller}" for caller in callers])

    def ring(self, number: str, server: Asterisk) -> tuple[str, HangUp]:
        caller = next(self.callers)
        return caller, self.system.ring_through(server, number, caller)

    def talk(self, phone: str, server: Asterisk) -> tuple[str, HangUp]:
        caller, hang_up = self.ring(phone, server)
        server.picks_up(phone)
        shows(self.pages[phone], "talking")
        return caller, hang_up

    def park(self, server: Asterisk, phone: str = A) -> tuple[str, HangUp]:
        caller, hang_up = self.talk(phone, server)
        page = self.pages[phone]
        page.do("transfer", call=shows(page, "talking")[0], number="700")
        shows(page)
        until("the caller is parked", lambda: f"tel:{caller}" in parked_callers(self.page))
        return caller, hang_up

    def row_of(self, caller: str) -> Any:
        [row] = [row for row in self.page.ask("/people")["front_desk"]["parked"] if caller in row["caller"]["number"]]
        return row

    def ringing_call(self, phone: str, caller: str) -> str:
        def shown() -> object:
            return (colleague(self.page, phone)["caller"] or {}).get("number")

        has(f"the front desk sees who calls {phone}", shown, f"tel:{caller}")
        return str(colleague(self.page, phone)["ringing_call"])

    def talks_to(self, caller: str, server: Asterisk) -> None:
        def calls() -> list[tuple[str, str]]:
            return [(call["state"], call["number"]) for call in self.page.ask()["calls"]]

        has("the front desk talks to the caller", calls, [("talking", f"tel:{caller}")])
        shows(self.lync[A], "talking")
        server.phone_is(A, "up")


def fetch(page: Page, row: Any) -> None:
    page.ask(f"/command?parked_call={row['id']}", {"do": "call", "number": row["space"]})


def pick_up(page: Page, phone: str, call: str) -> None:
    page.ask(f"/command?ringing_call={call}", {"do": "pick_up", "number": phone})


def is_refused(code: str, command: Callable[[], None]) -> None:
    try:
        command()
    except Refused as refusal:
        assert f'"{code}"' in str(refusal), refusal
    else:
        raise AssertionError(f"the command has succeeded instead of {code}")


def queue(site: Site) -> None:
    """One row has the queue's callers at both servers."""
    first, first_hangs_up = site.ring("600", site.system.spare)
    site.desks_show("the caller at the spare", queued_callers, first)
    second, second_hangs_up = site.ring("600", site.system.primary)
    site.desks_show("the callers at both servers", queued_callers, first, second)
    assert len(site.page.ask("/people")["front_desk"]["queues"]) == 1
    first_hangs_up()
    site.desks_show("the caller who still waits", queued_callers, second)
    second_hangs_up()


def parking(site: Site) -> None:
    """The phone returns to the primary as soon as it has parked. A space that is typed is found too."""
    spare = site.system.spare
    for desk in site.desks:
        for is_typed in (False, True):
            caller, hang_up = site.park(spare)
            site.desks_show("the parked caller", parked_callers, caller)
            if is_typed:
                desk.do("call", number=site.row_of(caller)["space"])
            else:
                fetch(desk, site.row_of(caller))
            site.talks_to(caller, spare)
            site.desks_show("no parked caller", parked_callers)
            hang_up()
            site.until_idle()


def same_space(site: Site) -> None:
    """Each row fetches its own caller, and the row of one who has left fetches no other."""
    primary, spare = site.system.servers
    at_primary, primary_hangs_up = site.park(primary)
    at_spare, spare_hangs_up = site.park(spare)
    site.desks_show("both parked callers", parked_callers, at_primary, at_spare)
    row = site.row_of(at_spare)
    assert row["space"] == site.row_of(at_primary)["space"], row
    fetch(site.page, row)
    site.talks_to(at_spare, spare)
    spare_hangs_up()
    shows(site.page)
    successor, successor_hangs_up = site.park(spare, B)
    assert site.row_of(successor)["space"] == row["space"]
    for desk in site.desks:
        is_refused("call_ended", partial(fetch, desk, row))
    fetch(site.page, site.row_of(at_primary))
    site.talks_to(at_primary, primary)
    site.desks_show("the caller who was not fetched", parked_callers, successor)
    primary_hangs_up()
    successor_hangs_up()


def pickup(site: Site) -> None:
    """By the row at each node, and by a program that names no call."""
    spare = site.system.spare
    for desk in [*site.desks, None]:
        caller, hang_up = site.ring(B, spare)
        call = site.ringing_call(B, caller)
        if desk:
            until("that node has the call", partial(lambda page: colleague(page, B)["caller"], desk))
            pick_up(desk, B, call)
        else:
            site.page.do("pick_up", number=B)
        site.talks_to(caller, spare)
        spare.phone_is(B)
        hang_up()
        site.until_idle()
    is_refused("call_ended", partial(site.page.do, "pick_up", number=B))


def second_call(site: Site) -> None:
    """The colleague talks through the primary, so no session has the call that rings through the spare."""
    primary, spare = site.system.servers
    _, first_hangs_up = site.talk(B, primary)
    caller, hang_up = site.ring(B, spare)
    pick_up(site.page, B, site.ringing_call(B, caller))
    site.talks_to(caller, spare)
    primary.phone_is(B, "up")
    first_hangs_up()
    hang_up()


def out_of_reach(site: Site) -> None:
    """A phone that the spare cannot ring, or that has a call at the primary, dials nothing."""
    primary, spare = site.system.servers
    parked, parked_hangs_up = site.park(spare, C)
    ringing, ringing_hangs_up = site.ring(B, spare)
    row, call = site.row_of(parked), site.ringing_call(B, ringing)
    _, hang_up = site.talk(A, primary)
    shows(site.pages[AT_PRIMARY])
    for phone, code in [(AT_PRIMARY, "caller_out_of_reach"), (A, "in_call_elsewhere")]:
        is_refused(code, partial(fetch, site.pages[phone], row))
        is_refused(code, partial(pick_up, site.pages[phone], B, call))
    shows(site.page, "talking")
    primary.phone_is(AT_PRIMARY)
    spare.phone_is(B, "ringing")
    site.desks_show("the caller who was not fetched", parked_callers, parked)
    for one in (hang_up, parked_hangs_up, ringing_hangs_up):
        one()


def agent(site: Site) -> None:
    """The agent has logged in at the spare during an outage. The page shows that, and its buttons act there."""
    page, spare = site.pages[C], site.system.spare

    def row() -> Any:
        return page.ask("/people")["front_desk"]["queues"][0]

    def is_in_state(is_logged_in: bool, is_paused: bool) -> None:
        has("the agent's state", lambda: (row()["is_logged_in"], row()["is_paused"]), (is_logged_in, is_paused))
        site.until_idle()
        shows(page)

    shows(page)
    spare.ask(f"cli queue add member Local/{C}@from-internal/n to 600")
    is_in_state(True, False)
    page.do("call", number=row()["pause_number"])
    is_in_state(True, True)
    _, hang_up = site.talk(C, site.system.primary)
    is_refused("in_call_elsewhere", partial(page.do, "call", number=row()["log_in_number"]))
    hang_up()
    is_in_state(True, True)
    page.do("call", number=row()["log_in_number"])
    is_in_state(False, False)
    for server in site.system.servers:
        assert C not in str(server.ask("cli queue show 600")), site.system.name(server)


def lost_server(site: Site) -> None:
    """The callers of a server vanish while it is silent, and permanently when it crashes."""
    system = site.system
    at_spare, hang_up = site.ring("600", system.spare)
    site.desks_show("the caller at the spare", queued_callers, at_spare)
    parked, _ = site.park(system.primary)
    queued, _ = site.ring("600", system.primary)
    site.desks_show("both callers in the queue", queued_callers, at_spare, queued)
    row = site.row_of(parked)

    def has_only_the_spare() -> None:
        site.desks_show("only the caller at the spare", queued_callers, at_spare)
        site.desks_show("no parked caller", parked_callers)
        is_refused("call_ended", partial(fetch, site.page, row))

    system.pause(True)
    try:
        has_only_the_spare()
    finally:
        system.pause(False)
    site.desks_show("the parked caller again", parked_callers, parked)
    system.kill_primary()
    has_only_the_spare()
    system.start_primary()
    system.register(AT_PRIMARY, system.primary)
    site.until_whole()
    has_only_the_spare()
    hang_up()


def graceful_stop(site: Site) -> None:
    """The primary refuses to list its queue. Its callers stay until they hang up, and the queue is not missing."""
    system = site.system
    parked, parked_hangs_up = site.park(system.primary)
    first, first_hangs_up = site.ring("600", system.primary)
    site.desks_show("the first caller", queued_callers, first)
    second, second_hangs_up = site.ring("600", system.primary)
    site.desks_show("both callers", queued_callers, first, second)
    system.wind_down_primary()
    try:
        until("the status names the server", lambda: "is shutting down" in str(problems(site)))
        time.sleep(READINGS_S)
        site.desks_show("both callers during the stop", queued_callers, first, second)
        site.desks_show("the parked caller during the stop", parked_callers, parked)
        assert all("is shutting down" in problem for problem in problems(site)), problems(site)
        first_hangs_up()
        site.desks_show("the caller who still waits", queued_callers, second)
    finally:
        system.abort_wind_down()
    has("the status has no problem", partial(problems, site), [])
    site.desks_show("that caller after the stop", queued_callers, second)
    second_hangs_up()
    parked_hangs_up()


def two_links(site: Site) -> None:
    """Both links lead to the primary, and each caller has one row."""
    primary = site.system.primary
    first, second = site.admin("GET", "settings")["sections"]["cti"]
    site.save({"cti": [first, second | {"address": first["address"]}]})
    queued, queued_hangs_up = site.ring("600", primary)
    parked, hang_up = site.park(primary)
    site.desks_show("the parked caller once", parked_callers, parked)
    site.desks_show("the waiting caller once", queued_callers, queued)
    fetch(site.page, site.row_of(parked))
    site.talks_to(parked, primary)
    queued_hangs_up()
    hang_up()
    site.until_idle()
    site.save({"cti": [first, second]})


CASES: dict[str, Callable[[Site], None]] = {
    case.__name__: case
    for case in (
        queue,
        parking,
        same_space,
        pickup,
        second_call,
        out_of_reach,
        agent,
        graceful_stop,
        two_links,
        lost_server,
    )
}


def main() -> None:
    names = chosen(list(CASES), CASES)
    site = Site(Path(tempfile.gettempdir()))

    def run(name: str) -> None:
        site.until_idle()
        CASES[name](site)

    run_cases(names, run, share_a_site=True)


if __name__ == "__main__":
    main()
