"""The phone page with a pair whose nodes are killed and frozen. steps.py has the functions that need only one node."""

import json
import os
from contextlib import suppress
from http.client import HTTPConnection
from signal import SIGCONT, SIGSTOP
from subprocess import Popen
from typing import Any

from balancer import Balancer
from browser import ENTER, TAB
from checked_page import CheckedPage
from gateway import page_token, pbx
from lab_pair import LabPair, end_calls, line_of, received, ring
from lync import Client
from rig import NODES, PASSWORD, PATIENCE, VOTERS, accepted, exchange, insist, until
from suite import chosen, run_cases

PAGES = {node: f"http://127.0.0.1:808{node}" for node in NODES}
GRACE, ZOE, LINUS, GRACES_SECOND = "5101", "5102", "5103", "5104"
PEOPLE = [
    ("grace", GRACE, "Grace Hopper"),
    ("grace", GRACES_SECOND, "Grace Hopper"),
    ("zoe", ZOE, "Zoë Weiß"),
    ("linus", LINUS, "Linus <b>Bold</b>"),
]
SECTIONS = """
[phone_page]
listen = ["tcp://127.0.0.1:808{voter}"]
nodes = ["http://127.0.0.1:8081", "http://127.0.0.1:8082"]

# A node looks for new sign-ins at this interval.
[active_directory]
poll_s = 1
"""


def token_of(name: str, password: str = PASSWORD) -> str:
    return page_token(PAGES[2], name, password, insist)


def sessions_of(pair: LabPair, phone: str, node: int = 1) -> Any:
    return pair.admin("GET", f"sessions?like={phone}", node=node)["sessions"]


def node_of(pair: LabPair, phone: str) -> int:
    """Returns the node that has the session of a person who is signed in."""
    until(
        f"{phone} is monitored",
        lambda: [(one["client"], one["monitors"]) for one in sessions_of(pair, phone)] == [("phone_page", 1)],
    )
    return int(sessions_of(pair, phone)[0]["node"].removeprefix("node"))


def freeze(process: Popen[bytes]) -> None:
    """Returns when all of its threads have stopped."""
    process.send_signal(SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED)


def zoe_talks(pair: LabPair, page: CheckedPage) -> tuple[int, str]:
    """Opens the page at the node that has her session. Returns that node, and a token."""
    token = token_of("zoe")
    home = node_of(pair, ZOE)
    # This computer's clock is three hours ahead.
    page.preload("{ const now = Date.now; Date.now = () => now() + 3 * 3600e3; }")
    page.open(PAGES[home])
    page.sign_in("#phone-account", "zoe")
    page.shows("#dial")
    ring(ZOE)
    pbx("answer", device=ZOE)
    page.shows("#calls", "talking")
    return home, token


def own_password_is_changed(pair: LabPair, page: CheckedPage) -> None:
    elsewhere, new = token_of("linus"), "another long password"
    # On a busy machine, hashing two passwords can take longer than the page waits.
    page.preload("AbortSignal.timeout = () => new AbortController().signal")
    other = PAGES[sum(NODES) - node_of(pair, LINUS)]
    page.open(other)
    page.sign_in("#phone-account", "linus")
    page.shows("#own-status", LINUS)
    page.activate("#own-settings")
    page.focus("#change-password")
    page.press(ENTER)
    page.has_focus("#password-old")
    page.press(*"not his password", TAB, *new, ENTER)
    page.shows("#password-problem", "current password is wrong")
    page.is_legible("phone-password")
    page.press(*PASSWORD, ENTER)
    page.shows("#password-changed", "new password")

    # This page stays signed in, and no other one does.
    ring(LINUS)
    page.shows("#calls", "is calling")
    assert exchange("GET", f"{other}/api/v1/phone", None, elsewhere)[0] == 401
    assert token_of("linus", new)


def unanswered_command_is_not_executed_later(pair: LabPair, page: CheckedPage) -> None:
    """All three machines freeze, so none is fenced: each node resumes with its sessions and the requests in its sockets."""
    home, token = zoe_talks(pair, page)
    at_other = f"{PAGES[sum(NODES) - home]}/api/v1/phone"
    until(
        "the other node has the call",
        lambda: [call["state"] for call in accepted("GET", at_other, None, token)["calls"]] == ["talking"],
    )
    end = json.dumps({"do": "end", "call": accepted("GET", at_other, None, token)["calls"][0]["id"]})
    before = received("ClearConnection"), received("SetDoNotDisturb")

    for voter in VOTERS:
        freeze(pair.running[f"voter{voter}"])
    without_deadline = [HTTPConnection(url.removeprefix("http://"), timeout=PATIENCE) for url in PAGES.values()]
    for connection in without_deadline:
        connection.request("POST", "/api/v1/phone/command", end, {"authorization": f"Bearer {token}"})
    page.run("document.querySelector('[data-do=end]').click(); document.getElementById('quiet').click()")
    page.shows("[data-do=end][aria-busy]")
    page.shows("#phone-lost")
    for command in ("Hang up", "Do not disturb"):
        page.shows("#phone-outcome", f"“{command}” will not be carried out later")
    assert page.text(".clock").count(":") == 1, "the call's timer shows no hours"
    page.has_count("[aria-busy], #quiet:checked", 0)
    page.is_legible("phone-too-late")

    for voter in VOTERS:
        pair.running[f"voter{voter}"].send_signal(SIGCONT)
    for connection in without_deadline:
        # A node may exit without an answer.
        with suppress(ConnectionError):
            assert connection.getresponse().status != 200
    page.lacks("#phone-lost")
    page.activate("[data-do=hold]")
    page.shows("#calls", "on hold")
    assert (received("ClearConnection"), received("SetDoNotDisturb")) == before


def page_leaves_a_frozen_node(pair: LabPair, page: CheckedPage) -> None:
    """As with a name whose first address is the frozen node, the page's own address never leads to the other one."""
    home, _ = zoe_talks(pair, page)
    holds = len(received("HoldCall"))
    # It must stay down after its exit.
    frozen = pair.running.pop(f"voter{home}")
    freeze(frozen)
    page.activate("[data-do=hold]")
    page.shows("#calls", "on hold")
    page.has_count("[aria-busy]", 0)
    page.activate("[data-do=resume]")
    page.shows("#calls", "talking")

    frozen.send_signal(SIGCONT)
    until("the fenced node exits", lambda: frozen.poll() is not None)
    page.activate("[data-do=end]")
    page.has_count("#calls li", 0)
    assert len(received("HoldCall")) == holds + 1
    assert page.text("#phone-outcome") == ""
    assert len(sessions_of(pair, ZOE, sum(NODES) - home)) == 1


def choose_the_second_phone(page: CheckedPage) -> None:
    """Uses the keyboard alone."""
    page.shows("#own-status", "Choose the phone")
    page.press(TAB)
    page.has_focus("#change-phone")
    page.press(ENTER)
    page.has_count("#phones button", 2)
    page.shows("#phones", "connected")
    page.has_focus("#phones-dialog #phones button")
    page.press(TAB)
    page.shows("button:focus", GRACES_SECOND)
    page.press(ENTER)
    page.shows("#own-status", GRACES_SECOND)
    page.shows("#dial")


def chosen_phone_and_calls_survive_a_killed_node(pair: LabPair, page: CheckedPage) -> None:
    lync = Client(pair.front_end, "sip:grace@contoso.com", line_of(GRACE))
    page.open(Balancer(*PAGES.values()).url)
    page.sign_in("#phone-account", "grace")
    choose_the_second_phone(page)

    ring(GRACES_SECOND)
    page.shows("#calls", "is calling")
    until("Lync has the call of the chosen phone without a new sign-in", lambda: "incoming" in lync.view().values())
    page.is_legible("phone-incoming")
    page.focus("[data-do=answer]")
    page.press(ENTER)
    page.shows("#calls", "talking")

    # The PBX holds the first call.
    page.focus("#dial-text")
    page.press(*"weiß")
    page.shows("#dial-found", "Zoë Weiß")
    page.press(ENTER)
    page.shows("#calls", "ringing")
    pbx("answer", device=ZOE)
    page.shows_all("#calls", "on hold", "Zoë Weiß", "talking")
    page.shows("#calls button", "Connect")
    page.has("Boolean(document.querySelector('[data-do=connect]'))")
    page.is_legible("phone-two-calls")

    pair.kill("voter1")
    page.has_count("#calls li", 2)
    page.activate("[data-state=talking] [data-do=end]")
    page.has_count("#calls li", 1)
    page.shows("#own-status", GRACES_SECOND)
    page.activate("[data-do=resume]")
    page.shows("#calls", "talking")
    page.activate("[data-do=end]")
    page.has_count("#calls li", 0)
    ring(GRACES_SECOND)
    page.shows("#calls", "is calling")


CASES = [
    own_password_is_changed,
    unanswered_command_is_not_executed_later,
    page_leaves_a_frozen_node,
    chosen_phone_and_calls_survive_a_killed_node,
]


def main() -> None:
    by_name = {case.__name__: case for case in CASES}
    names = chosen(list(by_name), by_name)
    rows = [f"sip:{account}@contoso.com,{line_of(phone)},{phone},{name}\n" for account, phone, name in PEOPLE]
    pair, page = LabPair("sip,line,device,name\n" + "".join(rows), sections=SECTIONS), CheckedPage()
    pair.until_well()
    for name in ("grace", "zoe", "linus"):
        pair.add_account(name, f"sip:{name}@contoso.com")

    def run(name: str) -> None:
        page.reset()
        end_calls()
        pair.until_well()
        by_name[name](pair, page)

    run_cases(names, run, share_a_site=True)


if __name__ == "__main__":
    main()
