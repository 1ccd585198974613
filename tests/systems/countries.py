"""Offices in seven countries miss calls and call back, at a real Asterisk. Only the settings and its outbound route change.

No call leaves the lab, whose provider is a script.
"""

import tempfile
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from signal import SIGTERM
from typing import Any
from urllib.parse import quote

from cases import answers, consults, has_party_after_sign_in
from lync import CSTA, EVERY_S, Client
from office import Office, shows
from phone_systems import A, B, RealAsterisk
from rig import NotYet, until
from suite import chosen, run_cases

CUSTOMER = "Hafen GmbH"
# As an outbound route of FreePBX, it removes the outside line, and shows the remaining digits on the phone.
ROUTE = """[outside]
exten => _{outside_line}XXXXX.,1,Goto(provider,${{EXTEN:{length}}},1)
exten => {emergency},1,Goto(provider,{emergency},1)
exten => _{outside_line}{emergency},1,Goto(provider,{emergency},1)

[provider]
exten => _X.,1,Set(CONNECTEDLINE(num,i)=${{EXTEN}})
 same => n,Gosub(macro-dialout-trunk,s,1(${{EXTEN}}))

[former-outside]
"""


@dataclass(frozen=True)
class Party:
    # As page, Lync and CRM must show it.
    number: str
    # The only digits with which the provider reaches it from this office.
    digits: str
    name: str = ""


@dataclass(frozen=True)
class Country:
    country_code: str
    area_code: str
    outside_line: str
    international_prefix: str
    emergency: str
    customer: Party
    # The customer's number in a signature, and in the contacts file.
    written: str
    # The customer's number in a call from the provider.
    reported: str
    # Shorter forms that people dial after the outside line, and whom they reach.
    short: tuple[tuple[str, Party], ...] = ()
    service: str = ""


ZURICH = "41446681800"
BERLIN = Party("+4930555012", "030555012", CUSTOMER)
MANCHESTER = Party("+441614960123", "01614960123", CUSTOMER)
MARSEILLE = Party("+33465710123", "0465710123", CUSTOMER)
ROME = Party("+390655501234", "0655501234", CUSTOMER)
MELBOURNE = Party("+61370101234", "0370101234", CUSTOMER)
OSAKA = Party("+81665550123", "0665550123", CUSTOMER)
SEATTLE = Party("+12065550123", "12065550123", CUSTOMER)
# After the outside line, these are the digits of the customer in Berlin.
IN_MUNICH = ("30555012", Party("+498930555012", "08930555012"))
IN_LONDON = ("79460123", Party("+442079460123", "02079460123"))
COUNTRIES = {
    "germany": Country("49", "89", "0", "00", "112", BERLIN, "030 555012", "030555012", (IN_MUNICH,), "116117"),
    "germany_without_outside_line": Country(
        "49", "89", "", "00", "110", BERLIN, "030 / 55 50 12", "+4930555012", (), "116117"
    ),
    "britain": Country(
        "44", "20", "9", "00", "999", MANCHESTER, "0161 496 0123", "441614960123", (IN_LONDON,), "116123"
    ),
    "france": Country("33", "", "0", "00", "15", MARSEILLE, "04 65 71 01 23", "0465710123"),
    "italy": Country("39", "", "0", "00", "113", ROME, "06 5550 1234", "0655501234"),
    "australia": Country("61", "2", "0", "0011", "000", MELBOURNE, "(03) 7010 1234", "0370101234"),
    "japan": Country("81", "3", "0", "010", "119", OSAKA, "06-6555-0123", "0665550123"),
    "united_states": Country(
        "1", "425", "9", "011", "911", SEATTLE, "(206) 555-0123", "2065550123", (("2065550123", SEATTLE),)
    ),
}


def bare(uri: str) -> str:
    return uri.removeprefix("tel:").partition(";")[0]


def becomes(what: str, read: Callable[[], object], expected: object) -> None:
    def is_so() -> bool:
        if (found := read()) != expected:
            raise NotYet(f"It is {found}")
        return True

    until(f"{what} is {expected}", is_so, every_s=EVERY_S)


class Desk:
    """One person's phone, page and Lync client."""

    def __init__(self, office: Office) -> None:
        assert isinstance(office.system, RealAsterisk)
        self.office, self.lab, self.page, self.lync = office, office.system.lab, office.page, office.lync[A]
        self.routes = self.lab.folder / "etc/extensions.conf"
        self.usual_routes = self.routes.read_text()

    def move_to(self, country: Country, **settings: str) -> None:
        """`settings` change the dial plan of Lyncpin, but not the route of Asterisk."""
        route = ROUTE.format(
            outside_line=country.outside_line, length=len(country.outside_line), emergency=country.emergency
        )
        self.routes.write_text(self.usual_routes.replace("[outside]\n", route))
        self.lab.ask("cli dialplan reload")
        (self.office.services.folder / "contacts.csv").write_text(f"name,phone\n{CUSTOMER},{country.written}\n")
        keys = {
            "country_code": country.country_code,
            "area_code": country.area_code,
            "outside_line": country.outside_line,
        } | settings
        self.office.save({"dial_plan": {key: value for key, value in keys.items() if value}})
        self.office.until_idle()
        becomes("the contact", self.numbers_of_customer, [[f"tel:{country.customer.number}"]])

    def numbers_of_customer(self) -> list[list[str]]:
        return [entry["numbers"] for entry in self.page.ask(f"/directory?search={quote(CUSTOMER)}")["entries"]]

    def recent(self, call: str) -> list[dict[str, Any]]:
        return [row for row in self.page.ask()["recent"] if row["id"] == call]

    def open_call_backs(self, party: Party) -> list[dict[str, Any]]:
        return [row for row in self.page.ask()["recent"] if row["is_pending"] and bare(row["number"]) == party.number]

    def calls_on_page(self) -> list[tuple[str, str, str]]:
        return [(bare(call["number"]), call["name"], call["state"]) for call in self.page.ask()["calls"]]

    def numbers_in_lync(self, role: str) -> set[str]:
        """Of the devices with this role, in all events of the call."""
        devices = [
            device for event in self.lync.documents for device in event.iterfind(f"{role}/deviceIdentifier", {"": CSTA})
        ]
        return {bare(device.text or "") for device in devices}

    def follows(self, party: Party, begin: Callable[[], object], caller: str) -> dict[str, Any]:
        """Page, Lync and CRM all show this party, until the caller hangs up. Returns the recent call."""
        is_missed, crm = caller != A, self.office.crm
        state, role, result = (
            ("incoming", "callingDevice", "missed") if is_missed else ("talking", "calledDevice", "answered")
        )
        earlier = {event["id"] for kind in ("ringing", "ended") for event in crm.events(kind)}
        self.lync.documents.clear()
        begin()
        becomes("the call on the page", self.calls_on_page, [(party.number, party.name, state)])
        becomes("the call in Lync", lambda: list(self.lync.view().values()), [state])
        if not is_missed:
            # Only a call that lasts settles a call-back.
            becomes("the open call-backs of this party", partial(self.open_call_backs, party), [])
        self.lab.ask(f"{caller} hangup")
        becomes("the calls in Lync", self.lync.view, {})
        becomes(f"the {role} in Lync", partial(self.numbers_in_lync, role), {party.number})

        def in_crm() -> list[dict[str, Any]]:
            return [
                event for kind in ("ringing", "ended") for event in crm.events(kind, A) if event["id"] not in earlier
            ]

        def in_list() -> list[tuple[object, ...]]:
            return [
                (bare(row["number"]), row["name"], row["result"], row["is_pending"], row["can_redial"])
                for row in self.recent(call)
            ]

        becomes(
            "the call in the CRM",
            lambda: [(event["number"], event["name"] or "") for event in in_crm()],
            [(party.number, party.name)] * 2,
        )
        call = in_crm()[-1]["id"]
        becomes("the recent call", in_list, [(party.number, party.name, result, is_missed, True)])
        return self.recent(call)[0]

    def misses(self, party: Party, reported: str) -> dict[str, Any]:
        caller = f"outside:{reported}"
        return self.follows(party, partial(self.lab.ask, f"{caller} dial {A}"), caller)

    def reaches(self, party: Party, digits: str, dial: Callable[[], object]) -> dict[str, Any]:
        """The provider gets exactly these digits, once."""
        self.lab.ask(f"outside:{digits} mode auto")
        before = Counter(self.lab.ask("dialled"))

        def begin() -> None:
            dial()
            becomes("what the provider gets", lambda: dict(Counter(self.lab.ask("dialled")) - before), {digits: 1})

        return self.follows(party, begin, A)

    def calls(self, party: Party, text: str) -> dict[str, Any]:
        """From the page, where a click on a missed call sends its number."""
        return self.reaches(party, party.digits, partial(self.clicks, text))

    def clicks(self, text: str) -> None:
        self.page.ask("/command?source=person", {"do": "call", "number": text})

    def calls_back(self, party: Party, reported: str) -> dict[str, Any]:
        missed = self.misses(party, reported)
        returned = self.calls(party, missed["number"])
        becomes(
            "whether the missed call is pending",
            lambda: [row["is_pending"] for row in self.recent(missed["id"])],
            [False],
        )
        return returned

    def dials_and_repeats(self, party: Party, outside_line: str, digits: str) -> None:
        """First at the phone itself, then with a click on that call."""
        dialled = self.reaches(party, digits, partial(self.lab.ask, f"{A} dial {outside_line}{digits}"))
        self.reaches(party, digits, partial(self.clicks, dialled["redial_number"] or dialled["number"]))

    def gets_from_colleague(self, party: Party, outside_line: str, digits: str, is_consulted: bool) -> None:
        """A colleague dials the party, and transfers it to this phone."""
        office, colleague = self.office, self.office.lync[B]
        earlier = {row["id"] for row in self.page.ask()["recent"]}
        self.lab.ask(f"outside:{digits} mode auto")
        self.lab.ask(f"{B} dial {outside_line}{digits}")
        if is_consulted:
            colleague.do("connect", **consults(office, colleague, A))
        else:
            colleague.do("transfer", call=shows(colleague, "talking")[0], number=self.lync.line)
            answers(self.page)
        becomes("the call on the page", self.calls_on_page, [(party.number, party.name, "talking")])
        has_party_after_sign_in(office, party.number)
        self.lync = office.lync[A]
        self.ends_call_with(party, earlier)

    def fetches_unseen(self, party: Party, reported: str) -> None:
        """This phone fetches a parked caller while the node is down. So its call looks like an outgoing one."""
        office, colleague = self.office, self.office.lync[B]
        earlier = {row["id"] for row in self.page.ask()["recent"]}
        self.lab.ask(f"outside:{reported} dial {B}")
        answers(colleague)
        self.lab.ask(f"{B} transfer 700")
        until("the call is parked", lambda: "PJSIP/" in str(self.lab.ask("cli parking show default")))
        shows(colleague)
        office.services.kill("voter1", SIGTERM)
        self.lab.ask(f"{A} dial 701")
        until(
            "both talk",
            lambda: (
                list(Counter(channel["bridge"] for channel in self.lab.ask("channels") if channel["bridge"]).values())
                == [2]
            ),
        )
        office.until_whole()
        # A single node keeps no dialog.
        office.lync = {
            phone: Client(office.front_end, former.user, former.line) for phone, former in office.lync.items()
        }
        self.lync = office.lync[A]
        becomes("the call on the page", self.calls_on_page, [(party.number, party.name, "talking")])
        self.ends_call_with(party, earlier)

    def ends_call_with(self, party: Party, earlier: set[str]) -> None:
        """`earlier`: the ids of the recent calls before this one."""

        def new_calls() -> list[dict[str, Any]]:
            return [row for row in self.page.ask()["recent"] if row["id"] not in earlier]

        self.lab.ask(f"{A} hangup")
        self.office.until_idle()
        becomes("the recent call", lambda: [bare(row["number"]) for row in new_calls()], [party.number])
        self.office.crm.gets("ended", id=new_calls()[0]["id"], number=party.number)


def steps(desk: Desk, country: Country) -> list[Callable[[], object]]:
    customer, line, abroad = country.customer, country.outside_line, country.international_prefix + ZURICH
    unchanged = [(digits, Party(line + digits, digits)) for digits in (country.service, country.emergency) if digits]
    return [
        lambda: desk.calls(customer, desk.calls_back(customer, country.reported)["number"]),
        partial(desk.calls, customer, country.written),
        partial(desk.calls_back, Party(f"+{ZURICH}", abroad), abroad),
        *(
            partial(desk.dials_and_repeats, party, line, digits)
            for digits, party in [(customer.digits, customer), *country.short, *unchanged]
        ),
        *(
            partial(desk.gets_from_colleague, party, line, digits, is_consulted)
            for digits, party in country.short
            for is_consulted in (False, True)
        ),
        partial(desk.calls, Party(country.emergency, country.emergency), country.emergency),
    ]


def main() -> None:
    names = chosen(list(COUNTRIES), COUNTRIES)
    desk = Desk(Office(Path(tempfile.gettempdir()), RealAsterisk, is_pair=False))

    def run(name: str) -> None:
        desk.move_to(COUNTRIES[name])
        for step in steps(desk, COUNTRIES[name]):
            step()
        if name == "germany":
            desk.fetches_unseen(BERLIN, BERLIN.digits)

    run_cases(names, run, share_a_site=True)


if __name__ == "__main__":
    main()
