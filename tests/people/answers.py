"""An administrator answers questions on the admin page, and a script on the command line."""

import json
import re
import subprocess
from collections.abc import Callable
from functools import partial

from browser import Browser
from installation import Person, Site
from questions import CALLER, open_users, users, with_account
from rig import until

STAYING = ["Anna Berg", "Bert Ulm", "Carl Roth", "Dora Lang", "Emil Voss", "Finn Wolf"]


def save_list(site: Site, domain: str, *last: str) -> str:
    """Returns the file's path. The extensions begin with 5101."""
    rows = [f"{name},{5101 + n},{name.split()[-1]}@{domain}\n" for n, name in enumerate([*STAYING, *last])]
    path = site.folder / "list.csv"
    path.write_text("Name,Extension,E-Mail\n" + "".join(rows))
    return str(path)


def company(site: Site) -> list[Person]:
    users(site, "import", save_list(site, "contoso.com", "Zoe Winter"))
    return [with_account(site, f"u{device}", str(device)) for device in range(5101, 5108)]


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
    assert "held back" in printed and "6 people have a new mail domain" in printed and "Yusuf Demir" in printed, printed
    until("the status reports it", lambda: "held back" in site.ctl("status").stdout)
    assert site.entry("5101")["mail"] == "Berg@contoso.com"
    anna.dials_from(site, "5101")
    zoe.has_no_access()
    assert site.entry("5107")["name"] == "Yusuf Demir" and open_kinds(site) == ["mail_domain"]

    users(site, "answer", "--successor", "all")
    anna.has_no_access()
    [mistake] = re.findall(r"(\S+) +successor: Anna Berg", users(site, "questions"))
    users(site, "undo", mistake)
    users(site, *importing, "--same", "all")
    assert site.entry("5101")["mail"] == "Berg@fabrikam.com" and open_kinds(site) == []
    anna.dials_from(site, "5101")

    # A nightly script keeps its answers, also when nothing is asked.
    assert "Nothing was changed" in users(site, *importing, "--same", "mail_domain,name", "--colleague", "shared_phone")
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
    browser.click("#import-replace")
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
    browser.sees("#import-outcome", "were imported")
    browser.click("#import-no")
    anna.dials_from(site, "5101")
    assert anna.callers() == [CALLER] and site.entry("5104")["mail"] == "Lang@fabrikam.com"
    zoe.has_no_access()

    browser.click("#answered summary")
    confirm(browser, "//*[@id='answered']//li[contains(., 'Anna Berg')]/button", "Anna Berg")
    assert site.entry("5104")["mail"] == "Lang@contoso.com"
    site.add("Gus Holm", "5107", password="")
    choose(browser, "questions", "mail_domain", "Same person")
    confirm(browser, "#questions-save", "6 people")
    browser.sees("#users", "Gus Holm has this phone too")
    assert site.entry("5104")["mail"] == "Lang@fabrikam.com"
    anna.is_at("5101")


def held_rows_after_a_restore_and_a_failover(site: Site) -> None:
    at_node2 = partial(site.admin, node=2)
    company(site)
    assert "held back" in failure(site, "import", save_list(site, "fabrikam.com", "Zoe Winter"))
    asked, accounts = site.admin("GET", "questions")["questions"], site.admin("GET", "accounts")
    site.lose_machine()
    site.restore()
    site.grow()
    site.stop(1)
    until("the other node asks", lambda: at_node2("GET", "questions")["questions"] == asked)
    until("it accepts the answer", lambda: at_node2("POST", "questions", {"same": "mail_domain"}))
    listed = at_node2("GET", "users")["users"]
    assert {one["user"] for one in listed if "@fabrikam" in one["mail"]} == {one["user"] for one in accounts}
    assert len(listed) == len(at_node2("GET", "accounts")) == 7


CASES: list[Callable[[Site], None]] = [
    answers_of_a_script,
    answers_on_the_admin_page,
    held_rows_after_a_restore_and_a_failover,
]
