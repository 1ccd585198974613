"""The phone page with a pair whose nodes are killed and frozen. steps.py has the functions that need only one node."""

import json
import os
import time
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
from virtual_ip import Flow, VirtualIp

PORTS = {node: 8080 + node for node in NODES}
PAGES = {node: f"http://127.0.0.1:{port}" for node, port in PORTS.items()}
# The duration of a stall. It exceeds the page's first patience, and its wait for a further stream.
STALL_S = 2.6
STALLS = 4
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


def zoes_node(pair: LabPair) -> tuple[int, str]:
    """Returns the node that has her session, and a token."""
    token = token_of("zoe")
    return node_of(pair, ZOE), token


def zoe_talks(page: CheckedPage, url: str) -> None:
    # This computer's clock is three hours ahead.
    page.preload("{ const now = Date.now; Date.now = () => now() + 3 * 3600e3; }")
    page.open(url)
    page.sign_in("#phone-account", "zoe")
    page.shows("#dial")
    ring(ZOE)
    pbx("answer", device=ZOE)
    page.shows("#calls", "talking")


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
    owner, token = zoes_node(pair)
    zoe_talks(page, PAGES[owner])
    at_other = f"{PAGES[sum(NODES) - owner]}/api/v1/phone"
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
    owner, _ = zoes_node(pair)
    zoe_talks(page, PAGES[owner])
    holds = len(received("HoldCall"))
    # It must stay down after its exit.
    frozen = pair.running.pop(f"voter{owner}")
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
    assert len(sessions_of(pair, ZOE, sum(NODES) - owner)) == 1


def settled_stream(address: VirtualIp) -> Flow:
    """Waits until the page has only one stream, which has brought further heartbeats."""
    before = {stream: stream.heartbeats for stream in address.streams}

    def is_settled() -> bool:
        streams = address.open_streams()
        return len(streams) == 1 and streams[0].heartbeats >= before.get(streams[0], 0) + 2

    until("the page follows one stream", is_settled)
    return address.open_streams()[0]


def page_follows_the_address_after_a_power_cut(pair: LabPair, page: CheckedPage) -> None:
    """The browser also has idle connections to the dead machine, from its earlier commands."""
    owner, _ = zoes_node(pair)
    address = VirtualIp(PORTS[owner])
    zoe_talks(page, address.url)
    page.activate("[data-do=hold]")
    page.shows("#calls", "on hold")
    first, resumed = settled_stream(address), len(received("RetrieveCall"))

    address.cut_power()
    pair.kill(f"voter{owner}")
    address.move_to(PORTS[sum(NODES) - owner])
    until("the page opens a further stream", lambda: address.streams[-1] is not first, every_s=0.02)
    assert first.is_open, "the silent stream may only be slow"
    page.activate("[data-do=resume]")
    page.shows("#calls", "talking")
    ring(ZOE)
    page.shows("#calls", "is calling")
    assert settled_stream(address) is not first
    assert len(received("RetrieveCall")) == resumed + 1
    assert page.text("#phone-outcome") == ""


def digits_are_sent_once_if_their_answer_is_lost(pair: LabPair, page: CheckedPage) -> None:
    """The node dies after it has sent them, so the page repeats the command at the other node."""
    owner, _ = zoes_node(pair)
    address = VirtualIp(PORTS[owner])
    zoe_talks(page, address.url)
    sent = len(received("GenerateDigits"))
    page.activate("[data-do=digits]")
    address.loses_answers = True
    page.activate("#keys [value='4']")
    until("the phone system has the digits", lambda: len(received("GenerateDigits")) > sent)
    # The answer to a later command proves that the record has the result of this one.
    accepted("POST", f"{PAGES[owner]}/api/v1/phone/command", {"do": "do_not_disturb", "is_on": False}, token_of("zoe"))
    address.cut_power()
    pair.kill(f"voter{owner}")
    address.loses_answers = False
    address.move_to(PORTS[sum(NODES) - owner])
    # It waits for the first key, and would be dropped after a failure.
    page.activate("#keys [value='2']")
    until("the phone system has further digits", lambda: len(received("GenerateDigits")) > sent + 1)
    assert [request["characters"] for request in received("GenerateDigits")[sent:]] == ["4", "2"]
    assert page.text("#keys-problem") == ""


def page_learns_that_its_network_is_slow(pair: LabPair, page: CheckedPage) -> None:
    address = VirtualIp(PORTS[zoes_node(pair)[0]])
    zoe_talks(page, address.url)
    first = settled_stream(address)
    with address.congested():
        until("a further stream overtakes the first", lambda: address.streams[-1] is not first)
        time.sleep(STALL_S)
    settled_stream(address)

    opened = len(address.streams)
    for _ in range(STALLS):
        with address.congested():
            time.sleep(STALL_S)
        settled_stream(address)
    # A busy machine may prolong one of them.
    assert len(address.streams) - opened <= 1
    page.activate("[data-do=hold]")
    page.shows("#calls", "on hold")


def long_event_on_a_slow_network_is_no_silence(pair: LabPair, page: CheckedPage) -> None:
    address = VirtualIp(PORTS[zoes_node(pair)[0]])
    zoe_talks(page, address.url)
    stream = settled_stream(address)
    # An event takes several seconds.
    stream.bytes_per_s = 200
    pbx("hold", device=ZOE)
    page.shows("#calls", "on hold")
    assert address.open_streams() == [stream]


def frozen_tab_wakes_without_a_loop(pair: LabPair, page: CheckedPage) -> None:
    address = VirtualIp(PORTS[zoes_node(pair)[0]])
    zoe_talks(page, address.url)
    settled_stream(address)
    for action, shown, frozen_s in [("hold", "on hold", STALL_S), ("retrieve", "talking", 5 * STALL_S)]:
        opened = len(address.streams)
        page.devtools("Page.setWebLifecycleState", state="frozen")
        pbx(action, device=ZOE)
        time.sleep(frozen_s)
        page.devtools("Page.setWebLifecycleState", state="active")
        page.shows("#calls", shown)
        for _ in range(STALLS):
            settled_stream(address)
        # The timer may run before the waiting heartbeats are read.
        assert len(address.streams) - opened <= 1
    page.activate("[data-do=end]")
    page.has_count("#calls li", 0)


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
    page_follows_the_address_after_a_power_cut,
    digits_are_sent_once_if_their_answer_is_lost,
    page_learns_that_its_network_is_slow,
    long_event_on_a_slow_network_is_no_silence,
    frozen_tab_wakes_without_a_loop,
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
