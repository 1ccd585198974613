"""An operator's daily work: refused sign-ins, traces, the log, backups, the test of a phone, and a drain."""

from typing import Any

from browser import ENTER, ESCAPE, TAB
from company import Company, Page
from gateway import ADMIN, pbx
from lab_pair import end_calls, line_of
from rig import until

TABS_MAX = 20


def has_asked_only_its_node(page: Page) -> None:
    requests = page.requests()
    assert len(requests) > 15 and all(url.startswith(f"{ADMIN[1]}/") for url in requests), requests
    page.has_clean_console()


def overview_has_the_machines_and_users_has_the_people(site: Company, page: Page) -> None:
    page.open(ADMIN[1])
    page.has_verdict()
    page.shows_all("#nodes", "leader", "node1", "node2", "Witness")
    headings = "[...document.querySelectorAll('#view-overview h2')].map((heading) => heading.textContent)"
    page.has(headings, ["The pair", "Last failover", "Failover test"])

    page.go("users")
    site.refuse_sign_in("mallory", line_of("5104"))
    page.shows_all("#refused-rows tr:first-child", "mallory", "not in the user list", "Closest match: Dave Ager")
    page.has_run_no_markup()
    has_asked_only_its_node(page)


def call_is_traced_and_found_in_the_history(site: Company, page: Page) -> None:
    site.gather_at(1)
    page.open(f"{ADMIN[1]}/#users")
    page.enter("#users-search", "carol")
    page.has_count("#users tr", 1)
    page.activate("#users a")
    page.shows("#card", "at node1")
    page.activate("#trace-start")
    page.shows("#trace-says", "Waiting for messages at node1, numbers masked")
    site.lync["carol"].do("call", number=site.lync["bob"].line)
    page.shows_all("#trace-lines", "INFO MakeCall", "to the phone system")
    pbx("answer", device="5102")
    page.shows("#card", "talking")
    end_calls()
    page.activate("#trace-stop")
    page.shows("#trace-says", "Stopped after")
    page.shows("#trace-save")
    until("the history has the call", lambda: site.admin("GET", "history?kind=call&like=carol")["entries"])
    page.go("history/carol")
    page.shows_all("#entries", "Followed the messages of a user", "Signed in with", "talked for")
    has_asked_only_its_node(page)


def log_level_is_changed_and_restored(site: Company, page: Page) -> None:
    is_changed = "document.getElementById('log').textContent.includes('sessions and links, for another')"
    page.open(f"{ADMIN[1]}/#settings")
    page.enter("#log-filter", "info,lyncpin::actor=debug")
    page.activate("#log-change")
    page.confirm("Details of sessions and links", "The log level of node1 was changed")
    page.has(is_changed)
    page.activate("#log-restore")
    page.confirm("as configured?", "The log level of node1 was changed")
    page.has(is_changed, False)
    has_asked_only_its_node(page)


def certificates_and_backups_are_shown(site: Company, page: Page) -> None:
    site.open("settings")
    page.shows_all("#certificates", "expired on", ", 10 days")
    page.has(
        "[...document.querySelectorAll('#certificates .mark')].map((one) => one.dataset.level)", ["ok", "warn", "bad"]
    )
    page.is_legible("settings")
    page.go("settings/backup")
    page.shows("#backups", " ago, 7 files in /backups")
    page.activate("#backup")
    page.shows("#backup-outcome", "The browser saves it as lyncpin-")
    page.upload("#restore-file", "pair.backup", "x")
    page.shows("#restoring-file", "pair.backup")
    page.shows_all("#restoring-outcome", "No preview: ", "backup")
    page.has("document.getElementById('restoring-yes').disabled")
    page.is_legible("restore")
    page.activate("#restoring-no")


def phone_is_tested(site: Company, page: Page) -> None:
    def remove_conferences(result: Any) -> None:
        [conference] = [one for one in result["phones"][0]["functions"] if one["name"] == "conference"]
        conference.update(works="no", trouble={"cause": "the PBX does not offer it", "remedy": "look into the manual"})

    site.interceptor.edits["links/cm1/test"] = remove_conferences
    site.open("systems")
    page.shows("#systems", "heartbeat")
    page.enter("#test-phone", "5101")
    page.activate("#test")
    page.shows_all("#test-found", "Phone 5101 can be used", "See calls", "Make calls")
    page.shows_all("#test-found", "Conference: not available", "Look into the manual")
    page.is_legible("tested-phone")


def tab_to(page: Page, wanted: str) -> None:
    """Presses Tab until the element with this id has the focus. The focus must be visible on the way."""
    for _ in range(TABS_MAX):
        name, is_visible = page.run("""
            const it = document.activeElement;
            const { outlineStyle, outlineWidth } = getComputedStyle(it);
            return [it.id || it.className, it === document.body || (outlineStyle !== "none" && parseFloat(outlineWidth) >= 2)];
        """)
        assert is_visible, f"the focus on {name!r} is not visible"
        if name == wanted:
            return
        page.press(TAB)
    raise AssertionError(f"Tab does not reach {wanted}")


def use_by_keyboard(page: Page, *ids: str) -> None:
    for wanted in ids:
        tab_to(page, wanted)
        page.press(ENTER)


def node_is_drained_with_the_keyboard(site: Company, page: Page) -> None:
    site.gather_at(1)
    page.open(ADMIN[1])
    page.shows("#pair-says", "Ready for a switchover")
    use_by_keyboard(page, "node-menu", "drain")
    page.shows_all("#confirm", "Drain node1?", "node2 takes over", "then accepts no users")
    page.press(ESCAPE)
    page.lacks("#confirm")
    page.has_focus("#node-menu")
    assert not site.service(1)["is_draining"]

    use_by_keyboard(page, "node-menu", "drain")
    page.has_focus("#operator")
    page.press(ENTER)
    assert page.text("#confirm-outcome") == "", "the operator's name is required"
    page.press(*"Grace")
    use_by_keyboard(page, "confirm-yes")
    drained = "node1 can be stopped now; node2 serves its users"
    page.shows_all("#confirm-outcome", drained, "moved. The longest pause was")
    log = site.folder / "voter1.log"
    until("its beginning and its end are logged", lambda: log.read_text().count('"operator":"Grace"') == 2)
    assert site.service(1).items() >= {"is_draining": True, "sessions": 0}.items()
    page.press(ENTER)
    page.lacks("#confirm")
    page.shows_all("#nodes", "Can be stopped now", "Must keep running: it serves the users of node1")
    page.has_verdict(drained)
    page.shows("#takeover", "node1 gave")

    # The menu has other entries now, and keeps the focus.
    page.has_focus("#node-menu")
    use_by_keyboard(page, "node-menu", "undrain")
    page.shows("#confirm-title", "accept users again?")
    use_by_keyboard(page, "confirm-yes")
    page.shows("#confirm-outcome", "Takes users again")
    page.press(ESCAPE)
    page.has_verdict()
    page.has_clean_console()
    for client in site.lync.values():
        client.do("snapshot")


CASES = [
    overview_has_the_machines_and_users_has_the_people,
    call_is_traced_and_found_in_the_history,
    log_level_is_changed_and_restored,
    certificates_and_backups_are_shown,
    phone_is_tested,
    node_is_drained_with_the_keyboard,
]
