"""An open phone page during a rolling upgrade from LYNCPIN to LYNCPIN_NEXT, and during its rollback.

The page is never loaded again, so the scripts of each version meet the nodes of both.
"""

import json
import os
import subprocess
from http.client import HTTPConnection
from itertools import count
from pathlib import Path
from signal import SIGTERM

from balancer import Balancer
from browser import ENTER
from checked_page import CheckedPage
from gateway import page_token, pbx
from lab_pair import LabPair, end_calls, line_of, received, ring
from rig import NODES, PATIENCE, PROGRAM, WITNESS, NotYet, insist, until
from suite import chosen, run_cases

PAGES = {node: f"http://127.0.0.1:808{node}" for node in NODES}
ZOE, LINUS = "5102", "5103"
USERS = "sip,line,device,name\n" + "".join(
    f"sip:{name.lower()}@contoso.com,{line_of(phone)},{phone},{name}\n"
    for name, phone in [("Zoe", ZOE), ("Linus", LINUS)]
)
SECTIONS = '[phone_page]\nlisten = ["tcp://127.0.0.1:808{voter}"]\n'
CALLERS = "+14165550191", "+14165550192"
NUMBERS = (f"+14165550{nth}" for nth in count(200))


class Site:
    """A pair behind a balancer that prefers node 1, and one browser."""

    def __init__(self) -> None:
        self.pair, self.page = LabPair(USERS, sections=SECTIONS), CheckedPage()
        self.programs = dict.fromkeys(self.pair.voters, PROGRAM)
        self.pair.until_well()
        self.pair.add_account("zoe", "sip:zoe@contoso.com")

    def restart(self, voter: int, program: Path) -> None:
        """Takes the steps of the manual's upgrade command. The package is installed first, so `ctl` is its program."""
        if self.programs[voter] != program:
            subprocess.run([program, "ctl", "--config", self.pair.files[voter], "prepare-stop"], check=True)
            self.pair.stop(voter, SIGTERM)
            self.pair.start(voter, program=program)
            self.programs[voter] = program
            self.pair.until_well()

    def open_page_with_two_calls(self) -> None:
        # Each balancer is another origin, for which the browser has no scripts in its cache.
        self.page.open(Balancer(*PAGES.values()).url)
        self.page.sign_in("#phone-account", "zoe")
        self.page.shows("#dial")
        self.page.run("window.is_first_load = true")
        for nth, caller in enumerate(CALLERS):
            ring(ZOE, caller)
            self.page.activate("[data-do=answer]")
            self.has_calls(*["held"] * nth, "talking")

    def has_calls(self, *states: str) -> None:
        """Waits until the page and the phone system have the calls in these states."""
        self.page.has(
            "[...document.querySelectorAll('#calls li')].map((one) => one.dataset.state).sort()", list(states)
        )
        self.page.has_count("[aria-busy]", 0)
        until(f"the phone system has {len(states)} calls", lambda: len(pbx("calls")["calls"]) == len(states))

    def check_page(self) -> None:
        """It begins and ends with one call that is held, and one that is not."""
        page, services = self.page, ("HoldCall", "RetrieveCall", "MakeCall")
        page.lacks("#phone-lost")
        self.has_calls("held", "talking")
        for caller in CALLERS:
            page.has(rf"document.querySelector('#calls').innerText.replace(/\D/g, '').includes('{caller[-7:]}')")
        before = [len(received(service)) for service in services]

        page.activate("[data-state=talking] [data-do=hold]")
        self.has_calls("held", "held")
        page.focus("#dial-text")
        page.press(*next(NUMBERS), ENTER)
        page.has_count("#calls li", 3)
        page.activate("#calls li:not([data-state=held]) [data-do=end]")
        self.has_calls("held", "held")
        page.activate("[data-do=resume]")
        self.has_calls("held", "talking")

        assert [len(received(service)) for service in services] == [earlier + 1 for earlier in before]
        assert page.text("#phone-outcome") == ""
        assert page.run("return window.is_first_load")

    def has_one_session(self) -> bool:
        sessions = self.pair.admin("GET", f"sessions?like={ZOE}")["sessions"]
        if [session["client"] for session in sessions] != ["phone_page"]:
            raise NotYet(str(sessions))
        return True

    def roll(self, program: Path, *voters: int) -> None:
        for voter in voters:
            print(f"voter {voter} gets {program}", flush=True)
            self.restart(voter, program)
            self.check_page()
        # While their versions differ, each node has a session for the page.
        until("the phone has one session", self.has_one_session)


def newer() -> Path:
    return Path(os.environ["LYNCPIN_NEXT"]).resolve()


def old_page_outlasts_an_upgrade_and_its_rollback(site: Site) -> None:
    """The node with the page's connection is the first to get each version."""
    for voter in site.pair.voters:
        site.restart(voter, PROGRAM)
    site.open_page_with_two_calls()
    site.roll(newer(), 1, 2, WITNESS)
    site.roll(PROGRAM, 1, 2, WITNESS)


def new_page_outlasts_a_rollback_and_an_upgrade(site: Site) -> None:
    """The node with the page's connection is the last to get each version."""
    for voter in site.pair.voters:
        site.restart(voter, newer())
    site.open_page_with_two_calls()
    site.roll(PROGRAM, WITNESS, 2, 1)
    site.roll(newer(), WITNESS, 2, 1)


def copy_of_a_call_at_the_other_version_does_not_dial(site: Site) -> None:
    """A page sends such a copy if its node stops before the answer has arrived."""
    site.restart(1, newer())
    site.restart(2, PROGRAM)
    headers = {"authorization": f"Bearer {page_token(PAGES[1], 'zoe', send=insist)}"}

    def dial(node: int, number: str) -> int:
        connection = HTTPConnection(PAGES[node].removeprefix("http://"), timeout=PATIENCE)
        body = json.dumps({"do": "call", "number": number})
        connection.request("POST", "/api/v1/phone/command", body, headers | {"lyncpin-command-id": number[1:]})
        return connection.getresponse().status

    for first in NODES:
        number, before = next(NUMBERS), len(received("MakeCall"))
        assert dial(first, number) == 200
        end_calls()
        dial(sum(NODES) - first, number)
        assert len(received("MakeCall")) == before + 1, f"the first copy went to node {first}"


CASES = [
    old_page_outlasts_an_upgrade_and_its_rollback,
    new_page_outlasts_a_rollback_and_an_upgrade,
    copy_of_a_call_at_the_other_version_does_not_dial,
]


def main() -> None:
    by_name = {case.__name__: case for case in CASES}
    names, site = chosen(list(by_name), by_name), Site()

    def run(name: str) -> None:
        site.page.reset()
        end_calls()
        by_name[name](site)

    run_cases(names, run, share_a_site=True)


if __name__ == "__main__":
    main()
