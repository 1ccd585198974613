"""If a screen says that access has ended, it has. In Chromium."""

from collections.abc import Callable

from browser import Browser
from installation import ADMIN, PAGE, Site, new_browser
from rig import PASSWORD, exchange, until
from sign_ins import add, open_page, person_at, status_of_sign_in

ADMIN_API = f"{ADMIN}/api/v1"


def admin_page(name: str, view: str = "") -> tuple[Browser, str]:
    """Returns the page, and the token of its sign-in."""
    browser = new_browser()
    browser.open(f"{ADMIN}/#{view}")
    browser.type("#account", name)
    browser.type("#password", PASSWORD + "\n")
    browser.sees("#me-name", name)
    return browser, browser.run("return sessionStorage.getItem('lyncpin-token')")


def add_account(site: Site, name: str, role: str, **more: str) -> None:
    site.admin("POST", "accounts", {"name": name, "role": role, "password": PASSWORD} | more)


def blocked_person_is_out(site: Site) -> None:
    add(site, "Anna", "5101")
    add(site, "Bert", "5102")
    add_account(site, "ada", "administrator")
    page = open_page("5101")
    anna = person_at(page, "Anna")
    bert = person_at(open_page("5102"), "Bert")
    crm = site.admin("POST", "tokens", {"name": "crm", "scope": "dial"})["token"]

    browser, _ = admin_page("ada", f"users/{site.entry('5101')['id']}")
    browser.click("#change-entry")
    browser.click("#edit-may-sign-in")
    browser.click("#edit-yes")
    page.shows("#phone-sign-in")
    page.lacks("#phone-main")
    anna.has_no_access()
    page.type("#phone-password", PASSWORD + "\n")
    page.sees("#phone-sign-in-problem", "You may not control a phone")
    dial = {"number": "5102", "user": "anna@contoso.com"}
    assert "no_licence" in exchange("POST", f"{PAGE}/api/v1/phone/dial", dial, crm)[1]
    assert exchange("POST", f"{ADMIN_API}/invitations", {"user": dial["user"]}, site.token())[0] == 409

    browser.open(f"{ADMIN}/#settings/accounts")
    assert "Anna" not in browser.sees("#signed-in", "Bert")
    [refusal] = site.admin("GET", "refusals")
    assert refusal["reason"] == "blocked" and "add" not in refusal["remedy"].split(), refusal
    bert.dials_from(site, "5102")


def leaver_is_not_listed_as_signed_in(site: Site) -> None:
    without_anna = "sip,line,device,name\nb@contoso.com,tel:5102,5102,Bert\n"
    site.use_table("file", without_anna + "a@contoso.com,tel:5101,5101,Anna\n")
    site.add_account("anna", "a@contoso.com")
    anna = person_at(open_page("anna"), "Anna")
    # A change of the entered users waits until the register has noted her.
    add(site, "Carl", "5103", password="")
    site.save_users_file(without_anna)
    anna.loses_access()
    assert site.admin("GET", "access")["phone_page"] == []
    assert status_of_sign_in("anna") == 403
    until("the refusal knows her", lambda: [one["reason"] for one in site.admin("GET", "refusals")] == ["has_left"])
    add_account(site, "ada", "administrator")
    browser, _ = admin_page("ada", "users")
    browser.sees("#refused-rows", "has left the user list")
    browser.lacks("#refused-rows button")


def removed_operator_loses_the_admin_page(site: Site) -> None:
    add(site, "Olga", "5101", password="")
    add_account(site, "olga", "operator", user="olga@contoso.com")
    browser, token = admin_page("olga")
    site.remove("5101")
    browser.shows("#sign-in")
    browser.lacks("#main")
    assert exchange("GET", f"{ADMIN_API}/me", None, token)[0] == 401
    assert status_of_sign_in("olga", api=ADMIN_API) == 401


def sign_out_outlasts_a_lost_network(site: Site) -> None:
    add(site, "Anna", "5101")
    add_account(site, "ada", "administrator")
    page = open_page("5101")
    anna = person_at(page, "Anna")
    browser, token = admin_page("ada")
    for tab, button, problem, url, own in [
        (page, "phone-sign-out", "#phone-sign-in-problem", f"{PAGE}/api/v1/phone/me", anna.sign_in),
        (browser, "sign-out", "#sign-in-problem", f"{ADMIN_API}/me", token),
    ]:
        tab.devtools("Network.enable")
        tab.devtools("Network.setBlockedURLs", urls=["*/api/*"])
        tab.run(f"document.getElementById('{button}').click()")
        tab.sees(problem, "could not be ended yet")
        assert exchange("GET", url, None, own)[0] == 200
        tab.run("location.reload()")
        tab.sees(problem, "could not be ended yet")
        tab.devtools("Network.setBlockedURLs", urls=[])
        until("the sign-in ends", lambda: exchange("GET", url, None, own)[0] == 401)  # noqa: B023
        tab.has(f"document.querySelector('{problem}').textContent", "")


def last_administrator_stays(site: Site) -> None:
    add(site, "Ada Lovelace", "5101", mail="ada@contoso.com", password="")
    add(site, "Bert", "5102", password="")
    add_account(site, "ada", "administrator", user="ada@contoso.com")
    browser, token = admin_page("ada", "settings/accounts")
    browser.click("[data-account=ada]")
    browser.type("#account-role", "viewer")
    browser.click("#account-form [type=submit]")
    browser.sees("#account-outcome", "last administrator")

    entry = site.entry("5101")
    card = f"users/{entry['id']}?version={entry['version']}"
    fields = {name: entry[name] for name in ("user", "line", "device", "name", "mail")}
    for method, path, body in [
        ("DELETE", "accounts/ada", None),
        ("DELETE", card, None),
        ("PUT", card, fields | {"is_licensed": False}),
        ("PUT", card, fields | {"name": "Vera Stein"}),
        ("POST", "users/import?replace=true", b"name,extension\nBert,5102\n"),
        ("POST", "users/import", b"name,extension,status\nAda Lovelace,5101,terminated\n"),
    ]:
        status, answer = exchange(method, f"{ADMIN_API}/{path}", body, token)
        assert status == 409 and "last administrator" in answer, (method, path, body, answer)
    assert exchange("PUT", f"{ADMIN_API}/{card}", fields | {"name": "Ada King"}, token)[0] == 200

    blank = {"name": "grace", "role": "administrator", "password": " " * 12}
    assert "12 characters" in exchange("POST", f"{ADMIN_API}/accounts", blank, token)[1]
    add_account(site, "grace", "administrator")
    assert exchange("DELETE", f"{ADMIN_API}/accounts/ada", None, token)[0] == 200


CASES: list[Callable[[Site], None]] = [
    blocked_person_is_out,
    leaver_is_not_listed_as_signed_in,
    removed_operator_loses_the_admin_page,
    sign_out_outlasts_a_lost_network,
    last_administrator_stays,
]
