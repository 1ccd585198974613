"""An office: a real Asterisk, a pair that watches its phones, and a CRM. tests/run ends the processes."""

import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from crm import PORT, Crm
from gateway import Gateway, page_token
from rig import NODES, PASSWORD, PROGRAM, VOTERS, Asterisk, NotYet, accepted, until

# F is the front desk.
PHONES = A, B, C, D, E, F = "5101", "5102", "5103", "5104", "5105", "5106"
PAGE = "http://127.0.0.1:8081"
# Only one case gives it a user.
SPARE = "5107"
FILES = {
    "secret": "lab",
    "signature": "whsec_bHluY3Bpbi10ZXN0LXZlY3Rvci0zMi1ieXRlcy1rZXk=",
    "authorization": "Bearer for-the-crm\n",
    "contacts.csv": "name,phone\nHafen GmbH,040 / 55 50 12\nSales,600\n",
}

NODE = """
[users]
contacts_file = "contacts.csv"

[dial_plan]
country_code = "49"
area_code = "89"
company_number = "+4989123"
extension_digits = 4

[[cti]]
name = "pbx"
address = "ami://lyncpin@127.0.0.1:504{voter}"
password_file = "secret"
astdb = "freepbx"
read_names = false
park_number = "700"
queues = {queues}
queue_log_in_code = "*45"
queue_pause_code = "*46"

[calls]
{watch}
list = "full"

[phone_page]
listen = ["tcp://127.0.0.1:808{voter}"]
{rights}

[[webhooks.receivers]]
name = "crm"
url = "http://127.0.0.1:{port}/calls"
password_file = "signature"
authorization_password_file = "authorization"
events = ["ringing", "answered", "changed", "ended", "completed"]
"""
RIGHTS = 'callers_shown_to = ["desk@contoso.com"]'


class Office(Asterisk):
    def __init__(self, work: Path) -> None:
        super().__init__(len(PHONES) + 1)
        self.program, self.pair, self.crm = PROGRAM, Gateway(work, has_tls=True), Crm()
        self.tokens: dict[str, str] = {}
        self.rights, self.further_tables = RIGHTS, ""
        self.queues = ["600"]
        self.is_watching = True
        self.ask(f"phones {A} {len(PHONES) + 1}")
        for name, text in FILES.items():
            (work / name).write_text(text)
        for node in NODES:
            self.connect_link(node)
        for voter in VOTERS:
            self.start(voter)
        self.pair.until_ready()
        for phone in PHONES:
            mail = f"{phone}@contoso.com" if phone in (A, C) else ""
            self.add_person(phone, user="desk@contoso.com" if phone == F else "", mail=mail)

    def begin_case(self) -> None:
        """Forgets the earlier calls, as soon as the CRM has all their events."""
        for phone in PHONES:
            self.page_shows(phone, status="ready", calls=[])
        self.crm.forget_ended()

    def start(self, voter: int, without_quorum: str = "stop") -> None:
        watch = "" if self.is_watching else "watch = false"
        tables = (
            NODE.format(voter=voter, port=PORT, rights=self.rights, queues=self.queues, watch=watch)
            + self.further_tables
        )
        self.pair.write(voter, tables, cluster=f'name = "office"\npace = "wan"\nwithout_quorum = "{without_quorum}"')
        self.pair.start(voter, program=self.program)

    def connect_link(self, node: int) -> None:
        file = self.pair.folder / f"link{node}.cfg"
        file.write_text(f"listen link\n bind 127.0.0.1:504{node}\n server asterisk {self.host}:5038\n")
        self.pair.spawn(file.stem, "haproxy", "-q", "-db", "-f", file)

    def cut_link(self, node: int) -> None:
        self.pair.kill(f"link{node}")

    @contextmanager
    def delayed_links(self) -> Iterator[None]:
        """Both nodes receive the events of this block at once, when it ends."""
        links = [self.pair.running[f"link{node}"] for node in NODES]
        for link in links:
            link.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            for link in links:
                link.send_signal(signal.SIGCONT)

    def add_person(self, phone: str, **members: str) -> None:
        person = {"name": f"Person {phone}", "device": phone, "password": PASSWORD} | members
        until(f"{phone} is added", lambda: self.pair.admin("POST", "people", person))

        def signs_in() -> bool:
            self.tokens[phone] = page_token(PAGE, phone)
            return True

        until(f"{phone} signs in", signs_in)
        self.page_shows(phone, status="ready")

    def page(self, phone: str, path: str = "", body: object = None) -> Any:
        """What this person's phone page gets."""
        return accepted("GET" if body is None else "POST", f"{PAGE}/api/v1/phone{path}", body, self.tokens[phone])

    def is_agent(self, phone: str, node: int) -> bool:
        """Whether this node has read that the phone is a member of a queue."""
        view = accepted("GET", f"http://127.0.0.1:808{node}/api/v1/phone/people", None, self.tokens[phone])
        return any(queue["is_logged_in"] for queue in (view | view.get("front_desk", {})).get("queues", []))

    def page_shows(self, phone: str, place: str = "", **members: object) -> Any:
        """Waits for these values: in the page's own data, or in a row of `calls`, `recent`, `colleagues`, `parked` or `queues`."""
        found: list[Any] = []

        def is_shown() -> bool:
            view = self.page(phone, "/people" if place in ("colleagues", "parked", "queues") else "")
            view |= view.get("front_desk", {})
            rows = view[place] if place else [view]
            found.extend(row for row in rows if all(row.get(name) == value for name, value in members.items()))
            if not found:
                raise NotYet(f"It has {rows}")
            return True

        until(f"the page of {phone} shows {place} {members}", is_shown)
        return found[0]

    def owes(self, number: str, *phones: str) -> None:
        """Waits until exactly these people each have one open call-back for this whole number."""

        def is_so() -> bool:
            owing = [
                phone
                for phone in PHONES
                for row in self.page(phone)["recent"]
                if row["is_pending"] and row["number"] == f"tel:{number}"
            ]
            if owing != sorted(phones):
                raise NotYet(f"It is open for {owing}")
            return True

        until(f"the call-back for {number} is open for {phones}", is_so)

    def presses_done(self, phone: str, number: str) -> None:
        row = self.page_shows(phone, "recent", number=f"tel:{number}", is_pending=True)
        until("it is stored", lambda: self.page(phone, "/done", {"number": row["number"], "at_ms": row["at_ms"]}))

    def do(self, phone: str, command: str, **members: str | bool) -> None:
        self.page(phone, "/command", {"do": command} | members)

    def refuses(self, problem: str, phone: str, command: str, **members: str) -> None:
        try:
            self.do(phone, command, **members)
        except NotYet as refusal:
            assert problem in str(refusal), refusal
        else:
            raise AssertionError(f"{command} {members} was accepted")

    def picks_up(self, phone: str) -> None:
        super().picks_up(phone)
        self.page_shows(phone, "calls", state="talking")

    def hang_up(self, *phones: str) -> None:
        """No call may be left afterwards."""
        for phone in phones:
            self.ask(f"{phone} hangup")
        until("Asterisk has no channel", lambda: not self.ask("channels"))
