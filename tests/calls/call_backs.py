"""Customers who have reached no person, and who then owes them a call."""

import signal
import time
from collections.abc import Callable
from contextlib import suppress

from cases import FOR_SALES, GIVES_UP_AFTER_S, calls_back
from office import RIGHTS, A, B, C, D, E, F, Office
from rig import NODES, until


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
    office.owes("+49307010", B, C, F)
    office.presses_done(C, "+49307010")
    office.page_shows(B, "recent", number="tel:+49307010", is_pending=False, answered_by=f"Person {C}", route=FOR_SALES)
    office.owes("+49307020", B, C, F)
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


def site_chooses_the_numbers_of_the_front_desk(office: Office) -> None:
    def hangs_up_in(menu: str, caller: str) -> None:
        office.ask(f"outside:{caller} dial {menu}")
        office.phone_is(f"outside:{caller}", "up")
        office.hang_up(f"outside:{caller}")

    office.rights = f'{RIGHTS}\nfront_desk_numbers = ["+4989660001"]'
    for node in NODES:
        office.pair.stop(node, signal.SIGTERM)
        office.start(node)
        office.pair.until_ready()
    office.begin_case()
    hangs_up_in("660002", "0307130")
    for caller in ("0307140", "0307150", "0307160"):
        hangs_up_in("660001", caller)
        office.owes(f"+49{caller[1:]}", F)
    office.owes("+49307130")
    calls_back(office, B, "0307140")
    office.owes("+49307140")

    misses(office, [B, C], "0307165", "0891230")
    office.owes("+49307165", B, C, F)
    misses(office, [F], "0307170", F)
    own = office.page_shows(F, "recent", number="tel:+49307170", is_pending=True, is_for_front_desk=False)
    office.page(B, "/done-all", {"at_ms": own["at_ms"]})
    office.page_shows(F, "recent", number="tel:+49307150", is_for_front_desk=True)
    office.page(F, "/done-all", {"at_ms": own["at_ms"]})
    office.owes("+49307150")
    office.owes("+49307160")
    office.owes("+49307165", B, C)
    office.owes("+49307170", F)


def misses(office: Office, phones: list[str], caller: str, number: str) -> None:
    office.ask(f"outside:{caller} dial {number}")
    for phone in phones:
        office.page_shows(phone, "calls", state="incoming")
    office.hang_up(f"outside:{caller}")


def customer_is_not_reached(office: Office) -> None:
    def presses_not_reached(phone: str) -> None:
        row = office.page_shows(phone, "recent", number="tel:+49307180", can_reopen=True)
        office.page(phone, "/not-reached", {"number": row["number"], "at_ms": row["at_ms"]})
        office.owes("+49307180", B, C, F)

    misses(office, [B, C], "0307180", "0891234")
    office.owes("+49307180", B, C, F)
    office.do(B, "call", number="0307180")
    office.owes("+49307180")
    # B still hears a long greeting, and the end of that call settles nothing.
    presses_not_reached(B)
    office.hang_up(B)
    office.page_shows(B, "recent", number="tel:+49307180", result="answered")
    office.presses_done(C, "+49307180")
    office.page_shows(B, "recent", number="tel:+49307180", answered_by=f"Person {C}")
    presses_not_reached(B)
    calls_back(office, C, "0307180")
    office.owes("+49307180")


def short_call_to_a_mailbox_settles_nothing(office: Office) -> None:
    for caller in ("0307400", "0307410"):
        misses(office, [B, C], caller, "0891234")
        office.owes(f"+49{caller[1:]}", B, C, F)
    office.do(B, "call", number="0307400")
    office.page_shows(B, "calls", state="talking")
    office.hang_up(B)
    office.page_shows(B, calls=[])
    # The later conversation shows that the short call would have counted by now.
    calls_back(office, B, "0307410")
    office.owes("+49307410")
    office.owes("+49307400", B, C, F)


def caller_leaves_a_queue_as_soon_as_it_is_listed(office: Office) -> None:
    """This dial plan sets no variable that names the queue, and plays no music."""
    office.ask("cli dialplan add extension 0891238,1,Queue(600,r) into inbound-routes")
    for caller in (f"030742{n}" for n in range(6)):
        office.ask(f"outside:{caller} dial 0891238")
        until("it is listed", lambda: office.page(F, "/people")["front_desk"]["queues"][0]["callers"], every_s=0.01)
        office.hang_up(f"outside:{caller}")
        office.crm.gets("completed", number=f"+49{caller[1:]}", group="600")
        office.owes(f"+49{caller[1:]}", F)
        office.page_shows(F, "queues", callers=[])


def colleague_answers_the_next_call(office: Office) -> None:
    misses(office, [C], "0307190", C)
    office.owes("+49307190", C)
    office.ask("outside:0307190 dial 0891234")
    office.page_shows(C, "calls", state="incoming")
    office.picks_up(B)
    office.hang_up(B)
    office.page_shows(C, "recent", number="tel:+49307190", result="missed", is_pending=False, answered_by=f"Person {B}")


def leaves_message(office: Office, caller: str) -> None:
    until("the mailbox answers", lambda: "'application': 'VoiceMail'" in str(office.ask("channels")))
    time.sleep(2 * GIVES_UP_AFTER_S)
    office.hang_up(f"outside:{caller}")


def direct_number_without_channelvars(office: Office) -> None:
    file = office.folder / "etc/manager.conf"
    usual = file.read_text()
    file.write_text(usual.replace(",EXTTOCALL", ""))
    for command in ("manager reload", f"database put DND {B} YES", f"database put AMPUSER {B}/voicemail default"):
        office.ask(f"cli {command}")
    for caller, number in [("0307200", "0897707"), ("0307210", "0897717")]:
        office.ask(f"outside:{caller} dial {number}")
        leaves_message(office, caller)
        office.owes(f"+49{caller[1:]}", B)
        office.crm.gets("ended", B, number=f"+49{caller[1:]}", result="missed")
    file.write_text(usual)
    for command in ("manager reload", f"database del DND {B}", f"database del AMPUSER {B}/voicemail"):
        office.ask(f"cli {command}")


def agent_asks_in_vain_and_passes_the_customer_on(office: Office) -> None:
    """The queue's Local channels are transferred instead of the customer's own."""
    for caller, number, team in [("0307220", "650001", ()), ("0307230", "700", (A, F)), ("0307240", f"*{C}", (C, F))]:
        office.ask(f"outside:{caller} dial 62{A}")
        office.picks_up(A)
        held = office.page_shows(A, "calls")["id"]
        office.do(A, "consult", call=held, number=B)
        office.page_shows(B, "calls", state="incoming")
        office.do(A, "reconnect", held=held, active=office.page_shows(A, "calls", state="ringing")["id"])
        office.do(A, "transfer", call=office.page_shows(A, "calls", state="talking")["id"], number=number)
        office.page_shows(A, calls=[])
        time.sleep(2 * GIVES_UP_AFTER_S)
        office.hang_up(f"outside:{caller}")
        office.crm.gets("completed", number=f"+49{caller[1:]}")
        office.owes(f"+49{caller[1:]}", *team)
    office.owes(f"+4989123{A}")
    office.owes("+49307220")


def transfer_to_a_group_that_rings_no_phone(office: Office) -> None:
    for caller, number in [("0307250", "660003"), ("0307260", "614")]:
        office.ask(f"outside:{caller} dial {F}")
        office.picks_up(F)
        office.do(F, "transfer", call=office.page_shows(F, "calls")["id"], number=number)
        office.page_shows(F, calls=[])
        time.sleep(2 * GIVES_UP_AFTER_S)
        office.hang_up(f"outside:{caller}")
    office.owes("+49307260", F)
    office.owes("+49307250")


def group_that_rings_no_phone(office: Office) -> None:
    for phone in (B, C):
        office.ask(f"cli database put DND {phone} YES")
    # Terminate Call, a greeting, a closed queue, and Follow Me, which is no group.
    for caller, number, team in [
        ("0307270", "0891235", F),
        ("0307280", "0891236", F),
        ("0307290", "0891237", F),
        ("0307300", "0891232", B),
    ]:
        office.ask(f"outside:{caller} dial {number}")
        if number == "0891236":
            office.phone_is(f"outside:{caller}", "up")
            office.hang_up(f"outside:{caller}")
        office.owes(f"+49{caller[1:]}", team)
    office.crm.gets("completed", number="+49307290", group="600")
    for phone in (B, C):
        office.ask(f"cli database del DND {phone}")


def customer_hangs_up_on_hold(office: Office) -> None:
    def calls(caller: str, number: str = A) -> str:
        office.ask(f"outside:{caller} dial {number}")
        office.picks_up(A)
        return str(office.page_shows(A, "calls", state="talking")["id"])

    def gives_up(caller: str, *team: str) -> None:
        office.ask(f"outside:{caller} hangup")
        office.crm.gets("ended", A, number=f"+49{caller[1:]}", result="answered")
        for phone in (A, B):
            # KeyError: the phone has no call, or Asterisk has just ended it.
            with suppress(KeyError):
                office.ask(f"{phone} hangup")
        office.hang_up()
        office.crm.gets("completed", number=f"+49{caller[1:]}", joined=None)
        office.owes(f"+49{caller[1:]}", *team)
        office.page_shows(A, calls=[])

    def consults(caller: str) -> dict[str, str]:
        held = calls(caller)
        office.do(A, "consult", call=held, number=B)
        office.picks_up(B)
        return {"held": held, "active": office.page_shows(A, "calls", state="talking", is_outgoing=True)["id"]}

    # These two have reached their person. The later call-backs show that theirs would have been stored by now.
    office.do(A, "hold", call=(call := calls("0307310")))
    office.do(A, "resume", call=office.page_shows(A, "calls", id=call, state="held")["id"])
    office.page_shows(A, "calls", state="talking")
    gives_up("0307310")
    office.do(A, "connect", **consults("0307320"))
    office.page_shows(A, calls=[])
    gives_up("0307320")

    consults("0307330")
    gives_up("0307330", A)
    calls("0307340", f"62{A}")
    office.ask(f"{A} hold")
    office.page_shows(A, "calls", state="held")
    gives_up("0307340", A, F)
    # Asterisk holds the call of a phone that does not obey.
    office.ask(f"{A} mode plain")
    office.do(A, "hold", call=calls("0307350"))
    office.page_shows(A, "calls", state="held")
    gives_up("0307350", A)
    office.ask(f"{A} mode")
    office.owes("+49307310")
    office.owes("+49307320")
    office.owes("+49307330", A)


def ringing_call_of_a_group_is_passed_on(office: Office) -> None:
    office.ask("outside:0307360 dial 0891235")
    office.page_shows(C, "calls", state="incoming")
    office.do(B, "transfer", call=office.page_shows(B, "calls", state="incoming")["id"], number=D)
    office.page_shows(C, calls=[])
    office.picks_up(D)
    office.hang_up("outside:0307360")
    # The group's bar on mailboxes has ended.
    office.ask("outside:0307370 dial 0891235")
    office.do(B, "transfer", call=office.page_shows(B, "calls", state="incoming")["id"], number=f"*{D}")
    leaves_message(office, "0307370")
    office.owes("+49307360")


def ringing_call_of_a_queue_has_no_transfer(office: Office) -> None:
    def offers_transfer() -> bool:
        return "deflect" in office.page(E)["can"]

    office.ask(f"outside:0307380 dial 63{E}")
    call = office.page_shows(E, "calls", state="incoming")["id"]
    until("the button is gone", lambda: not offers_transfer())
    office.refuses("Allowed side effects", E, "transfer", call=call, number=D)
    office.hang_up("outside:0307380")
    office.page_shows(E, calls=[])
    office.ask(f"cli queue remove member PJSIP/{E} from q{E}")
    # Over a Local channel, the caller stays in the queue.
    office.ask(f"outside:0307390 dial 62{E}")
    until("the page has the queue", lambda: office.page_shows(E, "calls", state="incoming")["route"])
    assert offers_transfer()
    office.hang_up("outside:0307390")
    office.ask(f"cli queue remove member Local/{E}@from-queue/n from q{E}")


def busy_phones(office: Office) -> None:
    office.ask(f"{B} mode busy")
    # Asterisk can name the group, which the front desk needs, only while the call lasts.
    office.ask(f"{C} mode busy late")
    for caller, number, team in [
        ("0307040", "0891230", (B, C, F)),
        ("0307050", "0891231", (B, C, F)),
        ("0307060", B, (B,)),
    ]:
        office.ask(f"outside:{caller} dial {number}")
        office.owes(f"+49{caller[1:]}", *team)
        office.hang_up()
    for phone in (B, C):
        office.ask(f"{phone} mode")
    calls_back(office, C, "0307040")
    office.owes("+49307040")
    office.do(C, "clear_recent")
    until("only open call-backs are left", lambda: all(row["is_pending"] for row in office.page(C)["recent"]))
    office.owes("+49307050", B, C, F)


def every_phone_of_a_group_refuses_at_once(office: Office) -> None:
    """The links are delayed, so each call has ended before a node can ask for its group."""
    for phone in (B, C):
        office.ask(f"{phone} mode busy")
    for caller, number in [("0307430", "0891230"), ("0307440", "0891231"), ("0307450", "0891234")]:
        with office.delayed_links():
            office.ask(f"outside:{caller} dial {number}")
            office.phone_is(f"outside:{caller}")
            office.hang_up()
        office.owes(f"+49{caller[1:]}", B, C, F)
    for phone in (B, C):
        office.ask(f"{phone} mode")


def another_number_of_the_contact(office: Office) -> None:
    for name, mobile in [("Eve Lang", "0171 7070"), ("Tom Kurz", "0171 7080")]:
        contact = {"name": name, "numbers": [f"030 {mobile[5:]}", mobile, "030 7090"]}
        office.pair.admin("POST", "contacts", contact, node=2)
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
        office.refuses("invalid_number", A, "transfer", call=call, number="705")
        if state == "incoming":
            office.picks_up(A)
    office.phone_is("outside:0307100", "up")
    office.hang_up("outside:0307100")


CASES: list[Callable[[Office], None]] = [
    empty_queue,
    queue_without_a_team,
    direct_number_without_channelvars,
    agent_asks_in_vain_and_passes_the_customer_on,
    transfer_to_a_group_that_rings_no_phone,
    group_that_rings_no_phone,
    customer_hangs_up_on_hold,
    ringing_call_of_a_group_is_passed_on,
    ringing_call_of_a_queue_has_no_transfer,
    customer_is_not_reached,
    short_call_to_a_mailbox_settles_nothing,
    caller_leaves_a_queue_as_soon_as_it_is_listed,
    colleague_answers_the_next_call,
    busy_phones,
    every_phone_of_a_group_refuses_at_once,
    another_number_of_the_contact,
    ringing_call_is_sent_away,
    empty_parking_space,
]
