"""An address or a phone passes to another person, and a person gets another one."""

import csv
import io
from collections.abc import Callable

from installation import ADMIN, PAGE, Person, Site, new_browser
from rig import PASSWORD, exchange, until

ADDRESS = "amiller@contoso.com"


def successor_at_an_address(site: Site) -> None:
    site.add("Anna Miller", "5101", ADDRESS)
    anna = Person("5101")
    anna.misses_call(site, "5101", "+15035550101")
    site.remove("5101")
    site.add("Adam Miller", "5102", ADDRESS)
    anna.has_no_access()
    assert exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": "5101", "password": PASSWORD})[0] == 401
    adam = Person("5102")
    adam.is_at("5102")
    assert adam.callers() == []
    # Her phone, and with it the name of her account, are free for a successor at her desk.
    site.add("Bert", "5101")
    Person("5101").is_at("5101")


def rename(site: Site) -> None:
    site.add("Anna Miller", "5101", ADDRESS)
    site.add("Bert", "5102")
    anna, bert = Person("5101"), Person("5102")
    anna.misses_call(site, "5101", "+15035550101")
    bert.page("POST", "/command", {"do": "add_favourite", "number": f"sip:{ADDRESS}"})
    site.change("5101", user="aberg@contoso.com", name="Anna Berg")
    site.add("Adam Miller", "5103", ADDRESS)
    anna.dials_from(site, "5101")
    assert anna.callers() == ["+15035550101"]
    until(
        "the favourite follows her",
        lambda: [one["name"] for one in bert.page("GET", "/people")["favourites"]] == ["Anna Berg"],
    )
    site.remove("5101")
    assert bert.page("GET", "/people")["favourites"] == []


def corrected_import(site: Site) -> None:
    site.import_users("Name,Extension\nAna Berg,5102\nCarl Roth,5103\nDora Lang,5105\n")
    for device in ("5102", "5103", "5105"):
        site.add_account(device, site.entry(device)["user"])
    corrected = "Name,Extension\nAnna Berg,5102\nCarl Roth,5104\nEmil Kurz,5105\n"
    [dora] = [
        one["id"]
        for one in site.import_users(corrected, "replace=true&dry_run=true")["questions"]
        if "Dora" in one["before"]
    ]
    answered = f"replace=true&successor={dora}&same=similar_name,new_phone"
    preview = site.import_users(corrected, f"{answered}&dry_run=true")
    assert (preview["new"], preview["changed"], preview["removed"]) == (1, 2, 1), preview
    assert any(
        "lose their person" in problem["says"] and problem["says"].endswith(": 5105") for problem in preview["problems"]
    )
    site.import_users(corrected, answered)
    [anna] = [change for change in preview["changes"] if change["name"] == "Anna Berg"]
    assert anna["person"] == site.admin("GET", f"people/{site.entry('5102')['user']}/access")["id"]
    Person("5102").is_at("5102")
    Person("5103").is_at("5104")
    assert [account["name"] for account in site.admin("GET", "accounts")] == ["5102", "5103"]


def stray_quotes(site: Site) -> None:
    table = 'sip,line,device,name\na@contoso.com,tel:5101,5101,"Bob\nb@contoso.com,tel:5102,5102,Carl\nc@contoso.com,tel:5103,5103,Room 27"\n'
    preview = site.import_users(table, "dry_run=true")
    assert (preview["new"], preview["faults"], preview["problems"][0]["line"]) == (2, 1, 2), preview
    assert "2 rows" in str(site.import_users(table.replace("name", "note"), "dry_run=true")["problems"])


def invisible_marks(site: Site) -> None:
    site.import_users("Name,Extension\nAnna,\u202a5101\u202c\n")
    site.add("Bert", "\u202a5102\u202c", password="")
    assert sorted(entry["device"] for entry in site.admin("GET", "users")["users"]) == ["5101", "5102"]


def mail_address_of_a_team(site: Site) -> None:
    site.use_table(
        "contacts_file", "name,phone,mail\nCarl,+15035550201,team@contoso.com\nDora,+15035550202,team@contoso.com\n"
    )
    site.add("Anna", "5101")
    anna = Person("5101")
    for caller in ("+15035550201", "+15035550202"):
        anna.misses_call(site, "5101", caller)
    names = [call["name"] for call in anna.page()["recent"]]
    assert names == ["Dora", "Carl"], names


def card_ends_all_access(site: Site) -> None:
    site.add("Anna Miller", "5101", ADDRESS)
    anna = Person("5101")
    assert [token["scope"] for token in site.admin("GET", f"people/{ADDRESS}/access")["tokens"]] == ["dial"]
    site.admin("POST", "accounts", {"name": "admin", "role": "administrator", "password": PASSWORD})
    browser = new_browser()
    browser.open(f"{ADMIN}/#users")
    browser.type("#account", "admin")
    browser.type("#password", PASSWORD + "\n")
    browser.click("//a[contains(., 'Anna Miller')]")
    browser.sees("#access", "Signed in with account 5101")
    browser.click("#end-access")
    browser.click("#confirm-yes")
    browser.sees("#confirm-outcome", "1 sign-in and 1 token have ended")
    anna.has_no_access()
    browser.click("#confirm-no")
    browser.click("#invite")
    browser.sees("#invitation", f"{PAGE}/#invitation=")


def invitations(site: Site) -> None:
    site.import_users("Name,Extension\n=Anna,5101\nBert,5102\nCarl,5103\n")
    table = site.admin("POST", "invitations", {})["csv"].removeprefix("\ufeff")
    rows = {row["phone"]: row for row in csv.DictReader(io.StringIO(table))}
    assert rows["5101"]["name"] == "'=Anna"
    browser = new_browser()
    browser.open(rows["5101"]["link"])
    browser.type("#invitation-password", PASSWORD + "\n")
    browser.sees("#phone-sign-in-note.success", "Your name for signing in is 5101")
    browser.click("#phone-enter")
    browser.sees("#own-name", "=Anna")

    def accept(device: str) -> int:
        body = {"token": rows[device]["link"].rpartition("=")[2], "password": "another long password"}
        return exchange("POST", f"{PAGE}/api/v1/phone/invitation", body)[0]

    site.remove("5102")
    site.add("Bert", "5102", password="")
    assert [accept(device) for device in ("5101", "5102", "5103")] == [409, 409, 200], (
        "used, of a removed person, and valid"
    )
    assert [one["device"] for one in site.admin("POST", "invitations", {})["invitations"]] == ["5102"]
    [rows["5103"]] = site.admin("POST", "invitations", {"user": site.entry("5103")["user"]})["invitations"]
    site.admin("DELETE", "accounts/5103")
    assert accept("5103") == 409, "the link has ended with the account"


CASES: list[Callable[[Site], None]] = [
    successor_at_an_address,
    rename,
    corrected_import,
    stray_quotes,
    invisible_marks,
    mail_address_of_a_team,
    card_ends_all_access,
    invitations,
]
