"""An administrator answers questions on the admin page, and a script on the command line."""

import json
import re
import subprocess
from collections.abc import Callable

from browser import Browser
from installation import PAGE, Person, Site
from questions import CALLER, open_users, reads_why, users, with_account
from rig import PASSWORD, exchange, until

STAYING = ["Anna Berg", "Bert Ulm", "Carl Roth", "Dora Lang"]


def save_list(site: Site, domain: str, *last: str) -> str:
    """Returns the file's path. The extensions begin with 5101."""
    rows = [f"{name},{5101 + n},{name.split()[-1]}@{domain}\n" for n, name in enumerate([*STAYING, *last])]
    path = site.folder / "list.csv"
    path.write_text("Name,Extension,E-Mail\n" + "".join(rows))
    return str(path)


def company(site: Site) -> list[Person]:
    users(site, "import", save_list(site, "contoso.com", "Zoe Winter"))
    return [with_account(site, f"u{device}", str(device)) for device in range(5101, 5106)]


def failure(site: Site, *arguments: str) -> str:
    try:
        printed = users(site, *arguments)
    except subprocess.CalledProcessError as error:
        assert error.returncode == 1, error.stderr
        return str(error.stdout + error.stderr)
    raise AssertionError(f"the command has succeeded: {printed}")


def open_kinds(site: Site) -> list[str]:
    return [group["kind"] for group in json.loads(users(site, "questions", "--json"))["groups"]]


def answers_of_a_script(site: Site) -> None:
    anna, *_, zoe = company(site)
    importing = ["import", "--replace", save_list(site, "fabrikam.com", "Yusuf Demir")]
    assert "held back" in failure(site, *importing, "--dry-run")
    assert "held back" in json.loads(failure(site, *importing, "--dry-run", "--json"))["held_back"]
    assert open_kinds(site) == []
    printed = failure(site, *importing)
    assert "held back" in printed and "4 people have a new mail domain" in printed and "Yusuf Demir" in printed, printed
    until("the status reports it", lambda: "held back" in site.ctl("status").stdout)
    assert site.entry("5101")["mail"] == "Berg@contoso.com"
    anna.dials_from(site, "5101")

    assert "1 question stays open" in users(site, *importing, "--same", "all")
    assert site.entry("5101")["mail"] == "Berg@fabrikam.com" and open_kinds(site) == ["phone"]
    anna.dials_from(site, "5101")
    reads_why(zoe)

    users(site, "answer", "--successor", "phone")
    assert site.entry("5105")["name"] == "Yusuf Demir"
    [mistake] = re.findall(r"(\S+) +successor: Zoe Winter", users(site, "questions"))
    users(site, "undo", mistake)
    [question] = site.admin("GET", "questions")["questions"]
    users(site, "answer", "--same", question["id"])
    Person(zoe.account).is_at("5105")

    # A nightly script keeps its answers, also when nothing is asked.
    assert "Nothing was changed" in users(site, *importing, "--same", "mail_domain")
    assert "mail_domian" in failure(site, *importing, "--same", "mail_domian")
    users(site, "remove", "berg@fabrikam.com")
    anna.loses_access()


def choose(browser: Browser, part: str, kind: str, label: str) -> None:
    """Answers for a whole group."""
    browser.click(f"//*[@id='{part}']//*[@data-kind='{kind}']//option[contains(., '{label}')]")


def confirm(browser: Browser, button: str, words: str) -> None:
    browser.click(button)
    browser.sees("#confirm", words)
    browser.click("#confirm-yes")
    browser.sees("#confirm-outcome[data-level=ok]", "")
    browser.click("#confirm-no")


def answers_on_the_admin_page(site: Site) -> None:
    anna, *_, zoe = company(site)
    anna.misses_call(site, "5101", CALLER)
    browser = open_users(site)
    browser.click("#import-users")
    browser.type("#import-file", save_list(site, "fabrikam.com", "<b>Yusuf</b> Demir"))
    browser.sees("#import-questions", "held back")
    browser.sees("#import-questions [data-kind=phone]", "<b>Yusuf</b> Demir")
    assert not browser.act("#import-yes", "enabled")
    label_offset = """const label = document.querySelector('#import-questions dt'), text = new Range();
        text.selectNodeContents(label);
        return text.getBoundingClientRect().left - label.closest('ul').getBoundingClientRect().left"""
    assert browser.run(label_offset) >= 0, "the label is cut off"
    choose(browser, "import-questions", "mail_domain", "Same person")
    browser.click("#import-yes:enabled")
    browser.sees("#import-outcome", "1 question stays open")
    browser.click("#import-no")
    anna.dials_from(site, "5101")
    assert anna.callers() == [CALLER] and site.entry("5104")["mail"] == "Lang@fabrikam.com"
    reads_why(zoe)

    choose(browser, "questions", "phone", "Same person")
    confirm(browser, "#questions-save", "Zoe Winter")
    zoe.is_at("5105")
    browser.click("#answered summary")
    confirm(browser, "//*[@id='answered']//li[contains(., 'Zoe Winter')]/button", "Zoe Winter")
    reads_why(zoe)
    choose(browser, "questions", "phone", "Successor")
    confirm(browser, "#questions-save", "Zoe Winter")
    assert site.entry("5105")["name"] == "<b>Yusuf</b> Demir"
    zoe.has_no_access()

    site.add("Emil Voss", "5101", password="")
    anna.loses_access()
    choose(browser, "questions", "shared_phone", "They share the phone")
    confirm(browser, "#questions-save", "Anna Berg")
    anna.is_at("5101")


def one_address_in_two_different_rows(site: Site) -> None:
    site.import_users(
        "sip,line,device,name\na@contoso.com,tel:5101,5101,Anna Berg\na@contoso.com,tel:5102,5102,A. Berg\n"
    )
    site.admin("POST", "accounts", {"name": "anna", "role": "user", "password": PASSWORD, "user": "sip:a@contoso.com"})
    refusal = exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": "anna", "password": PASSWORD})
    assert "in_doubt" in str(refusal), refusal
    assert "These rows have one address" in users(site, "questions")
    browser = open_users(site)
    choose(browser, "questions", "mixed_rows", "Same person")
    confirm(browser, "#questions-save", "A. Berg")
    assert [phone["choice"]["device"] for phone in Person("anna").page("GET", "/appearances")] == ["5101", "5102"]


CASES: list[Callable[[Site], None]] = [
    answers_of_a_script,
    answers_on_the_admin_page,
    one_address_in_two_different_rows,
]
