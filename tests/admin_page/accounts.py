"""Tokens, accounts, and what the page offers to each role. node2 requires a sign-in."""

from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request

from browser import ENTER, TAB
from company import Company, Page
from gateway import ADMIN
from lab_pair import received
from rig import DIRECT, PATIENCE, TOKEN

# Counts the requests that have no response yet.
COUNT_REQUESTS = """{
    const original = fetch;
    window.pending = 0;
    window.fetch = (...request) => {
        pending += 1;
        return original(...request).finally(() => setTimeout(() => (pending -= 1), 50));
    };
}"""
PRESS_ALL = """
    const offered = [...document.querySelectorAll("button:not(#sign-out)")].filter((one) => one.checkVisibility());
    for (const button of offered) button.click();
    return offered.length;
"""


def sign_in(page: Page, name: str) -> None:
    page.open(ADMIN[2])
    page.sign_in("#account", name)
    page.shows("#me-name", name)
    page.shows("#connection", "live")


def token_is_asked_for_and_kept_in_the_tab(site: Company, page: Page) -> None:
    page.open(ADMIN[2])
    page.has_focus("#account")
    page.activate("#by-token summary")
    page.has_focus("#token")
    page.lacks("#main")
    page.press(*"a wrong token", ENTER)
    page.shows("#sign-in-problem", "wrong")
    page.press(*TOKEN, ENTER)
    page.has_verdict()
    page.shows("#connection", "live")
    page.reload()
    page.has_verdict()
    page.has("[localStorage.length, document.cookie, location.href.includes('token')]", [0, "", False])
    page.has_clean_console(401)


def printed_link_signs_in_and_leaves_no_token_in_the_address(site: Company, page: Page) -> None:
    page.open(f"{ADMIN[2]}/#token={quote(TOKEN)}")
    page.has_verdict()
    page.shows("#me-name", "with the token")
    page.has("location.href", f"{ADMIN[2]}/")


def status_of_scrape(token: str) -> int:
    request = Request(f"{ADMIN[1]}/metrics", headers={"authorization": f"Bearer {token}"})
    try:
        with DIRECT.open(request, timeout=PATIENCE) as response:
            return int(response.status)
    except HTTPError as error:
        return error.code


def token_for_monitoring_is_added_and_revoked(site: Company, page: Page) -> None:
    site.open("settings/accounts")
    page.shows("#crm-tokens-says", "monitoring")
    page.enter("#crm-token-scope", "read")
    page.enter("#crm-token-name", "wallboard")
    page.press(ENTER)
    page.shows("#crm-tokens", "reads the status and metrics")
    token = page.act("#crm-token", "property/value")
    assert status_of_scrape(token) == 200
    page.activate("#crm-tokens button")
    page.confirm("Revoke the token wallboard?", "is revoked")
    page.has_count("#crm-tokens li", 0)
    assert status_of_scrape(token) == 401


def accounts_are_added_changed_and_removed(site: Company, page: Page) -> None:
    site.ensure_account("ada", "administrator")
    sign_in(page, "ada")
    page.go("settings/accounts")
    page.shows("#accounts", "ada")
    page.activate("#add-account")
    page.press(*"Linus", TAB, TAB, *"short", ENTER)
    page.shows("#account-dialog")
    page.press(*" and now long enough")
    page.is_legible("account")
    page.press(ENTER)
    page.shows("#accounts", "linus")
    page.activate("[data-account=linus]")
    page.enter("#account-role", "operator")
    page.run("document.getElementById('account-form').requestSubmit()")
    page.shows("#accounts", "operator")
    page.is_legible("accounts")
    page.activate("[data-account=linus]", "#account-remove")
    page.shows("#confirm-title", "Remove the account linus?")
    assert "linus" in site.accounts(), "the page asks first"
    page.activate("#confirm-yes")
    page.has("[...document.querySelectorAll('#accounts li b')].map((one) => one.textContent)", ["ada"])


def people_without_an_address_are_named(site: Company, page: Page) -> None:
    def shows_no_address() -> None:
        assert ".invalid" not in page.text("body") + page.run("return document.getElementById('account-user').value")

    def give_phone(text: str) -> None:
        page.enter("#account-user", text)
        page.activate("#account-yes")

    for name, device in [("Ida Berg", "5111"), ("Jan Roth", "5112"), ("Jan Roth", "5113")]:
        site.admin("POST", "people", {"name": name, "device": device})
    site.ensure_account("desk", "viewer")
    site.open("settings/accounts")
    for text, shown in [
        ("ida berg", "Ida Berg (5111)"),
        ("5112", "Jan Roth (5112)"),
        ("Alice Ager", "alice@contoso.com"),
        ("Jan Roth (5113)", "Jan Roth (5113)"),
    ]:
        page.activate("[data-account=desk]")
        give_phone(text)
        page.shows("#accounts", f"phone of {shown}")
        page.shows("#accounts-says", shown)
        shows_no_address()
    [jan] = site.admin("GET", "users?like=5113")["users"]
    assert site.accounts()["desk"]["user"] == jan["user"]

    page.activate("[data-account=desk]")
    shows_no_address()
    give_phone("Jan Roth")
    page.shows("#account-outcome", "fits 2 people")
    page.has_count("#account-people option", 2)
    give_phone("Ida")
    page.shows("#account-outcome", "No person has")
    page.activate("#account-no")
    site.admin("DELETE", "accounts/desk")

    site.refuse_sign_in("mallory")
    site.interceptor.edits["refusals"] = lambda refusals: refusals[0].update(user="sip:phone.abc@lyncpin.invalid")
    page.go(f"users/{jan['id']}")
    page.shows("#refused", "A removed person")
    page.activate("#remove-entry")
    page.shows("#confirm-says", "Jan Roth can no longer control 5113")
    shows_no_address()
    page.confirm("Remove Jan Roth?", "The entry of Jan Roth was removed")


def operator_places_a_test_call(site: Company, page: Page) -> None:
    site.ensure_account("grace", "operator")
    sign_in(page, "grace")
    page.go("systems")
    page.enter("#test-call-phone", "5103")
    page.enter("#test-call-number", "5104")
    page.activate("#test-call-start")
    page.shows("#test-call-outcome [data-level=ok]")
    assert received("MakeCall")[-1]["called"] == "5104"
    page.is_legible("test-call")
    page.activate("#sign-out")
    page.has_focus("#account")


def operator_is_not_asked_for_a_name_and_signs_out(site: Company, page: Page) -> None:
    site.ensure_account("grace", "operator")
    sign_in(page, "grace")
    page.activate("#node-menu", "#drain")
    page.shows("#confirm")
    page.lacks("#operator")
    page.activate("#confirm-no", "#sign-out")
    page.has_focus("#account")
    page.has("sessionStorage.length", 0)
    assert site.accounts()["grace"]["sign_ins"] == 0


def viewer_is_offered_nothing_that_is_refused(site: Company, page: Page) -> None:
    def refusals() -> list[str]:
        return [complaint for complaint in page.complaints() if "status of 403" in complaint]

    site.ensure_account("help.desk", "viewer")
    page.preload(COUNT_REQUESTS)
    sign_in(page, "help.desk")
    page.lacks("#node-menu")
    pressed = 0
    for view in page.run("return [...document.querySelectorAll('#views a')].map(({ hash }) => hash.slice(1))"):
        page.go(view)
        page.has("pending", 0)
        pressed += page.run(PRESS_ALL)
        page.has("pending", 0)
    refused = refusals()
    assert pressed and not refused, refused

    # This button is hidden. Its refusal proves that the check above would find one.
    page.run("document.getElementById('backup').click()")
    page.has("document.getElementById('backup-outcome').textContent.includes('requires the role')")
    assert len(refusals()) == 1


CASES = [
    token_is_asked_for_and_kept_in_the_tab,
    printed_link_signs_in_and_leaves_no_token_in_the_address,
    token_for_monitoring_is_added_and_revoked,
    accounts_are_added_changed_and_removed,
    people_without_an_address_are_named,
    operator_places_a_test_call,
    operator_is_not_asked_for_a_name_and_signs_out,
    viewer_is_offered_nothing_that_is_refused,
]
