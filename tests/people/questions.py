"""People keep their accounts through changes of their rows and sources, and successors get none."""

import json
from collections.abc import Callable
from contextlib import closing

from browser import Browser
from domain import PASSWORD as DOMAIN_PASSWORD
from domain import favourites
from installation import ADMIN, PAGE, Person, Site, new_browser
from names import Colleague, Company
from providers import OidcProvider
from rig import PASSWORD, exchange, until
from single_sign_on import PAGES, at_phone, is_refused, settings, sign_on

CALLER = "+15035550101"


def with_account(site: Site, account: str, device: str) -> Person:
    site.add_account(account, site.entry(device)["user"])
    return Person(account)


def users(site: Site, *arguments: str) -> str:
    done = site.command("users", *arguments)
    done.check_returncode()
    return done.stdout


def account_just_before_a_new_file(site: Site) -> None:
    row = "sip,line,device,name\na@contoso.com,tel:5101,5101,{}\n"
    site.use_table("file", row.format("Anna Berg"))
    site.add_account("anna", "a@contoso.com")
    site.save_users_file(row.format("Dora Lenz"))
    assert "no_phone" in str(exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": "anna", "password": PASSWORD}))


def two_people_with_one_surname(site: Site) -> None:
    site.import_users("Name;Vorname;Durchwahl\nMüller;Petra;5101\n")
    petra = with_account(site, "petra", "5101")
    result = site.import_users("Name;Vorname;Durchwahl\nMüller;Jonas;5107\n")
    assert (result["new"], result["changed"]) == (1, 0) and result["questions"] == [], result
    petra.dials_from(site, "5101")


def successor_with_the_same_mail_address(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    site.configure(settings(provider))
    site.import_users("Name,Extension,E-Mail\nDr. Anna Miller,5101,anna@contoso.com\n")
    at_phone(provider, "anna", "5101")
    site.remove("5101")
    site.import_users("Name,Extension,E-Mail\nDr. Adam Miller,5101,anna@contoso.com\n")
    is_refused(site, provider, "anna", "other_subject")
    at_phone(provider, "mallory", "5101")
    site.import_users("Name,Extension,E-Mail\nDr. Vera Ott,5101,anna@contoso.com\n", "replace=true")
    is_refused(site, provider, "mallory", "other_subject")


def addresses_after_an_import(site: Site) -> None:
    """First the mail address becomes the address, and then Active Directory has another one."""
    table = "Name,Extension,E-Mail\nAnna Miller,5101,anna@contoso.test\n"
    site.import_users(table)
    anna = with_account(site, "5101", "5101")
    anna.misses_call(site, "5101", CALLER)
    anna.page("POST", "/command", {"do": "add_favourite", "number": CALLER})
    own = ([CALLER], favourites(anna))
    site.import_users(table, "columns=sip=E-Mail")
    assert site.entry("5101")["user"].endswith("anna@contoso.test")
    with closing(Company(site, "adfs")) as company:
        company.hire(
            Colleague("anna", "domain", "5101", "am@contoso.test", "anna@contoso.test", "amiller@contoso.test")
        )
        anna.is_at("5101")
        assert (anna.callers(), favourites(anna)) == own
        # This sign-in ends the local one.
        anna = Person("am@contoso.test", DOMAIN_PASSWORD)
        anna.is_at("5101")
        assert (anna.callers(), favourites(anna)) == own
        assert site.admin("GET", "questions")["questions"] == []


def swapped_lines_after_an_export_of_lync(site: Site) -> None:
    """Active Directory is connected after the import. Carl has moved by then, and Anna and Bert swap their lines later."""
    anna, bert, carl = staff = [
        Colleague(name, "domain", phone, f"{name}@contoso.test", f"{name}@contoso.test", f"{name}@contoso.test")
        for name, phone in [("anna", "5101"), ("bert", "5102"), ("carl", "5103")]
    ]
    rows = [f"{one.account} Miller,sip:{one.sip},tel:+1425555{one.phone};ext={one.phone}\n" for one in staff]
    site.import_users("DisplayName,SipAddress,LineURI\n" + "".join(rows))
    pages = [with_account(site, one.phone, one.phone) for one in staff]
    with closing(Company(site, "adfs")) as company:
        carl.phone = "5104"
        company.hire(*staff)
        anna.phone, bert.phone = bert.phone, anna.phone
        company.publish(anna, bert)
        for one, page in zip(staff, pages, strict=True):
            page.misses_call(site, one.phone, f"+1503555{one.phone}")
        assert [page.callers() for page in pages] == [[f"+1503555{one.phone}"] for one in staff]
        assert site.admin("GET", "questions")["questions"] == []


def one_person_with_three_phones(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    site.configure(settings(provider))
    site.import_users("Name,Extension,E-Mail\nAnna Berg,5101,anna@contoso.com\nAnna Berg,5102,anna@contoso.com\n")
    site.admin("POST", "people", {"name": "Anna Berg", "device": "5103", "mail": "anna@contoso.com"})
    assert len({site.entry(device)["user"] for device in ("5101", "5102", "5103")}) == 1
    anna = Person("anna", sign_in=sign_on(provider, "anna")[1]["token"])
    until(
        "she can choose",
        lambda: [phone["choice"]["device"] for phone in anna.page("GET", "/appearances")] == ["5101", "5102", "5103"],
    )


def missing_row_and_corrected_preset(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    provider.forgery.write_text(
        json.dumps({"claims": {"tid": "contoso", "oid": "1", "preferred_username": "anna@contoso.com"}})
    )
    bert = "sip,line,device\nbert@contoso.com,tel:5102,5102\n"
    site.use_table("file", both := f"{bert}anna@contoso.com,tel:5101,5101\n")
    site.configure(settings(provider))
    anna = with_account(site, "anna", "5101")
    anna.misses_call(site, "5101", CALLER)
    site.save_users_file(bert)
    anna.has_no_access()
    assert exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": "anna", "password": PASSWORD})[0] != 200
    site.save_users_file(both)
    for person in Person("anna"), anna:
        person.is_at("5101")
        assert person.callers() == [CALLER]

    # Single sign-on replaces the local account, and rests in the same way.
    anna = at_phone(provider, "anna", "5101")
    site.save_users_file(bert)
    anna.has_no_access()
    site.save_users_file(both)
    anna.is_at("5101")
    assert anna.callers() == [CALLER]
    anna.dials_from(site, "5101")
    site.configure(settings(provider, "entra"))
    assert at_phone(provider, "anna", "5101").page("GET", "/renewal")["login_hint"] == "anna@contoso.com"


def new_surname_in_an_import(site: Site) -> None:
    """A CRM has stored her generated address."""
    table = "Name,Extension,E-Mail\nAnna {},5101,anna@contoso.com\n"
    site.import_users(table.format("Berg"))
    address = site.entry("5101")["user"]
    anna = with_account(site, "anna", "5101")
    anna.page("POST", "/command", {"do": "add_favourite", "number": CALLER})
    own = favourites(anna)
    site.import_users(table.format("Lenz"), "replace=true")
    assert site.admin("POST", "invitations", {})["invitations"] == [], "the new name is no second person"
    assert (site.entry("5101")["user"], site.entry("5101")["name"]) == (address, "Anna Lenz")
    anna.dials_from(site, "5101")
    assert favourites(Person("anna@contoso.com")) == own


def open_users(site: Site) -> Browser:
    site.admin("POST", "accounts", {"name": "admin", "role": "operator", "password": PASSWORD})
    browser = new_browser()
    browser.open(f"{ADMIN}/#users")
    browser.type("#account", "admin")
    browser.type("#password", PASSWORD + "\n")
    return browser


CASES: list[Callable[[Site], None]] = [
    account_just_before_a_new_file,
    two_people_with_one_surname,
    successor_with_the_same_mail_address,
    addresses_after_an_import,
    swapped_lines_after_an_export_of_lync,
    one_person_with_three_phones,
    missing_row_and_corrected_preset,
    new_surname_in_an_import,
]
