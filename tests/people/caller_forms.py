"""An administrator finds the callers' form with the set-up guide, at a real Asterisk. Call-backs then reach the callers."""

from collections.abc import Callable
from contextlib import closing
from typing import Any

from installation import ADMIN, PAGE, Person, Site, new_browser
from rig import PASSWORD, Asterisk, exchange, until

PHONE = "5101"
MUNICH = {"country_code": "49", "area_code": "89"}
OUTCOME = "#guide-caller-outcome"


class Office:
    """One person's phone at Asterisk, and the administrator's browser."""

    def __init__(self, site: Site, lab: Asterisk) -> None:
        self.site, self.lab = site, lab
        lab.ask(f"phone {PHONE}")
        link = {"name": "pbx", "address": f"ami://lyncpin@{lab.host}", "password_file": {"text": "lab"}}
        site.configure({"cti": [link]})
        site.add("Anna Berg", PHONE)
        self.anna = Person(PHONE)
        site.admin("POST", "accounts", {"name": "admin", "role": "administrator", "password": PASSWORD})
        self.browser = new_browser()
        self.browser.open(ADMIN)
        self.browser.type("#account", "admin")
        self.browser.type("#password", PASSWORD + "\n")
        self.browser.sees("#view-overview", "node1")

    def begin_with(self, dial_plan: dict[str, str], step: str = "call") -> None:
        self.site.configure({"dial_plan": dial_plan})
        self.browser.open(f"{ADMIN}/#setup/{step}")

    def misses_call(self, caller_id: str) -> None:
        self.anna.is_at(PHONE)
        self.lab.ask(f"outside:{caller_id} dial {PHONE}")
        until("it rings", lambda: self.anna.page()["calls"])
        self.hang_up(f"outside:{caller_id}")

    def hang_up(self, phone: str) -> None:
        self.lab.ask(f"{phone} hangup")
        until("the call has ended", lambda: not self.lab.ask("channels") and not self.anna.page()["calls"])

    def test_call(self, typed: str, *caller_ids: str) -> str:
        """Returns the guide's verdict. The calls are repeated, because the first may come before the test's monitor."""
        self.anna.is_at(PHONE)
        self.browser.run("document.getElementById('guide-caller-form').reset()")
        self.browser.type("#guide-caller-number", typed)
        self.browser.type("#guide-caller-phone", PHONE + "\n")
        while "from your mobile now" in (verdict := self.browser.sees(OUTCOME, " ")):
            for caller_id in caller_ids:
                self.misses_call(caller_id)
        return verdict

    def save_form(self, form: str) -> None:
        self.browser.click(f"#guide-caller-{form}")
        self.browser.sees(OUTCOME, "In use on node1")

    def recent(self, number: str) -> list[Any]:
        return [row for row in self.anna.page()["recent"] if row["number"] == f"tel:{number}"]

    def calls_back(self, caller_id: str, number: str, digits: str) -> None:
        self.misses_call(caller_id)
        until(f"{number} is listed", lambda: self.recent(number))
        self.anna.page("POST", "/command", {"do": "call", "number": self.recent(number)[0]["number"]})
        until(f"the provider gets {digits}", lambda: digits in self.lab.ask("dialled"))
        self.hang_up(PHONE)

    def status(self) -> str:
        return " ".join(self.site.ctl("status").stdout.split())


def callers_with_the_outside_line(office: Office) -> None:
    office.begin_with(MUNICH | {"outside_line": "0"})
    verdict = office.test_call("0171 5550123", "0030555012", "001715550123")
    assert "Save how callers are reported" in verdict and "as 001715550123" in verdict and "30555012" not in verdict, (
        verdict
    )

    office.begin_with(MUNICH | {"outside_line": "0", "caller_numbers": "national"})
    assert "has failed" in office.test_call("0171 5550123", "001715550123")
    verdict = office.test_call("+49 1512 5550123", "0015125550123")
    assert "has failed" in verdict and "people see +15125550123" in verdict, verdict
    office.save_form("with_outside_line")
    assert "has passed" in office.test_call("01512 5550123", "0015125550123")
    office.calls_back("0015125550122", "+4915125550122", "0015125550122")


def callers_without_a_plus(office: Office) -> None:
    office.begin_with(MUNICH | {"caller_numbers": "national"})
    for last in range(6):
        office.misses_call(f"49171555010{last}")
    until("the status suggests the form", lambda: "seem to be in E.164 without the plus" in office.status())
    assert "555010" not in office.status()
    assert "has failed" in office.test_call("0171 5550123", "491715550123")
    office.save_form("without_plus")
    until("the warning has ended", lambda: "callers at pbx" not in office.status())
    office.calls_back("41445550122", "+41445550122", "0041445550122")


def optional_outside_line(office: Office) -> None:
    office.lab.ask("cli dialplan add extension _NXXNXXXXXX,1,Dial(PJSIP/${EXTEN}@1234567) into outside")
    office.begin_with({"country_code": "1", "outside_line": "9"}, "numbers")
    office.browser.click("#guide-dial_plan-outside_line_is_optional")
    office.browser.click("#guide-dial_plan-save")
    office.browser.sees("#guide-caller", "Call in from your mobile")
    office.site.until_settled()
    office.misses_call("2065550122")
    until("the call-back is open", lambda: any(row["is_pending"] for row in office.recent("+12065550122")))
    office.lab.ask(f"{PHONE} dial 2065550122")
    office.lab.picks_up("outside:2065550122")
    office.lab.phone_is(PHONE, "up")
    until("the call-back is done", lambda: [row["is_pending"] for row in office.recent("+12065550122")] == [False])
    office.hang_up(PHONE)
    until("both calls are listed", lambda: len(office.recent("+12065550122")) == 2)


def caller_with_two_readings(office: Office) -> None:
    """These digits are Zurich without a plus, or a German number without the national prefix."""
    uncertain = "41445550124;phone-context=uncertain.invalid"
    office.begin_with(MUNICH)
    office.misses_call("41445550124")
    until("the call-back is open", lambda: [row["is_pending"] for row in office.recent(uncertain)] == [True])
    office.lab.ask("outside:0041445550124 mode auto")
    office.anna.page("POST", "/command", {"do": "call", "number": "+41445550124"})
    until("the call-back is done", lambda: [row["is_pending"] for row in office.recent(uncertain)] == [False])
    office.hang_up(PHONE)


def callers_in_a_form_that_is_not_stated(office: Office) -> None:
    office.begin_with(MUNICH | {"outside_line": "0"})
    for last in range(6):
        office.misses_call(f"00171555020{last}")
    until("the status suggests the form", lambda: "seem to be reported with the outside line." in office.status())
    office.misses_call("030555014")
    until("a caller with one reading is still certain", lambda: office.recent("+4930555014"))

    # These digits are a German mobile with the outside line, or Texas.
    office.misses_call("0015125550128")
    before = office.lab.ask("dialled")
    page = new_browser()
    page.open(PAGE)
    page.type("#phone-account", PHONE)
    page.type("#phone-password", PASSWORD + "\n")
    page.click("#call-backs [data-key*='15125550128'] button.person")
    page.sees("#readings", "+1 512 555 0128")
    page.click("#readings [data-number='tel:+4915125550128']")
    until("the provider gets a call", lambda: office.lab.ask("dialled") != before)
    assert set(office.lab.ask("dialled")) - set(before) == {"0015125550128"}
    office.hang_up(PHONE)


def all_readings_in_the_form(office: Office) -> None:
    office.begin_with(MUNICH | {"outside_line": "0", "program_numbers": "without_outside_line"}, "numbers")
    office.browser.sees("#guide-dial_plan-test-result", "+49")
    office.browser.type("#guide-dial_plan-test", "030555012")
    result = office.browser.sees("#guide-dial_plan-test-result", "A program calls 030555012")
    for words in ["+4930555012 (dials 0030555012)", "+498930555012 (dials 0", "The phone system gets 0030555012"]:
        assert words in result, result


def forms_of_callers(site: Site) -> None:
    with closing(Asterisk(1)) as lab:
        office = Office(site, lab)
        callers_with_the_outside_line(office)
        for number in ["", "5102", "+49", "Anna"]:
            status, body = exchange(
                "POST", f"{ADMIN}/api/v1/links/pbx/caller-test", {"phone": PHONE, "number": number}, site.token()
            )
            assert status == 409 and "E.164 number" in str(body), (number, body)
        callers_without_a_plus(office)
        optional_outside_line(office)
        caller_with_two_readings(office)
        callers_in_a_form_that_is_not_stated(office)
        all_readings_in_the_form(office)


CASES: list[Callable[[Site], None]] = [forms_of_callers]
