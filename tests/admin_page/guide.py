"""The set-up guide, on a machine that `lyncpin init` has just set up. Each case has a new site."""

import re
import tempfile
from contextlib import closing
from pathlib import Path
from typing import Any

from checked_page import CheckedPage
from gateway import Gateway
from lab_pair import received
from rig import Asterisk, exchange, insist, until
from suite import chosen, run_cases

LINK = "#guide-cti-0"
PEOPLE = "phone_page-callers_shown_to"
EXAMPLES = "#guide-dial_plan-test-result"


class NewSite(Gateway):
    def __init__(self) -> None:
        super().__init__(Path(tempfile.mkdtemp()), send=insist, restarts=True)
        self.welcome = self.install(1, "init")

    def install(self, node: int, *command: str) -> str:
        """Runs `init` or `join` with the test as service manager. Returns the command's output."""
        self.set_up(node, *command, "--no-start")
        # A busy machine needs the longer timers.
        self.files[node].write_text(self.files[node].read_text().replace('pace = "default"', 'pace = "wan"'))
        self.start(node)
        until("the node listens", lambda: exchange("GET", f"{self.admin_urls[node]}/api/v1/node"))
        return self.set_up(node, *command)

    def printed(self, label: str) -> str:
        return str(re.findall(rf"^ *{label} +(\S+)", self.welcome, re.MULTILINE)[0])

    def stored(self, section: str) -> Any:
        return self.admin("GET", "settings")["sections"].get(section)


def call(page: CheckedPage, number: str) -> None:
    page.enter("#guide-call-phone", "5101")
    page.enter("#guide-call-number", number)
    page.activate("#guide-call-start")


def guide_leads_to_a_first_call_and_a_pair(site: NewSite, page: CheckedPage) -> None:
    site.start_pbx("--listen", "127.0.0.1:8801")
    connect_the_pbx(site, page)

    page.activate("#guide-from-file")
    page.shows("#import-file")
    page.activate("#import-no", "#guide-by-hand")
    page.enter("#edit-name", "Ada Lovelace")
    page.enter("#edit-device", "5101")
    page.activate("#edit-yes")
    page.shows("#edit-outcome", "Ada Lovelace")
    page.activate("#edit-no")
    page.shows("#guide-people-state", "1 user: Ada Lovelace")

    page.activate("#guide-next")
    page.shows(EXAMPLES, "Choose the country")
    page.activate("#guide-next")
    page.shows("#guide-call", "choose the country and the outside line")
    call(page, "5102")
    page.shows("#guide-call-outcome [data-level=ok]")
    assert [request["called"] for request in received("MakeCall")] == ["5102"]
    page.shows("#guide-phone-page", site.printed("Phone page"))
    page.reload()
    page.shows("#guide-step-call[data-done]")
    page.go("overview")
    page.shows("[data-node=node1]")
    page.has_count("#drain", 0)
    page.go("setup/call")

    page.activate("#guide-next")
    page.shows("#guide-desk", "Ada Lovelace (5101)")
    page.activate("#guide-next", "#join-node")
    page.shows("#join-node-command", "lyncpin join ")
    site.install(2, "join", page.text("#join-node-command").split()[-1])
    page.shows("#join-node-state", "Joined: node1 and node2")
    page.activate("#guide-next")
    page.enter("#balancer-sip-fqdn", "phones.contoso.test")
    page.activate("#balancer-sip-save")
    page.shows("#balancer-address", "https://phones.contoso.test")
    page.shows("#balancer-text", "server node2")


def connect_the_pbx(site: NewSite, page: CheckedPage) -> None:
    page.activate(f"{LINK}-test")
    page.shows(f"{LINK}-host-problems", "Enter a host name")
    page.activate(f"{LINK}-advanced > summary")
    # Only Asterisk has this key.
    page.enter(f"{LINK}-dial_context", "office")
    page.enter(f"{LINK}-kind", "csta")
    page.has_count(f"{LINK}-dial_context", 0)
    for key, value in {"host": "127.0.0.1", "port": "8801", "test-phone": "5101"}.items():
        page.enter(f"{LINK}-{key}", value)
    page.activate(f"{LINK}-test")
    page.shows(f"{LINK}-test-result", "Phone 5101 can be used")
    assert site.stored("cti") is None, "a test stores nothing"
    page.is_legible("guide")
    page.activate("#guide-cti-save")
    page.shows("#guide-step-system[data-done]")
    assert site.stored("cti") == [{"name": "pbx1", "address": "csta://127.0.0.1:8801"}]


def guide_prepares_freepbx_for_outside_calls(site: NewSite, page: CheckedPage) -> None:
    with closing(Asterisk(3)) as asterisk:
        asterisk.ask("phone 5101")
        fill_in_the_codes_of_freepbx(site, page, asterisk.host)
        take_people_with_their_mail_addresses(site, page, asterisk)
        page.activate("#guide-next")
        choose_country_and_outside_line(site, page)
        call(page, "+49 40 555099")
        until("Asterisk dials with the outside line", lambda: asterisk.ask("dialled") == {"0040555099": 1})
        page.lacks("#guide-no-country")
        tick_the_front_desk(site, page)
        set_up_the_front_desk(site, page)
        acceptance_test_names_people(page)


def fill_in_the_codes_of_freepbx(site: NewSite, page: CheckedPage, host: str) -> None:
    for key, value in {"host": host, "user": "lyncpin", "password_file": "wrong"}.items():
        page.enter(f"{LINK}-{key}", value)
    page.activate(f"{LINK}-freepbx")
    page.shows(f"{LINK}-freepbx-result", "are not accepted")

    page.enter(f"{LINK}-password_file", "lab")
    page.enter(f"{LINK}-test-phone", "5101")
    page.activate(f"{LINK}-test")
    page.shows(f"{LINK}-test-result", "Phone 5101 can be used")
    first_words = page.text(f"{LINK}-test-result")
    assert first_words.startswith("Phone 5101 can be used") and "billed time" not in first_words, first_words
    page.is_legible("guide-link-test")
    page.activate(f"{LINK}-test-result summary")
    page.shows(f"{LINK}-test-result", "billed time")
    page.activate(f"{LINK}-freepbx", f"{LINK}-freepbx-queue-0")
    assert page.text(f"{LINK}-freepbx-result .choices") == "600\nq5101\nq5102\nq5103"
    page.has_value(f"{LINK}-test-phone", "5101")
    page.shows(f"{LINK}-test-result", "Phone 5101 can be used")
    page.is_legible("guide-freepbx")
    # The test does not vouch for other values.
    page.enter(f"{LINK}-user", "lyncpin")
    page.lacks(f"{LINK}-test-result .note")
    page.activate("#guide-cti-save")
    page.shows("#guide-step-system[data-done]")
    page.shows("#guide-people")
    page.has("location.hash", "#setup/people")
    [link] = site.stored("cti")
    del link["password_file"]
    assert link == {
        "name": "pbx1",
        "address": f"ami://{host}",
        "user": "lyncpin",
        "park_number": "70",
        "pickup_code": "**",
        "mailbox_code": "*",
        "own_mailbox_number": "*97",
        "queue_log_in_code": "*45",
        "queue_pause_code": "*46",
        "queues": ["600"],
    }, link


def take_people_with_their_mail_addresses(site: NewSite, page: CheckedPage, asterisk: Asterisk) -> None:
    mailboxes = {"5101": "ada@contoso.test", "5102": "sales@contoso.test", "600": "sales@contoso.test"}
    lines = [f"{number} => 1234,Mailbox,{mail}\n" for number, mail in mailboxes.items()]
    (asterisk.folder / "etc/voicemail.conf").write_text("".join(["[default]\n", *lines]))
    asterisk.ask("cli voicemail reload")
    page.activate("#guide-from-extensions")
    page.shows("#extensions-rows", "ada@contoso.test")
    page.shows("#extensions-rows", "no e-mail: mailboxes share the address")
    page.enter("#extensions-search", "510")
    page.is_legible("guide-extensions")
    page.activate("#extensions-yes")
    page.shows("#import-preview", "ada@contoso.test")
    page.is_legible("guide-preview")
    assert site.admin("GET", "users")["total"] == 0, "only the confirmed import takes the address"
    page.activate("#import-yes")
    page.shows("#import-outcome", "were imported")
    page.activate("#import-no")
    mails = {user["device"]: user["mail"] for user in site.admin("GET", "users?like=510")["users"]}
    assert mails == {"5101": "ada@contoso.test", "5102": "", "5103": ""}, mails

    # A listed person without an address gets it, and remains the same person.
    [before] = site.admin("GET", "users?like=5101")["users"]
    entry = {name: before[name] for name in ("user", "line", "device")} | {"name": "Ada Byron"}
    site.admin("PUT", f"users/{before['id']}?version={before['version']}", entry)
    page.activate("#guide-from-extensions")
    page.shows("#extensions-rows", "used by Ada Byron, who gets ada@contoso.test")
    page.activate("#extensions-yes")
    page.shows("#import-preview", "mail: none → ada@contoso.test")
    page.activate("#import-yes")
    page.shows("#import-outcome", "were imported")
    page.activate("#import-no")
    [after] = site.admin("GET", "users?like=5101")["users"]
    assert (after["user"], after["name"], after["mail"]) == (before["user"], "Ada Byron", "ada@contoso.test"), after


def tick_the_front_desk(site: NewSite, page: CheckedPage) -> None:
    page.activate("#guide-next")
    page.shows(f"#guide-{PEOPLE}-choices", "Ada Byron (5101)")
    page.enter(f"#guide-{PEOPLE}", "5102")
    until("only she is offered", lambda: page.text(f"#guide-{PEOPLE}-choices") == "Phone 5102 (5102)")
    page.activate(f"#guide-{PEOPLE}-0")
    page.enter(f"#guide-{PEOPLE}", "")
    page.shows(f"#guide-{PEOPLE}-choices", "Ada Byron (5101)")
    page.is_legible("guide-desk")
    page.shows("#guide-desk .says + .says", "Watch all phones")
    page.shows("#guide-calls-watch")
    look_at_the_mail_server(page)
    page.activate("#guide-front_desk-save")
    page.shows("#guide-step-desk[data-done]")
    [user] = site.admin("GET", "users?like=5102")["users"]
    until("she has the rights", lambda: [one["user"] for one in site.admin("GET", "front-desk")] == [user["user"]])
    assert site.stored("phone_page")["callers_shown_to"] == [user["user"].removeprefix("sip:")]

    # The form still finds her when she has another address.
    entry = {name: user[name] for name in ("name", "line", "device")} | {"user": "sip:grace@contoso.test"}
    site.admin("PUT", f"users/{user['id']}?version={user['version']}", entry)
    until("she keeps the rights", lambda: [one["user"] for one in site.admin("GET", "front-desk")] == [entry["user"]])
    page.go("settings/front_desk")
    page.shows(f"#desk-{PEOPLE}-choices label:has(:checked)", "Phone 5102 (5102)")
    assert page.text(f"#desk-{PEOPLE}-choices").count("5102)") == 1
    page.is_legible("front-desk-people")


def look_at_the_mail_server(page: CheckedPage) -> None:
    """The guide keeps its unsaved ticks meanwhile."""
    page.activate("#guide-mail")
    page.shows("#set-mail-port")
    page.enter("#set-mail-server", "127.0.0.1:2525")
    page.activate("#set-mail-save")
    page.shows("[data-key='mail.server'] .problems", 'its port in the field "Port"')
    page.is_legible("mail-port")
    page.activate("#set-mail-discard")
    page.run("history.back()")
    page.shows(f"#guide-{PEOPLE}-choices label:has(:checked)", "Phone 5102 (5102)")


def acceptance_test_names_people(page: CheckedPage) -> None:
    page.go("systems")
    for place, phone in enumerate(("5101", "5102", "5103"), 1):
        page.enter(f"#acceptance-form label:nth-of-type({place}) input", phone)
    page.activate("#acceptance-prepare")
    page.shows("#acceptance-says", "5101 (Ada Byron), 5102 (Phone 5102) and 5103 (Phone 5103)")


def choose_country_and_outside_line(site: NewSite, page: CheckedPage) -> None:
    page.enter("#guide-dial_plan-country_code", "1")
    page.has(
        "document.getElementById('guide-dial_plan-country').selectedOptions[0]?.text",
        "United States, Canada or the Caribbean",
    )
    page.enter("#guide-dial_plan-outside_line", "nine")
    page.shows(EXAMPLES, "Outside line: ")
    page.enter("#guide-dial_plan-outside_line", "9")
    page.shows(EXAMPLES, "calls +12015550123 on the page\tThe phone system gets 912015550123.")

    page.enter("#guide-dial_plan-country", "SG")
    page.shows(EXAMPLES, 'Enter the "International prefix" of your carrier')
    page.enter("#guide-dial_plan-country", "DE")
    page.enter("#guide-dial_plan-outside_line", "0")
    page.shows(EXAMPLES, "comes from 030123456\tIt is shown as +4930123456. A click on it dials 0030123456.")
    page.is_legible("guide-numbers")
    page.enter("#guide-dial_plan-test", "+44 161 496 0123")
    page.shows(EXAMPLES, "The phone system gets 000441614960123.")
    page.enter("#guide-dial_plan-test", "<b>me</b>")
    page.shows(EXAMPLES, "calls <b>me</b> on the page\tIt cannot be called.")
    assert site.stored("dial_plan") is None, "an example stores nothing"
    page.activate("#guide-dial_plan-save")
    page.shows("#guide-step-numbers[data-done]")
    assert site.stored("dial_plan") == {
        "country_code": "49",
        "outside_line": "0",
        "program_numbers": "without_outside_line",
    }


def set_up_the_front_desk(site: NewSite, page: CheckedPage) -> None:
    [link], phone_page = site.stored("cti"), site.stored("phone_page")
    page.go("settings/phone_page")
    page.shows("#set-phone_page-listen")
    page.has_count("#section-form :is([id$=callers_shown_to], [id$=park_number])", 0)
    page.activate("#topic-front_desk")
    page.enter("#desk-calls-watch", "true")
    page.enter("#desk-phone_page-front_desk_numbers", "+4930123456")
    page.enter("#desk-cti-0-park_number", "no code")
    page.activate("#desk-front_desk-save")
    page.has_focus("#desk-cti-0-park_number[aria-invalid]")
    # FreePBX's codes only fill the empty fields.
    page.enter("#desk-cti-0-park_number", "700")
    page.enter("#desk-cti-0-pickup_code", "")
    page.activate("#desk-cti-0-freepbx", "#desk-cti-0-freepbx-queue-1")
    page.is_legible("front-desk")
    page.activate("#desk-front_desk-save")
    page.shows("#desk-front_desk-outcome", "In use on node1")
    assert site.stored("cti") == [link | {"park_number": "700", "queues": ["600", "q5101"]}]
    assert site.stored("phone_page") == phone_page | {"front_desk_numbers": ["+4930123456"]}
    assert site.stored("calls") == {"list": "full", "watch": True}


def main() -> None:
    by_name = {
        case.__name__: case
        for case in (guide_leads_to_a_first_call_and_a_pair, guide_prepares_freepbx_for_outside_calls)
    }
    names = chosen(list(by_name), by_name)
    # Each `lyncpin init` creates a certificate authority of its own.
    page = CheckedPage("--ignore-certificate-errors")

    def run(name: str) -> None:
        page.reset()
        with closing(NewSite()) as site:
            page.open(site.printed("Admin page"))
            page.enter("#account", site.printed("Name"))
            page.enter("#password", site.printed("Password"))
            page.activate("#enter")
            by_name[name](site, page)

    run_cases(names, run, share_a_site=False)


if __name__ == "__main__":
    main()
