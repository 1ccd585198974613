"""What is applied is what was shown: changes by a colleague, double clicks, untouched forms, and a drain."""

from concurrent.futures import ThreadPoolExecutor
from typing import Any

from company import BOB, Company, Page
from gateway import ADMIN
from rig import NODES, exchange, until

IN_USE = "In use on node1 and node2"
UTE = {"name": "Ute Eins", "company": "Hafen", "numbers": ["+49405550100"]}
SECOND_NUMBER = {"numbers": ["+49405550100", "+49405550101"]}
# The second submission does not wait for the answer to the first. Returns the number of requests.
SUBMIT_TWICE = """
    const original = fetch;
    let requests = 0;
    window.fetch = (...request) => ((requests += 1), original(...request));
    for (const _ of [1, 2]) document.querySelector(arguments[0]).requestSubmit();
    window.fetch = original;
    return requests;
"""


def contacts(site: Company) -> dict[str, Any]:
    return {one["contact"]["name"]: one for one in site.admin("GET", "contacts")["contacts"]}


def only_contact(site: Company) -> str:
    """Returns its route."""
    for one in contacts(site).values():
        site.admin("DELETE", f"contacts/{one['id']}")
    site.admin("POST", "contacts", UTE)
    return f"contacts/{contacts(site)['Ute Eins']['id']}"


def open_contact(site: Company, page: Page) -> None:
    site.open("directory")
    if not page.run("return document.getElementById('only-contacts').checked"):
        page.activate("#only-contacts")
    page.activate("[aria-label='Edit Ute Eins']")


def change_setting(site: Company, section: str, **keys: object) -> int:
    """Returns the version, when both nodes use it."""
    present = site.admin("GET", "settings")
    sections = {section: present["sections"].get(section, {}) | keys}
    version = int(site.admin("POST", "settings", {"base": present["version"], "sections": sections})["version"])
    until_in_use(site, version)
    return version


def until_in_use(site: Company, version: int) -> None:
    def versions() -> list[int]:
        return [node["version"] for node in site.admin("GET", "settings")["nodes"]]

    until("both nodes use the version", lambda: versions() == [version] * len(NODES))


def import_of_users_shows_a_new_preview(site: Company, page: Page) -> None:
    site.open("users")
    page.activate("#import-users", "#import-replace")
    rows = [f"{BOB['user']},{BOB['line']},5102,Bob Ager", "erin@contoso.com,tel:5107,5107,Erin"]
    page.upload("#import-file", "users.csv", "\n".join(["sip,line,device,name", *rows, ""]))
    page.shows("#import-yes", "Make 1 change")
    site.admin("POST", "users", {"user": "frank@contoso.com", "line": "tel:5106", "device": "5106"}, node=2)
    page.activate("#import-yes")
    page.shows("#import-outcome", "changed meanwhile")
    page.shows("#import-preview", "removed frank@contoso.com")
    page.is_legible("new-preview")
    assert site.user("frank") and not site.admin("GET", "users?like=erin@")["users"]

    page.activate("#import-yes")
    page.shows("#import-outcome", "The users were imported")
    assert site.user("erin") and not site.admin("GET", "users?like=frank@")["users"]
    page.has_clean_console(409)


def preview_holds_at_the_other_node_and_scripts_need_none(site: Company, page: Page) -> None:
    for noun, table in [("users", "name,device\nIvan {0},511{0}\n"), ("contacts", "name,phone\nIda {0},+4940555{0}\n")]:
        version = site.admin("POST", f"{noun}/import?dry_run=true", table.format(1).encode())["version"]
        assert site.admin("POST", f"{noun}/import?version={version}", table.format(1).encode(), node=2)["new"] == 1
        url = f"{ADMIN[1]}/api/v1/{noun}/import?version={version}"
        assert exchange("POST", url, table.format(2).encode(), site.token())[0] == 409, noun
        assert site.admin("POST", f"{noun}/import", table.format(2).encode())["new"] == 1


def import_of_contacts_shows_a_new_preview(site: Company, page: Page) -> None:
    only_contact(site)
    site.open("directory")
    page.activate("#import-contacts", "#import-replace")
    page.upload("#import-file", "contacts.csv", "name,company,phone\nUte Eins,Hafen,+49405550100\nUdo,,+49405550102\n")
    page.shows("#import-yes", "Make 1 change")
    site.admin("POST", "contacts", {"name": "Ida", "numbers": ["+49405550103"]}, node=2)
    page.activate("#import-yes")
    page.shows("#import-outcome", "changed meanwhile")
    page.shows("#import-preview", "removed Ida")
    assert list(contacts(site)) == ["Ida", "Ute Eins"]
    page.activate("#import-yes")
    page.shows("#import-outcome", "The contacts were imported")
    assert list(contacts(site)) == ["Udo", "Ute Eins"]


def contact_keeps_the_changes_of_both(site: Company, page: Page) -> None:
    route = only_contact(site)
    open_contact(site, page)
    page.enter("#contact-company", "Hafen AG")
    site.admin("PUT", route, UTE | SECOND_NUMBER, node=2)
    page.activate("#contact-yes")
    page.shows_all("#contact-conflict", "changed meanwhile", "+49405550101", "keep both")
    page.is_legible("contact-conflict")
    assert contacts(site)["Ute Eins"]["contact"]["company"] == "Hafen"
    page.activate("#contact-yes")
    page.lacks("#contact-dialog")
    assert contacts(site)["Ute Eins"]["contact"].items() >= (SECOND_NUMBER | {"company": "Hafen AG"}).items()

    page.shows("#contacts", "Hafen AG")
    page.activate("[aria-label='Edit Ute Eins']", "#contact-remove")
    site.admin("PUT", route, UTE, node=2)
    page.confirm("Remove Ute Eins?", "Not done", "has changed this contact")
    assert "Ute Eins" in contacts(site)


def one_of_two_simultaneous_changes_of_a_contact_is_stored(site: Company, page: Page) -> None:
    route = only_contact(site)

    def put(node: int, version: str, company: str) -> int:
        url = f"{ADMIN[node]}/api/v1/{route}?version={version}"
        return exchange("PUT", url, UTE | {"company": company}, site.token(node))[0]

    for attempt in range(5):
        version, companies = contacts(site)["Ute Eins"]["version"], [f"{node} {attempt}" for node in NODES]
        with ThreadPoolExecutor() as pool:
            statuses = list(pool.map(put, NODES, [version] * 2, companies))
        assert sorted(statuses) == [200, 409], statuses
        winner = companies[statuses.index(200)]
        # A change makes this node catch up, and a repeated one is no conflict.
        assert put(1, version, winner) == 200
        assert contacts(site)["Ute Eins"]["contact"]["company"] == winner


def account_that_has_changed_is_shown_again(site: Company, page: Page) -> None:
    site.ensure_account("linus", "viewer")
    site.open("settings/accounts")
    page.activate("[data-account=linus]")
    page.enter("#account-password", "another long password")
    site.admin("PUT", "accounts/linus", {"role": "administrator"})
    page.activate("#account-yes")
    page.shows("#account-outcome", "changed meanwhile")
    page.has_value("#account-role", "administrator")
    assert (
        exchange("POST", f"{ADMIN[1]}/api/v1/sign-in", {"name": "linus", "password": "another long password"})[0] == 401
    )


def double_click_is_one_step(site: Company, page: Page) -> None:
    only_contact(site)
    open_contact(site, page)
    page.double_click("#contact-remove")
    page.shows("#confirm-title", "Remove Ute Eins?")
    assert "Ute Eins" in contacts(site)
    page.activate("#confirm-no")

    site.ensure_account("grace", "viewer")
    page.go("settings/accounts")
    page.activate("[data-account=grace]")
    page.double_click("#account-remove")
    page.shows("#confirm-title", "Remove the account grace?")
    assert "grace" in site.accounts()
    page.activate("#confirm-no")

    page.enter("#crm-token-scope", "read")
    page.enter("#crm-token-name", "wallboard")
    assert page.run(SUBMIT_TWICE, "#crm-token-form") == 1
    page.shows("#crm-tokens", "wallboard")
    page.shows("#crm-tokens-says", "Copy the token now")
    page.double_click("#crm-tokens button")
    page.shows("#confirm-title", "Revoke the token wallboard?")
    assert len(site.admin("GET", "tokens")) == 1
    page.activate("#confirm-no")

    # The next card moves under the pointer.
    page.go("settings/dial_plan")
    page.activate("#set-dial_plan-rule-add", "#set-dial_plan-rule-add", "#set-dial_plan-rule-add")
    page.double_click("#set-dial_plan-rule-0-remove")
    page.has_count("#set-dial_plan-form .entry", 2)
    page.activate("#set-dial_plan-discard")
    page.has_clean_console(422)


def untouched_form_records_nothing(site: Company, page: Page) -> None:
    def changes() -> list[str]:
        return [entry["says"] for entry in site.admin("GET", "history?kind=change&like=untouched")["entries"]]

    only_contact(site)
    open_contact(site, page)
    page.run("sessionStorage.setItem('lyncpin-operator', 'untouched')")
    page.activate("#contact-yes")
    page.lacks("#contact-dialog")
    page.go(f"users/{site.user('bob')['id']}")
    page.activate("#change-entry", "#edit-yes")
    page.lacks("#edit")
    page.go("settings/mail")
    page.activate("#set-mail-save")
    page.shows("#set-mail-outcome", "no changes")

    page.go("settings")
    page.activate("#reloads [data-node=node1]", "#confirm-yes")
    until("a later change is recorded", lambda: "reloaded users and certificates" in changes())
    assert len(changes()) == 1, changes()


def restore_of_a_version_lists_all_its_changes(site: Company, page: Page) -> None:
    first = change_setting(site, "history", days_max=7)
    change_setting(site, "history", days_max=8)
    site.open("settings/versions")
    page.shows("#versions", f"Version {first + 1}")
    change_setting(site, "history", days_max=9)
    page.activate(f"#version-{first}-restore")
    page.shows("#versions-outcome", "\t9\t7")
    page.has_count("#versions-outcome tbody tr", 1)

    change_setting(site, "dial_plan", country_code="43")
    page.activate("#version-yes")
    page.shows_all("#versions-outcome", "changed meanwhile", "\t9\t7", "Country code\t43\tnot set")
    page.is_legible("version-conflict")
    assert site.admin("GET", "settings")["version"] == first + 3
    page.activate("#version-yes")
    page.shows("#versions-outcome", IN_USE)
    sections = site.admin("GET", "settings")["sections"]
    assert (sections["history"], sections.get("dial_plan")) == ({"days_max": 7}, None), sections


def drain_outlasts_new_settings(site: Company, page: Page) -> None:
    for drained, serving in (NODES, reversed(NODES)):
        site.until_well()
        site.front_end.node = serving
        assert site.admin("POST", "drain", b"", drained)["drained"]
        change_setting(site, "history", days_max=20 + drained)
        # The second change begins only when the last node has passed its turn on.
        change_setting(site, "history", days_max=30 + drained)

        page.open(ADMIN[1])
        page.shows(f"[data-node=node{drained}]", "Can be stopped now")
        assert site.service(drained).items() >= {"is_draining": True, "sessions": 0, "drain_ended": None}.items()
        for client in site.lync.values():
            client.do("snapshot")
        assert site.service(serving)["sessions"] == len(site.lync)
        site.admin("DELETE", "drain", node=drained)


def drain_of_a_turn_ends_although_settings_have_waited(site: Company, page: Page) -> None:
    site.command("ctl", "prepare-stop", "--hold", "3s").check_returncode()
    change_setting(site, "history", days_max=35)
    until("node1 takes users again", lambda: site.service(1)["is_ready"])
    site.command("ctl", "prepare-stop", "--cancel").check_returncode()


def drain_still_ends_when_the_other_node_is_lost(site: Company, page: Page) -> None:
    site.admin("POST", "drain", b"", 1)
    change_setting(site, "history", days_max=40)
    site.kill("voter2")
    until("node1 takes users again", lambda: site.service(1)["drain_ended"] and site.service(1)["is_ready"])


CASES = [
    import_of_users_shows_a_new_preview,
    preview_holds_at_the_other_node_and_scripts_need_none,
    import_of_contacts_shows_a_new_preview,
    contact_keeps_the_changes_of_both,
    one_of_two_simultaneous_changes_of_a_contact_is_stored,
    account_that_has_changed_is_shown_again,
    double_click_is_one_step,
    untouched_form_records_nothing,
    restore_of_a_version_lists_all_its_changes,
    drain_outlasts_new_settings,
    drain_of_a_turn_ends_although_settings_have_waited,
    drain_still_ends_when_the_other_node_is_lost,
]
