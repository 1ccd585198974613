"""A site is lost, and a backup brings it back."""

import re
import shutil
import subprocess
from collections.abc import Callable
from typing import Any

from browser import Browser
from crm import PORT, Crm
from installation import ADMIN, SETTINGS, Person, Site, new_browser
from questions import CALLER, with_account
from rig import PASSWORD, exchange, until

RECEIVER = {
    "name": "crm",
    "url": "http://127.0.0.1:9/",
    "password_file": {"text": "whsec_bHluY3Bpbi10ZXN0LXZlY3Rvci0zMi1ieXRlcy1rZXk="},
}
MORE = {"dial_plan": {"country_code": "1"}, "webhooks": {"receivers": [RECEIVER]}}


def put_key_back(site: Site) -> None:
    shutil.copytree(site.folder / "keys", site.folder / "node1/data/settings/keys", dirs_exist_ok=True)


def restore_after_the_set_up(site: Site) -> None:
    site.configure(MORE)
    saved = site.admin("GET", "settings")["sections"]
    site.lose_machine()
    link = [{"name": "new", "address": "csta://127.0.0.1:8800"}]
    site.configure({"cti": link})
    put_key_back(site)
    restored = site.restore()
    assert site.admin("GET", "settings")["sections"] == saved | {"cti": link}
    assert restored.returncode == 1 and "1 section (cti)" in restored.stdout, restored
    [version] = re.findall(r"config restore (\d+)", restored.stdout)
    assert site.ctl("config", "restore", "--force", version).returncode == 0
    assert site.admin("GET", "settings")["sections"] == saved


def restore_without_the_key(site: Site) -> None:
    site.configure(MORE)
    saved = site.admin("GET", "settings")["sections"]
    site.lose_machine()
    restored = site.restore()
    sections = site.admin("GET", "settings")["sections"]
    assert (sections.get("cti"), sections.get("dial_plan")) == (SETTINGS["cti"], MORE["dial_plan"])
    assert sections["webhooks"]["receivers"][0]["url"] == RECEIVER["url"]
    assert restored.returncode == 1 and "1 secret (webhooks.receivers[0].password_file)" in restored.stdout, restored
    put_key_back(site)
    assert site.restore().returncode == 0
    assert site.admin("GET", "settings")["sections"] == saved


def changes(site: Site) -> list[Any]:
    return [(entry["at_ms"], entry["says"]) for entry in site.admin("GET", "history?kind=change")["entries"]]


def restore_brings_calls_changes_and_webhooks_back(site: Site) -> None:
    crm = Crm()
    crm.is_down = True
    site.configure({"webhooks": {"receivers": [RECEIVER | {"url": f"http://127.0.0.1:{PORT}/"}]}})
    site.admin("POST", "accounts", {"name": "mallory", "role": "administrator", "password": PASSWORD})
    site.add("Anna", "5101", "a@contoso.com")
    site.add("Bert", "5102", "b@contoso.com")
    anna = Person("5101")
    anna.misses_call(site, "5101", CALLER)
    until("it is open", lambda: anna.page()["recent"][0]["is_pending"])
    anna.page("POST", "/done", {name: anna.page()["recent"][0][name] for name in ("number", "at_ms")})
    anna.dials_from(site, "5101")
    Person("5102").misses_call(site, "5102", CALLER)
    until("both calls are listed", lambda: len(anna.page()["recent"]) == 2)
    calls, saved = anna.page("GET", "/recent"), changes(site)
    assert any("mallory" in says for _, says in saved)

    site.lose_machine()
    crm.is_down = False
    site.add("Bea", "5103", "b@contoso.com")
    put_key_back(site)
    for is_first in (True, False):
        restored = site.restore()
        assert ("2 recent calls" in restored.stdout, "The history has" in restored.stdout) == (is_first,) * 2, restored
        assert Person("5101").page("GET", "/recent") == calls
        assert [change for change in changes(site) if change in saved] == saved
    assert Person("5103").page("GET", "/recent") == [], "Bea has only Bert's address"
    crm.gets("ended", "5101", number=CALLER)

    # The next backup has the restored changes, too.
    shutil.rmtree(site.folder / "keys")
    site.lose_machine()
    site.restore()
    assert [change for change in changes(site) if change in saved] == saved


def chooses_backup(site: Site) -> Browser:
    site.admin("POST", "accounts", {"name": "rescue", "role": "administrator", "password": PASSWORD})
    browser = new_browser()
    browser.open(f"{ADMIN}/#settings/backup")
    browser.type("#account", "rescue")
    browser.type("#password", PASSWORD + "\n")
    browser.shows("#restore")
    browser.type("#restore-file", str(site.folder / "backup"))
    return browser


def page_previews_a_restore_and_takes_the_key(site: Site) -> None:
    site.configure(MORE)
    site.add("Anna Berg", "5101")
    saved = site.admin("GET", "settings")["sections"]
    archive = site.folder / "files.tar.gz"
    subprocess.run(["tar", "-C", site.folder, "-czf", archive, "node1/data/settings"], check=True)
    site.lose_machine()
    browser = chooses_backup(site)
    browser.shows("#restoring-report [data-level=bad]:first-child", "unreadable without the recovery key")
    browser.shows("#restoring-report", "Will be added: 1 account, 1 entered user")
    browser.shows("#restoring-report", "will be replaced by those of the backup")
    assert (site.admin("GET", "users")["users"], site.admin("GET", "settings")["version"]) == ([], 1)
    assert not any("restored" in says for _, says in changes(site))

    browser.click("#restoring-yes")
    browser.shows("#restoring-report [data-level=bad]:first-child", "Not all is back")
    browser.lacks("#restoring-report [data-level=ok]")
    site.until_settled()
    [other_key] = (site.folder / "node1/data/settings/keys").iterdir()
    browser.type("#restoring-key", str(other_key))
    browser.shows("#restoring-outcome", "not the recovery key of the backup")
    browser.type("#restoring-key", str(archive))
    browser.lacks("#restoring-key")
    browser.click("#restoring-yes")
    browser.shows("#restoring-report [data-level=ok]", "All is back")
    assert site.admin("GET", "settings")["sections"] == saved


def page_restores_a_removed_person(site: Site) -> None:
    site.add("Anna Berg", "5101")
    assert site.ctl("backup", str(site.folder / "backup")).returncode == 0
    site.remove("5101")
    until("her account has ended", lambda: site.admin("GET", "accounts") == [])
    browser = chooses_backup(site)
    report = browser.sees("#restoring-report", "1 entered user (Anna Berg at 5101): removed after the backup")
    assert "lyncpin.invalid" not in report and "--" not in report, report
    browser.click("#restoring-removed")
    browser.shows("#restoring-report", "Will be added: 1 account and 1 entered user")

    site.configure({"dial_plan": {"country_code": "1"}})
    browser.click("#restoring-yes")
    browser.shows("#restoring-outcome", "changed after the preview")
    browser.shows("#restoring-report", "Dial plan: changed at this site")
    assert site.admin("GET", "users")["users"] == []
    browser.click("#restoring-yes")
    browser.shows("#restoring-report", "Added: 1 account and 1 entered user")
    Person("5101").is_at("5101")


def restore_adds_only_what_its_preview_showed(site: Site) -> None:
    for name, device in {"Anna": "5101", "Bert": "5102", "Carl": "5103"}.items():
        site.add(name, device)
    site.admin("POST", "contacts", {"name": "Hafen", "numbers": ["+4940555012"]})
    assert site.ctl("backup", str(site.folder / "backup")).returncode == 0
    backup = (site.folder / "backup").read_bytes()

    def restore(query: str) -> tuple[int, Any]:
        return exchange("POST", f"{ADMIN}/api/v1/restore?also_removed=true&{query}", backup, site.token())

    def remove(device: str) -> None:
        site.remove(device)
        until("the account has ended", lambda: device not in [one["name"] for one in site.admin("GET", "accounts")])

    def remove_contact() -> None:
        [contact] = site.admin("GET", "contacts")["contacts"]
        site.admin("DELETE", f"contacts/{contact['id']}")

    remove("5102")
    changes: list[Callable[[], None]] = [lambda: remove("5103"), remove_contact]
    for change in changes:
        preview = restore("dry_run=true")[1]
        change()
        status, refusal = restore(f"base={preview['base']}")
        assert status == 409 and "changed after the preview" in refusal, refusal
        assert [user["name"] for user in site.admin("GET", "users")["users"]] == ["Anna"]

    preview = restore("dry_run=true")[1]
    Person("5101").misses_call(site, "5101", CALLER)
    status, result = restore(f"base={preview['base']}")
    assert status == 200 and result["restored"] == preview["restored"], (preview, result)
    assert (result["accounts"], result["users"]) == (2, 2), result


def recovery_key(site: Site) -> None:
    assert site.admin("GET", "recovery-key")["is_due"]
    [file] = site.admin("POST", "recovery-key")
    assert (site.folder / "node1/data/settings/keys" / file["name"]).read_text() == file["content"]
    assert not site.admin("GET", "recovery-key")["is_due"]


def restore_of_people(site: Site) -> None:
    """The address has had a former person, and another one is removed after the backup."""
    site.add("Former", "5101", "a@contoso.com")
    site.remove("5101")
    site.add("Anna", "5101", "a@contoso.com")
    site.add("Bert", "5102", "b@contoso.com")
    anna, bert = Person("5101"), Person("5102")
    site.change("5101", user="anna@contoso.com")
    site.lose_machine()
    assert site.restore().returncode == 0
    anna.sign_in = Person("5101").sign_in
    anna.dials_from(site, "5101")
    site.remove("5102")
    site.add("Bea", "5103", "b@contoso.com", password=PASSWORD)
    site.restore("--also-removed")
    until(
        "only Anna and Bea have accounts",
        lambda: [account["name"] for account in site.admin("GET", "accounts")] == ["5101", "5103"],
    )
    bert.has_no_access()


def restore_beside_successors(site: Site) -> None:
    """Before the restore, the new site has given Ida's phone and Jo's address to others, and has entered Kim again."""
    for name, device, user in [
        ("Ida", "5101", "i@contoso.com"),
        ("Jo", "5102", "j@contoso.com"),
        ("Kim", "5103", "k@contoso.com"),
    ]:
        site.add(name, device, user)
    ida, jo = Person("5101"), Person("5102")
    site.lose_machine()
    for name, device, user in [
        ("Nina", "5101", "n@contoso.com"),
        ("Jim", "5104", "j@contoso.com"),
        ("Kim", "5105", "k@contoso.com"),
    ]:
        site.add(name, device, user, password="")
    restored = site.restore()
    assert restored.returncode == 1 and "2 accounts (5101, 5102): the person was not restored" in restored.stdout, (
        restored
    )
    site.add("Ivan", "5106", "i@contoso.com", password="")
    assert [account["name"] for account in site.admin("GET", "accounts")] == ["5103"]
    Person("5103").is_at("5105")
    ida.has_no_access()
    jo.has_no_access()


def restore_of_a_removed_person(site: Site) -> None:
    table = "sip,line,device,name\nanna@contoso.com,tel:5101,5101,{}\n"
    site.use_table("file", table.format("Anna Berg"))
    with_account(site, "anna", "5101").page("POST", "/command", {"do": "add_favourite", "number": CALLER})
    assert site.ctl("backup", str(site.folder / "backup")).returncode == 0
    site.save_users_file(table.format("Vera Ott"))
    site.skip_days(8)
    until("her account has ended", lambda: site.admin("GET", "accounts") == [])
    too_early = site.restore("--also-removed")
    assert too_early.returncode == 1 and "correct the user list" in too_early.stdout, too_early
    site.save_users_file(table.format("Anna Berg"))
    assert "--also-removed" in site.restore().stdout and site.admin("GET", "accounts") == []
    restored = site.restore("--also-removed")
    assert restored.returncode == 0 and "--also-removed" not in restored.stdout, restored
    anna = Person("anna")
    anna.is_at("5101")
    assert [one["id"] for one in anna.page("GET", "/people")["favourites"]] == [CALLER]


def empty_settings_file(site: Site) -> None:
    (site.folder / "site.toml").touch()
    refused = site.ctl("config", "apply", str(site.folder / "site.toml"))
    assert refused.returncode == 1 and "has no section" in refused.stderr, refused
    assert "cti" in site.admin("GET", "settings")["sections"]


CASES: list[Callable[[Site], None]] = [
    restore_after_the_set_up,
    restore_without_the_key,
    restore_brings_calls_changes_and_webhooks_back,
    page_previews_a_restore_and_takes_the_key,
    page_restores_a_removed_person,
    restore_adds_only_what_its_preview_showed,
    recovery_key,
    restore_of_people,
    restore_beside_successors,
    restore_of_a_removed_person,
    empty_settings_file,
]
