"""A random day at the phone system that ROUND names. That system's own record is the judge.

Three teams take calls at the same time. One member of each has the phone page, and the other has Lync and a watched phone. In a calm
shift, people use their phones and their clients. In the next shift a node fails, and they use only their phones, because an interrupted
command has no certain result.

At Asterisk, each caller whom nobody has answered must still be in exactly one open list after a long weekend, and after a restore.
A real Postfix then has the mails about missed calls.

SEED draws the calls and the doubles' events. FAILOVERS is the number of such pairs of shifts. With 0, the day is one calm shift without
standby monitors, so each node sees only a part of a call.
"""

import json
import os
import shutil
import signal
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from operator import gt
from pathlib import Path
from random import Random
from typing import Any

from day_judge import Judge
from day_phones import TEAMS, LoggedCall, phones_of
from day_team import Story, Team, stories
from lync import Client
from office import ASTERISK_KEYS, Office, Page, shows
from phone_systems import PHONES, SYSTEMS, Avaya, Cisco, Csta, Genesys, RealAsterisk
from postfix import SETTINGS, Postfix
from rig import NODES, VOTERS, NotYet, until
from suite import run_cases

# The freeze is longer than a lease. Afterwards the node has time to report what it has missed.
FREEZE_S, AWAKE_S = 8.0, 2.0
# This story can be over within a second. Its events differ from call to call, so it is repeated.
PICKED_UP: Story = [Team.direct, Team.pick_up, Team.blind_transfer, Team.answer, Team.customer_leaves]
PICKUP_ROUNDS = 3
# Longer than a sign-in at the phone page lasts without use.
WEEKEND_DAYS = 4


class Day:
    def __init__(self, office: Office, seed: int) -> None:
        self.office, self.random, self.phones = office, Random(seed), phones_of(office.system, seed)
        self.pages = {phone: Page(office.front_end, phone, NODES[at % 2]) for at, phone in enumerate(PHONES)}
        self.clients: dict[str, Client | Page] = {**office.lync, **{first: self.pages[first] for first, _ in TEAMS}}
        self.teams = [Team(self.phones, self.clients, members, seed) for members in TEAMS]

    def sessions(self) -> Any:
        return self.office.admin("GET", "sessions")["sessions"]

    def split_teams(self) -> None:
        """One node gets all watches. The other one gets the Lync session of each team's second member, and sees only these."""
        self.office.front_end.node = self.office.gather()
        for _, second in TEAMS:
            self.clients[second] = self.office.sign_in_again(second)
        self.until_ready()
        assert len({session["node"] for session in self.sessions()}) == len(NODES), self.sessions()

    def until_ready(self) -> None:
        self.office.until_whole()
        for client in self.clients.values():
            shows(client)

    def until_standing_by(self) -> None:
        def has_standby_monitors() -> bool:
            links = [self.office.admin("GET", "links", node=node)[0] for node in NODES]
            return all(link["monitors"] >= len(PHONES) for link in links)

        until("both nodes monitor each phone", has_standby_monitors)

    def shift(self, disturbance: Callable[[], None] | None = None) -> None:
        self.until_ready()
        drawn = stories(self.phones, self.random, has_clients=not disturbance)

        def work(at: int) -> None:
            for story in drawn[at :: len(TEAMS)]:
                self.teams[at].play(story)

        with ThreadPoolExecutor(len(TEAMS)) as threads:
            working = [threads.submit(work, at) for at in range(len(TEAMS))]
            if disturbance:
                time.sleep(self.random.uniform(1, 3))
                disturbance()
            for team in working:
                team.result()

    def pick_up_at_new_monitors(self) -> None:
        """A picked-up call does not ring first, and neither does one whose ringing a new monitor has missed."""
        for _ in range(PICKUP_ROUNDS):
            before = self.generations()
            self.office.system.close_links()
            until("both links are back", partial(self.has_new_links, before))
            self.until_standing_by()
            with ThreadPoolExecutor(len(TEAMS)) as threads:
                list(threads.map(lambda team: team.play(PICKED_UP, is_hurried=True), self.teams))
            judge = self.judge()
            judge.until_right(judge.crm_faults)

    def has_new_links(self, before: list[int]) -> bool:
        return all(map(gt, self.generations(), before))

    def generations(self) -> list[int]:
        return [self.office.admin("GET", "links", node=node)[0]["generation"] for node in NODES]

    def kill(self, node: int) -> None:
        """The node returns only after the other one has taken over."""
        print(f"{time.strftime('%T')} node {node} is killed")
        self.office.services.kill(f"voter{node}")
        self.office.front_end.node = sum(NODES) - node

        def has_taken_over() -> bool:
            return len({session["node"] for session in self.sessions()}) == 1

        until("one node serves all phones", has_taken_over)
        self.office.start(node)

    def freeze(self, node: int) -> None:
        print(f"{time.strftime('%T')} node {node} is frozen")
        process = self.office.services.running[f"voter{node}"]
        process.send_signal(signal.SIGSTOP)
        time.sleep(FREEZE_S)
        process.send_signal(signal.SIGCONT)
        time.sleep(AWAKE_S)

    def restart_site(self, change: Callable[[], None]) -> None:
        """No Lync client signs in again, because only the pages have call-backs."""
        for voter in VOTERS:
            self.office.services.stop(voter)
        change()
        self.office.services.start_missing()

    def sign_in(self) -> None:
        self.office.until_whole()
        for phone, page in self.pages.items():
            self.pages[phone] = Page(self.office.front_end, phone, page.node)

    def long_weekend(self) -> None:
        print(f"{time.strftime('%T')} the weekend begins")
        self.restart_site(partial(self.office.services.set_clocks_ahead, f"{WEEKEND_DAYS}d"))
        self.office.until_whole()
        self.until_monitored()
        for team in self.teams:
            team.play([Team.direct, Team.give_up])
        self.sign_in()

    def until_monitored(self) -> None:
        def has_monitors() -> bool:
            return len({session["device"] for session in self.sessions()}) >= len(PHONES)

        until("each phone is monitored", has_monitors)

    def restore(self) -> None:
        services = self.office.services
        backup, keys = services.folder / "backup", services.folder / "keys"

        def lose_disks() -> None:
            shutil.move(services.folder / "data1/settings/keys", keys)
            for voter in VOTERS:
                shutil.rmtree(services.folder / f"data{voter}")
            shutil.copytree(keys, services.folder / "data1/settings/keys")

        print(f"{time.strftime('%T')} the site is lost")
        services.command("ctl", "backup", str(backup)).check_returncode()
        self.restart_site(lose_disks)
        until("the backup is restored", lambda: services.command("ctl", "restore", str(backup)).returncode == 0)
        self.sign_in()

    def record(self) -> dict[str, LoggedCall]:
        return self.phones.record()

    def judge(self) -> Judge:
        """First the phone system must have recorded what the stories meant."""
        meant = {customer: call for team in self.teams for customer, call in team.meant.items()}
        told = {customer: story for team in self.teams for customer, story in team.stories.items()}

        def is_recorded() -> bool:
            record = self.record()
            for customer in meant.keys() | record.keys():
                if record.get(customer) != meant.get(customer):
                    raise NotYet(
                        f"{customer} ({told.get(customer)}) is {record.get(customer)} instead of {meant.get(customer)}"
                    )
            return True

        until("the phone system has recorded each story", is_recorded)
        consultations = sum(team.unanswered_consultations for team in self.teams)
        return Judge(self.office.crm, self.pages, self.record(), told, consultations)

    def work(self, failovers: int) -> None:
        if not failovers:
            self.shift()
        for failover in range(failovers):
            self.shift()
            fault = partial(self.freeze if failover % 2 else self.kill, self.random.choice(NODES))
            if isinstance(self.office.system, Genesys):
                # PureConnect has no standby monitors, so the steps of a call during a failover are unknown.
                fault()
                self.shift()
            else:
                self.until_standing_by()
                self.shift(fault)

    def table_faults(self, judge: Judge) -> Iterator[str]:
        for node in NODES:
            yield from judge.table_faults(self.office.admin("GET", "history/customers?span=week", node=node))

    def weekend_and_restore(self, friday: Judge) -> Judge:
        """The mail server starts only now, so no settled call-back has a mail, however long the day was."""
        with closing(Postfix(*PHONES)) as postfix:
            postfix.start()
            self.long_weekend()
            judge = self.judge()
            judge.settled = friday.settled
            mail_faults = partial(friday.mail_faults, postfix)
            judge.until_right(judge.crm_faults, judge.call_back_faults, partial(self.table_faults, judge), mail_faults)
            self.restore()
            judge.until_right(judge.call_back_faults, mail_faults)
        return judge

    def run(self, failovers: int) -> None:
        self.split_teams()
        if failovers and isinstance(self.office.system, (Avaya, Cisco, Csta)):
            self.pick_up_at_new_monitors()
        self.work(failovers)
        self.until_ready()
        judge = self.judge()
        lost = [customer for customer, call in judge.calls.items() if call.owed_by()]
        print(f"{len(judge.calls)} calls, {len(lost)} call-backs, {failovers} failovers")
        judge.until_right(judge.crm_faults, judge.call_back_faults)
        for customer in lost[::2]:
            judge.press_done(customer)
        if failovers > 1:
            self.kill(NODES[0])
            self.until_ready()
        judge.until_right(judge.call_back_faults, partial(self.table_faults, judge))

        if type(self.office.system) is RealAsterisk:
            judge = self.weekend_and_restore(judge)
        for customer in {customer for customer, call in judge.calls.items() if call.owed_by()} - judge.settled:
            judge.press_done(customer)
        judge.until_right(judge.crm_faults, judge.call_back_faults)


def main() -> None:
    folder, system, seed = Path(tempfile.gettempdir()), SYSTEMS[os.environ["ROUND"]], int(os.environ.get("SEED", "1"))
    failovers = int(os.environ.get("FAILOVERS", "1"))
    print(f"SEED={seed} FAILOVERS={failovers}")
    link = ASTERISK_KEYS if system is RealAsterisk else {"standby_monitors": failovers > 0 and system is not Genesys}
    sections = {"mail": SETTINGS | {"missed_calls": True}} if system is RealAsterisk else {}
    office = Office(
        folder, system, link=link, with_password=PHONES, is_imported=system is RealAsterisk, sections=sections
    )
    try:
        run_cases(["random_day"], lambda _: Day(office, seed).run(failovers), share_a_site=True)
    finally:
        (folder / "crm.log").write_text("".join(f"{json.dumps(event)}\n" for event in list(office.crm.by_id.values())))


if __name__ == "__main__":
    main()
