"""An access through the provider ends: by an administrator, with the settings, or by itself."""

import time
from collections.abc import Callable

from installation import ADMIN, PAGE, Site
from providers import OidcProvider
from rig import exchange, until
from single_sign_on import (
    PAGES,
    at_admin_page,
    at_phone,
    is_operator,
    is_refused,
    settings,
    sign_on,
    signed_in,
)


def with_anna(site: Site, **more: int) -> OidcProvider:
    provider = OidcProvider(site, PAGES)
    site.add("Anna", "5101", "anna@contoso.com", password="")
    site.configure(settings(provider, "other", **more))
    return provider


def dismissed_administrator(site: Site) -> None:
    provider = with_anna(site)
    token = at_admin_page(provider, "anna")
    site.configure(settings(provider, viewer_role="guest"))
    assert not is_operator(token), "the roles have changed"
    site.configure(settings(provider))
    assert not is_operator(token), "it does not return with the former settings"

    token, anna = at_admin_page(provider, "anna"), at_phone(provider, "anna", "5101")
    site.admin("DELETE", "people/anna@contoso.com/access")
    assert not is_operator(token), "End all"
    anna.has_no_access()

    token, anna = at_admin_page(provider, "anna"), at_phone(provider, "anna", "5101")
    site.configure({"sign_on": {}})
    assert not is_operator(token), "single sign-on is off"
    anna.has_no_access()
    site.configure(settings(provider))
    assert not is_operator(token)
    anna.has_no_access()

    token = at_admin_page(provider, "anna")
    provider.set_account("anna", email="aberg@contoso.com", roles=["lyncpin-operator"])
    at_admin_page(provider, "anna")
    assert site.ctl("account", "sign-out", "aberg@contoso.com").returncode == 0 and not is_operator(token), (
        "also under a former name"
    )
    assert site.ctl("account", "sign-out", "aberg@contoso.com").returncode != 0

    for roles in (["lyncpin-viewer"], []):
        provider.set_account("anna", email="aberg@contoso.com", roles=["lyncpin-operator"])
        token = at_admin_page(provider, "anna")
        provider.set_account("anna", email="aberg@contoso.com", roles=roles)
        sign_on(provider, "anna", f"{ADMIN}/api/v1/sign-on")
        assert not is_operator(token), roles


def forgotten_account_after_a_restore(site: Site) -> None:
    provider = with_anna(site)
    at_phone(provider, "mallory", "5101")
    site.ctl("backup", str(site.folder / "backup"))
    site.admin("DELETE", "people/anna@contoso.com/binding")
    site.restore()
    at_phone(provider, "anna", "5101")


def list_of_every_access(site: Site) -> None:
    provider = with_anna(site)
    provider.set_account("ada", email="ada@contoso.com", roles=["lyncpin-administrator"])
    token, anna = at_admin_page(provider, "anna"), at_phone(provider, "anna", "5101")
    browser = signed_in(provider, "ada", f"{ADMIN}/#settings/accounts")
    browser.sees("#signed-in", "Admin page: operator, single sign-on, 1 sign-in")
    browser.sees("#signed-in", "Phone page: 1 sign-in, 1 token")
    for name in ("sso:anna@contoso.com", "Anna"):
        browser.click(f"[aria-label='Sign out {name}']")
        browser.click("#confirm-yes")
        browser.sees("#confirm-no", "Close")
        browser.click("#confirm-no")
        assert not is_operator(token)
    anna.has_no_access()


def leaver_at_the_provider(site: Site) -> None:
    provider = with_anna(site)
    anna = at_phone(provider, "anna", "5101")
    site.kill("provider")
    site.configure(settings(provider, access_s=3))
    time.sleep(3)
    anna.dials_from(site, "5101")
    provider = OidcProvider(site, PAGES)
    anna.loses_access()
    site.configure(settings(provider))
    anna.sign_in = at_phone(provider, "anna", "5101").sign_in
    anna.dials_from(site, "5101")


def access_ends_by_default(site: Site) -> None:
    anna = at_phone(with_anna(site), "anna", "5101")
    anna.dials_from(site, "5101")
    site.skip_days(1)
    until(
        "her token is refused",
        lambda: exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": "5199"}, anna.token)[0] == 401,
    )
    anna.has_no_access()


def moved_provider(site: Site) -> None:
    provider = with_anna(site)
    anna = at_phone(provider, "anna", "5101")
    site.kill("provider")
    provider = OidcProvider(site, PAGES, 4001)
    site.configure(settings(provider))
    anna.has_no_access()
    anna.sign_in = at_phone(provider, "anna", "5101").sign_in
    anna.dials_from(site, "5101")
    is_refused(site, provider, "mallory", "other_subject")


def listed_refusals(site: Site) -> None:
    provider = with_anna(site)
    provider.set_account("anna", email="anna@contoso.com", email_verified=False)
    is_refused(site, provider, "anna", "mail_unverified")
    [refusal] = site.admin("GET", "refusals")
    assert refusal["user"] == "anna@contoso.com" and "Trust Email" in refusal["remedy"]
    site.add("Karl", "5103", "karl@contoso.com", password="")
    for mail in (None, "\u212aarl@contoso.com", "karl@contoso.com\u00a0"):
        provider.set_account("lookalike", email=mail)
        is_refused(site, provider, "lookalike", "name_missing")
    is_refused(site, provider, "bert", "no_phone")
    is_refused(site, provider, "bert", "no_role", f"{ADMIN}/api/v1/sign-on")
    provider.forgery.write_text('{"claims": {"aud": "another-client"}}')
    is_refused(site, provider, "bert", "sign_on_failed")
    until("the command lists them", lambda: "Trust Email" in site.ctl("refusals").stdout)


CASES: list[Callable[[Site], None]] = [
    dismissed_administrator,
    forgotten_account_after_a_restore,
    list_of_every_access,
    leaver_at_the_provider,
    access_ends_by_default,
    moved_provider,
    listed_refusals,
]
