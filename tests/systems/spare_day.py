"""The random day of day.py at an Asterisk with a spare, while the front desk's page follows each call.

| shift | the phones |
|---|---|
| both servers run | are at the primary |
| the primary is killed | have moved to the spare |
| the primary is back, and a node is killed | of the first team have returned |
| both servers run again | have all returned |
| the primary stops gracefully | are also registered at the spare, and use it |

A call ends with its server, so the primary is killed between two shifts. SEED draws the calls.
"""

import json
import os
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from day import Day
from day_judge import Judge, e164
from day_phones import AsteriskPhones, LoggedCall
from office import Page
from phone_systems import PHONES
from rig import NODES, Asterisk
from spare_site import (
    FRONT_DESK,
    AsteriskWithSpare,
    Habit,
    SpareOffice,
    colleague,
    has,
    parked_callers,
)
from suite import run_cases

# A phone without a user.
LAST_TALKER = "4121"


class WatchedPhones(AsteriskPhones):
    """The phones at one server. A story continues only when the front desk sees a ringing phone or a parked caller."""

    def __init__(self, server: Asterisk, seed: int, desk: Page) -> None:
        super().__init__(server, seed)
        self.desk = desk

    def until_in(self, party: str, *states: str) -> None:
        super().until_in(party, *states)
        if states == ("ringing",) and party in PHONES and party != FRONT_DESK:
            has(f"the front desk sees {party} ring", lambda: colleague(self.desk, party)["state"], "ringing")

    @contextmanager
    def parked_by(self, phone: str) -> Iterator[None]:
        with super().parked_by(phone):
            if phone == FRONT_DESK:
                has("the front desk sees the caller that it has parked", lambda: len(parked_callers(self.desk)), 1)
            yield


class DayWithSpare(Day):
    def __init__(self, office: SpareOffice, seed: int) -> None:
        super().__init__(office, seed)
        self.system = office.system
        self.at = {server: WatchedPhones(server, seed, self.pages[FRONT_DESK]) for server in self.system.servers}
        self.move((), self.system.primary)

    def move(self, phones: Sequence[str], server: Asterisk) -> None:
        """Each team then works at the server of its phones."""
        for phone in phones:
            self.system.move(phone, server)
        for phone in phones:
            self.system.until_registered_as_meant(phone)
        for team in self.teams:
            team.phones = self.at[self.system.used[team.members[0]]]

    def record(self) -> dict[str, LoggedCall]:
        return {customer: call for phones in self.at.values() for customer, call in phones.record().items()}

    def judge(self) -> Judge:
        judge = super().judge()
        judge.other_callers.add(e164(LAST_TALKER))
        return judge

    def shift_during_graceful_stop(self) -> None:
        """One call keeps the primary running."""
        system = self.system
        system.primary.ask(f"phone {LAST_TALKER}")
        system.primary.ask(f"{LAST_TALKER} dial 0301234560")
        system.primary.phone_is(LAST_TALKER, "up")
        system.wind_down_primary()
        self.move(PHONES, system.spare)
        self.shift()
        system.primary.ask(f"{LAST_TALKER} hangup")
        records = partial(self.office.crm.events, "completed", number=e164(LAST_TALKER))
        has("the CRM has the primary's last call", lambda: [call["result"] for call in records()], ["answered"])
        system.until_primary_has_stopped()
        system.start_primary()
        self.until_ready()

    def work(self, failovers: int) -> None:
        system = self.system
        self.shift()
        judge = self.judge()
        judge.until_right(judge.crm_faults, judge.call_back_faults)
        system.kill_primary()
        self.move(PHONES, system.spare)
        self.shift()
        system.start_primary()
        self.until_ready()
        self.move(self.teams[0].members, system.primary)
        self.shift(partial(self.kill, self.random.choice(NODES)))
        self.move([phone for team in self.teams[1:] for phone in team.members], system.primary)
        self.shift()
        self.shift_during_graceful_stop()
        judge = self.judge()
        judge.until_right(partial(judge.front_desk_faults, FRONT_DESK))


def main() -> None:
    folder, seed = Path(tempfile.gettempdir()), int(os.environ.get("SEED", "1"))
    print(f"SEED={seed}")
    # The stories let a team's two phones call each other, so both must be served by the server that they use.
    system = partial(AsteriskWithSpare, habits=[Habit.UNREGISTERS, Habit.LETS_EXPIRE])
    office = SpareOffice(folder, system, with_password=PHONES, is_imported=True)
    try:
        run_cases(["random_day"], lambda _: DayWithSpare(office, seed).run(failovers=1), share_a_site=True)
    finally:
        (folder / "crm.log").write_text("".join(f"{json.dumps(event)}\n" for event in list(office.crm.by_id.values())))


if __name__ == "__main__":
    main()
