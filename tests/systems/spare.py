"""A pair with a real Asterisk and its spare. Each check runs in each state of the servers, and again without the serving node.

A case is named `STATE::CHECK` or `STATE_without_node::CHECK`. An argument selects all cases that begin or end with it:

  tests/run systems spare both_run::calls    one case
  tests/run systems spare primary_back::     each check in this state
  tests/run systems spare ::parking          this check in each state
"""

import socket
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

from lync import Client, Refused
from office import Page
from phone_systems import PHONES, A, B, C, D, E, F, HangUp
from rig import NODES, Asterisk, Processes, exchange, until
from spare_site import (
    FRONT_DESK,
    AsteriskWithSpare,
    SpareOffice,
    colleague,
    has,
    parked_callers,
    problems,
)
from suite import run_cases

UNPLUGGED = F
# They follow each other, and the first one follows the last. In that last one, E is still at the spare.
STATES = "both_run", "primary_killed", "primary_back", "phones_return"
RETURN_FIRST = A, B, C, D
QUALIFIED = A, B
# An unplugged phone is watched for this many heartbeats of the four links.
HEARTBEATS = 8


def with_messages_at_the_spare(processes: Processes) -> AsteriskWithSpare:
    """So a message lamp shows which server it follows."""
    system = AsteriskWithSpare(processes, qualified=QUALIFIED)
    for phone in PHONES:
        inbox = system.spare.folder / f"spool/voicemail/default/{phone}/INBOX"
        inbox.mkdir(parents=True, exist_ok=True)
        (inbox / "msg0000.txt").write_text("[message]\n")
    system.unplug(UNPLUGGED)
    return system


class Site(SpareOffice):
    """Each person has Lync and the phone page."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder, with_messages_at_the_spare, with_password=PHONES)
        self.pages = {phone: Page(self.front_end, phone) for phone in PHONES}
        self.state, self.is_without_node = STATES[0], False

    def reach(self, state: str, is_without_node: bool = False) -> None:
        if self.is_without_node and (state != self.state or not is_without_node):
            self.is_without_node = False
            self.until_whole()
        while self.state != state:
            self.advance(lambda _: None)
        if is_without_node and not self.is_without_node:
            self.lose_node_during_calls()
        self.until_idle()

    def advance(self, after_move: Callable[[str], None]) -> None:
        """Enters the next state. `after_move` gets each phone as soon as it has registered."""
        system = self.system
        self.state = STATES[(STATES.index(self.state) + 1) % len(STATES)]
        moves = []
        if self.state == "primary_killed":
            system.kill_primary()
            moves = [(phone, system.spare) for phone in system.used]
        elif self.state == "primary_back":
            system.start_primary()
        else:
            moves = [(phone, system.primary) for phone in (RETURN_FIRST if self.state == "phones_return" else [E])]
        for phone, server in moves:
            system.move(phone, server)
            after_move(phone)
        for phone in PHONES:
            system.until_registered_as_meant(phone)
        self.until_whole()

    def lose_node_during_calls(self) -> None:
        """One phone talks through the first server that has it, and another one through the last."""
        self.gather()
        calls = {E: self.system.servers_of(E)[0], D: self.system.servers_of(D)[-1]}
        for phone, server in calls.items():
            self.talk(phone, server)
        self.kill_serving_node()
        self.is_without_node = True
        for phone, server in calls.items():
            self.shows(phone, f"the call through {self.system.name(server)} after the loss of the node", "talking")
            self.command(self.lync[phone], phone, "end", call=next(iter(self.lync[phone].view())))
            self.shows(phone, "the end of that call")

    def until_idle(self) -> None:
        until("the servers have no call", lambda: not self.system.has_calls())
        for phone in self.system.used:
            self.shows(phone, "no call")

    def clients_of(self, phone: str) -> dict[str, Client | Page]:
        return {"Lync": self.lync[phone], "the page": self.pages[phone]}

    def shows(self, phone: str, what: str, *states: str) -> None:
        """Lync and the phone page each show exactly these calls."""

        def shown(user: Client | Page) -> list[str]:
            return sorted(user.view().values())

        for name, user in self.clients_of(phone).items():
            has(f"{name} of {self.system.described(phone)} shows {what}", partial(shown, user), sorted(states))

    def page_has(self, phone: str, what: str, member: str, wanted: object) -> None:
        has(f"the page of {self.system.described(phone)} shows {what}", lambda: self.pages[phone].ask()[member], wanted)

    def command(self, user: Client | Page, phone: str, name: str, **members: str | bool | None) -> None:
        try:
            user.do(name, **members)
        except Refused as refusal:
            raise AssertionError(f"{self.system.described(phone)} cannot {name} {members}: {refusal}") from None

    def ring(self, phone: str, server: Asterisk) -> tuple[str, HangUp]:
        """Returns the caller, when Lync and the page show the call."""
        caller = next(self.callers)
        hang_up = self.system.ring_through(server, phone, caller)
        self.shows(phone, f"the call of {caller} through {self.system.name(server)}", "incoming")
        return caller, hang_up

    def talk(self, phone: str, server: Asterisk) -> tuple[str, HangUp]:
        caller, hang_up = self.ring(phone, server)
        server.phone_is(phone, "ringing")
        self.command(self.lync[phone], phone, "answer", call=next(iter(self.lync[phone].view())))
        self.shows(phone, f"the answered call through {self.system.name(server)}", "talking")
        return caller, hang_up

    def miss(self, phone: str, server: Asterisk) -> str:
        caller, hang_up = self.ring(phone, server)
        hang_up()
        self.shows(phone, "the end of the missed call")
        return caller

    def dial(self, phone: str, user: Client | Page, pick_up: Callable[[], None] = lambda: None) -> None:
        number = next(self.callers)
        self.command(user, phone, "call", number=f"tel:{number}")
        pick_up()
        self.shows(phone, f"its call to {number}", "talking")
        has(f"the provider has one call to {number}", partial(self.system.times_dialled, number), 1)
        self.command(user, phone, "end", call=next(iter(user.view())))
        self.shows(phone, f"the end of its call to {number}")

    def samples(self) -> dict[str, Asterisk]:
        """Phones with the servers that serve them: the first one to return, one that is at both, and the last one."""
        return {phone: self.system.servers_of(phone)[0] for phone in (A, D, E)}


# The checks of each state.


def calls(site: Site) -> None:
    for phone, server in site.system.used.items():
        site.miss(phone, server)


def dialling(site: Site) -> None:
    for phone in site.system.used:
        site.dial(phone, site.lync[phone])
        site.dial(phone, site.pages[phone])


def other_server(site: Site) -> None:
    """The provider tries each server that has the phone. Afterwards the phone is back at its first one."""
    for phone in (C, D):
        for server in reversed(site.system.servers_of(phone)):
            _, hang_up = site.talk(phone, server)
            site.command(site.lync[phone], phone, "hold", call=next(iter(site.lync[phone].view())))
            site.shows(phone, f"the held call through {site.system.name(server)}", "held")
            hang_up()
            site.shows(phone, "the end of that call")
            is_asked_at_its_server(site, phone)


def records(site: Site) -> None:
    """Each server gets calls for a phone that is registered at both, and for one that only one server has."""
    system = site.system
    made = []
    for server in system.running:
        caller, hang_up = site.talk(D, server)
        hang_up()
        site.shows(D, "the end of the answered call")
        made += [(D, server, caller, "answered"), (D, server, site.miss(D, server), "missed")]
        caller = site.miss(E, server) if server in system.servers_of(E) else reach_mailbox(site, E, server)
        made.append((E, server, caller, "missed"))
    for call in made:
        is_recorded_once(site, *call)
    # A second record would have arrived before that of a later call.
    for server in system.running:
        is_recorded_once(site, D, server, site.miss(D, server), "missed")
    for call in made:
        is_recorded_once(site, *call)


def reach_mailbox(site: Site, phone: str, server: Asterisk) -> str:
    caller = next(site.callers)
    hang_up = site.system.ring_through(server, phone, caller)
    server.phone_is(f"outside:{caller.replace('+49', '0')}", "up")
    hang_up()
    return caller


def is_recorded_once(site: Site, phone: str, server: Asterisk, caller: str, result: str) -> None:
    call = f"the {result} call of {caller} through {site.system.name(server)} to {site.system.described(phone)}"

    def results(kind: str) -> list[object]:
        return [event.get("result") for event in site.crm.events(kind, number=caller)]

    def recent() -> list[tuple[str, bool]]:
        rows = [row for row in site.pages[phone].ask()["recent"] if row["number"] == f"tel:{caller}"]
        return [(row["result"], row["is_pending"]) for row in rows]

    for kind in ("ended", "completed"):
        has(f"the CRM has one call.{kind} of {call}", partial(results, kind), [result])
    rings = int(server in site.system.servers_of(phone))
    has(f"the CRM has {rings} call.ringing of {call}", lambda: len(results("ringing")), rings)
    has(
        f"the page has one recent call, with a call-back if it was missed: {call}",
        recent,
        [(result, result == "missed")],
    )


def is_asked_at_its_server(site: Site, phone: str) -> None:
    """Only the spare has messages, so the answer to Lync's question shows which server has given it."""
    server, client = site.system.servers_of(phone)[0], site.lync[phone]

    def has_messages() -> bool:
        return ">true<" in client.request("INFO", "GetMessageWaitingIndicator", f"<device>{client.line}</device>").body

    what = f"Lync of {site.system.described(phone)} reads the message lamp of {site.system.name(server)}"
    has(what, has_messages, server is site.system.spare)


def has_lamp_of_its_server(site: Site, phone: str) -> None:
    """The page does not ask again by itself."""
    server = site.system.servers_of(phone)[0]
    is_asked_at_its_server(site, phone)
    site.page_has(
        phone, f"the message lamp of {site.system.name(server)}", "has_voicemail", server is site.system.spare
    )


def message_lamps(site: Site) -> None:
    for phone in site.system.used:
        has_lamp_of_its_server(site, phone)


def busy_lamps(site: Site) -> None:
    """The colleagues on the page of the front desk."""

    def desk_shows(phone: str, state: str) -> None:
        what = f"the front desk sees {site.system.described(phone)} as {state}"
        has(what, lambda: colleague(site.pages[FRONT_DESK], phone)["state"], state)

    desk_shows(UNPLUGGED, "not_connected")
    for phone in (B, C, D, E):
        for server in site.system.servers_of(phone):
            desk_shows(phone, "idle")
            _, hang_up = site.ring(phone, server)
            desk_shows(phone, "ringing")
            hang_up()
            site.shows(phone, "the end of the missed call")


def has_queue(site: Site, phone: str, what: str, is_logged_in: bool, callers: int) -> None:
    def queues() -> list[tuple[bool, int]]:
        rows = site.pages[phone].ask("/people")["front_desk"]["queues"]
        return [(row["is_logged_in"], len(row["callers"])) for row in rows]

    has(f"the page of {site.system.described(phone)} shows {what}", queues, [(is_logged_in, callers)])


def queues(site: Site) -> None:
    """The agent pauses, so that the caller waits."""
    for phone, server in site.samples().items():
        member, queue = f"Local/{phone}@from-internal/n", f"the queue of {site.system.name(server)}"
        server.ask(f"cli queue add member {member} to 600")
        server.ask(f"cli queue pause member {member}")
        has_queue(site, phone, f"its log-in to {queue}", is_logged_in=True, callers=0)
        hang_up = site.system.ring_through(server, "600", next(site.callers))
        has_queue(site, phone, f"the caller in {queue}", is_logged_in=True, callers=1)
        hang_up()
        server.ask(f"cli queue remove member {member} from 600")
        has_queue(site, phone, f"its log-out from {queue}", is_logged_in=False, callers=0)


def parking(site: Site) -> None:
    for phone, server in site.samples().items():
        page, lot = site.pages[phone], f"{site.system.described(phone)} has parked at {site.system.name(server)}"
        caller, hang_up = site.talk(phone, server)
        site.command(page, phone, "transfer", call=next(iter(page.view())), number="700")
        site.shows(phone, "that the parked call has left")
        has(f"the page shows the caller that {lot}", partial(parked_callers, page), [f"tel:{caller}"])
        site.command(page, phone, "call", number=page.ask("/people")["front_desk"]["parked"][0]["space"])
        site.shows(phone, "the retrieved call", "talking")
        has(f"the page no longer shows the caller that {lot}", partial(parked_callers, page), [])
        hang_up()
        site.shows(phone, "the end of the retrieved call")


def has_settings(site: Site, phone: str, is_forwarded: bool, is_do_not_disturb: bool) -> None:
    for name, user in site.clients_of(phone).items():
        what = f"{name} of {site.system.described(phone)} shows the forwarding and do not disturb of its server"
        has(what, user.settings, (is_forwarded, is_do_not_disturb))


def has_entry(site: Site, server: Asterisk, key: str, value: str) -> None:
    def stored() -> str:
        lines = server.ask(f"cli database get {key}")
        return "".join(line.removeprefix("Value: ") for line in lines if line.startswith("Value: "))

    has(f"{site.system.name(server)} has the entry {key}", stored, value)


def forwarding(site: Site) -> None:
    """Lync turns it on, and the phone's own code turns it off."""
    for phone, server in site.samples().items():
        site.command(site.lync[phone], phone, "forward", number=site.lync[B].line)
        has_entry(site, server, f"CF {phone}", B)
        has_settings(site, phone, True, False)
        server.ask(f"{phone} dial *73")
        has_settings(site, phone, False, False)
        site.shows(phone, "the end of the code's call")


def do_not_disturb(site: Site) -> None:
    """The phone's own code turns it on, and the page turns it off."""
    for phone, server in site.samples().items():
        server.ask(f"{phone} dial *78")
        has_entry(site, server, f"DND {phone}", "YES")
        has_settings(site, phone, False, True)
        site.shows(phone, "the end of the code's call")
        site.command(site.pages[phone], phone, "do_not_disturb", is_on=False)
        has_entry(site, server, f"DND {phone}", "")
        has_settings(site, phone, False, False)


CHECKS = calls, dialling, other_server, records, busy_lamps, queues, parking, forwarding, do_not_disturb, message_lamps


# The cases of single moves.


def one_by_one(state: str, site: Site) -> None:
    """Each phone gets a call as soon as it has registered, and its user then dials."""

    def is_served(phone: str) -> None:
        site.miss(phone, site.system.used[phone])
        site.system.until_registered_as_meant(phone)
        is_asked_at_its_server(site, phone)
        site.dial(phone, site.lync[phone])

    site.reach(STATES[STATES.index(state) - 1])
    site.advance(is_served)


def at_once(site: Site) -> None:
    """The phones register as soon as the primary has started, while the links are still beginning their monitors."""
    system = site.system
    site.reach("primary_killed")
    system.start_primary()
    for phone in system.used:
        system.move(phone, system.primary)
    site.state = "both_run"
    site.until_whole()
    calls(site)


def settings_follow(site: Site) -> None:
    """Only the spare has them, and the phone goes there and back while both servers run."""
    system, member = site.system, f"Local/{E}@from-internal/n"
    site.reach("both_run")
    for command in (f"database put CF {E} {B}", f"database put DND {E} YES", f"queue add member {member} to 600"):
        system.spare.ask(f"cli {command}")
    for server in (system.spare, system.primary):
        system.move(E, server)
        is_at_spare = server is system.spare
        has_settings(site, E, is_at_spare, is_at_spare)
        has_queue(site, E, f"the queue of {system.name(server)}", is_logged_in=is_at_spare, callers=0)
        has_lamp_of_its_server(site, E)
    for command in (f"database del CF {E}", f"database del DND {E}", f"queue remove member {member} from 600"):
        system.spare.ask(f"cli {command}")


def unplugged(site: Site) -> None:
    """It causes no request, no event and no warning, and is served as soon as either server has it."""
    system, client = site.system, site.lync[UNPLUGGED]

    def traces() -> dict[str, int]:
        return {"actions": system.actions("extensions")[UNPLUGGED], "events": len(client.documents)}

    def wait_for_heartbeats() -> None:
        wanted = system.actions("kinds")["Ping"] + HEARTBEATS
        until("the links send heartbeats", lambda: system.actions("kinds")["Ping"] >= wanted)

    def has_lamp_of_spare() -> bool:
        return any(event.tag.endswith("MessageWaitingEvent") for event in client.documents[before_last_move:])

    site.reach("both_run")
    for server in system.servers:
        before_last_move = len(client.documents)
        system.plug_in(UNPLUGGED, server)
        site.miss(UNPLUGGED, server)
        site.dial(UNPLUGGED, client)
        system.unplug(UNPLUGGED)
        site.page_has(UNPLUGGED, "that it is unplugged", "status", "out_of_service")
    until("the move to the spare has ended with the reading of its message lamp", has_lamp_of_spare)
    wait_for_heartbeats()
    before = traces()
    wait_for_heartbeats()
    assert traces() == before, f"the unplugged phone has caused traffic: first {before}, and then {traces()}"
    assert not [problem for problem in problems(site) if UNPLUGGED in problem], problems(site)


def baresip(site: Site) -> None:
    """The real softphone begins at the spare, and returns to the primary."""
    system, phone = site.system, UNPLUGGED

    def is_served_by(server: Asterisk) -> None:
        for one in system.servers:
            system.registered[one].discard(phone)
        system.registered[server].add(phone)
        site.miss(phone, server)
        system.until_registered_as_meant(phone)
        system.spare.phone_is(phone)
        site.dial(phone, site.lync[phone], partial(system.spare.picks_up, phone))
        system.spare.phone_is(phone)

    site.reach("both_run")
    system.spare.ask(f"baresip {phone}")
    is_served_by(system.spare)
    system.spare.ask(f"{phone} moves {system.primary.host}")
    is_served_by(system.primary)
    system.spare.ask(f"{phone} quits")
    system.registered[system.primary].discard(phone)
    system.until_registered_as_meant(phone)


def cut_from_primary(site: Site) -> None:
    """Only the serving node loses the primary. The other one gets its users, and must keep them."""
    site.reach("both_run")
    site.gather()
    cut_off = site.front_end.node
    other = sum(NODES) - cut_off

    def is_needed() -> bool:
        return "After a failover, some users could not telephone" in site.admin("GET", "health")["says"]

    with site.cut(cut_off, site.system.primary):
        has("the node without the primary has no session", partial(site.sessions_at, cut_off), 0)
        for phone in (A, D):
            site.miss(phone, site.system.primary)
        until("the status warns against a failover", is_needed)
        _, answer = exchange("POST", f"http://127.0.0.1:848{other}/api/v1/drain", b"")
        assert "whose calls no other link shows" in str(answer) and site.sessions_at(cut_off) == 0, answer
        site.miss(D, site.system.primary)
    site.until_whole()


def primary_hangs(site: Site) -> None:
    """The primary stands still until its sessions have left. Its calls then continue, and keep their ids."""
    system = site.system
    site.reach("both_run")
    _, hang_up_ringing = site.ring(B, system.primary)
    _, hang_up_talking = site.talk(D, system.primary)
    system.pause(True)
    try:
        site.shows(D, "no call, because it is at the spare")
        until("Lync of the ringing phone has left the primary", lambda: not site.lync[B].view())
    finally:
        system.pause(False)
    site.until_whole()
    site.shows(B, "the ringing call again", "incoming")
    site.shows(D, "the answered call again", "talking")
    site.command(site.pages[B], B, "answer", call=next(iter(site.pages[B].view())))
    site.shows(B, "the call that it has answered", "talking")
    hang_up_ringing()
    hang_up_talking()
    site.until_idle()


def names_stopping_primary(site: Site, is_named: bool) -> None:
    def is_so() -> bool:
        return any("pbx" in problem and "shutting down" in problem for problem in problems(site))

    has("the status names the primary while it stops", is_so, is_named)


def dials_through(site: Site, phone: str, server: Asterisk) -> None:
    """At the first attempt. The phone rings once in all, and Lync gets no event of another call or of an outage."""
    client = site.lync[phone]

    def rings() -> list[int]:
        return [one.ask(f"{phone} state").get("rings", 0) for one in site.system.servers]

    expected = [count + (one is server) for count, one in zip(rings(), site.system.servers, strict=True)]
    client.was_out_of_service = client.was_refused_for_link = False
    earlier = len(client.events)
    site.dial(phone, client)
    assert rings() == expected, f"{phone} has rung {rings()} times instead of {expected}"
    assert not client.was_refused_for_link and not client.was_out_of_service, f"Lync of {phone} has met an outage"
    assert len({event.split()[1].partition("/")[0] for event in client.events[earlier:]}) == 1, client.events[earlier:]


def begin_to_stop(site: Site, how: str) -> HangUp:
    """All phones are registered at both servers, and C talks through the primary. D dials before any heartbeat."""
    system = site.system
    site.reach("both_run")
    for phone in system.used:
        system.register(phone, system.spare)
        system.until_registered_as_meant(phone)
    _, hang_up = site.talk(C, system.primary)
    system.wind_down_primary(how)
    dials_through(site, D, system.spare)
    names_stopping_primary(site, True)
    return hang_up


def return_to_primary(site: Site) -> None:
    system = site.system
    for phone in system.used:
        system.used[phone] = system.spare
        system.move(phone, system.primary)
        system.until_registered_as_meant(phone)
    site.until_whole()
    names_stopping_primary(site, False)
    for phone in system.used:
        is_asked_at_its_server(site, phone)
    dials_through(site, D, system.primary)


def gracefully(site: Site) -> None:
    system = site.system
    hang_up = begin_to_stop(site, "stop")
    site.dial(A, site.pages[A])
    site.miss(B, system.spare)
    site.sign_in_again(E)
    site.dial(E, site.lync[E])
    site.shows(C, "the call that keeps the primary running", "talking")
    hang_up()
    site.shows(C, "the end of that call")
    site.dial(C, site.lync[C])
    system.until_primary_has_stopped()
    names_stopping_primary(site, False)
    system.start_primary()
    return_to_primary(site)


def aborted(site: Site) -> None:
    hang_up = begin_to_stop(site, "stop")
    site.system.abort_wind_down()
    names_stopping_primary(site, False)
    site.command(site.lync[C], C, "hold", call=next(iter(site.lync[C].view())))
    site.shows(C, "the held call", "held")
    hang_up()
    return_to_primary(site)


def restarts(site: Site) -> None:
    begin_to_stop(site, "restart")()
    site.system.until_primary_has_restarted()
    return_to_primary(site)


def leaves_silently(site: Site) -> None:
    """D is not qualified. It loses its route to the primary, which keeps its registration. Each sign of life brings it back."""
    system = site.system
    site.reach("both_run")

    def call_out() -> None:
        system.primary.ask(f"{D} dial 0301234560")
        site.shows(D, "its own call", "talking")
        system.primary.ask(f"{D} hangup")

    # Another expiry time, because the last registration may date from the same second.
    for sign_of_life in (partial(system.primary.ask, f"{D} register 3000"), call_out):
        system.primary.ask(f"{D} mode deaf")
        dials_through(site, D, system.spare)
        originated = system.primary.ask("actions")["kinds"]["Originate"]
        site.dial(D, site.pages[D])
        assert system.primary.ask("actions")["kinds"]["Originate"] == originated, "the primary was tried again"
        system.primary.ask(f"{D} mode")
        sign_of_life()
        is_asked_at_its_server(site, D)
        site.until_idle()


def responds_to_qualify(site: Site) -> None:
    """A is qualified, and misses one call between two checks."""
    system = site.system
    site.reach("both_run")
    system.register(A, system.spare)
    system.until_registered_as_meant(A)
    system.primary.ask(f"{A} mode deaf")
    dials_through(site, A, system.spare)

    def is_back() -> bool:
        """Two round trips may last equally long, so the check is repeated."""
        system.primary.ask(f"cli pjsip qualify {A}")
        return not site.pages[A].ask()["has_voicemail"]

    site.page_has(A, "the message lamp of the spare", "has_voicemail", True)
    system.primary.ask(f"{A} mode")
    until("the primary has the phone again", is_back)
    system.unregister(A, system.spare)
    system.until_registered_as_meant(A)


def silent_at_both(site: Site) -> None:
    system = site.system
    site.reach("both_run")
    for server in system.servers:
        server.ask(f"{D} mode deaf")
    try:
        site.lync[D].do("call", number=f"tel:{next(site.callers)}")
    except Refused:
        site.page_has(D, "that it is gone", "status", "out_of_service")
    else:
        raise AssertionError("Lync got a positive answer, and no phone rings")
    for server in system.servers:
        server.ask(f"{D} mode")
        server.ask(f"{D} register 2000")
    site.until_idle()


def same_id(site: Site) -> None:
    """Without a `systemname`, both servers can give a call the same id in the same second."""
    pbx_id, system = "1800000000.42", site.system
    site.reach("both_run")
    for server, phone in [(system.primary, A), (system.spare, UNPLUGGED)]:
        if phone == UNPLUGGED:
            system.plug_in(phone, server)
            system.until_registered_as_meant(phone)
        actions = (
            "Action: Login\nUsername: lyncpin\nSecret: lab\nEvents: off\n\n"
            f"Action: Originate\nChannel: PJSIP/{phone}\nChannelId: {pbx_id}\nAsync: true\n"
            "Context: from-internal\nExten: 0301234560\nPriority: 1\n\n"
        )
        with socket.create_connection((server.host, 5038)) as panel:
            panel.sendall(actions.replace("\n", "\r\n").encode())
            server.phone_is(phone, "ringing")
        server.ask(f"{phone} answer")
        site.shows(phone, f"the call through {system.name(server)}", "talking")
    system.primary.ask(f"{A} hangup")
    system.spare.ask(f"{UNPLUGGED} hangup")
    site.until_idle()
    system.unplug(UNPLUGGED)

    def keys() -> set[str]:
        return {event["key"] for event in site.crm.events("completed", pbx_id=pbx_id)}

    has("the CRM has two whole calls", lambda: len(keys()), 2)


def in_state(state: str, is_without_node: bool, check: Callable[[Site], None], site: Site) -> None:
    site.reach(state, is_without_node)
    check(site)


def all_cases() -> dict[str, Callable[[Site], None]]:
    """In the order that needs the fewest changes of the state."""
    cases: dict[str, Callable[[Site], None]] = {}
    for state in STATES:
        if state in ("primary_killed", "phones_return"):
            cases[f"{state}::one_by_one"] = partial(one_by_one, state)
        for suffix in ("", "_without_node"):
            for check in CHECKS:
                cases[f"{state}{suffix}::{check.__name__}"] = partial(in_state, state, bool(suffix), check)
    cases["phones_return::at_once"] = at_once
    cases["both_run::same_id"] = same_id
    cases["both_run::primary_hangs"] = primary_hangs
    # After an aborted stop, Asterisk exits at its next restart.
    cases |= {f"primary_stops::{case.__name__}": case for case in (gracefully, restarts, aborted)}
    cases |= {f"silent_phone::{case.__name__}": case for case in (leaves_silently, responds_to_qualify, silent_at_both)}
    cases["one_node::cut_from_primary"] = cut_from_primary
    return cases | {f"single_phone::{case.__name__}": case for case in (settings_follow, unplugged, baresip)}


def main() -> None:
    cases = all_cases()

    def named_by(word: str) -> list[str]:
        if names := [name for name in cases if name.startswith(word) or name.endswith(word)]:
            return names
        raise SystemExit(f"there is no case {word}: use {', '.join(cases)}")

    names = [name for word in sys.argv[1:] or [""] for name in named_by(word)]
    site = Site(Path(tempfile.gettempdir()))
    run_cases(names, lambda name: cases[name](site), share_a_site=True)


if __name__ == "__main__":
    main()
