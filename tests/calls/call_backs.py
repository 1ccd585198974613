"""Customers who have reached no person, and who then owes them a call."""

import signal
from collections.abc import Callable

from cases import FOR_SALES, calls_back
from office import RIGHTS, A, B, C, D, F, Office, request
from rig import NotYet, until


def gives_up_in(office: Office, caller: str, queue: str) -> None:
    office.ask(f"outside:{caller} dial {queue}")
    until("the customer waits", lambda: "'application': 'Queue'" in str(office.ask("channels")))
    # Each link answers in order, so it has learnt the queue before this later call.
    office.do(A, "call", number="0305550")
    office.page_shows(A, "calls", state="talking")
    office.hang_up(A, f"outside:{caller}")
    office.page_shows(A, calls=[])


def empty_queue(office: Office) -> None:
    for caller in ("0307010", "0307020"):
        gives_up_in(office, caller, "600")
    office.owes("+49307010", F)
    for phone in (B, C):
        office.ask(f"cli queue add member Local/{phone}@from-internal/n to 600")
    office.owes("+49307010", B, C)
    office.presses_done(C, "+49307010")
    office.page_shows(B, "recent", number="tel:+49307010", is_pending=False, answered_by=f"Person {C}", route=FOR_SALES)
    office.owes("+49307020", B, C)
    office.ask(f"{C} mode auto")
    office.ask("outside:0307020 dial 600")
    office.page_shows(C, "calls", state="talking")
    office.ask(f"{C} mode")
    office.owes("+49307020")
    office.hang_up("outside:0307020")
    for phone in (B, C):
        office.ask(f"cli queue remove member Local/{phone}@from-internal/n from 600")


def queue_without_a_team(office: Office) -> None:
    gives_up_in(office, "0307030", f"64{D}")
    office.owes("+49307030", F)


def status_asks_for_a_front_desk(office: Office) -> None:
    def restart(rights: str) -> None:
        office.rights = rights
        office.stop(2, signal.SIGTERM)
        office.start(2)
        office.until_whole()

    def is_asked() -> bool:
        return any(trouble["what"] == "call_backs_unseen" for trouble in request("http://127.0.0.1:8482/api/v1/node")["troubles"])

    restart('callers_shown_to = ["has-left@contoso.com"]')
    office.begin_case()
    gives_up_in(office, "0307130", f"64{D}")
    until("the status asks", is_asked)
    restart(RIGHTS)
    office.owes("+49307130", F)
    until("the question is answered", lambda: not is_asked())


def busy_phones(office: Office) -> None:
    for phone in (B, C):
        office.ask(f"{phone} mode busy")
    for caller, number, team in [("0307040", "0891230", (B, C)), ("0307050", "0891231", (B, C)), ("0307060", B, (B,))]:
        office.ask(f"outside:{caller} dial {number}")
        office.owes(f"+49{caller[1:]}", *team)
        office.hang_up()
    for phone in (B, C):
        office.ask(f"{phone} mode")
    calls_back(office, C, "0307040")
    office.owes("+49307040")
    office.do(C, "clear_recent")
    until("only open call-backs are left", lambda: all(row["is_pending"] for row in office.page(C)["recent"]))
    office.owes("+49307050", B, C)


def another_number_of_the_contact(office: Office) -> None:
    for name, mobile in [("Eve Lang", "0171 7070"), ("Tom Kurz", "0171 7080")]:
        request("http://127.0.0.1:8482/api/v1/contacts", {"name": name, "numbers": [f"030 {mobile[5:]}", mobile, "030 7090"]})
    for caller in ("0307070", "0307090"):
        office.ask(f"outside:{caller} dial {D}")
        office.page_shows(D, "calls", state="incoming")
        office.hang_up(f"outside:{caller}")
        office.page_shows(D, calls=[])
    office.page_shows(D, "recent", name="Eve Lang", is_pending=True)
    calls_back(office, D, "01717070")
    office.owes("+49307070")
    office.owes("+49307090", D)


def ringing_call_is_sent_away(office: Office) -> None:
    for caller, number in [("0307110", "01717112"), ("0307120", "700")]:
        office.ask(f"outside:{caller} dial {D}")
        office.do(D, "transfer", call=office.page_shows(D, "calls", state="incoming")["id"], number=number)
        office.page_shows(D, calls=[])
        office.hang_up(f"outside:{caller}")
        office.owes(f"+49{caller[1:]}", D)
        office.presses_done(D, f"+49{caller[1:]}")
        office.owes(f"+49{caller[1:]}")


def empty_parking_space(office: Office) -> None:
    office.ask(f"outside:0307100 dial {A}")
    for state in ("incoming", "talking"):
        call = office.page_shows(A, "calls", state=state)["id"]
        try:
            office.do(A, "transfer", call=call, number="705")
        except NotYet as refusal:
            assert "invalid_number" in str(refusal), refusal
        else:
            raise AssertionError("the caller was sent to an empty space")
        if state == "incoming":
            office.picks_up(A)
    office.phone_is("outside:0307100", "up")
    office.hang_up("outside:0307100")


CASES: list[Callable[[Office], None]] = [
    empty_queue,
    queue_without_a_team,
    busy_phones,
    another_number_of_the_contact,
    ringing_call_is_sent_away,
    empty_parking_space,
]
