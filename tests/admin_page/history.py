"""The history and its graphs."""

from browser import ENTER, HOME, LEFT, TAB
from company import Company, Page
from lab_pair import end_calls
from rig import until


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


CASES = [history_is_searched, graphs_are_read_with_the_keyboard]
