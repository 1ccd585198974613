"""A person dials ambiguous numbers in Chromium, at a real Asterisk. The digits that the provider gets decide each case."""

import base64
import os
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import quote

from browser import Browser, ask, start_driver
from cases import answers
from countries import COUNTRIES, CUSTOMER, Desk
from office import Office, served, shows
from phone_systems import A, B, RealAsterisk
from rig import PASSWORD, exchange, until
from suite import chosen, run_cases

ENTER = "\ue007"
PAGE = "http://127.0.0.1:8081"
MUNICH = COUNTRIES["germany"]
# Berlin, or the outside line and a number in Munich.
AMBIGUOUS = "030555012"
# Each reading as the page shows it, and as the provider gets it.
READINGS = {"+49 30 555012": "030555012", "+49 89 30555012": "30555012"}
# The provider would otherwise reject these, because of their last digits.
ANSWERING = ["0897654321", "0041445550123", "12065550123"]
HOLD_PREVIEWS = """
    const [original, { promise, resolve }] = [fetch, Promise.withResolvers()];
    window.fetch = async (url, options) => {
        if (/phone.(number|directory)/.test(url)) await promise;
        return original(url, options);
    };
    window.release = () => { window.fetch = original; resolve() };
"""


class Person:
    """One person with a browser of a mobile phone's width."""

    def __init__(self, desk: Desk) -> None:
        self.desk, self.lab, self.browser = desk, desk.lab, Browser("localhost", "127.0.0.1")
        self.dialled: Counter[str] = Counter()
        self.browser.devtools(
            "Emulation.setDeviceMetricsOverride", width=390, height=760, deviceScaleFactor=1, mobile=True
        )
        self.browser.open(PAGE)
        self.browser.type("#phone-account", A)
        self.browser.type("#phone-password", PASSWORD + ENTER)
        self.is_ready()

    def is_ready(self) -> None:
        self.browser.sees("#own-status[data-status=ready]", "")

    def speaks(self, language: str) -> None:
        self.browser.devtools("Emulation.setUserAgentOverride", userAgent="", acceptLanguage=language)
        self.browser.open(PAGE)
        self.is_ready()

    def enters(self, text: str, field: str = "dial-text") -> None:
        """Submits the text in the same task that inserts it, so that no preview comes first on a busy machine."""
        self.browser.click(f"#{field}")
        self.browser.run(
            "document.execCommand('insertText', false, arguments[0]); document.activeElement.form.requestSubmit()", text
        )

    @contextmanager
    def without_previews(self) -> Iterator[None]:
        self.browser.run(HOLD_PREVIEWS)
        yield
        self.browser.run("release()")

    def new_calls(self) -> dict[str, int]:
        return dict(Counter(self.lab.ask("dialled")) - self.dialled)

    def is_asked(self, *words: str) -> None:
        until(
            "the page asks or dials",
            lambda: self.new_calls() or self.browser.run("return document.getElementById('readings-dialog')?.open"),
        )
        assert not self.new_calls(), f"the provider has got {self.new_calls()} before a choice"
        for word in words:
            self.browser.sees("#readings-dialog", word)

    def chooses(self, number: str) -> None:
        self.is_asked(number)
        self.browser.click(f"//ul[@id='readings']//button[contains(., '{number}')]")

    def has_called(self, digits: str, caller: str = A) -> None:
        """The provider has got these digits once, and no others since the last call."""
        until("the provider gets a call", self.new_calls)
        assert self.new_calls() == {digits: 1}, f"the provider has got {self.new_calls()} instead of {digits}"
        self.dialled[digits] += 1
        self.lab.ask(f"{caller} hangup")
        self.desk.office.until_idle()

    def clicks_newest_call(self, digits: str, is_pending: bool) -> None:
        def is_listed() -> bool:
            return any(
                digits in call["number"] and call["is_pending"] == is_pending
                for call in self.desk.page.ask()["recent"][:1]
            )

        until(f"the newest call has {digits}", is_listed)
        call = self.desk.page.ask()["recent"][0]
        self.browser.click("#show-recent")
        self.browser.click(
            f"#recent-part li[data-key='{call['number' if call['is_pending'] else 'id']}'] button.person"
        )

    def screenshot(self, name: str) -> None:
        if folder := os.environ.get("LYNCPIN_SCREENSHOTS"):
            Path(folder, f"{name}.png").write_bytes(base64.b64decode(ask(f"{self.browser.session}/screenshot")))


def enter_at_once(person: Person) -> None:
    for number, digits in READINGS.items():
        person.enters(AMBIGUOUS)
        person.is_asked(*READINGS, CUSTOMER)
        person.chooses(number)
        person.has_called(digits)


def enter_after_the_preview(person: Person) -> None:
    for text in (AMBIGUOUS, f"Tel. {AMBIGUOUS}"):
        person.browser.type("#dial-text", text)
        for number in READINGS:
            person.browser.sees("#dial-found", number)
        person.screenshot("readings-preview")
        person.browser.type("#dial-text", ENTER)
        person.is_asked(*READINGS)
        # A second Enter cancels.
        person.browser.type(":focus", ENTER)
    person.browser.type("#dial-text", AMBIGUOUS)
    person.browser.click("//ul[@id='dial-found']//button[contains(., '+49 30 555012')]")
    person.has_called("030555012")


def slow_previews(person: Person) -> None:
    with person.without_previews():
        for text, digits in {"112": "112", "030 555012": "030555012", "765 4321": "0897654321"}.items():
            person.browser.type("#dial-text", text + ENTER)
            person.has_called(digits)
        person.browser.type("#dial-text", B + ENTER)
        shows(person.desk.office.lync[B], "incoming")
        person.lab.ask(f"{A} hangup")
        person.desk.office.until_idle()
        person.browser.type("#dial-text", AMBIGUOUS + ENTER)
    person.chooses("+49 30 555012")
    person.has_called("030555012")


def countries_are_named(person: Person) -> None:
    for language, countries in {
        "de": ("Schweiz", "Deutschland"),
        "ja": ("スイス", "ドイツ"),
        "en": ("Switzerland", "Germany"),
    }.items():
        person.speaks(language)
        person.enters("0041445550123")
        person.is_asked(*countries)
        person.screenshot(f"readings-{language}")
    person.chooses("Switzerland")
    person.has_called("0041445550123")


def assumed_plus(person: Person) -> None:
    """These digits are valid only as a number abroad, but so are many mistyped ones."""
    person.enters("41 44 5550123")
    person.chooses("Switzerland")
    person.has_called("0041445550123")


def digits_of_following_words(person: Person) -> None:
    person.enters("030 555012 10115 Berlin")
    person.is_asked("55501210115")
    person.browser.click("#readings li:last-child button")
    person.has_called("030555012")


def blind_transfer(person: Person) -> None:
    person.lab.ask(f"{B} dial {A}")
    answers(person.desk.page)
    person.browser.click("[data-state=talking] [data-do=transfer]")
    with person.without_previews():
        person.browser.type("#number-text", AMBIGUOUS)
        person.browser.click("[value=transfer_now]")
    person.chooses("+49 30 555012")
    person.has_called("030555012", caller=B)


def forwarding(person: Person) -> None:
    person.browser.click("#forward")
    person.enters(AMBIGUOUS, "number-text")
    person.chooses("+49 30 555012")
    until("Asterisk forwards to Berlin", lambda: "Value: 0030555012" in str(person.lab.ask(f"cli database get CF {A}")))
    person.desk.page.do("forward", number=None)


def favourite(person: Person) -> None:
    person.desk.page.do("add_favourite", number=AMBIGUOUS)
    person.browser.click("#show-people")
    person.browser.click("#favourites button.person")
    person.chooses("+49 30 555012")
    person.has_called("030555012")
    person.desk.page.do("remove_favourite", number=AMBIGUOUS)


def links(person: Person) -> None:
    """A `tel:` URI has no outside line, but a bare number may have one."""
    for link in ("tel:0041445550123", "0041445550123"):
        person.browser.run("location.hash = arguments[0]", f"dial={quote(link)}")
        person.browser.sees("#link-number", "+41 44 555 01 23")
        person.screenshot("readings-link")
        person.browser.click("#link-call[aria-disabled=false]")
        if not link.startswith("tel:"):
            person.chooses("Switzerland")
        person.has_called("0041445550123")


def uncertain_caller(person: Person) -> None:
    """It is Zurich without a plus, or a German number without the national prefix."""
    caller = "outside:41445550123"
    person.lab.ask(f"{caller} dial {A}")
    shows(person.desk.page, "incoming")
    person.lab.ask(f"{caller} hangup")
    person.desk.office.until_idle()
    person.clicks_newest_call("41445550123", is_pending=True)
    person.is_asked("Germany", "Switzerland")
    person.chooses("Switzerland")
    person.has_called("0041445550123")


def programs(person: Person) -> None:
    token = person.desk.office.admin("POST", "tokens", {"name": "crm", "scope": "dial"})["token"]
    for number in (AMBIGUOUS, "0041 44 5550123", "030 555012 10115 Berlin"):
        request = {"number": number, "user": f"sip:{A}@contoso.com"}
        status, refusal = exchange("POST", f"{PAGE}/api/v1/phone/dial", request, token)
        assert status == 409 and "dial_plan.program_numbers" in refusal, refusal
    for form, calls in {
        "": {"030 555012": "030555012", "112": "112"},
        "as_dialled": {"030 555012": "30555012", "0040 3344556-12": "040334455612"},
        "without_outside_line": {AMBIGUOUS: "030555012", "0041445550123": "0041445550123", "112": "112"},
    }.items():
        if form:
            person.desk.move_to(MUNICH, program_numbers=form)
        for number, digits in calls.items():
            served("POST", f"{PAGE}/api/v1/phone/dial", {"number": number, "user": f"sip:{A}@contoso.com"}, token)
            person.has_called(digits)
    # A script may also use the route of the guide's first call.
    person.desk.office.admin("POST", "links/pbx/call", {"phone": A, "number": AMBIGUOUS})
    person.has_called("030555012")
    # The setting does not apply to a person.
    person.speaks("en")
    person.enters("0 30555012")
    person.has_called("30555012")


def redial(person: Person) -> None:
    """The PBX takes a 9 in front, which the settings do not state. With a plus, these digits would be a number in India."""
    person.desk.move_to(COUNTRIES["united_states"], outside_line="")
    person.speaks("en")
    person.lab.ask(f"{A} dial 912065550123")
    person.has_called("12065550123")
    person.clicks_newest_call("2065550123", is_pending=False)
    person.has_called("12065550123")


IN_MUNICH = [
    enter_at_once,
    enter_after_the_preview,
    slow_previews,
    countries_are_named,
    assumed_plus,
    digits_of_following_words,
    blind_transfer,
    forwarding,
    favourite,
    links,
    uncertain_caller,
]
# The last ones change the settings.
CASES = {case.__name__: case for case in [*IN_MUNICH, programs, redial]}


def main() -> None:
    names = chosen(list(CASES), CASES)
    work = Path(tempfile.gettempdir())
    desk = Desk(Office(work, RealAsterisk, is_pair=False))
    desk.move_to(MUNICH)
    for digits in ANSWERING:
        desk.lab.ask(f"outside:{digits} mode auto")
    start_driver(work)
    person = Person(desk)
    run_cases(names, lambda name: CASES[name](person), share_a_site=True)


if __name__ == "__main__":
    main()
