"""A customer's call, as the CRM and the phone page get it. Each case begins and ends without calls."""

import os
import signal
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from messages import answers, message, takes
from office import PAGE, PHONES, SPARE, A, B, C, D, E, F, Office
from rig import NODES, WITNESS, accepted, until

CUSTOMER, ITS_NUMBER = "outside:0301234", "+49301234"
GIVES_UP_AFTER_S = 0.8
# An outgoing call that lasts this long counts as a conversation, and not as a mailbox.
CONVERSATION_S = 21
# Asterisk announces a transfer before it accepts the number.
PROMPT_S = 1.5
FOR_SALES = {"called": "tel:600;phone-context=dialstring", "called_name": "Sales", "group": "Sales"}


def whole(extension: str) -> str:
    return f"+4989123{extension}"


def recent(office: Office, phone: str, call: dict[str, str]) -> dict[str, object]:
    """The row of a call that the CRM has got."""
    row: dict[str, object] = office.page_shows(phone, "recent", id=call["id"])
    return row


def ring_group(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial *1{B}")
    for phone in (B, C):
        office.crm.gets("ringing", phone)
    office.picks_up(B)
    office.hang_up(CUSTOMER)
    other = office.crm.gets("ended", C, result="answered_elsewhere", answered_by=whole(B))
    assert (
        recent(office, C, other).items()
        >= {"result": "answered_elsewhere", "answered_by": f"Person {B}", "is_pending": False}.items()
    )
    office.crm.gets(
        "completed", key=other["key"], result="answered", number=ITS_NUMBER, answered_by=whole(B), group=f"*1{B}"
    )


def unanswered_group(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial *2{B}")
    for phone in (B, C):
        office.page_shows(phone, "calls", state="incoming")
    [linked] = {channel["call"] for channel in office.ask("channels")}
    office.hang_up(CUSTOMER)
    key = office.crm.gets("ended", B, result="missed", pbx_id=linked)["key"]
    office.crm.gets("ended", C, result="missed", key=key)
    office.crm.gets("completed", result="missed", key=key)


def queue_in_rounds(office: Office) -> None:
    for phone in (B, C):
        office.ask(f"cli queue add member Local/{phone}@from-internal/n to 600")
    rings = office.ask(f"{B} state").get("rings", 0)
    office.ask(f"{CUSTOMER} dial 600")
    until("the second round begins", lambda: office.ask(f"{B} state").get("rings", 0) > rings + 1)
    office.ask(f"{B} mode auto")
    office.page_shows(B, "calls", state="talking")
    office.ask(f"{B} mode")
    office.hang_up(CUSTOMER)
    for phone in (B, C):
        office.ask(f"cli queue remove member Local/{phone}@from-internal/n from 600")
    answered = office.crm.gets("ended", B, result="answered")
    office.crm.gets("ended", C, result="answered_elsewhere")
    office.crm.gets("completed", result="answered", group="600", called="600")
    assert len(office.crm.events("ended")) == 2
    office.page_shows(B, "recent", id=answered["id"], route=FOR_SALES)


def mailbox_of_a_mobile_lifts(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial 60{A}")
    until("the mobile is asked for a key", lambda: "'application': 'Read'" in str(office.ask("channels")))
    until("the mobile is dropped", lambda: "'application': 'Read'" not in str(office.ask("channels")))
    office.hang_up(CUSTOMER)
    office.page_shows(
        A, "recent", id=recent(office, A, office.crm.gets("ended", A, result="missed"))["id"], is_pending=True
    )
    office.crm.gets("completed", result="missed", answered_by=None)


def mobile_confirms(office: Office) -> None:
    office.ask("outside:01715550 mode")
    office.ask(f"{CUSTOMER} dial 60{A}")
    until("the mobile is asked for a key", lambda: "'application': 'Read'" in str(office.ask("channels")))
    office.ask("outside:01715550 digits 1")
    office.crm.gets("ended", A, result="answered_elsewhere")
    office.hang_up(CUSTOMER)
    office.crm.gets("completed", result="answered", answered_by="+491715550")


def calls_back(office: Office, phone: str, number: str) -> None:
    office.do(phone, "call", number=number)
    office.page_shows(phone, "calls", state="talking")
    time.sleep(CONVERSATION_S)
    office.hang_up(phone)


def caller_gives_up_in_a_queue(office: Office) -> None:
    for phone in (B, C):
        office.ask(f"cli queue add member Local/{phone}@from-internal/n to 600")
        office.ask(f"cli queue pause member Local/{phone}@from-internal/n")
    until("both nodes have read the members", lambda: all(office.is_agent(C, node) for node in NODES))
    office.ask("outside:0306000 dial 600")
    until("the customer waits in the queue", lambda: office.page_shows(B, "queues", is_logged_in=True)["callers"])
    office.hang_up("outside:0306000")
    rows = {phone: office.crm.gets("ended", phone, result="missed", number="+49306000")["id"] for phone in (B, C)}
    for phone, row in rows.items():
        office.page_shows(phone, "recent", id=row, is_pending=True, route=FOR_SALES)
        office.ask(f"cli queue remove member Local/{phone}@from-internal/n from 600")
    assert len(office.crm.events("ended")) == 2
    calls_back(office, B, "0306000")
    office.page_shows(C, "recent", id=rows[C], result="missed", is_pending=False, answered_by=f"Person {B}")


def transfer_that_rings_no_phone(office: Office) -> None:
    office.ask(f"cli database put DND {B} YES")
    office.ask(f"cli queue add member Local/{C}@from-internal/n to 600")
    office.ask(f"cli queue pause member Local/{C}@from-internal/n")
    for customer, number, phone in [("0306020", B, B), ("0306030", "600", C)]:
        office.ask(f"outside:{customer} dial {A}")
        office.picks_up(A)
        office.do(A, "transfer", call=office.page_shows(A, "calls", state="talking")["id"], number=number)
        if phone == C:
            until(
                "the customer waits in the queue", lambda: office.page_shows(C, "queues", is_logged_in=True)["callers"]
            )
            office.hang_up(f"outside:{customer}")
        office.crm.gets("ended", phone, result="missed", number=f"+49{customer[1:]}")
    office.ask(f"cli database del DND {B}")
    office.ask(f"cli queue remove member Local/{C}@from-internal/n from 600")


def one_call_back_settles_a_group(office: Office) -> None:
    rows = []
    for number in (f"*1{B}", D):
        office.ask(f"outside:0306010 dial {number}")
        last = C if number != D else D
        office.page_shows(last, "calls", state="incoming")
        office.hang_up("outside:0306010")
        rows.append(recent(office, last, office.crm.gets("ended", last, result="missed"))["id"])
    calls_back(office, B, "0306010")
    office.page_shows(C, "recent", id=rows[0], is_pending=False)
    office.page_shows(D, "recent", id=rows[1], is_pending=True)


def provider_sends_the_whole_number(office: Office) -> None:
    line = f"tel:{whole(SPARE)};ext={SPARE}"
    office.add_person(SPARE, line=line)
    office.ask(f"{CUSTOMER} dial {whole(SPARE)}")
    office.page_shows(SPARE, "calls", state="incoming")
    office.hang_up(CUSTOMER)
    assert recent(office, SPARE, office.crm.gets("ended", SPARE, called=whole(SPARE)))["route"] is None
    office.ask(f"{SPARE} forward {B}")
    office.ask(f"{CUSTOMER} dial {whole(SPARE)}")
    office.page_shows(B, "calls", route={"called": line, "called_name": f"Person {SPARE}", "group": ""})
    office.hang_up(CUSTOMER)


def own_parked_caller(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial {B}")
    office.picks_up(B)
    office.do(B, "transfer", call=office.page_shows(B, "calls")["id"], number="700")
    assert office.page_shows(B, "parked")["caller"]["number"] == f"tel:{ITS_NUMBER}"
    assert office.page_shows(C, "parked")["caller"]["number"] == ""
    office.hang_up(CUSTOMER)


def two_parking_lots(office: Office) -> None:
    with (office.folder / "etc/res_parking.conf").open("a") as file:
        file.write("\n[other]\ncontext => other-lot\nparkpos => 701-720\n")
    office.ask("cli module reload res_parking.so")
    office.ask("cli dialplan add extension 799,1,Park(other) into from-internal-xfer")
    for phone, number in {B: "700", C: "799"}.items():
        office.ask(f"outside:030{phone} dial {phone}")
        office.picks_up(phone)
        office.do(phone, "transfer", call=office.page_shows(phone, "calls")["id"], number=number)
    for phone in (C, B):
        until(f"{phone} has only its own", partial(parked_are, office, phone, [f"tel:+4930{phone}"]))
    office.hang_up(f"outside:030{B}", f"outside:030{C}")


def parked_are(office: Office, phone: str, numbers: list[str]) -> bool:
    return [row["caller"]["number"] for row in office.page(phone, "/people")["front_desk"]["parked"]] == numbers


def fixed_member_of_a_queue(office: Office) -> None:
    file = office.folder / "etc/queues.conf"
    usual = file.read_text()
    for text, is_member in [
        (usual.replace("[600](queue)", f"[600](queue)\nmember => PJSIP/{A}"), True),
        (usual, False),
    ]:
        file.write_text(text)
        office.ask("cli queue reload all")
        office.page_shows(
            A, "queues", is_logged_in=is_member, log_in_number=None if is_member else "*45600", name="Sales"
        )


def answers_before_a_change(office: Office, phone: str) -> None:
    """A party that changes together with the answer is named by `answered`, and causes no `changed`."""
    office.picks_up(phone)
    office.crm.gets("answered", phone)


def transfer_with_consultation(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial {A}")
    office.picks_up(A)
    held = office.page_shows(A, "calls")["id"]
    office.do(A, "consult", call=held, number=B)
    answers_before_a_change(office, B)
    office.do(A, "connect", held=held, active=office.page_shows(A, "calls", state="talking", is_outgoing=True)["id"])
    office.phone_is(A)
    # The guides' screen pop opens the party of each incoming `ringing` and `changed`.
    changed = office.crm.gets("changed", B, number=ITS_NUMBER, direction="incoming")
    office.hang_up(CUSTOMER)
    office.crm.gets("ended", A, number=ITS_NUMBER, key=changed["key"])
    office.crm.gets("ended", B, number=ITS_NUMBER, key=changed["key"], id=changed["id"])
    office.crm.gets("completed", joined=None, key=changed["key"], number=ITS_NUMBER, answered_by=whole(A))


def transfer_by_key_presses(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial {A}")
    office.picks_up(A)
    office.ask(f"{A} digits *2")
    time.sleep(PROMPT_S)
    office.ask(f"{A} digits {B}#")
    answers_before_a_change(office, B)
    office.ask(f"{A} hangup")
    changed = office.crm.gets("changed", B, number=ITS_NUMBER)
    office.hang_up(CUSTOMER)
    office.crm.gets("ended", A, number=ITS_NUMBER, key=changed["key"])


def hands_on(office: Office, customer: str, number: str) -> None:
    """A answers, dials this number, and completes the transfer at the phone while B still rings."""
    office.ask(f"{customer} dial {A}")
    office.picks_up(A)
    office.ask(f"{A} hold")
    office.ask(f"{A} dial {number}")
    office.page_shows(B, "calls", state="incoming", number=f"tel:{whole(A)}")
    until("the CRM has the call before its party changes", lambda: office.crm.events("ringing", B, number=whole(A)))
    office.ask(f"{A} join")
    office.phone_is(A)


def transfer_while_it_rings(office: Office) -> None:
    hands_on(office, CUSTOMER, B)
    office.page_shows(B, "calls", state="incoming", number=f"tel:{ITS_NUMBER}")
    key = office.crm.gets("changed", B, number=ITS_NUMBER)["key"]
    office.picks_up(B)
    office.page_shows(B, "calls", state="talking", number=f"tel:{ITS_NUMBER}")
    office.hang_up(CUSTOMER)
    office.crm.gets("ended", B, number=ITS_NUMBER, key=key, result="answered")


def withheld_caller_is_handed_on(office: Office) -> None:
    office.ask("outside:0307777 mode withheld")
    hands_on(office, "outside:0307777", f"*1{B}")
    office.page_shows(B, "calls", state="incoming", number="")
    office.hang_up("outside:0307777")
    for phone in (B, C):
        office.crm.gets("ended", phone, result="missed", number="")
    assert "307777" not in str(office.crm.by_id)


def consultation_with_a_queue(office: Office) -> None:
    hands_on(office, CUSTOMER, f"63{B}")
    key = office.crm.gets("answered", A, number=ITS_NUMBER)["key"]
    office.crm.gets("completed", joined=key)
    office.hang_up(CUSTOMER)
    office.crm.gets("ended", B, key=key, number=ITS_NUMBER)


def calls_that_ring_no_phone(office: Office) -> None:
    office.ask(f"cli database put DND {A} YES")
    office.ask(f"{CUSTOMER} dial {A}")
    office.phone_is(CUSTOMER)
    office.ask(f"cli database del DND {A}")
    office.ask(f"cli database put CF {B} 01715550")
    office.ask(f"{CUSTOMER} dial {B}")
    office.phone_is(CUSTOMER, "up")
    office.ask(f"cli database del CF {B}")
    office.hang_up(CUSTOMER)
    office.ask(f"{CUSTOMER} dial 64{C}")
    until("the customer waits in the queue", lambda: "'application': 'Queue'" in str(office.ask("channels")))
    time.sleep(GIVES_UP_AFTER_S)
    office.hang_up(CUSTOMER)
    assert recent(office, A, office.crm.gets("ended", A, result="missed"))["result"] == "missed"
    office.crm.gets("ended", B, result="answered_elsewhere", number=ITS_NUMBER)
    office.crm.gets("completed", called=whole(A), result="missed")
    office.crm.gets("completed", called=whole(B), result="answered", answered_by="+491715550")
    office.crm.gets("completed", group=f"q{C}", result="missed")


def name_of_the_caller(office: Office) -> None:
    name = "Praxis <b>Dr. O'Sömmer?"
    office.ask(f"outside:0695550 name {name}")
    office.ask(f"outside:0695550 dial {A}")
    office.page_shows(A, "calls", name=name)
    office.hang_up("outside:0695550")
    office.crm.gets("ended", A, name=name, number="+49695550")


def inbound_routes(office: Office) -> None:
    """The group is the one that the dial plan rings, and its label is no part of the caller's name."""
    for called, group, label in [
        ("0", "610", "Support"),
        ("1", "611", "Support"),
        ("2", None, ""),
        ("3", "613", ""),
        ("4", "0891234", ""),
    ]:
        office.ask(f"outside:040555099 dial 089123{called}")
        number = office.crm.gets("ringing", B, answered_at=None, called=f"+4989123{called}")["called"]
        if called == "4":
            # Only the second phone makes it a group, and the page does not show this one.
            office.crm.gets("ringing", C, called=number)
        route = {"called": f"tel:{number}", "called_name": label, "group": group if group and called != "4" else ""}
        office.page_shows(B, "calls", name="", number="tel:+4940555099", route=route)
        office.hang_up("outside:040555099")
        assert recent(office, B, office.crm.gets("ended", B, called=number, group=group, name=""))["route"] == route
        office.crm.gets("completed", called=number, group=group, name="")


def group_with_a_slow_phone(office: Office) -> None:
    """The first phone rings long before the second one shows that they are a group."""
    office.ask(f"{C} mode late")
    office.ask("outside:040555098 dial 0891233")
    office.page_shows(B, "calls", route={"called": "tel:+49891233", "called_name": "", "group": "613"})
    office.hang_up("outside:040555098")
    office.ask(f"{C} mode")
    office.crm.gets("completed", number="+4940555098", group="613")


def label_beside_a_name(office: Office) -> None:
    office.ask("outside:040555013 name Werft AG")
    for caller, name in {"outside:040555012": "Hafen GmbH", "outside:040555013": "Werft AG"}.items():
        office.ask(f"{caller} dial 0891230")
        office.page_shows(
            B, "calls", name=name, route={"called": "tel:+49891230", "called_name": "Support", "group": "610"}
        )
        office.hang_up(caller)
        office.crm.gets("ended", B, name=name, group="610")


def wrong_number_is_announced(office: Office) -> None:
    for number, failure in {"399553": "invalid_number", "399554": "congestion"}.items():
        office.do(A, "call", number=f"0{number}")
        office.page_shows(A, "calls", state="failed")
        assert "'application': 'Playback'" in str(office.ask("channels"))
        office.hang_up(A)
        office.page_shows(A, "recent", number=f"tel:+49{number}", failure=failure)
        office.crm.gets("ended", A, result="failed", failure=failure)


def forwarding_to_a_mistyped_extension(office: Office) -> None:
    office.refuses("invalid_number", A, "forward", number="1033")


def conference_with_a_recorded_call(office: Office) -> None:
    office.do(A, "call", number="0398550")
    held = office.page_shows(A, "calls", state="talking")["id"]
    office.do(A, "consult", call=held, number=B)
    office.picks_up(B)
    active = office.page_shows(A, "calls", state="talking", number=f"tel:{whole(B)}")["id"]
    office.do(A, "conference", held=held, active=active)
    office.page_shows(A, "calls", others=2, state="talking")
    office.phone_is(A, "up")
    assert any(
        "/monitor/" in str(office.ask(f"cli mixmonitor list {one['channel']}")) for one in office.ask("channels")
    )
    office.hang_up(B, A)


def outside_party(office: Office) -> None:
    for caller, number, ringing in [("outside:040555012", A, A), (A, "040555012", "outside:040555012"), (A, B, B)]:
        office.ask(f"{caller} dial {number}")
        office.phone_is(ringing, "ringing")
        office.crm.gets("ringing", A)
        office.hang_up(caller)
        wanted = None if number == B else {"number": "+4940555012", "name": "Hafen GmbH"}
        assert office.crm.gets("completed")["outside_party"] == wanted
        office.begin_case()


def another_forwarding_at_the_phone(office: Office) -> None:
    for code, target in [(f"*72{B}", f"tel:{whole(B)}"), (f"*72{C}", f"tel:{whole(C)}"), ("*73", None)]:
        office.ask(f"{A} dial {code}")
        office.page_shows(A, forwarded_to=target)
        office.phone_is(A)
    for code, target in [(f"*52{B}", f"tel:{whole(B)}"), ("*53", None)]:
        office.ask(f"{A} dial {code}")
        office.page_shows(A, forwarded_if_no_answer=target)
        office.phone_is(A)


def forwarded_by_the_phone(office: Office) -> None:
    office.ask(f"{A} forward {B}")
    office.ask(f"{CUSTOMER} dial {A}")
    office.page_shows(B, "calls", route={"called": f"tel:{whole(A)}", "called_name": f"Person {A}", "group": ""})
    office.picks_up(B)
    office.ask(f"{A} forward")
    office.hang_up(CUSTOMER)
    office.crm.gets("ended", B, result="answered", called=whole(A))
    assert not office.crm.events("ended", result="missed")


def transferred_by_the_far_system(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial {A}")
    answers_before_a_change(office, A)
    office.ask(f"{CUSTOMER} becomes 0309999")
    office.page_shows(A, "calls", number="tel:+49309999")
    office.crm.gets("changed", A, number="+49309999")
    office.hang_up(CUSTOMER)


def pickup(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial {A}")
    office.page_shows(A, "calls", state="incoming")
    office.ask(f"{B} dial **{A}")
    office.page_shows(B, "calls", state="talking", number=f"tel:{ITS_NUMBER}")
    office.hang_up(CUSTOMER)
    key = office.crm.gets("ended", B, direction="incoming", number=ITS_NUMBER, result="answered")["key"]
    office.crm.gets("ended", A, key=key, result="answered_elsewhere", answered_by=whole(B))
    assert {event["number"] for event in office.crm.by_id.values()} == {ITS_NUMBER}


def conference(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial {A}")
    office.picks_up(A)
    first = office.page_shows(A, "calls")["id"]
    office.do(A, "consult", call=first, number=B)
    office.picks_up(B)
    second = office.page_shows(A, "calls", state="talking", is_outgoing=True)["id"]
    for held, active in [(first, second), (second, first)]:
        office.do(A, "swap", held=held, active=active)
        office.page_shows(A, "calls", id=held, state="talking")
    office.do(A, "conference", held=first, active=second)
    office.page_shows(A, "calls", others=2)
    office.ask(f"{B} hangup")
    office.crm.gets("ended", A, number=whole(B), direction="outgoing")
    assert not office.crm.events("ended", A, number=ITS_NUMBER)
    office.hang_up(CUSTOMER)
    office.crm.gets("ended", A, number=ITS_NUMBER, direction="incoming")
    office.crm.gets("completed", joined=None, number=ITS_NUMBER)
    assert len(office.crm.events("ended", A)) == 2


def both_links_cut(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial {A}")
    office.picks_up(A)
    office.ask(f"outside:0304840 dial {C}")
    office.picks_up(C)
    office.ask(f"{C} transfer {D}")
    office.crm.gets("ringing", D)
    office.ask(f"outside:0304830 dial {B}")
    office.crm.gets("answered", A)
    office.crm.gets("ringing", B)
    for node in NODES:
        office.cut_link(node)
    office.ask(f"{B} answer")
    office.hang_up(CUSTOMER, B, "outside:0304840")
    for node in NODES:
        office.connect_link(node)
    office.pair.until_ready()
    office.crm.gets("ended", A, result="answered", is_estimated=True)
    for phone, number in {B: "+49304830", D: "+49304840"}.items():
        office.crm.gets("ended", phone, result="unknown", is_estimated=True)
        office.owes(number, phone)
        office.page_shows(phone, "recent", number=f"tel:{number}", result="unknown", is_pending=True)
        office.presses_done(phone, number)
    assert not recent(office, A, office.crm.gets("ended", A))["is_pending"]


def links_return_during_a_transfer(office: Office) -> None:
    """The ringing phone still shows the colleague, and no link has seen the transfer."""
    for node in NODES:
        office.cut_link(node)
    office.ask(f"{CUSTOMER} dial {A}")
    office.ask(f"{A} answer")
    office.phone_is(CUSTOMER, "up")
    office.ask(f"{A} hold")
    office.ask(f"{A} dial {B}")
    office.phone_is(B, "ringing")
    office.ask(f"{A} join")
    office.phone_is(A)
    for node in NODES:
        office.connect_link(node)
    office.pair.until_ready()
    office.crm.gets("ringing", B)
    office.picks_up(B)
    office.crm.gets("answered", B)
    office.hang_up(CUSTOMER)
    office.crm.gets("ended", B, number=ITS_NUMBER, result="answered")


def one_link_cut(office: Office) -> None:
    callers: list[str] = []
    for node in NODES:
        office.cut_link(node)
        for _ in range(3):
            callers.append(f"0304{len(callers):02}")
            office.ask(f"outside:{callers[-1]} dial {A}")
            office.phone_is(A, "ringing")
            time.sleep(GIVES_UP_AFTER_S)
            office.hang_up(f"outside:{callers[-1]}")
        office.connect_link(node)
        office.pair.until_ready()
    for caller in callers:
        office.crm.gets("ended", A, number=f"+49{caller[1:]}", result="missed")


def delayed_transfer(office: Office) -> None:
    customer, number = "outside:0304810", "+49304810"
    office.ask(f"{customer} dial {A}")
    office.crm.gets("ringing", A, number=number)
    time.sleep(GIVES_UP_AFTER_S)
    with office.delayed_links():
        office.ask(f"{A} answer")
        until("both are connected", lambda: all(channel["bridge"] for channel in office.ask("channels")))
        office.ask(f"{A} transfer {B}")
        office.phone_is(A)
        until_ringing(office, 1)
        office.hang_up(customer)
    office.crm.gets("ended", B, number=number, result="missed")
    office.owes(number, B)
    office.presses_done(B, number)


def callers_leave_before_their_events_arrive(office: Office) -> None:
    office.ask("outside:0307778 mode withheld")
    office.ask(f"cli database put DND {D} YES")
    for step in ("1,Set(CALLERID(num-pres)=prohib)", f"2,Dial(PJSIP/{E})"):
        office.ask(f"cli dialplan add extension 798,{step} into from-pstn")
    office.ask(f"cli queue add member PJSIP/{F} to 600")
    with office.delayed_links():
        for caller, number in [("outside:03077781", "798"), ("outside:0307778", "600")]:
            office.ask(f"{caller} dial {number}")
            until_ringing(office, 1)
            office.hang_up(caller)
        for number, ringing, shown in [(A, 1, "0304821"), (f"*1{B}", 2, "0304822"), (D, 0, "0304823")]:
            for caller in ("outside:0307778", f"outside:{shown}"):
                office.ask(f"{caller} dial {number}")
                if ringing:
                    until_ringing(office, ringing)
                    office.ask(f"{caller} hangup")
                office.phone_is(caller)
                office.hang_up()
    office.ask(f"cli database del DND {D}")
    office.ask(f"cli queue remove member PJSIP/{F} from 600")
    for phone in (E, F):
        office.crm.gets("ended", phone, result="missed", number="")
    for phone, number in {A: "+49304821", B: "+49304822", D: "+49304823"}.items():
        office.crm.gets("ended", phone, result="missed", number=number)
        office.crm.gets("ended", phone, result="missed", number="")
        assert "307778" not in str(office.page(phone))
    assert "307778" not in str(office.crm.by_id)
    for number, team in {"+49304821": [A], "+49304822": [B, C, F]}.items():
        office.owes(number, *team)
        office.presses_done(team[0], number)


def nested_transfers(office: Office) -> None:
    office.ask(f"outside:0304850 dial {A}")
    for phone, colleague in [(A, B), (B, C)]:
        office.picks_up(phone)
        office.ask(f"{phone} hold")
        office.ask(f"{phone} dial {colleague}")
    office.page_shows(C, "calls", state="incoming")
    for phone, caller in [(B, whole(A)), (A, "+49304850")]:
        office.ask(f"{phone} join")
        office.phone_is(phone)
        office.page_shows(C, "calls", number=f"tel:{caller}")
    office.hang_up("outside:0304850")
    users = office.crm.gets("completed", number="+49304850")["users"]
    assert len(users) == 3, users
    office.owes("+49304850", C)
    office.presses_done(C, "+49304850")


def delayed_group(office: Office) -> None:
    with office.delayed_links():
        office.ask(f"{CUSTOMER} dial *1{B}")
        until_ringing(office, 2)
        office.ask(f"{B} answer")
        office.phone_is(C)
    office.crm.gets("ended", C, number=ITS_NUMBER, result="answered_elsewhere", answered_by=whole(B))
    office.hang_up(CUSTOMER)
    office.crm.gets("completed", number=ITS_NUMBER, result="answered")


def until_ringing(office: Office, phones: int) -> None:
    def ringing() -> int:
        return sum(
            channel["state"] == "Ringing" and channel["channel"].startswith("PJSIP/")
            for channel in office.ask("channels")
        )

    until(f"Asterisk has {phones} ringing phones", lambda: ringing() == phones)


def two_machines_lost(office: Office) -> None:
    office.pair.stop(1, signal.SIGTERM)
    office.start(1, without_quorum="serve_alone")
    office.pair.until_ready()
    office.page_shows(A, status="ready")
    for voter in (2, WITNESS):
        office.pair.stop(voter, signal.SIGKILL)
    office.ask(f"{CUSTOMER} dial {A}")
    # Some of them begin just as the lease expires.
    callers = {f"0307{n:03}": PHONES[1 + n % 5] for n in range(40)}
    for caller, phone in callers.items():
        office.ask(f"outside:{caller} dial {phone}")
        time.sleep(0.06)
    time.sleep(GIVES_UP_AFTER_S)
    for caller in callers:
        office.ask(f"outside:{caller} hangup")
    ended = [office.crm.gets("ended", phone, number=f"+49{caller[1:]}") for caller, phone in callers.items()]
    for voter in (2, WITNESS):
        office.start(voter)
    office.pair.until_ready()
    office.hang_up(CUSTOMER)
    ended.append(office.crm.gets("ended", A, number=ITS_NUMBER))
    # Events of the previous case may have arrived only after the restart.
    began_at = min(event["started_at"] for event in ended)
    ringing = [event for event in office.crm.events("ringing") if event["started_at"] >= began_at]
    assert len(ringing) == len(ended), ringing
    assert not office.crm.events("ended", key=None), office.crm.by_id
    office.pair.stop(1, signal.SIGTERM)
    office.start(1)
    office.pair.until_ready()


def both_nodes_monitor_each_phone(office: Office) -> None:
    def has_all_monitors() -> bool:
        links = [office.pair.admin("GET", "links", node=node)[0] for node in NODES]
        sessions = sum(link["sessions"] for link in links)
        return sessions > 0 and all(link["monitors"] == sessions for link in links)

    until("each node has a monitor for each session of the pair, without `standby_monitors`", has_all_monitors)


def states_of_colleagues(office: Office) -> None:
    office.ask(f"{B} unregister")
    office.page_shows(A, "colleagues", name=f"Person {B}", state="not_connected")
    sessions = office.pair.admin("GET", "sessions")["sessions"]
    assert {session["device"] for session in sessions if session["is_out_of_service"]} == {B}, sessions
    office.ask(f"{B} register")
    office.page_shows(B, status="ready")
    office.do(B, "forward", number=C)
    office.page_shows(A, "colleagues", name=f"Person {B}", state="forwarded")
    office.page(B, "/command", {"do": "forward", "number": None})
    office.page_shows(A, "colleagues", name=f"Person {B}", state="idle")


def events_name_people_as_a_crm_knows_them(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial *1{B}")
    for phone in (B, C):
        office.crm.gets("ringing", phone)
    office.hang_up(CUSTOMER)
    with_mail = {"user": office.page(C)["user"], "name": f"Person {C}", "mail": f"{C}@contoso.com", "extension": C}
    without_mail = {"user": office.page(B)["user"], "name": f"Person {B}", "mail": None, "extension": B}
    office.crm.gets("ringing", C, people=[with_mail])
    people = office.crm.gets("completed", number=ITS_NUMBER)["people"]
    assert sorted(people, key=lambda person: person["extension"]) == [without_mail, with_mail], people
    office.presses_done(B, ITS_NUMBER)


def front_desk_sees_a_second_caller(office: Office) -> None:
    office.ask(f"{CUSTOMER} dial {B}")
    office.picks_up(B)
    office.page_shows(F, "colleagues", name=f"Person {B}", state="in_call", ringing_call=None)
    office.ask(f"outside:040555012 dial {B}")

    def caller() -> object:
        return (office.page_shows(F, "colleagues", name=f"Person {B}", state="in_call")["caller"] or {}).get("name")

    until("the front desk sees who waits", lambda: caller() == "Hafen GmbH")
    office.ask(f"{F} dial **{B}")
    office.page_shows(F, "calls", state="talking", name="Hafen GmbH")
    office.page_shows(F, "colleagues", name=f"Person {B}", state="in_call", ringing_call=None)
    office.hang_up(CUSTOMER, "outside:040555012")


def status_names_a_misspelt_queue(office: Office) -> None:
    def problems() -> list[str]:
        return [one["says"] for one in office.pair.admin("GET", "health")["problems"] if "no queue" in one["says"]]

    def has_problems(count: int) -> bool:
        return len(problems()) == count

    for queues, wanted in [(["600", "6OO"], ['Asterisk lists no queue "6OO",']), (["600"], [])]:
        office.queues = queues
        office.pair.stop(NODES[1], signal.SIGTERM)
        office.start(NODES[1])
        office.pair.until_ready()
        until(f"the status has {wanted}", partial(has_problems, len(wanted)))
        assert all(words in problem for words, problem in zip(wanted, problems(), strict=True)), problems()


def slash_in_a_number(office: Office) -> None:
    office.ask(f"outside:040555012 dial {A}")
    office.page_shows(A, "calls", name="Hafen GmbH")
    office.hang_up("outside:040555012")
    dial_by_token(office, "030/5550")


def dial_by_token(office: Office, number: str = "0305550") -> None:
    token = office.pair.admin("POST", "tokens", {"name": f"crm{time.time_ns()}", "scope": "dial"})["token"]
    answer = accepted("POST", f"{PAGE}/api/v1/phone/dial", {"number": number, "user": office.page(A)["user"]}, token)
    office.page_shows(A, "calls", state="talking")
    office.hang_up(A)
    assert answer.keys() == {"done", "pbx_id"}
    office.crm.gets("completed", pbx_id=answer["pbx_id"], direction="outgoing", called="+49305550", result="answered")
    assert office.crm.authorization == "Bearer for-the-crm"


def reasons_of_failures(office: Office) -> None:
    # The last digit decides how an outside number of the lab behaves.
    for number, failure in {"305551": "busy", "305553": "invalid_number"}.items():
        office.ask(f"{A} dial 0{number}")
        failed = office.crm.gets("ended", A, number=f"+49{number}", result="failed", failure=failure)
        assert recent(office, A, failed)["failure"] == failure
        office.hang_up()
    office.ask(f"{CUSTOMER} dial {A}")
    office.do(A, "end", call=office.page_shows(A, "calls", state="incoming")["id"])
    office.hang_up()
    assert recent(office, A, office.crm.gets("ended", A, result="declined"))["result"] == "declined"


def feature_code(office: Office) -> None:
    for code in (f"*72{C}", "*73"):
        office.ask(f"{A} dial {code}")
        office.phone_is(A)
        office.hang_up()
    office.ask(f"{A} dial {B}")
    office.picks_up(B)
    office.hang_up(B)
    office.crm.gets("ended", A, number=whole(B))
    assert len(office.crm.events("ended", A)) == 1


def upgrade(office: Office) -> None:
    """From the office's program to LYNCPIN_NEXT, during a call, with an open message, and while the CRM is down."""
    office.crm.is_down = True
    callers: list[str] = []

    def misses_a_call() -> None:
        callers.append(f"0304{len(callers):02}")
        office.ask(f"outside:{callers[-1]} dial {B}")
        office.page_shows(B, "calls", state="incoming")
        office.ask(f"outside:{callers[-1]} hangup")
        office.page_shows(B, "recent", number=f"tel:+49{callers[-1][1:]}")

    def marks() -> list[tuple[object, ...]]:
        return [
            (row["id"], row["number"], row["result"], row["is_pending"], row["is_new"])
            for row in office.page(C)["recent"]
        ]

    # C sends a call on, misses one and calls back, misses one and sees it, and misses one.
    office.ask(f"outside:0305000 dial {C}")
    office.do(C, "transfer", call=office.page_shows(C, "calls", state="incoming")["id"], number=D)
    # If nobody answered, the caller would be a call-back of C.
    office.picks_up(D)
    office.hang_up("outside:0305000")
    office.page_shows(C, "recent", number="tel:+49305000", is_pending=False)
    for number in ("0305010", "0305020", "0305030"):
        office.do(C, "see_missed")
        office.ask(f"outside:{number} dial {C}")
        office.page_shows(C, "calls", state="incoming")
        office.hang_up(f"outside:{number}")
        office.page_shows(C, "missed", number=f"tel:+49{number[1:]}")
    calls_back(office, C, "0305010")
    office.page_shows(C, "recent", result="answered")
    marked = marks()
    assert [mark[3:] for mark in marked] == [
        (False, False),
        (True, True),
        (True, False),
        (False, False),
        (False, False),
    ], marked
    takes(office, answers(office, "0305040"), E, text="from before the upgrade")
    office.hang_up("outside:0305040")
    misses_a_call()
    office.ask(f"{CUSTOMER} dial {A}")
    office.picks_up(A)
    office.program = Path(os.environ["LYNCPIN_NEXT"])
    for voter in (WITNESS, *NODES):
        office.pair.stop(voter, signal.SIGTERM)
        office.start(voter)
        office.pair.until_ready()
        misses_a_call()
        until(f"the calls of {C} are still {marked}", lambda: marks() == marked)
        message(office, E, "from before the upgrade", sender=f"Person {F}", is_pending=True)
    office.hang_up(CUSTOMER)
    office.crm.is_down = False
    office.crm.gets("ended", A, number=ITS_NUMBER, result="answered")
    for caller in callers:
        assert (
            recent(office, B, office.crm.gets("ended", B, number=f"+49{caller[1:]}", result="missed"))["result"]
            == "missed"
        )
    assert len(office.page(B)["recent"]) == len(callers)


CASES: list[Callable[[Office], None]] = [
    ring_group,
    unanswered_group,
    inbound_routes,
    group_with_a_slow_phone,
    label_beside_a_name,
    wrong_number_is_announced,
    forwarding_to_a_mistyped_extension,
    conference_with_a_recorded_call,
    outside_party,
    another_forwarding_at_the_phone,
    queue_in_rounds,
    mailbox_of_a_mobile_lifts,
    mobile_confirms,
    caller_gives_up_in_a_queue,
    transfer_that_rings_no_phone,
    one_call_back_settles_a_group,
    provider_sends_the_whole_number,
    own_parked_caller,
    two_parking_lots,
    fixed_member_of_a_queue,
    transfer_with_consultation,
    transfer_by_key_presses,
    transfer_while_it_rings,
    withheld_caller_is_handed_on,
    consultation_with_a_queue,
    calls_that_ring_no_phone,
    name_of_the_caller,
    forwarded_by_the_phone,
    transferred_by_the_far_system,
    pickup,
    conference,
    both_links_cut,
    links_return_during_a_transfer,
    one_link_cut,
    delayed_transfer,
    callers_leave_before_their_events_arrive,
    nested_transfers,
    delayed_group,
    both_nodes_monitor_each_phone,
    states_of_colleagues,
    events_name_people_as_a_crm_knows_them,
    front_desk_sees_a_second_caller,
    status_names_a_misspelt_queue,
    slash_in_a_number,
    dial_by_token,
    reasons_of_failures,
    feature_code,
    two_machines_lost,
]
