"""Contacts of the site and of a person, and the calls of a busy week."""

import io
import json
import time
import zipfile
from collections.abc import Callable
from typing import Any

from installation import PAGE, Person, Site
from questions import open_users
from rig import exchange, until

CALLER = "+4930555012"
ROWS = [
    ["Kunden 2027"],
    [],
    ["Name", "Firma", "Telefon", "Mobil"],
    ["Zoë Weiß", "Hafen GmbH", "030 555012", "0171 5550"],
]
ZOE = {"name": "Zoë Weiß", "company": "Hafen GmbH", "title": "", "mail": "", "numbers": ["030 555012", "0171 5550"]}
CARD = "BEGIN:VCARD\r\nVERSION:3.0\r\nFN:Zoë Weiß\r\nORG:Hafen GmbH\r\nTEL:030 555012\r\nTEL;TYPE=CELL:0171 5550\r\nEND:VCARD\r\n"


def table(separator: str, encoding: str) -> bytes:
    return "".join(separator.join(row) + "\r\n" for row in ROWS).encode(encoding)


def workbook() -> bytes:
    cell = '<table:table-cell office:value-type="string"><text:p>{}</text:p></table:table-cell>'
    rows = "".join(f"<table:table-row>{''.join(map(cell.format, row))}</table:table-row>" for row in ROWS)
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w") as archive:
        sheet = f'<office:spreadsheet><table:table table:name="Kunden">{rows}</table:table></office:spreadsheet>'
        archive.writestr(
            "content.xml", f"<office:document-content><office:body>{sheet}</office:body></office:document-content>"
        )
    return file.getvalue()


def command(site: Site, *arguments: str, status: int = 0) -> str:
    done = site.command("contacts", *arguments)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def imports(site: Site, file: bytes, *options: str, status: int = 0) -> str:
    (site.folder / "import").write_bytes(file)
    return command(site, "import", str(site.folder / "import"), *options, status=status)


def listed(site: Site) -> Any:
    return json.loads(command(site, "list", "--json"))["contacts"]


def sees_name(person: Person, name: str) -> None:
    until(f"the caller is {name!r}", lambda: [call["name"] for call in person.page()["recent"]] == [name])


def many(count: int) -> bytes:
    return ("name,phone\n" + "".join(f"Customer {n},+49 30 55{n:06}\n" for n in range(count))).encode()


def contacts_as_people_save_them(site: Site) -> None:
    assert "line 4 is not valid UTF-8" in imports(site, table(";", "cp1252"), status=1)
    for file in (table(";", "utf-8"), table("\t", "utf-16"), table(",", "utf-8-sig"), workbook(), CARD.encode()):
        assert "1 new" in imports(site, file, "--dry-run") and listed(site) == []
        imports(site, file)
        [zoe] = listed(site)
        assert zoe["contact"] == ZOE, zoe
        command(site, "remove", zoe["id"])
    command(
        site,
        "add",
        "--name",
        '=1+1; "<x>"',
        *(f"--number={number}" for number in ("0305550", "+49 69 5550", "600", "040 555 x12")),
    )
    exported = command(site, "export")
    assert '"=' not in exported, exported
    command(site, "export", "--workbook", str(site.folder / "export.xlsx"))
    for file in (exported.encode(), (site.folder / "export.xlsx").read_bytes()):
        assert "0 new, 0 changed, 1 as before" in imports(site, file, "--replace")
    assert "cannot be dialled" in command(site, "add", "--name", "x", "--number", "see intranet", status=1)
    assert "cannot have a PIN" in command(site, "add", "--name", "x", "--number", "+49 69 5558,,77#", status=1)
    report = imports(site, b"name;phone\nBridge;+49 69 5558,,77#\n")
    assert "the keys after this number are left out" in " ".join(report.split()), report
    assert "77#" not in report + command(site, "export")
    [bridge] = [one for one in listed(site) if one["contact"]["name"] == "Bridge"]
    command(site, "remove", bridge["id"])
    imports(site, many(30))
    assert "`phone` is missing" in imports(site, b"name,town\nAnna,Ulm\n", "--replace", status=1)
    assert "would leave 2 of 31" in imports(site, many(2), "--replace", status=1)
    imports(site, many(2), "--replace", "--accept-loss")
    assert len(listed(site)) == 2


def mobile_of_a_colleague(site: Site) -> None:
    mobile = "+491715550102"
    site.add("Anna", "5101")
    site.import_users("Name,Extension,mobile\nBert Ulm,5102,+49 171 5550102\n")
    site.import_users("Name,Extension,Department\nBert Ulm,5102,Sales\n")
    anna = Person("5101")
    anna.misses_call(site, "5101", mobile)
    sees_name(anna, "Bert Ulm")
    assert mobile in json.dumps(anna.page("GET", "/directory?search=bert"))
    site.import_users("Name,Extension,mobile\nBert Ulm,5102,\n")
    assert "mobile" not in site.entry("5102")


def apostrophes_survive_an_export(site: Site) -> None:
    for number, name in enumerate(["'99 Design", "'=Lager"]):
        site.admin("POST", "contacts", {"name": name, "numbers": [f"+1503555010{number}"]})
    command(site, "export", "--workbook", str(site.folder / "export.xlsx"))
    for file in (command(site, "export").encode(), (site.folder / "export.xlsx").read_bytes()):
        assert "0 new, 0 changed, 2 as before" in imports(site, file, "--replace")


def contacts_follow_the_dial_plan_and_a_restore(site: Site) -> None:
    site.add("Anna", "5101")
    anna = Person("5101")
    anna.misses_call(site, "5101", CALLER)
    imports(site, table(";", "cp1252"), "--encoding=windows-1252")
    site.configure({"dial_plan": {"country_code": "49"}})
    sees_name(anna, "Zoë Weiß")
    assert "lost a zero" in imports(
        site, "Kunde;Büro\nZoë Weiß;030 555012\nEve;1711234567\n".encode(), "--columns=name=1,phone=Büro"
    )
    assert len(listed(site)) == 1
    command(site, "edit", listed(site)[0]["id"], "--name", "Zoë Roth")
    sees_name(anna, "Zoë Roth")
    anna.page("PUT", "/contact", {"number": f"tel:{CALLER}", "name": "My Zoë"})
    saved = listed(site)
    site.lose_machine()
    assert "1 contact" in site.restore().stdout
    assert listed(site) == saved
    sees_name(Person("5101"), "My Zoë")
    command(site, "remove", saved[0]["id"])
    site.restore()
    assert listed(site) == []


def own_names_leave_with_their_person(site: Site) -> None:
    def found(person: Person) -> list[str]:
        return [entry["name"] for entry in person.page("GET", "/directory?search=doctor")["entries"]]

    for name, phone in [("Anna", "5101"), ("Bert", "5102")]:
        site.add(name, phone, f"{phone}@contoso.com")
    anna = Person("5101")
    anna.page("PUT", "/contact", {"number": f"tel:{CALLER}", "name": "My doctor"})
    assert (found(anna), found(Person("5102"))) == (["My doctor"], [])
    assert (
        exchange("PUT", f"{PAGE}/api/v1/phone/contact", {"number": f"tel:{CALLER}", "name": "x" * 65}, anna.sign_in)[0]
        == 409
    )
    site.remove("5101")
    site.add("Carl", "5101", "5101@contoso.com")
    assert found(Person("5101")) == []


def contacts_on_the_admin_page(site: Site) -> None:
    (site.folder / "customers.csv").write_bytes(table(";", "utf-8").replace(b"Telefon", b"Zentrale"))
    browser = open_users(site)
    browser.click("#views [href='#directory']")
    browser.click("#add-contact")
    browser.type("#contact-name", "<b>Sales</b>")
    browser.type("#contact-numbers", "600\n089 1230")
    browser.click("#contact-yes")
    browser.sees("#contacts", "<b>Sales</b>")
    browser.click("#import-contacts")
    browser.type("#import-file", str(site.folder / "customers.csv"))
    browser.sees("#import-preview", "seems to have numbers")
    browser.click("#import-columns-says")
    browser.click("#import-column-phone [value='3']")
    browser.sees("#import-preview", "Zoë Weiß: 030 555012")
    browser.click("#import-yes:enabled")
    browser.sees("#import-outcome", "The contacts were imported")
    browser.click("#import-no")
    browser.click("[aria-label='Edit Zoë Weiß']")
    browser.type("#contact-mail", "zoe@hafen.test\n")
    browser.sees("#contacts", "zoe@hafen.test")
    browser.click("#contacts button")
    browser.click("#contact-remove")
    browser.sees("#confirm-title", "Remove <b>Sales</b>?")
    browser.run("document.getElementById('operator').value = 'on call'")
    browser.click("#confirm-yes")
    browser.sees("#phone-book-status", "1 person")
    assert [one["contact"] for one in listed(site)] == [ZOE | {"mail": "zoe@hafen.test"}]


def answers_calls(site: Site, person: Person, count: int) -> None:
    def answers(caller: str) -> None:
        site.phone_system("ring", device="5101", **{"from": caller})
        site.phone_system("answer", device="5101")
        site.phone_system("hangup", device="5101")
        until("the call is listed", lambda: caller in person.callers(), every_s=0.02)

    for n in range(count):
        answers(f"+1206{2_000_000 + n * 7_919}")


def a_call_back_outlasts_a_busy_morning(site: Site) -> None:
    def pending() -> list[Any]:
        return [call for call in anna.page()["recent"] if call["is_pending"]]

    site.add("Anna", "5101")
    anna = Person("5101")
    anna.misses_call(site, "5101", CALLER)
    answers_calls(site, anna, 55)
    # The page's first request races with the node, which starts the person's client by itself.
    for _ in range(8):
        site.restart_with("")
        [call] = pending()
    assert (call["number"], call["can_redial"]) == (f"tel:{CALLER}", True)
    anna.page("POST", "/done", {"number": call["number"], "at_ms": call["at_ms"]})
    until("it is settled", lambda: not pending())
    week = [(call["result"], call["is_pending"]) for call in anna.page("GET", "/recent")]
    assert week == [("answered", False)] * 55 + [("missed", False)]
    anna.misses_call(site, "5101", CALLER)
    site.skip_days(31)
    assert Person("5101").page("GET", "/recent") == []


def contacts_and_week_cost(site: Site) -> None:
    """A measurement, which runs only if it is named."""

    def timed(what: str, action: Callable[[], object]) -> None:
        began = time.monotonic()
        action()
        print(f"{what}: {time.monotonic() - began:.2f} s")

    def stored_bytes() -> int:
        (site.folder / "backup").unlink(missing_ok=True)
        site.ctl("backup", str(site.folder / "backup")).check_returncode()
        return (site.folder / "backup").stat().st_size

    site.add("Anna", "5101")
    anna = Person("5101")
    anna.is_at("5101")
    before = stored_bytes()
    answers_calls(site, anna, 510)
    print(f"510 calls of one phone: {(stored_bytes() - before) / 510:.0f} bytes each in a backup")
    timed("reading them", lambda: anna.page("GET", "/recent"))
    timed("refusing 100,001 contacts", lambda: imports(site, many(100_001), "--dry-run", status=1))
    timed("preview and import of 50,000 contacts", lambda: imports(site, many(50_000)))
    timed(
        "until a search finds the last one",
        lambda: until("it is found", lambda: anna.page("GET", "/directory?search=49999")["total"]),
    )
    timed("adding one more", lambda: command(site, "add", "--name", "Sales", "--number", "600"))


CASES: list[Callable[[Site], None]] = [
    contacts_as_people_save_them,
    apostrophes_survive_an_export,
    mobile_of_a_colleague,
    contacts_follow_the_dial_plan_and_a_restore,
    own_names_leave_with_their_person,
    contacts_on_the_admin_page,
    a_call_back_outlasts_a_busy_morning,
]
