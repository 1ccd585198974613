"""The names with which people sign in, the end and the renewal of a sign-in, and the shifts at a shared phone."""

import json
import threading
import time
from collections.abc import Callable
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any
from urllib.parse import parse_qsl

import domain
from browser import Browser
from installation import ADMIN, PAGE, Person, Site, new_browser
from names import POOL, Colleague, Company
from providers import CLIENT, OidcProvider
from rig import PASSWORD, accepted, exchange, until
from single_sign_on import (
    PAGES,
    at_admin_page,
    at_phone,
    is_operator,
    is_refused,
    settings,
    signed_in,
)

DAY_S = 86_400
FIRST_CALLER, SECOND_CALLER = "+15035550101", "+15035550102"


def status_of_sign_in(name: str, password: str = PASSWORD, api: str = f"{PAGE}/api/v1/phone") -> int:
    return exchange("POST", f"{api}/sign-in", {"name": name, "password": password})[0]


def add(site: Site, name: str, device: str, **more: str) -> None:
    site.admin(
        "POST", "people", {"name": name, "device": device, "mail": f"{name}@contoso.com", "password": PASSWORD} | more
    )


def open_page(name: str) -> Browser:
    browser = new_browser()
    browser.open(f"{PAGE}/")
    browser.type("#phone-account", name)
    browser.type("#phone-password", PASSWORD + "\n")
    return browser


def person_at(browser: Browser, name: str) -> Person:
    browser.sees("#own-name", name)
    return Person(name, sign_in=browser.run("return sessionStorage.getItem('lyncpin-phone')"))


def ends_ms(person: Person) -> int:
    return int(person.page("GET", "/renewal")["ends_ms"])


def lasting_provider(site: Site) -> OidcProvider:
    """Its ID tokens are still valid when the node has skipped some days."""
    provider = OidcProvider(site, PAGES)
    provider.forgery.write_text(json.dumps({"claims": {"exp": int(time.time()) + 100 * DAY_S}}))
    return provider


def mail_address_as_name(site: Site) -> None:
    add(site, "Anna", "5101")
    Person(" ANNA@contoso.com").is_at("5101")
    site.change("5101", device="5107", line="tel:5107", mail="aberg@contoso.com")
    add(site, "Bert", "5101")
    Person("aberg@contoso.com").is_at("5107")
    Person("bert@contoso.com").is_at("5101")
    assert status_of_sign_in("anna@contoso.com") == 401, "her former mail address"

    other = "another long password"
    site.admin(
        "POST", "accounts", {"name": "boss", "role": "operator", "password": other, "user": site.entry("5107")["user"]}
    )
    assert [status_of_sign_in("aberg@contoso.com", one, f"{ADMIN}/api/v1") for one in (other, PASSWORD)] == [200, 401]
    assert status_of_sign_in("aberg@contoso.com") == 200

    for name, device in [("Carl", "5103"), ("Dora", "5104")]:
        add(site, name, device, user=f"{name}@contoso.com", mail="team@contoso.com")
    assert status_of_sign_in("team@contoso.com") == 401, "it means two people"


def former_domain_accounts(site: Site) -> None:
    with closing(Company(site, "keycloak")) as company:
        anna = Colleague("anna", "domain", "5101", POOL[0], POOL[1], POOL[2])
        carl = Colleague("carl", "domain", "5103", POOL[3], POOL[3], POOL[3])
        company.edit("former", {"userPrincipalName": anna.mail, "mail": anna.mail, "userAccountControl": "66050"})
        company.hire(anna, carl)
        Person(anna.mail, domain.PASSWORD).is_at("5101")
        at_phone(company.provider, "anna", "5101")
        site.add_account("spare", anna.sip)
        assert [status_of_sign_in(anna.mail, one) for one in (PASSWORD, domain.PASSWORD, "wrong")] == [200, 200, 401]

        token = at_admin_page(company.provider, "carl")
        company.dismiss(carl)
        until("his sign-in ends", lambda: not is_operator(token))
        is_refused(site, company.provider, "carl", "account_disabled", f"{ADMIN}/api/v1/sign-on")
        site.admin("DELETE", f"people/{carl.mail}/binding")
        assert is_operator(at_admin_page(company.provider, "carl")), "an account that only the provider has"


def tokens_from_before_single_sign_on(site: Site) -> None:
    provider = lasting_provider(site)
    add(site, "Anna", "5101")
    anna = Person("5101")
    site.configure(settings(provider, passwords=False))
    anna.dials_from(site, "5101")
    assert exchange("PUT", f"{PAGE}/api/v1/phone/renewal", {}, anna.sign_in)[0] == 409, (
        "only the provider renews it now"
    )
    site.skip_days(40)
    anna.has_no_access()
    at_phone(provider, "anna", "5101").dials_from(site, "5101")
    anna.has_no_access()


def renewal_through_the_provider(site: Site) -> None:
    provider = lasting_provider(site)
    add(site, "Anna", "5101", password="")
    add(site, "Bert", "5102", password="")
    site.configure(settings(provider, access_s=5 * DAY_S // 2))
    browser = signed_in(provider, "anna")
    anna = person_at(browser, "Anna")
    first_end_ms = ends_ms(anna)
    anna.is_at("5101")
    site.phone_system(op="ring", device="5101", **{"from": FIRST_CALLER})
    browser.sees("#calls", "0101")
    site.skip_days(2)
    browser.sees("#renewal", "Your sign-in ends soon")
    browser.sees("#calls", "0101")
    assert ends_ms(anna) == first_end_ms, "the page stays during a call"
    site.phone_system(op="hangup", device="5101")
    until("the idle page renews its sign-in", lambda: ends_ms(anna) > first_end_ms)
    browser.sees("#own-name", "Anna")

    second_end_ms = ends_ms(anna)
    browser.devtools("Network.clearBrowserCookies")
    browser.run("window.has_stayed = true")
    site.skip_days(4)
    until("the page returns without a renewal", lambda: browser.run("return !window.has_stayed"))
    for account in ("bert", "anna"):
        assert ends_ms(anna) == second_end_ms
        browser.click("#renew")
        provider.sign_in(browser, account)
        browser.sees("#own-name", "Anna")
    assert ends_ms(anna) > second_end_ms


def renewal_with_a_password(site: Site) -> None:
    add(site, "Anna", "5101")
    anna = person_at(open_page("5101"), "Anna")
    first_end_ms = ends_ms(anna)
    # An unused sign-in ends after three days. No request waits until its use is stored, so a stop may lose one day's use.
    # The favourite gives the node time for it.
    for day in range(1, 15):
        site.skip_days(day)
        anna.is_at("5101")
        anna.page("POST", "/command", {"do": "add_favourite", "number": f"52{day:02}"})
    anna.page("PUT", "/renewal", {})
    assert ends_ms(anna) == first_end_ms, "it is not due yet"
    site.skip_days(16)
    until("the page renews its sign-in", lambda: ends_ms(anna) > first_end_ms)


def page_of_a_missing_and_renamed_person(site: Site) -> None:
    without_anna = "sip,line,device,name,mail\nb@contoso.com,tel:5102,5102,Bert,\n"
    table = without_anna + "a@contoso.com,tel:5101,5101,Anna {},anna@contoso.com\n"
    site.use_table("file", table.format("Berg"))
    site.add_account("anna", "a@contoso.com")
    browser = open_page("anna@contoso.com")
    anna = person_at(browser, "Anna Berg")
    # A change of the entered users waits until the register has noted her.
    add(site, "Carl", "5103", password="")
    site.save_users_file(without_anna)
    browser.sees("#phone-sign-in-problem", "no phone")
    site.save_users_file(table.format("Berg"))
    browser.shows("#own-status[data-status=ready]")

    site.save_users_file(table.format("Roth"))
    browser.sees("#own-name", "Anna Roth")
    anna.dials_from(site, "5101")


def take(person: Person, **body: object) -> str:
    return str(exchange("PUT", f"{PAGE}/api/v1/phone/holder", body, person.sign_in)[1])


def next_shift(site: Site) -> None:
    for name, device in [("Anna", "5101"), ("Bert", "5101"), ("Carl", "5103")]:
        add(site, name, device, account=name)
    anna = Person("anna")
    anna.is_at("5101")
    browser = open_page("bert")
    browser.sees("#taken", "Anna has this phone")
    bert = person_at(browser, "Bert")
    [shared] = anna.page("GET", "/appearances")
    assert "not_your_phone" in take(Person("carl"), choice=shared["choice"])

    site.phone_system(op="ring", device="5101", **{"from": FIRST_CALLER})
    until("it rings", lambda: anna.page()["calls"])
    browser.click("#take")
    browser.sees("#taken", "in a call")
    site.phone_system(op="hangup", device="5101")
    until("the call has ended", lambda: anna.callers() and not anna.page()["calls"])
    browser.click("#take")
    browser.shows("#own-status[data-status=ready]")
    assert exchange("GET", f"{PAGE}/api/v1/phone", None, anna.sign_in)[0] == 401
    anna = Person("anna")
    bert.misses_call(site, "5101", SECOND_CALLER)
    assert bert.callers() == [SECOND_CALLER]
    until("the phone is idle, and Anna takes it", lambda: "is free" in take(anna))
    anna.is_at("5101")
    assert anna.callers() == [FIRST_CALLER]


def next_shift_from_another_desk(site: Site) -> None:
    """Without watches, Anna's program needs a session at the phone, too."""
    site.configure({"calls": {"list": "full"}})
    add(site, "Anna", "5101")
    add(site, "Bert", "5102", user="bert@contoso.com")
    add(site, "Bert", "5101", user="bert@contoso.com", password="")
    anna = Person("5101")
    anna.page("POST", "/tokens", {"name": "CRM", "scope": "events"})
    anna.is_at("5101")
    browser = open_page("5102")
    browser.click("#change-phone")
    browser.click("//ul[@id='phones']//button[contains(., '5101')]")
    browser.click("#phones-take")
    person_at(browser, "Bert").is_at("5101")


def entra_checks_the_secret_last(site: Site) -> None:
    """Like Entra ID, this double refuses a made-up code before it looks at the client."""
    provider = OidcProvider(site, PAGES)
    issuer = "http://127.0.0.1:4002/tenant/v2.0"
    discovery = accepted("GET", f"{provider.issuer}/.well-known/openid-configuration")

    class Entra(BaseHTTPRequestHandler):
        def answer(self, status: int, body: object) -> None:
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def do_GET(self) -> None:
            self.answer(
                200, discovery | {"issuer": issuer, "token_endpoint": "http://127.0.0.1:4002/tenant/oauth2/v2.0/token"}
            )

        def do_POST(self) -> None:
            form = dict(parse_qsl(self.rfile.read(int(self.headers["content-length"])).decode()))
            if form["grant_type"] != "client_credentials":
                self.answer(400, {"error": "invalid_grant", "error_description": "AADSTS9002313: Invalid request."})
            elif (form["client_id"], form["client_secret"]) != (CLIENT, provider.secret):
                self.answer(
                    401,
                    {"error": "invalid_client", "error_description": "AADSTS7000215: Invalid client secret provided."},
                )
            else:
                self.answer(200, {"token_type": "Bearer", "expires_in": 3599, "access_token": "any"})

    def trouble(secret: str) -> Any:
        sections = settings(provider, "entra", issuer=issuer, password_file={"text": secret})
        return site.admin(
            "POST", "settings/test-sign-on", {"base": site.admin("GET", "settings")["version"], "sections": sections}
        )["trouble"]

    with HTTPServer(("127.0.0.1", 4002), Entra) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            assert trouble(provider.secret) is None
            assert "the value of the client secret" in str(trouble("wrong"))
        finally:
            server.shutdown()


CASES: list[Callable[[Site], None]] = [
    mail_address_as_name,
    former_domain_accounts,
    tokens_from_before_single_sign_on,
    renewal_through_the_provider,
    renewal_with_a_password,
    page_of_a_missing_and_renamed_person,
    next_shift,
    next_shift_from_another_desk,
    entra_checks_the_secret_last,
]
