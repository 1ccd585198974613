"""Single sign-on, in Chromium."""

import json
import time
from collections.abc import Callable
from typing import Any
from urllib.parse import parse_qs, urlsplit

from browser import Browser, ask
from installation import ADMIN, PAGE, Person, Site, new_browser
from providers import CLIENT, Glewlwyd, OidcProvider
from rig import PASSWORD, accepted, exchange, until

Provider = OidcProvider | Glewlwyd
BALANCER = "http://127.0.0.1:8000/"
# No page is there, so the browser keeps the code in its address.
ELSEWHERE = f"{PAGE}/livez"
PAGES = [f"{ADMIN}/", f"{PAGE}/", BALANCER, ELSEWHERE]


def settings(provider: Provider, preset: str = "other", **more: object) -> dict[str, Any]:
    return {
        "sign_on": {
            "provider": preset,
            "issuer": provider.issuer,
            "client_id": CLIENT,
            "password_file": {"text": provider.secret},
        }
        | more
    }


def signed_in(provider: Provider, account: str, page: str = f"{PAGE}/") -> Browser:
    browser = new_browser()
    browser.open(page)
    browser.click("#sign-on" if page.startswith(ADMIN) else "#phone-sign-on")
    provider.sign_in(browser, account)
    return browser


def sign_on(provider: OidcProvider, account: str, route: str = f"{PAGE}/api/v1/phone/sign-on") -> tuple[int, Any]:
    """Without a browser. Returns the status and the answer."""
    begun: dict[str, str] = {}
    until("the node reaches the provider", lambda: begun.update(accepted("POST", route, {"page": ELSEWHERE})) is None)
    return exchange(
        "PUT", route, {"page": ELSEWHERE, "secret": begun["secret"]} | provider.answer(begun["url"], account)
    )


def at_phone(provider: OidcProvider, account: str, device: str) -> Person:
    status, answer = sign_on(provider, account)
    assert status == 200, f"{account}: {answer}"
    person = Person(account, sign_in=answer["token"])
    until("the phone is ready", lambda: person.page()["status"] == "ready")
    assert person.page()["device"] == device, f"{account} has the phone {person.page()['device']}"
    return person


def at_admin_page(provider: OidcProvider, account: str) -> str:
    status, answer = sign_on(provider, account, f"{ADMIN}/api/v1/sign-on")
    assert status == 200, f"{account}: {answer}"
    return str(answer["token"])


def is_operator(token: str) -> bool:
    return exchange("GET", f"{ADMIN}/api/v1/me", None, token)[0] == 200


def is_refused(
    site: Site, provider: OidcProvider, account: str, reason: str, route: str = f"{PAGE}/api/v1/phone/sign-on"
) -> None:
    status, answer = sign_on(provider, account, route)
    listed = site.admin("GET", "refusals")[:1]
    assert status != 200 and [(one["reason"], bool(one["remedy"])) for one in listed] == [(reason, True)], (
        account,
        answer,
        listed,
    )


def both_pages(site: Site, provider: Provider) -> Browser:
    """Returns Anna's phone page."""

    def test(**more: Any) -> str:
        change = {"base": site.admin("GET", "settings")["version"], "sections": settings(provider, **more)}
        return str(site.admin("POST", f"settings/test-sign-on?page={ADMIN}/", change)["trouble"])

    assert test() == "None", test()
    assert "refuses the client" in test(password_file={"text": "wrong"})
    assert "not the configured one" in test(issuer=f"{provider.issuer}/")
    site.add("Anna", "5101", "anna@contoso.com")
    site.configure(settings(provider, passwords=False))
    assert exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": "5101", "password": PASSWORD})[0] == 409
    assert site.ctl("status").stdout, "the token of ctl still works"
    anna = signed_in(provider, "anna", f"{PAGE}/#dial=5102")
    anna.sees("#link-number", "5102")
    signed_in(provider, "mallory").sees("#phone-sign-in-problem", "belongs to another account")
    assert site.admin("GET", "refusals")[0]["reason"] == "other_subject"
    return anna


def with_oidc_provider(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    anna = both_pages(site, provider)
    signed_in(provider, "anna", f"{ADMIN}/").sees("#me-name", "anna@contoso.com, operator")
    signed_in(provider, "bert", f"{ADMIN}/").sees("#sign-in-problem", "none of the roles")
    site.kill("provider")
    until(
        "the verdict names the outage", lambda: "single sign-on fails" in str(site.admin("GET", "health")["problems"])
    )
    anna.open(f"{PAGE}/phone")
    anna.sees("#own-name", "Anna")


def with_glewlwyd(site: Site) -> None:
    provider = Glewlwyd(site, PAGES)
    both_pages(site, provider)
    signed_in(provider, "anna", f"{ADMIN}/").sees("#me-name", "anna@contoso.com, operator")


def refused_codes(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    site.add("Anna", "5101", "anna@contoso.com", password="")
    site.configure(settings(provider))
    browser = signed_in(provider, "anna")
    browser.sees("#own-name", "Anna")

    def returned(change: Callable[[str], str] = str) -> dict[str, str]:
        begun = accepted("POST", f"{PAGE}/api/v1/phone/sign-on", {"page": ELSEWHERE})
        browser.open(change(begun["url"]))
        query = parse_qs(urlsplit(ask(f"{browser.session}/url")).query)
        return {"page": ELSEWHERE, "secret": begun["secret"], "code": query["code"][0], "state": query["state"][0]}

    def outcome(body: dict[str, str]) -> str:
        return str(exchange("PUT", f"{PAGE}/api/v1/phone/sign-on", body)[1])

    other_tab = returned()
    assert "did not begin in this tab" in outcome(returned() | {"state": other_tab["state"]})
    assert "refuses the code" in outcome(other_tab | {"code": returned()["code"]}), "the code of another tab"
    assert "nonce" in outcome(returned(lambda url: url.replace("nonce=", "nonce=x")))
    forgeries: list[tuple[dict[str, dict[str, object]], str]] = [
        ({"claims": {"iss": "http://127.0.0.1:4001"}}, "wrong or no iss"),
        ({"claims": {"aud": "another-client"}}, "wrong or no aud"),
        ({"claims": {"exp": int(time.time()) - 3600}}, "has expired"),
        ({"header": {"alg": "HS256"}}, "not signed with"),
        ({"header": {"alg": "none"}}, "not signed with"),
        ({}, "'token'"),
    ]
    for forgery, expected in forgeries:
        provider.forgery.write_text(json.dumps(forgery))
        assert expected in (found := outcome(returned())), (forgery, found)
    provider.haste.touch()
    late = returned()
    provider.haste.unlink()
    time.sleep(2)
    assert "refuses the code" in outcome(late)
    site.ctl("backup", str(site.folder / "backup"))
    site.remove("5101")
    site.restore("--also-removed")
    assert "token" in outcome(returned()), "the removal is undone"
    site.change("5101", user="anna.berg@contoso.com")
    site.remove("5101")
    site.add("Another Anna", "5102", "anna@contoso.com", password="")
    assert "another account" in outcome(returned()), "the removed person still has the former address at the provider"
    site.admin("DELETE", "people/anna@contoso.com/binding")
    once = returned()
    assert "token" in outcome(once)
    assert "refuses the code" in outcome(once)


def through_a_takeover(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    site.add("Anna", "5101", "anna@contoso.com", password="")
    site.configure(settings(provider))
    site.grow()
    servers = "server node1 127.0.0.1:8080 check inter 100 fall 1\n server node2 127.0.0.2:8080 backup"
    (site.folder / "haproxy.cfg").write_text(f"listen page\n bind 127.0.0.1:8000\n option redispatch\n {servers}\n")
    site.spawn("balancer", "haproxy", "-db", "-f", site.folder / "haproxy.cfg")
    browser = new_browser()
    browser.open(BALANCER)
    browser.click("#phone-sign-on")
    browser.sees("body", "Sign-in")
    site.stop(1)
    until("the other node serves", lambda: site.admin("GET", "node", node=2)["service"]["last_takeover"])
    provider.sign_in(browser, "anna")
    browser.sees("#own-name", "Anna")


def at_a_shared_desk(site: Site) -> None:
    """With the preset for AD FS, which posts its answer to the page."""
    provider = OidcProvider(site, PAGES)
    for name, device, role in [("anna", "5101", "lyncpin-operator"), ("bert", "5102", "")]:
        site.add(name.title(), device, f"{name}@contoso.com", password="")
        provider.set_account(name, upn=f"{name}@contoso.com", role=role)
    site.configure(settings(provider, "adfs"))
    browser = signed_in(provider, "bert", f"{ADMIN}/")
    browser.sees("#sign-in-problem", "none of the roles")
    browser.click("#sign-on")
    provider.sign_in(browser, "anna")
    browser.sees("#me-name", "anna@contoso.com, operator")
    browser.click("#sign-out")
    browser.sees("#sign-on", "company")
    browser.open(f"{PAGE}/")
    for account in ("bert", "anna"):
        browser.click("#phone-sign-on")
        provider.sign_in(browser, account)
        browser.sees("#own-name", account.title())
        browser.run("document.getElementById('phone-sign-out').click()")


CASES: list[Callable[[Site], None]] = [
    with_oidc_provider,
    with_glewlwyd,
    refused_codes,
    through_a_takeover,
    at_a_shared_desk,
]
