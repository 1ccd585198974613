"""The forms for the site's settings, with both nodes behind one address."""

import base64
import hmac
import json
import socket
from pathlib import Path
from typing import Any

from balancer import Balancer
from company import Company, Page
from crm import PORT, Crm
from gateway import ADMIN
from rig import NODES

IN_USE = "In use on node1 and node2"
# tests/pair/admin/page_facts.rs compares this file with the program.
FACTS = json.loads(Path(__file__).with_name("facts.json").read_text())
THEIR_DIAL_PLAN = {"country_code": "43", "outside_line": "0"}
CHOOSE_ENCODING = """
    const [table, name] = arguments;
    const { setting_field } = await import("/page/setting_fields.js");
    const form = { id_of: () => "encoding", is_in_file: () => false };
    const field = { name: "accounts_encoding", kind: "text", doc: "" };
    const select = setting_field({ form, key: "cti[0].accounts_encoding", field, table }).querySelector("select");
    const shown = select.selectedOptions[0].text;
    select.selectedIndex = [...select.options].findIndex(({ text }) => text.startsWith(name));
    select.dispatchEvent(new Event("change"));
    return [shown, JSON.stringify(table)];
"""
SHOW_PROBLEM = """
    const [id, remedy] = arguments;
    (await import("/page/verdict.js")).show("warn", "", "", [{ id, level: "warn", says: "it fails", remedy }]);
    return document.getElementById("verdict-problems").textContent;
"""


def kinds_of_phone_systems_match_the_drivers(site: Company, page: Page) -> None:
    site.open()
    kinds = page.run("return (await import('/page/link_address.js')).KINDS")
    for scheme, driver in FACTS["drivers"].items():
        assert kinds[scheme].items() >= driver.items(), kinds[scheme]


def encoding_of_the_accounts_is_stored_only_if_chosen(site: Company, page: Page) -> None:
    site.open()
    assert page.run(CHOOSE_ENCODING, {}, "Central") == ["Unicode (UTF-8)", '{"accounts_encoding":"windows-1250"}']
    assert page.run(CHOOSE_ENCODING, {"accounts_encoding": "latin2"}, "Unicode") == ["latin2", "{}"]


def status_names_the_fields_of_active_directory(site: Company, page: Page) -> None:
    site.open()
    remedies = FACTS["remedies"]
    for problem, remedy, expected in [
        ("active_directory", remedies["unknown_issuer"], 'Set "Certificate authority" to the PEM file'),
        ("domain_controllers/node1", remedies["no_rights"], 'Check "Account", and'),
        ("active_directory", remedies["tls_required"], '"Send the password unencrypted" (under Advanced) to off'),
        ("active_directory", "read `memberOf`", "Read memberOf."),
        ("users_file", "correct `user`", "Correct user."),
    ]:
        shown = page.run(SHOW_PROBLEM, problem, remedy)
        assert expected in shown, shown


def draft_is_rebased_on_the_changes_of_others(site: Company, page: Page) -> None:
    site.open()
    base = [{"name": "a"}, {"name": "b"}, {"name": "c"}]
    mine = [{"name": "a", "user": "mine"}, {"name": "c"}]
    theirs = [{"name": "d"}, {"name": "a", "user": "theirs", "system": "x"}, {"name": "b"}]
    rebased = page.run("return (await import('/page/setting_values.js')).rebased(...arguments)", base, mine, theirs)
    assert rebased == [{"name": "a", "user": "mine", "system": "x"}, {"name": "d"}], rebased


def forms_keep_their_input_until_it_is_in_use(site: Company, page: Page) -> None:
    site.ensure_account("ada", "administrator")
    page.open(f"{Balancer(ADMIN[1], ADMIN[2]).url}/#settings")
    # The site gives its token to each page that has none.
    page.run("sessionStorage['lyncpin-token'] = ''; location.reload()")
    page.sign_in("#account", "ada")
    page.shows("#me-name", "ada")

    every_section_has_a_form(site, page)
    remedy_names_the_label_of_its_field(page)
    fault_is_shown_at_its_field(page)
    conflict_loses_no_input(site, page)
    password_is_kept_and_not_shown(site, page)
    rollback_is_reported(page)
    version_is_restored(site, page)
    receiver_gets_a_generated_secret(site, page)
    front_desk_is_saved_beside_links_in_a_file(site, page)
    last_link_is_only_removed_on_purpose(site, page)
    input_survives_the_loss_of_its_node(site, page)


def stored(site: Company, section: str) -> Any:
    return site.admin("GET", "settings", node=2)["sections"].get(section)


def save(page: Page, section: str, *outcome: str) -> None:
    page.activate(f"#set-{section}-save")
    page.shows_all(f"#set-{section}-outcome", *outcome)


def every_section_has_a_form(site: Company, page: Page) -> None:
    for section in site.admin("GET", "settings/schema"):
        name = section["name"]
        topic, prefix = ("machines", "way") if name == "pair_address" else (name, "set")
        page.go(f"settings/{topic}")
        page.has(f"Boolean(document.querySelector('#{prefix}-{name}-form:not([data-changed]) button'))")


def remedy_names_the_label_of_its_field(page: Page) -> None:
    page.go("settings/active_directory")
    # No server listens in the job's own network.
    page.enter("#set-active_directory-servers", "ldaps://127.0.0.1:6360")
    page.enter("#set-active_directory-user", "reader@contoso.test")
    page.enter("#set-active_directory-password_file", "a secret")
    page.activate("#set-active_directory-test")
    page.shows("#set-active_directory-test-result", 'Check the name in "Domain controllers", and')
    page.activate("#set-active_directory-discard")


def fault_is_shown_at_its_field(page: Page) -> None:
    page.activate("#topic-dial_plan")
    page.enter("#set-dial_plan-country_code", "49")
    for row, pattern in enumerate(["110", "(112"]):
        page.activate("#set-dial_plan-rule-add")
        page.enter(f"#set-dial_plan-rule-{row}-pattern", pattern)
        page.enter(f"#set-dial_plan-rule-{row}-translation", "9")
    page.activate("#set-dial_plan-rule-1-up")
    save(page, "dial_plan", "Correct the marked fields")
    page.has_focus("#set-dial_plan-rule-0-pattern")
    assert page.text("#set-dial_plan-rule-0-pattern-problems")
    page.is_legible("form-with-a-fault")
    page.enter("#set-dial_plan-rule-0-pattern", "112")


def conflict_loses_no_input(site: Company, page: Page) -> None:
    site.admin("POST", "settings", {"base": 0, "sections": {"dial_plan": THEIR_DIAL_PLAN}}, node=2)
    page.run("document.getElementById('set-dial_plan-advanced').open = true")
    page.upload("#set-dial_plan-address_book_rules", "rules.txt", "(\\d{4})\n+4989123$1\n")
    page.shows("#set-dial_plan-form", "rules.txt")
    save(page, "dial_plan", "changed meanwhile", "Country code\tnot set\t43")
    page.activate("#set-dial_plan-keep")
    page.shows("#set-dial_plan-outcome", IN_USE)
    plan = stored(site, "dial_plan")
    assert plan.pop("address_book_rules").startswith("stored:")
    rules = [{"pattern": pattern, "translation": "9"} for pattern in ("112", "110")]
    assert plan == {"country_code": "49", "outside_line": "0", "rule": rules}, plan


def password_is_kept_and_not_shown(site: Company, page: Page) -> None:
    page.activate("#topic-mail")
    page.enter("#set-mail-port", "70000")
    save(page, "mail", "Correct the marked fields")
    page.shows("#set-mail-port-problems", "an integer from 0 to 65535")
    page.enter("#set-mail-port", "")
    page.enter("#set-mail-password_file", "a secret")
    save(page, "mail", IN_USE)
    page.has_value("#set-mail-password_file", "")
    password = stored(site, "mail")["password_file"]
    page.enter("#set-mail-user", "lyncpin")
    save(page, "mail", IN_USE)
    assert stored(site, "mail") == {"user": "lyncpin", "password_file": password}


def rollback_is_reported(page: Page) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        listener = f"tcp://127.0.0.1:{taken.getsockname()[1]}"
        page.activate("#topic-phone_page")
        page.enter("#set-phone_page-listen", listener)
        save(page, "phone_page", "rolled back")
    page.has_value("#set-phone_page-listen", listener)
    page.activate("#set-phone_page-discard")
    page.has_value("#set-phone_page-listen", "")


def version_is_restored(site: Company, page: Page) -> None:
    page.go("settings/versions")
    page.shows("#versions", "Version 2 by ada")
    page.activate("#version-1-restore", "#version-yes")
    page.shows("#versions-outcome", IN_USE)
    assert stored(site, "dial_plan") == THEIR_DIAL_PLAN


def receiver_gets_a_generated_secret(site: Company, page: Page) -> None:
    crm, fields = Crm(), "#set-webhooks-receivers-0"
    page.activate("#webhooks-link", "#set-webhooks-receivers-add")
    for key, value in {"name": "crm", "url": f"http://127.0.0.1:{PORT}/hook"}.items():
        page.enter(f"{fields}-{key}", value)
    save(page, "webhooks", "Correct the marked fields")
    assert page.text(f"{fields}-password_file-problems") == "Fill in this field."
    page.enter(f"{fields}-password_file", "too short")
    save(page, "webhooks", "Correct the marked fields")
    page.activate(f"{fields}-password_file-generate")
    secret = base64.b64decode(page.text(f"{fields}-password_file-new").removeprefix("whsec_"))
    save(page, "webhooks", IN_USE)
    assert "whsec_" not in page.text("#set-webhooks-form")

    page.shows("#receivers .mark", "Not reached yet")
    failed, passed = (True, "answered 503", "Not reached yet"), (False, "has accepted", "Working")
    for is_down, result, state in [failed, passed, failed]:
        crm.is_down = is_down
        page.activate("#receiver-crm-test")
        page.shows_all("#receivers .test-result", result, "Tested ")
        page.shows("#receivers .mark", state)
    # A colleague's test passes, so the result on this page is outdated.
    crm.is_down = False
    site.admin("POST", "webhooks/crm/test", b"")
    page.shows("#receivers .mark", "Working")
    page.has_count("#receivers .test-result .note", 0)
    content, signature = crm.last_signed
    assert signature == "v1," + base64.b64encode(hmac.digest(secret, content, "sha256")).decode()


def front_desk_is_saved_beside_links_in_a_file(site: Company, page: Page) -> None:
    page.go("settings/front_desk")
    page.shows("#desk-front_desk-form", "Some of these settings are read-only")
    page.has_count("#desk-cti-1-park_number:disabled", 1)
    people = "#desk-phone_page-callers_shown_to"
    page.shows(f"{people}-choices", "Alice Ager (5101)")
    page.activate(f"{people}-0", f"{people}-all", "#desk-front_desk-save")
    page.shows("#desk-front_desk-outcome", IN_USE)
    assert stored(site, "phone_page") == {"callers_shown_to": ["alice@contoso.com", "all"]}


def last_link_is_only_removed_on_purpose(site: Company, page: Page) -> None:
    links = stored(site, "cti")
    page.activate("#systems-link")
    page.shows("#set-cti-adopt", "lyncpin ctl config adopt")
    page.has_count("#set-cti-0-host:disabled", 1)
    page.has_count("#set-cti-save", 0)

    for node in NODES:
        site.command("ctl", "config", "adopt", node=node).check_returncode()
    page.reload()
    page.has_count("#guide-step-system[data-done]", 1)
    page.activate("#cti-settings > summary")
    for _ in links:
        page.activate("#set-cti-0-remove")
    save(page, "cti", "this change would stop the service")
    assert stored(site, "cti") == links
    page.activate("#set-cti-force")
    page.shows("#set-cti-outcome", IN_USE)
    assert stored(site, "cti") is None


def input_survives_the_loss_of_its_node(site: Company, page: Page) -> None:
    page.go("history")
    page.activate("#history-settings > summary")
    page.enter("#set-history-days_max", "7")
    site.kill("voter1")
    save(page, "history", "Saved as version")
    page.shows("#place", "seen from node2")
    newest = site.admin("GET", "settings/versions", node=2)[0]
    assert (newest["author"], newest["changes"]) == ("ada", [{"key": "history.days_max", "from": None, "to": "7"}])


CASES = [
    kinds_of_phone_systems_match_the_drivers,
    encoding_of_the_accounts_is_stored_only_if_chosen,
    status_names_the_fields_of_active_directory,
    draft_is_rebased_on_the_changes_of_others,
    forms_keep_their_input_until_it_is_in_use,
]
