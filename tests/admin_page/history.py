"""The history and its graphs."""

from contextlib import suppress
from urllib.request import Request

from browser import ENTER, HOME, LEFT, TAB
from company import Company, Page
from gateway import ADMIN, pbx
from lab_pair import end_calls, ring
from lync import Refused
from rig import DIRECT, PASSWORD, TOKEN, exchange, until


def history_is_searched(site: Company, page: Page) -> None:
    def lists(query: str) -> int:
        """Waits until the page has the entries that the node finds. Returns their number."""
        shown = "return [...document.querySelectorAll('#entries tr')].map((row) => row.dataset.kind)"
        until(f"the page lists {query!r}", lambda: page.run(shown) == kinds(query), every_s=0.1)
        return len(kinds(query))

    def kinds(query: str) -> list[str]:
        return [entry["kind"] for entry in site.admin("GET", f"history?max=50&{query}")["entries"]]

    site.refuse_sign_in("dave")
    site.begin_calls()
    end_calls()
    until("the history has the calls and the refusal", lambda: len(kinds("kind=call,refusal")) == 4)
    [refusal] = site.admin("GET", "history?kind=refusal")["entries"]
    site.open("history")
    page.shows_all(
        "#entries", refusal["remedy"][1:30], "With Bob Ager (+xxxxxxxxx02).", "Alice Ager\nalice@contoso.com"
    )
    page.has("document.querySelectorAll('#graphs path').length >= 6")
    page.is_legible("history")

    page.enter("#history-kind", "refusal")
    assert lists("kind=refusal") == 1
    page.enter("#history-kind", "")
    # This operator has added Bob.
    page.enter("#history-search", "TEST")
    assert lists("like=test") == 1
    page.enter("#history-search", "Ager Alice")
    assert lists("like=Ager+Alice") == len(kinds("like=alice@")) > 0
    page.enter("#history-search", "")
    page.enter("#history-until", "2023-11-13")
    page.shows("#history-says", "No entry matches")
    page.enter("#history-until", "")
    total = lists("")

    # A user's card links to this address. Usually, the other party of a call is not stored by name.
    del site.interceptor.edits["history"]
    page.go("history/alice@contoso.com")
    assert 0 < lists("like=alice@contoso.com") < total
    page.shows("#entries", "With a number that ends with 02.")
    page.has_clean_console()


def card_explains_a_failed_call(site: Company, page: Page) -> None:
    """The site has only Lync. Carol's failure is followed by more calls than the card lists."""

    def calls() -> list[str]:
        return [entry["reason"] for entry in site.admin("GET", "history?kind=call&like=carol@")["entries"]]

    before = calls()
    with suppress(Refused):
        site.lync["carol"].do("call", number="tel:no number")
    expected = ["invalidCalledDeviceID", *before]
    for _ in range(8):
        ring("5103")
        pbx("answer", device="5103")
        end_calls()
        expected.insert(0, "answered")
        until("the history has the call", lambda: calls() == expected)
    page.open(f"{ADMIN[1]}/#users")
    page.enter("#users-search", "carol")
    page.has_count("#users tr", 1)
    page.activate("#users a")
    page.has_count("#card-calls li", 8)
    page.shows("#card-failures", "Could not place a call in Lync: this number cannot be dialled")
    page.shows("#card-events", "Signed in with")
    page.has_count("#card .missing-part", 0)

    site.gather_at(1)
    site.kill("voter2")
    page.reload()
    page.shows("#card .missing-part", "The history of node2 is missing")
    page.has_count("#card-calls li", 8)


def call_between_two_nodes_counts_once(site: Company, page: Page) -> None:
    site.gather_at(1)
    site.lync["bob"].request("BYE", "RequestSystemStatus", "")
    site.front_end.node = 2
    site.sign_in("bob")
    site.lync["alice"].do("call", number=site.lync["bob"].line)
    pbx("answer", device="5102")
    until("each node has the call", lambda: [site.service(node)["calls"] for node in (1, 2)] == [1, 1])
    page.open(ADMIN[1])
    page.shows("#pair-figures", ", 1 call")
    end_calls()
    page.shows("#pair-figures", ", 0 calls")


def graphs_are_read_with_the_keyboard(site: Company, page: Page) -> None:
    site.open("history")
    page.focus("#graphs [role=slider][aria-valuetext]")
    page.has_focus("[aria-valuetext*='203 sessions (node1 0, node2 203)']")
    page.press(LEFT)
    page.has_focus("[aria-valuenow='142']")
    page.press(HOME)
    page.has_focus("[aria-valuetext*='180 sessions (node1 180, node2 0)']")
    page.press(TAB, ENTER)
    page.has_count("#graphs details[open] tbody tr", 144)
    page.is_legible("graph-as-table")
    page.activate("#span input[value=month]")
    page.has("/^[A-Z][a-z]{2} /.test(document.querySelector('#graphs [role=slider]').ariaValueText)")
    page.has_clean_console()


def outside_calls_are_counted(site: Company, page: Page) -> None:
    def direct() -> list[int]:
        rows = site.admin("GET", "history/customers")["groups"]
        return [sum(row[figure] for row in rows) for figure in ("calls", "answered", "lost")]

    calls, answered, lost = direct()
    site.begin_calls()
    end_calls()
    until("the node has counted them", lambda: direct()[0] == calls + 3)
    # One of Alice's callers has given up on hold.
    assert direct() == [calls + 3, answered + 1, lost + 2]
    site.open("history")
    page.has("[...document.querySelectorAll('#customers td')].slice(0, 3).map((one) => +one.innerText)", direct())
    page.shows("#customers-says", "The history has no outside call before")
    page.shows("#customers-part", "Lost calls by hour of the day")
    page.is_legible("outside-calls")
    export = Request(f"{ADMIN[1]}/api/v1/history/customers.csv", headers={"authorization": f"Bearer {TOKEN}"})
    _, row, *gaps = DIRECT.open(export).read().decode().splitlines()
    assert row.startswith('"","Direct calls",{},{},{},0,'.format(*direct())) and gaps, row
    page.has_clean_console()

    site.ensure_account("viewer", "viewer")
    token = site.admin("POST", "sign-in", {"name": "viewer", "password": PASSWORD})["token"]
    table = f"{ADMIN[1]}/api/v1/history/customers"
    assert exchange("GET", table, token=token)[1]["gaps"] == site.admin("GET", "history/customers")["gaps"]
    assert exchange("GET", f"{table}.csv", token=token)[0] == 403
    site.admin("DELETE", "accounts/viewer")


CASES = [history_is_searched, graphs_are_read_with_the_keyboard, outside_calls_are_counted]
# These move sessions and stop a node, so they follow the cases of the other views.
LATER_CASES = [call_between_two_nodes_counts_once, card_explains_a_failed_call]
