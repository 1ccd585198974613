"""A party keeps its number on each way through a real Asterisk. The site is in Munich, with the outside line 0.

Each number here is another valid one if its origin is mistaken: the mobile would be in Texas, and Berlin in Munich.
"""

import socket
import tempfile
from dataclasses import replace
from functools import partial
from pathlib import Path

from cases import answers
from countries import BERLIN, COUNTRIES, CUSTOMER, Desk, Party, bare, becomes
from office import DIAL_PLAN, Office, shows
from phone_systems import A, B, RealAsterisk
from rig import until
from suite import chosen, run_cases

# The provider lets a number ring if it ends in 2.
MOBILE = Party("+4915125550122", "015125550122")
ZURICH = Party("+41445550123", "0041445550123")
MUNICH = {**DIAL_PLAN, "outside_line": "0"}
# The number 601 adds the outside line to its callers after a greeting, and 600 does not.
INBOUND = """[from-pstn]
exten => 601,1,Answer()
 same => n,Wait(0.3)
 same => n,Set(CALLERID(num)=0${CALLERID(num)})
 same => n,Goto(sales,600,1)
"""


def talks_to(desk: Desk, party: Party) -> None:
    """The party rings and answers. Page, Lync and CRM get no other outside number."""
    office, person = desk.office, f"outside:{party.digits}"
    earlier = {row["id"] for row in desk.page.ask()["recent"]}

    def on_page() -> list[str]:
        return [number for number, _, _ in desk.calls_on_page()]

    until("the provider rings", lambda: "ringing" in str(desk.lab.ask(f"{person} state")))
    becomes("the ringing party", on_page, [party.number])
    desk.lab.ask(f"{person} answer")
    becomes("the call on the page", desk.calls_on_page, [(party.number, party.name, "talking")])
    until("Lync has the party", lambda: f"tel:{party.number}" in desk.lync.parties())
    desk.ends_call_with(party, earlier)
    reported = f"{office.crm.by_id} {[list(event.itertext()) for event in desk.lync.documents]}"
    assert "+1512" not in reported and "+498930555" not in reported, reported


def blind_transfer(desk: Desk) -> None:
    desk.lab.ask(f"{B} dial {A}")
    answers(desk.page)
    shows(desk.office.lync[B], "talking")
    desk.lab.ask(f"{B} transfer 0{MOBILE.digits}")
    talks_to(desk, MOBILE)


def operator_panel(desk: Desk) -> None:
    for party, caller_id in [(MOBILE, f"0{MOBILE.digits}"), (BERLIN, BERLIN.digits), (BERLIN, f"0{BERLIN.digits}")]:
        actions = (
            "Action: Login\nUsername: lyncpin\nSecret: lab\nEvents: off\n\n"
            f"Action: Originate\nChannel: PJSIP/{A}\nCallerID: {caller_id}\nAsync: true\n"
            f"Context: from-internal\nExten: 0{party.digits}\nPriority: 1\n\n"
        )
        earlier = len(desk.office.crm.events("completed", number=party.number))
        with socket.create_connection((desk.lab.host, 5038)) as panel:
            panel.sendall(actions.replace("\n", "\r\n").encode())
            shows(desk.page, "incoming")
        desk.lab.ask(f"{A} answer")
        talks_to(desk, party)
        becomes("the count of whole calls", partial(count_completed, desk, party), earlier + 1)


def count_completed(desk: Desk, party: Party) -> int:
    return len(desk.office.crm.events("completed", number=party.number))


def second_endpoint(desk: Desk) -> None:
    desk.lab.ask("phone 984105")
    desk.lab.ask(f"984105 dial 0{MOBILE.digits}")
    until("the provider rings", lambda: "ringing" in str(desk.lab.ask(f"outside:{MOBILE.digits} state")))
    desk.lab.ask("984105 hangup")
    desk.office.crm.gets("completed", direction="outgoing", number="+49891234105", called=MOBILE.number)


def parked_party(desk: Desk) -> None:
    """The provider has got 0041…, which would be a German number from a caller with the outside line."""
    desk.office.save({"dial_plan": {**MUNICH, "callers_have_outside_line": True}})
    desk.office.until_idle()
    desk.lab.ask(f"outside:{ZURICH.digits} mode auto")
    desk.lab.ask(f"{A} dial 0{ZURICH.digits}")
    desk.office.crm.gets("answered", A, number=ZURICH.number)
    desk.lab.ask(f"{A} transfer 700")
    until(
        "the page lists the parked party",
        lambda: ZURICH.number in str(desk.page.ask("/people")["front_desk"]["parked"]),
    )
    desk.lab.ask(f"outside:{ZURICH.digits} hangup")


def gives_up_in_queue(desk: Desk) -> None:
    """The only agent is paused, so no phone rings."""
    desk.office.save({"dial_plan": {**MUNICH, "callers_have_outside_line": True}})
    desk.office.until_idle()
    desk.lab.ask(f"cli queue add member PJSIP/{A} to 600")
    desk.lab.ask(f"cli queue pause member PJSIP/{A} queue 600")

    def is_owed(party: Party) -> bool:
        return any(
            row["is_pending"] and (bare(row["number"]), row["name"]) == (party.number, party.name)
            for row in desk.page.ask()["recent"]
        )

    def count_waiting() -> int:
        return sum(len(queue["callers"]) for queue in desk.page.ask("/people")["front_desk"]["queues"])

    for party, called in [(BERLIN, "601"), (ZURICH, "601"), (Party("+4940555012", "040555012"), "600")]:
        desk.lab.ask(f"outside:{party.digits} dial {called}")
        becomes("the length of the queue", count_waiting, 1)
        desk.lab.ask(f"outside:{party.digits} hangup")
        desk.office.crm.gets("completed", result="missed", number=party.number)
        until(f"the agent owes {party} a call", partial(is_owed, party))
        becomes("the length of the queue", count_waiting, 0)


def move_with_contact(desk: Desk, country: str, number: str, digits: str) -> Party:
    """The new dial plan states no form of callers."""
    contact = Party(number, digits, CUSTOMER)
    desk.move_to(replace(COUNTRIES[country], customer=contact, written=number))
    return contact


def lync_calls_back(desk: Desk, party: Party, reported: str) -> None:
    missed = desk.misses(party, reported)
    desk.reaches(party, party.digits, partial(desk.lync.do, "call", number=missed["number"]))


def caller_from_abroad(desk: Desk) -> None:
    """These digits are also the outside line and a German number."""
    contact = move_with_contact(desk, "germany", "+41446681800", "0041446681800")
    lync_calls_back(desk, contact, "0041446681800")


def caller_without_a_plus(desk: Desk) -> None:
    """These digits are also a German number without the national prefix."""
    contact = move_with_contact(desk, "germany", "+491715550123", "01715550123")
    lync_calls_back(desk, contact, "491715550123")


def caller_with_ten_digits(desk: Desk) -> None:
    """In the United States, these digits stay New York, although they are New Zealand in the form of another caller."""
    contact = move_with_contact(desk, "united_states", "+16467891234", "16467891234")
    lync_calls_back(desk, contact, "6467891234")
    desk.misses(Party("+442079460123", "011442079460123"), "442079460123")
    lync_calls_back(desk, contact, "6467891234")


IN_MUNICH = [blind_transfer, operator_panel, second_endpoint, parked_party, gives_up_in_queue]
# The last ones replace the contact and the dial plan.
CASES = {
    case.__name__: case for case in [*IN_MUNICH, caller_from_abroad, caller_with_ten_digits, caller_without_a_plus]
}


def main() -> None:
    names = chosen(list(CASES), CASES)
    office = Office(
        Path(tempfile.gettempdir()), RealAsterisk, is_pair=False, link={"park_number": "700", "queues": ["600"]}
    )
    desk = Desk(office)
    desk.usual_routes = desk.usual_routes.replace("[from-pstn]\n", INBOUND)
    desk.move_to(COUNTRIES["germany"])
    office.save({"dial_plan": MUNICH})
    for party in (MOBILE, BERLIN):
        desk.lab.ask(f"outside:{party.digits} mode")

    def run(name: str) -> None:
        office.until_idle()
        CASES[name](desk)

    run_cases(names, run, share_a_site=True)


if __name__ == "__main__":
    main()
