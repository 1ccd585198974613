"""Compares the CRM and the phone pages with the phone system's record.

* A customer's call has one `call.completed`, and its key is in the `call.ended` of each phone that took part. Only a call that the
  phone system has split may have further keys.
* An outside caller who did not reach the person or team that they were last sent to gets one call-back, for that person or team.
  There is no other. If it is one person's and stays open, that person gets one mail.
* The history's table counts each customer once, and exactly those as lost. Of a split call, it counts the first part.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

from crm import Crm
from day_phones import LoggedCall
from office import Page
from phone_systems import PHONES
from postfix import Postfix
from rig import NotYet, until


def e164(phone: str) -> str:
    return f"+4989123{phone}"


class Judge:
    """Each check yields all its faults, so that one run shows every kind of them."""

    def __init__(
        self,
        crm: Crm,
        pages: dict[str, Page],
        calls: dict[str, LoggedCall],
        stories: dict[str, str],
        consultations: int,
    ) -> None:
        """Each of the unanswered `consultations` is an internal call that the colleague has missed."""
        self.consultations = consultations
        # The numbers of calls without a story, which the day checks itself.
        self.other_callers: set[str] = set()
        self.crm, self.pages, self.calls, self.stories = crm, pages, calls, stories
        self.settled: set[str] = set()

    def until_right(self, *checks: Callable[[], Iterator[str]]) -> None:
        def is_right() -> bool:
            if faults := [fault for check in checks for fault in check()]:
                raise NotYet(f"{len(faults)} faults:\n" + "\n".join(faults))
            return True

        until("Lyncpin agrees with the phone system", is_right, every_s=0.5)

    def named(self, customer: str) -> str:
        return f"{customer} ({self.stories.get(customer, 'no customer')})"

    def crm_faults(self) -> Iterator[str]:
        for customer, call in self.calls.items():
            for fault in self.call_faults(customer, call):
                yield f"{self.named(customer)}: {fault}"
        split = {
            event["key"]
            for customer, call in self.calls.items()
            if call.is_split
            for event in self.crm.events("ended", number=customer)
        }
        further = []
        for event in self.crm.events("completed", joined=None):
            # At Asterisk, a code or a cancelled consultation on the page is a call of its own.
            is_known = event["number"] in self.calls.keys() | self.other_callers or event["key"] in split
            if not is_known and not event["pbx_id"].startswith("lyncpin-"):
                further.append(event)
        missed = [event for event in self.crm.events("ended", result="missed") if event["number"] not in self.calls]
        for events in (further, missed):
            if len(events) > self.consultations or any(event["number"] not in map(e164, PHONES) for event in events):
                yield f"the CRM has further calls: {events}"

    def call_faults(self, customer: str, call: LoggedCall) -> Iterator[str]:
        completed = self.crm.events("completed", number=customer, joined=None)
        if call.is_split:
            completed = sorted(completed, key=lambda event: event["started_at"])[:1]
        if len(completed) != 1:
            yield f"{len(completed)} times call.completed"
        wanted = (
            {"result": "answered", "answered_by": e164(call.talked[0])}
            if call.talked
            else {"result": "missed", "answered_by": None}
        )
        for event in completed[:1]:
            if (seen := {name: event[name] for name in wanted}) != wanted:
                yield f"call.completed has {seen} instead of {wanted}"
            if (event.get("outside_party") or {}).get("number") != customer:
                yield f"call.completed has the outside party {event.get('outside_party')}"
            if call.pbx_id not in (None, event["pbx_id"]):
                yield f"call.completed has the id {event['pbx_id']} instead of {call.pbx_id}"
        keys = {event["key"] for event in [*completed, *self.crm.events("ended", number=customer)]}
        if None in keys or (len(keys) != 1 and not call.is_split):
            yield f"its keys are {keys}"
        for phone in PHONES:
            yield from self.phone_faults(customer, call, phone)

    def phone_faults(self, customer: str, call: LoggedCall, phone: str) -> Iterator[str]:
        """A phone can take part several times, for example if it gets the call back."""
        parts = self.crm.events("ended", e164(phone), number=customer)
        if call.is_conference:
            # A colleague who was added keeps the party who has called them, so only the key leads to the customer.
            for whole in self.crm.events("completed", number=customer):
                parts += self.crm.events("ended", e164(phone), key=whole["key"], result="answered")
        results = [part["result"] for part in parts]
        if results.count("missed") != (phone in call.missed_at()):
            yield f"{phone} has {results}, and the call was missed at {sorted(call.missed_at())}"
        elif ("answered" in results) != (phone in call.talked):
            yield f"{phone} has {results}, and {call.talked} have talked"
        elif bool(results) != (phone in call.phones | call.sent_to | {call.dialled}) or set(results) - {
            "answered",
            "answered_elsewhere",
            "missed",
        }:
            yield f"{phone} has {results}, and the call was at {sorted(call.phones)}"
        for part in parts:
            if part["result"] == "answered_elsewhere" and part["answered_by"] not in map(e164, call.talked[:1]):
                yield f"{phone} has answered_by {part['answered_by']}, and {call.talked} have talked"

    def open_call_backs(self, phone: str) -> list[Any]:
        """Without those that the person only shares as the front desk."""
        return [row for row in self.pages[phone].ask()["recent"] if row["is_pending"] and not row["is_for_front_desk"]]

    def front_desk_faults(self, phone: str) -> Iterator[str]:
        """The front desk has the open call-back of each call to a group once, and none that nobody owes."""
        numbers = [row["number"].removeprefix("tel:") for row in self.pages[phone].ask()["recent"] if row["is_pending"]]
        owed = {customer for customer, call in self.calls.items() if call.owed_by()} - self.settled
        for customer in self.calls.keys() | numbers:
            is_of_group = self.stories.get(customer, "").endswith(" together, give_up")
            if not (customer in owed and is_of_group) <= numbers.count(customer) <= (customer in owed):
                yield f"{self.named(customer)}: the front desk has {numbers.count(customer)} call-backs"

    def call_back_faults(self) -> Iterator[str]:
        owing: dict[str, list[str]] = {customer: [] for customer in self.calls}
        for phone in PHONES:
            for row in self.open_call_backs(phone):
                owing.setdefault(row["number"].removeprefix("tel:"), []).append(phone)
            for row in self.pages[phone].ask()["recent"]:
                if row["can_reopen"] and row["number"].removeprefix("tel:") not in self.settled:
                    yield f"{phone} has had a call-back for {row['number']}"
        for number, phones in owing.items():
            wanted = sorted(self.calls[number].owed_by()) if number in self.calls.keys() - self.settled else []
            if phones != wanted:
                yield f"{self.named(number)}: the call-back is open for {phones} instead of {wanted}"

    def table_faults(self, table: Any) -> Iterator[str]:
        """Only Asterisk's record has the dialled number, so the groups of a double are added up."""
        has_groups = any(call.dialled for call in self.calls.values())
        shown: Counter[tuple[str, str]] = Counter()
        for row in table["groups"]:
            # The lab's hunt is two plain calls in turn, which Asterisk's events do not always show as a group.
            group = row["group"] if has_groups and not row["group"].startswith("69") else ""
            row["lost_in_chart"] = sum(row["lost_by_hour"])
            for figure in ("calls", "answered", "lost", "lost_in_chart", "called_back"):
                shown[group, figure] += row[figure]
        wanted: Counter[tuple[str, str]] = Counter()
        for customer, call in self.calls.items():
            if not call.talked or (call.owed_by() and not call.is_split):
                figures = ["lost", "lost_in_chart", *(["called_back"] if customer in self.settled else [])]
            else:
                figures = ["answered"]
            wanted.update((call.group(), figure) for figure in ["calls", *figures])
        if shown != wanted or table["missing"]:
            yield f"the table has {dict(shown - wanted)} more and {dict(wanted - shown)} less. {table['missing']}"

    def mail_faults(self, postfix: Postfix) -> Iterator[str]:
        for customer, call in self.calls.items():
            mailed = [phone for phone in PHONES for _ in postfix.mails(phone, f"Missed call from {customer}")]
            is_of_one = len(call.owed_by()) == 1 and customer not in self.settled
            if mailed != (wanted := sorted(call.owed_by()) if is_of_one else []):
                yield f"{self.named(customer)}: {mailed} have a mail instead of {wanted}"

    def press_done(self, customer: str) -> None:
        """One person does. If the team shares one call-back, that settles it for all."""
        phone = min(self.calls[customer].owed_by())
        [row] = [row for row in self.open_call_backs(phone) if row["number"] == f"tel:{customer}"]
        self.pages[phone].ask("/done", {"number": row["number"], "at_ms": row["at_ms"]})
        self.settled.add(customer)
