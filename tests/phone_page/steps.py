"""Every function of the phone page: at a phone's width with clicks, then at a desk with the keyboard alone.

To save processor time, each step runs at one width, and those that load many pages do not run. LYNCPIN_LONG=1 runs all at both.
LYNCPIN_FIREFOX=1 runs the basic steps in Firefox. LYNCPIN_SCREENSHOTS names a folder for pictures.
"""

import math
import os
import re
import signal
import tempfile
from contextlib import closing
from pathlib import Path
from typing import Any
from urllib.parse import quote

from browser import ALT, BACKSPACE, ENTER, ESCAPE, TAB, start_driver
from gateway import page_token
from office import (
    ADMIN,
    CRM,
    CUSTOMERS,
    GRACE,
    KENJI,
    MARKED,
    MARKUP,
    MENU,
    PAGE,
    SECOND_SPARE,
    SPARE,
    WITHOUT_REMOTE_CONTROL,
    ZOE,
    Office,
)
from page import IS_COVERED, LAPTOP, NOTIFICATIONS, Firefox, Page
from rig import PASSWORD, exchange, until
from suite import chosen, run_cases

ZOE_CALLS = ["Zoë Weiß is calling", "Answer", "Decline"]
NEWEST_CALL = "#recent-calls > [data-key=today] + li"
CALL_BACK = "#call-backs [data-pending]"


class Steps:
    """Each step begins and ends with Grace signed in, and without calls."""

    def __init__(self, office: Office, page: Page) -> None:
        self.office, self.page = office, page
        page.set_screen(is_at_desk=True)
        page.open(PAGE)
        self.sign_in(GRACE)
        page.allow_notifications()
        self.olives_token = ""

    def as_olive(self, path: str) -> Any:
        """She is not at the front desk."""
        if not self.olives_token:
            self.olives_token = page_token(PAGE, WITHOUT_REMOTE_CONTROL)
        return exchange("GET", f"{PAGE}/api/v1/phone{path}", token=self.olives_token)[1]

    def sign_in(self, phone: str) -> None:
        self.page.has("document.activeElement.id", "phone-account")
        self.page.paste(phone, TAB)
        self.page.paste(PASSWORD, ENTER)
        self.page.shows("#own-status[data-status=ready]", phone)

    def sign_out(self) -> None:
        self.page.use("#own-settings")
        self.page.use("#phone-sign-out")
        self.page.shows("#phone-sign-in")

    def dial(self, text: str) -> None:
        self.page.press("/")
        self.page.paste(text, ENTER)

    def talk_to_zoe(self) -> None:
        self.office.ask(f"{ZOE} dial {GRACE}")
        self.page.use("[data-do=answer]", ALT + "a")
        self.page.has("document.querySelector('.who p').innerText", f"talking · {ZOE}")

    def ask_kenji(self, button: str, key: str) -> None:
        self.page.use(f"[data-do={button}]", ALT + key)
        self.page.paste("sato", ENTER)
        self.office.picks_up(KENJI)
        self.page.shows("[data-state=talking]", "Kenji Sato")

    def hang_up(self, *phones: str) -> None:
        """At these phones. No call may be left anywhere, and no command may have failed."""
        for phone in phones:
            self.office.ask(f"{phone} hangup")
        until("all phones are free", lambda: not any(self.office.ask("states").values()))
        self.page.lacks("#calls li, #phone-outcome span")

    def clear_recent(self) -> None:
        self.page.has("[...document.querySelectorAll('[data-do=done]')].map((one) => one.click()).length", 0)
        self.page.run("await (await import('/page/phone_actions.js')).execute({ do: 'clear_recent' })")
        self.page.shows("#recent-none")

    def notifications(self) -> None:
        office, page = self.office, self.page
        self.clear_recent()
        office.ask(f"{ZOE} dial {GRACE}")
        page.notifies(ZOE_CALLS)
        page.has("document.title", ZOE_CALLS[0])
        page.click_notification("answer")
        office.phone_is(ZOE, "up")
        self.hang_up(ZOE)
        office.ask(f"{ZOE} dial {GRACE}")
        page.notifies(ZOE_CALLS)
        page.click_notification("end")
        self.hang_up()

    def crm_and_missed_call(self) -> None:
        office, page = self.office, self.page
        self.clear_recent()
        record = f"{CRM}?phone={MARKED}&name={quote(MARKUP)}"
        office.ask(f"{MARKED} dial {GRACE}")
        page.notifies([f"{MARKUP} is calling", "Answer", "Decline"])
        page.shows("#calls h2", MARKUP)
        page.check("incoming")
        page.click_notification("")
        page.has("window.opened", record)
        page.use("#calls .crm")
        page.devtools("Target.closeTarget", targetId=page.target(record))
        page.switch_to(page.first_tab)
        self.hang_up(MARKED)
        page.notifies([f"Missed call: {MARKUP}"])
        page.has("document.title", "(1) Grace Hopper")
        page.shows(f"{CALL_BACK}:has([href='{record}'])", MARKUP)
        page.has("document.querySelectorAll('#phone-main img').length", 0)
        page.check("missed")
        page.use(f"{CALL_BACK} .person")
        office.picks_up(MARKED)
        page.shows("[data-state=talking]")
        self.hang_up(MARKED)
        # So short a call may have reached only a mailbox, so the caller still waits.
        page.has("document.title", "(1) Grace Hopper")
        page.use(f"{CALL_BACK} [data-do=done]")
        page.has("document.title", "Grace Hopper")
        page.lacks("[data-pending]")
        page.notifies()
        page.use("#recent-clear")
        page.use("#clear-yes")
        page.shows("#recent-none")

    def colleagues(self) -> None:
        office, page = self.office, self.page
        page.choose_list("people")
        page.use(f"#colleagues [data-number$='{ZOE}'] ~ [data-do=add_favourite]")
        page.shows("#favourites li:focus-within [data-lamp=idle]")
        office.ask(f"{KENJI} dial {ZOE}")
        page.shows("#favourites", "Kenji Sato is calling")
        office.picks_up(ZOE)
        page.shows("#favourites li:focus-within", "in a call")
        page.check("colleagues")
        self.hang_up(ZOE)
        page.use("#favourites .person")
        office.picks_up(ZOE)
        page.use("#favourites [data-do=remove_favourite]")
        page.shows("#favourites-none")
        self.hang_up(ZOE)
        page.choose_list("recent")

    def hold_and_keypad(self) -> None:
        office, page = self.office, self.page
        self.dial("weiß")
        office.picks_up(ZOE)
        page.shows("[data-state=talking]")
        since = "Number(document.querySelector('#calls .clock').dataset.since)"
        page.has("document.querySelector('#calls .clock').innerText > '0:01'")
        answered_ms = page.run(f"return {since}")
        page.use("[data-do=hold]")
        office.phone_is(GRACE, "held")
        page.has(f"{since} > {answered_ms}")
        # A page that is loaded later has only this time.
        token = page.run("return (await import('/page/phone_api.js')).token()")
        [held] = exchange("GET", f"{PAGE}/api/v1/phone", token=token)[1]["calls"]
        page.has(since, held["held_since_ms"])
        page.use("[data-do=resume]:focus", ALT + "h")
        page.has(since, answered_ms)
        page.use("[data-do=digits]", ALT + "k")
        page.use("#keys [value='1']")
        page.press(*"42")
        page.check("keypad")
        until("the keys arrive in order", lambda: office.ask(f"{ZOE} state")["calls"][0]["digits"] == "142")
        page.press(ESCAPE)
        page.use("[data-do=end]", ALT + "x")
        self.hang_up()

    def transfer_now(self) -> None:
        self.talk_to_zoe()
        self.page.use("[data-do=transfer]", ALT + "t")
        self.page.use("[value=transfer_now]")
        self.page.shows("#number-problem", "choose a person")
        self.page.use(f"#number-found [data-number$='{KENJI}']")
        self.page.check("transfer")
        self.page.use("[value=transfer_now]")
        self.office.phone_is(GRACE)
        self.office.picks_up(KENJI)
        self.hang_up(ZOE)
        # The same before the call is answered.
        self.office.ask(f"{ZOE} dial {GRACE}")
        self.page.use("[data-state=incoming] [data-do=transfer]", ALT + "t")
        self.page.paste(KENJI, ENTER)
        self.office.phone_is(KENJI, "ringing")
        self.hang_up(ZOE)

    def ask_first(self) -> None:
        office, page = self.office, self.page
        self.talk_to_zoe()
        self.ask_kenji("transfer", "t")
        page.check("consultation")
        # Cancel never ends Zoë's call, also if she is the one who talks.
        for turns in (["Zoë", "Kenji"], ["Zoë"]):
            page.has_texts("#calls button", "Complete transfer", "Swap", "Conference", "Cancel")
            for name in turns:
                page.use("[data-do=swap]")
                page.shows("[data-state=talking]:has([data-do=swap]) h2", name)
            page.use("[data-do=reconnect]", ALT + "r")
            office.phone_is(KENJI)
            page.shows("[data-state=talking]:only-child", "Zoë")
            self.ask_kenji("transfer", "t")
        page.use("[data-do=connect]", ALT + "t")
        office.phone_is(GRACE)
        office.phone_is(KENJI, "up")
        self.hang_up(ZOE)

    def transferred_call_names_both_parties(self) -> None:
        office, page = self.office, self.page
        self.clear_recent()
        anna = office.customer_dials("Anna Sommer", WITHOUT_REMOTE_CONTROL)
        office.picks_up(WITHOUT_REMOTE_CONTROL)

        def olives(state: str) -> str:
            until(f"Olive has a call {state}", lambda: state in [call["state"] for call in self.as_olive("")["calls"]])
            return str(next(call["id"] for call in self.as_olive("")["calls"] if call["state"] == state))

        def olive_does(**command: str) -> None:
            assert exchange("POST", f"{PAGE}/api/v1/phone/command", command, self.olives_token)[0] == 200

        olive_does(do="consult", call=olives("talking"), number=GRACE)
        page.use("[data-do=answer]", ALT + "a")
        page.shows("[data-state=talking]", "Olive Stone")
        olive_does(do="connect", held=olives("held"), active=olives("talking"))
        page.shows("[data-state=talking]", "Anna Sommer")
        self.hang_up(anna)
        page.shows(NEWEST_CALL, "Anna Sommer")
        page.shows(NEWEST_CALL, "first with Olive Stone")

    def conference(self) -> None:
        self.talk_to_zoe()
        self.ask_kenji("invite", "c")
        self.page.use("[data-do=conference]", ALT + "c")
        self.page.shows("[data-state=talking]:only-child", "Conference of 3")
        for phone in (GRACE, ZOE, KENJI):
            self.office.phone_is(phone, "up")
        self.office.ask(f"{KENJI} hangup")
        self.page.shows("#calls h2", "Zoë")
        self.hang_up(ZOE)

    def answer_customer(self, name: str) -> str:
        phone = self.office.customer_dials(name, GRACE)
        self.page.use("[data-do=answer]", ALT + "a")
        self.page.shows("[data-state=talking]", name)
        return phone

    def several_customers(self) -> None:
        office, page = self.office, self.page
        anna, ben, cem = map(self.answer_customer, CUSTOMERS)
        page.lacks("#calls [data-do=connect]")
        self.ask_kenji("transfer", "t")
        page.shows("[data-state=talking]:has([data-do=swap])", "about Cem Herbst")
        page.check("four-calls")
        page.use("#calls [data-do=connect]")
        page.has("document.querySelectorAll('#calls li').length", 2)
        assert office.ask(f"{cem} state")["calls"] and office.ask(f"{KENJI} state")["calls"]
        office.ask(f"{cem} hangup")
        page.use("[data-do=resume]")
        page.use("[data-do=join]")
        for name in ("Anna Sommer", "Ben Winter"):
            page.shows("#join-title", name)
        page.check("join")
        page.use("#join-connect")
        office.phone_is(GRACE)
        assert office.ask(f"{ben} state")["calls"]
        self.hang_up(anna)

    def hold_while_another_call_rings(self) -> None:
        self.talk_to_zoe()
        self.office.customer_dials("Anna Sommer", GRACE)
        self.page.shows("[data-state=incoming]")
        self.page.use("[data-do=hold]", ALT + "h")
        self.office.phone_is(GRACE, "held", "ringing")
        self.page.use("[data-state=incoming] [data-do=end]")
        self.office.phone_is(GRACE, "held")
        self.hang_up(ZOE)

    def second_call_takes_no_shortcut(self) -> None:
        office, page = self.office, self.page
        anna = self.answer_customer("Anna Sommer")
        before = page.places("[data-state=talking] button")
        ben = office.customer_dials("Ben Winter", GRACE)
        page.shows("[data-state=incoming]")
        assert page.places("[data-state=talking] button") == before or not page.is_at_desk, "no button has moved"
        page.use("[data-state=talking] [data-do=digits]", ALT + "k")
        page.shows("#keys-title", "Anna Sommer")
        page.press(ESCAPE)
        page.use("[data-state=talking] [data-do=transfer]", ALT + "t")
        page.shows("#number-title", "Anna Sommer")
        page.paste(KENJI)
        page.check("whose-call")
        page.use("[value=transfer_now]")
        office.picks_up(KENJI)
        office.phone_is(GRACE, "ringing")
        page.use("[data-do=answer]", ALT + "a")
        page.shows("[data-state=talking]", "Ben Winter")
        office.customer_dials("Cem Herbst", GRACE)
        page.shows("[data-state=incoming]")
        # Beside a held call and a ringing one, Alt+X ends neither.
        page.use("[data-do=hold]", ALT + "h")
        page.shows("[data-state=held]")
        page.press(ALT + "x")
        page.shows("#which-dialog")
        page.press(ESCAPE)
        page.use("[data-do=resume]", ALT + "h")
        page.use("[data-state=talking] [data-do=end]", ALT + "x")
        office.phone_is(ben)
        page.shows("[data-state=incoming]:only-child", "Cem Herbst")
        page.use_and_choose("[data-do=end]", ALT + "x", "Decline, Cem Herbst")
        self.hang_up(anna)

    def late_key_spares_the_waiting_caller(self) -> None:
        office, page = self.office, self.page
        anna = self.answer_customer("Anna Sommer")
        ben = office.customer_dials("Ben Winter", GRACE)
        page.shows("[data-state=incoming]")
        page.check("talking-and-ringing")
        # No time passes for the keys, however slow this machine is.
        page.run("const now = performance.now(); performance.now = () => now")
        office.ask(f"{anna} hangup")
        page.shows("[data-state=incoming]:only-child")
        page.press(ALT + "x", ALT + "t")
        page.lacks("dialog[open]")
        page.run("delete performance.now")
        page.use("[data-do=answer]", ALT + "a")
        office.phone_is(ben, "up")
        self.hang_up(ben)

    def keys_of_a_closed_dialog_dial_nothing(self) -> None:
        """The caller hangs up while Grace types. The rest of her text would call Olive, or a number."""
        office, page = self.office, self.page
        before = office.ask("dialled")
        # Her typing has no pause, however slow this machine is.
        page.run("const now = performance.now(); performance.now = () => now")
        for opener, dialog, rest in [
            ("#calls [data-do=transfer]", "#number-dialog", "ol"),
            (f"#colleagues .person[data-number$='{KENJI}']", "#number-dialog", ""),
            ("#calls [data-do=digits]", "#keys-dialog", "/0305550"),
        ]:
            page.choose_list("people")
            office.ask(f"{ZOE} dial {GRACE}")
            office.picks_up(GRACE)
            page.shows("[data-state=talking]")
            page.lacks("[data-moving]")
            page.use(opener)
            page.shows(dialog)
            page.press(*"car")
            self.hang_up(ZOE)
            page.lacks(dialog)
            page.press(*rest, ENTER)
            page.shows("#phone-outcome", "Your keys were ignored")
            page.has("document.getElementById('dial-text').value", "")
            page.check("ignored-keys")
            page.press(ESCAPE)
        page.press(*"0305558", ENTER)
        page.shows("[data-state=talking]", "0305558")
        assert office.ask("dialled") == before | {"0305558": before.get("0305558", 0) + 1}
        assert not office.ask("states")[KENJI] and not office.ask("states")[WITHOUT_REMOTE_CONTROL]
        page.run("delete performance.now")
        self.hang_up(GRACE)
        page.choose_list("recent")

    def keys_of_a_closed_question_or_field_dial_nothing(self) -> None:
        office, page = self.office, self.page
        office.ask(f"{ZOE} dial {GRACE}")
        page.shows("[data-state=incoming]")
        page.has("(await import('/page/phone_keyboard.js')).is_orphaned('X')", False)
        page.run("const now = performance.now(); performance.now = () => now")
        page.press(ALT + "x")
        page.shows("#which-dialog")
        self.hang_up(ZOE)
        page.lacks("#which-dialog")
        page.press("1")
        page.shows("#phone-outcome", "Your keys were ignored")
        page.press(ESCAPE)
        # The field is hidden while the phone is out of service.
        for is_hidden, keys in [(True, "030"), (False, "5550")]:
            page.run("document.getElementById('dial').hidden = arguments[0]", is_hidden)
            page.press(*keys)
        page.has("document.getElementById('dial-text').value", "")
        page.press(ESCAPE)
        page.run("delete performance.now")
        self.hang_up()

    def new_password_is_shown(self) -> None:
        page = self.page
        page.use("#own-settings")
        page.use("#change-password")
        page.use("#password-new-shown", " ")
        page.has("document.getElementById('password-new').type", "text")
        page.check("password")
        page.press(ESCAPE)
        page.has("document.getElementById('password-new').type", "password")
        page.press(ESCAPE)

    def name_and_done(self) -> None:
        office, page = self.office, self.page
        self.clear_recent()
        for about in ("0304440", "2 calls"):
            office.ask(f"outside:0304440 dial {GRACE}")
            page.shows("[data-state=incoming]")
            self.hang_up("outside:0304440")
            page.shows(CALL_BACK, about)
        page.use(f"{CALL_BACK} [data-do=name]")
        page.paste(MARKUP)
        page.check("name")
        page.press(ENTER)
        page.shows(CALL_BACK, MARKUP)
        page.has("document.title", "(1) Grace Hopper")
        page.check("call-back")
        page.use(f"{CALL_BACK} [data-do=done]")
        page.has("document.title", "Grace Hopper")
        page.use(f"{NEWEST_CALL} [data-do=name]")
        page.press(BACKSPACE, ENTER)
        page.shows(f"{NEWEST_CALL} b", "0304440")

    def miss(self, number: str) -> str:
        """Returns the selector of the caller's row."""
        self.office.ask(f"outside:{number} dial {GRACE}")
        self.page.shows("[data-state=incoming]")
        self.hang_up(f"outside:{number}")
        row = f"#call-backs [data-key*='{number}']"
        self.page.shows(f"{row}[data-pending]")
        return row

    def let_expire(self, settled_row: str) -> None:
        self.page.run("const later = performance.now() + 60000; performance.now = () => later")
        self.page.lacks(settled_row)
        self.page.run("delete performance.now")

    def dial_code(self, code: str, queue_state: str) -> None:
        self.office.ask(f"{GRACE} dial {code}")
        self.page.has(f"document.getElementById('queues').textContent.includes({queue_state!r})")
        self.hang_up()

    def busy_morning(self) -> None:
        """Waiting callers come first, and no click reaches another caller than the one that Grace has aimed at."""
        office, page = self.office, self.page
        self.clear_recent()
        self.dial_code("*45600", "0 waiting")
        self.dial_code("*46600", "You are paused")
        rows = [self.miss(number) for number in ("+4915112345670", "0405550", "02215550", "01725550")]
        page.scroll_to_top()
        page.has_in_sight(f"{CALL_BACK} button")
        assert max(place["bottom"] for place in page.places(CALL_BACK)) <= LAPTOP[1], (
            "four whole call-backs are in sight"
        )
        page.check("morning-idle")

        done = f"{rows[2]} [data-do=done]"
        aim = page.middle_of(done)

        def is_in_place() -> bool:
            return math.dist(page.middle_of(done).values(), aim.values()) < 2

        page.point_at(aim)
        office.ask(f"{KENJI} dial {GRACE}")
        page.has_in_sight("[data-do=answer]")
        assert is_in_place(), "her own phone rings"
        office.picks_up(GRACE)
        office.phone_is(KENJI, "up")
        self.hang_up(KENJI)
        ben = office.customer_dials("Ben Winter", "600")
        page.shows("#queued", "Ben Winter")
        assert is_in_place(), "a caller has entered the queue"
        cem = office.customer_dials("Cem Herbst", ZOE)
        page.shows("#ringing", "Cem Herbst")
        assert is_in_place(), "a colleague's phone rings"
        page.run("document.querySelector(arguments[0]).click()", f"{rows[3]} [data-do=done]")
        page.lacks(f"{rows[3]}[data-pending]")
        self.let_expire(rows[3])
        assert is_in_place(), "the row above has gone"
        page.click_at(aim)
        page.lacks(f"{rows[2]}[data-pending]")
        assert len(page.places(CALL_BACK)) == 2

        anna = self.answer_customer("Anna Sommer")
        page.use("[data-do=park]", ALT + "p")
        office.phone_is(GRACE)
        office.ask(f"{KENJI} dial {GRACE}")
        page.use("[data-do=answer]", ALT + "a")
        page.shows("[data-state=talking]")
        office.ask(f"outside:02115550 dial {GRACE}")
        page.shows("[data-state=incoming]", "Werft AG")
        page.scroll_to_top()
        page.has("document.title", "Ida Berg is calling · 1 parked · 1 waiting")
        page.has_in_sight("#calls button, #waiting-part li")
        page.check("morning-busy")
        self.hang_up("outside:02115550", KENJI, anna, ben, cem)
        for name in ("Ida Berg", "Ben Winter"):
            page.shows(CALL_BACK, name)
        self.dial_code("*45600", "You are logged out")

    def late_tap_settles_nobody(self) -> None:
        page = self.page
        self.clear_recent()
        first = self.miss("0306660")
        page.scroll_to_top()
        aim = page.middle_of(f"{first} [data-do=done]")
        page.run("document.querySelector(arguments[0]).focus()", f"{first} [data-do=done]")
        with page.within_reaction_time():
            second = self.miss("0307770")
            page.shows(f"{first} [data-do=done]:focus")
            page.tap_at(aim)
        page.tap_at(page.middle_of(f"{first} [data-do=done]"))
        page.lacks(f"{first}[data-pending]")
        assert page.middle_of(f"{second} [data-do=done]") == aim, "the caller who has taken that place still waits"

    def reopen(self) -> None:
        page = self.page
        self.clear_recent()
        self.miss("0308880")
        row = self.miss("0308880")
        page.shows(row, "2 calls")
        page.has_texts(f"{row} button .call-button", "Call")
        # The settled row does not expire, however slow this machine is.
        page.run("const now = performance.now(); performance.now = () => now")
        page.use(f"{row} .person")
        page.shows("[data-state=talking]")
        page.has_texts("[data-do=reopen]", "Reopen")
        page.check("reopen")
        self.hang_up(GRACE)
        page.use(f"{row} [data-do=reopen]")
        page.run("delete performance.now")
        page.use(f"{row} [data-do=done]")
        page.has("document.title", "Grace Hopper")
        page.point_at({"x": 0, "y": 0})
        self.let_expire(row)
        page.has_texts("[data-do=reopen]", "Reopen")
        page.check("reopen-later")
        page.use("#recent-calls [data-do=reopen]")
        page.shows(f"{row}[data-pending]")

    def give_up_in_the_menu(self, name: str) -> None:
        phone = self.office.customer_dials(name, MENU)
        self.office.phone_is(phone, "up")
        self.hang_up(phone)
        self.page.shows("#desk-call-backs [data-pending]", name)

    def all_done(self) -> None:
        """Her own caller stays, and so does one who gives up while the page asks."""
        page = self.page
        self.clear_recent()
        self.miss("0309990")
        for name in ("Anna Sommer", "Ben Winter"):
            self.give_up_in_the_menu(name)
        page.use("#all-done")
        self.give_up_in_the_menu("Cem Herbst")
        page.shows("#all-done-title", "(2)")
        page.use("#all-done-yes")
        page.has_texts(f"{CALL_BACK} b", "0309990", "Cem Herbst")
        page.check("all-done")

    def take_a_message(self) -> None:
        office, page = self.office, self.page
        self.clear_recent()
        anna = self.answer_customer("Anna Sommer")
        self.begin_message("hafen")
        page.shows("#calls-part", "Only a colleague")
        # The second request for Olive adds no call-back.
        for _ in range(2):
            self.begin_message("olive")
            page.shows("#message-way", "Olive Stone sees it on the phone page.")
            page.paste(MARKUP, ENTER)
            page.lacks("#message-dialog")
            page.shows("#calls-part", "Olive Stone is asked to call back")
        page.has_texts("#sent-call-backs .message", MARKUP)
        page.check("message")
        office.phone_is(anna, "up")
        self.hang_up(anna)
        page.shows(f"{NEWEST_CALL}[data-result=answered]", "Anna Sommer")
        # Another conversation with the front desk does not settle it either.
        self.hang_up(self.answer_customer("Anna Sommer"))
        page.has_texts("#recent-calls b", "Anna Sommer", "Anna Sommer")
        page.shows("#sent-call-backs [data-pending]", "for Olive Stone")
        page.has_texts("#call-backs .badge", "")

        def owed() -> list[str]:
            return [call["name"] for call in self.as_olive("")["recent"] if call["is_pending"]]

        until("Olive owes Anna one call", lambda: owed() == ["Anna Sommer"])
        assert exchange("POST", f"{PAGE}/api/v1/phone/command", {"do": "see_missed"}, self.olives_token)[0] == 200
        office.ask(f"{WITHOUT_REMOTE_CONTROL} dial {CUSTOMERS['Anna Sommer']}")
        until("her call settles it", lambda: not owed())
        page.lacks(CALL_BACK)
        self.hang_up(WITHOUT_REMOTE_CONTROL)

    def begin_message(self, colleague: str) -> None:
        self.page.use("[data-do=transfer]", ALT + "t")
        self.page.paste(colleague)
        self.page.use("[value=ask_call_back]")

    def message_of_a_withheld_caller(self) -> None:
        """The caller hangs up while Grace types. Then Olive takes a message for Grace."""
        office, page, caller = self.office, self.page, "outside:0307777"
        self.clear_recent()
        office.ask(f"{caller} mode withheld")
        office.ask(f"{caller} dial {GRACE}")
        page.use("[data-do=answer]", ALT + "a")
        page.shows("[data-state=talking]", "Unknown number")
        self.begin_message("sato")
        page.shows("#message-way", "Kenji Sato has no phone page and gets no mail.")
        self.hang_up(caller)
        page.paste("soon", TAB, *"Offer", ENTER)
        page.shows("#message-problem", "cannot be called")
        page.check("message-dialog")
        page.run("document.getElementById('message-number').select()")
        page.paste("0172 5550", ENTER)
        page.shows("#sent-call-backs [data-pending]", "Eve Lang")

        text = "She asks whether the delivery of the twelve pallets can be moved to Thursday morning."
        request = {"call": "ended", "number": GRACE, "caller": "", "text": text}
        until("Olive's page is ready", lambda: self.as_olive("")["status"] == "ready")
        assert exchange("POST", f"{PAGE}/api/v1/phone/call-back", request, self.olives_token)[0] == 200
        page.shows("#own-call-backs", f"taken by Olive Stone\n{text}")
        page.check("messages")
        for part in ("#own-call-backs", "#sent-call-backs"):
            page.has(f"document.querySelector('{part} [data-pending] [data-do=done]').click() ?? true")
            page.lacks(f"{part} [data-pending]")

    def message_after_the_call(self) -> None:
        """The caller hangs up while Grace looks for the colleague. The number has an extension."""
        page, caller = self.page, "outside:0307770"
        self.clear_recent()
        self.office.ask(f"{caller} name Uma Roth")
        self.office.ask(f"{caller} dial {GRACE}")
        page.use("[data-do=answer]", ALT + "a")
        page.shows("[data-state=talking]")
        page.use("[data-do=transfer]", ALT + "t")
        self.hang_up(caller)
        page.lacks("#number-dialog")
        page.use("#recent-calls [data-do=message]")
        page.shows("#number-title", "Who should call Uma Roth back?")
        page.paste("sato", ENTER)
        page.shows("#message-title", "Kenji Sato")
        page.has("document.getElementById('message-number').value", "0307770")
        page.run("document.getElementById('message-number').select()")
        page.paste("+49 30 555128 ext. 12")
        page.shows("#message-reading", "+49 30 555128 ext. 12 · Ask for the extension")
        page.press(ENTER)
        page.has_texts("#sent-call-backs [data-pending] .caller > *", "Uma Roth", "+49 30 555128 ext. 12")
        page.check("message-after-the-call")

    def call_shows_its_message(self) -> None:
        """The phone system knows neither the caller's name nor the extension behind the switchboard."""
        page = self.page
        self.clear_recent()
        until("Olive's page is ready", lambda: self.as_olive("")["status"] == "ready")
        caller = self.office.customer_dials("Anna Sommer", WITHOUT_REMOTE_CONTROL)
        until("Olive sees the name", lambda: [call["name"] for call in self.as_olive("")["calls"]] == ["Anna Sommer"])
        [call] = self.as_olive("")["calls"]
        request = {"call": call["id"], "number": GRACE, "caller": "+49 30 555120 x12", "text": "At ten"}
        assert exchange("POST", f"{PAGE}/api/v1/phone/call-back", request, self.olives_token)[0] == 200
        self.hang_up(caller)
        page.shows("#own-call-backs", "At ten")
        page.use("#own-call-backs [data-pending] .person")
        page.shows("[data-state=talking] h2", "Anna Sommer")
        page.shows("[data-state=talking]", "+49 30 555120 ext. 12")
        page.lacks("#own-call-backs [data-pending]")
        page.shows("[data-state=talking] h2", "Anna Sommer")
        self.hang_up(GRACE)

    def list_at_its_top_shows_a_new_row(self) -> None:
        """The mouse rests on a row."""
        page = self.page
        self.clear_recent()
        first = self.miss("0306661")
        page.scroll_to_top()
        page.point_at(page.middle_of(first))
        [heading] = page.places("#call-backs h2")
        second = self.miss("0306662")
        page.has_in_sight(f"#call-backs h2, {second} .person")
        assert abs(page.places("#call-backs h2")[0]["y"] - heading["y"]) < 2
        page.point_at({"x": 0, "y": 0})

    def search_finds_the_calls_of_a_contact(self) -> None:
        page = self.page
        self.clear_recent()
        self.miss("02115550")
        self.office.ask("outside:0308880 name José Muñoz")
        self.miss("0308880")
        for text, name in [("werft", "Ida Berg"), ("munoz jose", "José Muñoz")]:
            page.run("document.getElementById('dial-text').select()")
            page.paste(text)
            page.has_texts("#recent-calls b", name)
        page.run("document.getElementById('dial-text').select()")
        page.press(BACKSPACE)
        self.clear_recent()

    def rows_name_the_team(self) -> None:
        for group, name, shows_number, words in [
            ("Sales", "", True, "for Sales"),
            ("Sales", "Sales · VIP", True, "for Sales · VIP"),
            ("602", "Support", True, "for Support"),
            ("602", "", True, "through 602"),
            ("", "", True, "for +1 212 555 0110"),
            ("", "", False, ""),
        ]:
            route = {"called": "tel:+12125550110", "called_name": name, "group": group}
            script = "return (await import('/page/phone_people.js')).route_text(...arguments)"
            assert self.page.run(script, route, shows_number) == words

    def parked_caller_returns(self) -> None:
        office, page = self.office, self.page
        office.ask("cli dialplan add extension 798,1,Park(,t(6)) into from-internal-xfer")
        anna = self.answer_customer("Anna Sommer")
        page.use("[data-do=transfer]", ALT + "t")
        page.paste("798")
        page.shows("#number-found", "798")
        page.use("[value=transfer_now]")
        page.shows("[data-state=incoming]", "is back from parking")
        page.check("back-from-parking")
        [ringing] = page.run("return (await import('/page/phone_actions.js')).shown.phone.calls")
        page.use("[data-do=answer]", ALT + "a")
        # A page that is loaded now counts from the answer.
        page.has(f"(await import('/page/phone_actions.js')).shown.phone.calls[0].since_ms > {ringing['since_ms']}")
        self.hang_up(anna)

    def idle_front_desk(self) -> None:
        """It has 22 colleagues, six call-backs and recent calls."""
        office, page = self.office, self.page
        self.clear_recent()
        page.set_screen(page.is_at_desk, desk=(1280, 720))
        office.list_users(*((str(5200 + n), f"Paul Ritter {n}") for n in range(18)))
        for _ in range(4):
            self.talk_to_zoe()
            self.hang_up(ZOE)
        rows = [self.miss(number) for number in ("0405550", "01725550", "+4915112345670")]
        for name in CUSTOMERS:
            self.give_up_in_the_menu(name)
        page.has("document.querySelectorAll('#colleagues .person').length", 22)
        page.point_at({"x": 0, "y": 0})
        page.scroll_to_top()
        page.lacks("[data-moving]")
        page.check("idle")
        controls = page.controls_in_sight()
        print(f"{len(controls)} controls are in sight")
        assert len(controls) <= 45, controls
        if page.is_at_desk:
            assert page.controls_in_sight(rows[0]) == ["person"]
            page.point_at(page.middle_of(rows[0]))
            page.reach(f"{rows[1]} .person")
            page.check("pointed")
        for row in rows[:2]:
            assert page.controls_in_sight(row) == ["person", "crm icon-button", "name", "done"]

    def search_follows_the_phones(self) -> None:
        office, page = self.office, self.page
        office.ask(f"{KENJI} dial 0305550")
        page.press("/")
        page.paste("sato")
        page.shows("#dial-found", "in a call")
        self.hang_up(KENJI)
        page.shows("#dial-found [data-lamp=idle]")
        page.press(*BACKSPACE * len("sato"))

    def receptionists_hour(self) -> None:
        """Four calls, a parked one and a ringing colleague at once. At a desk it needs shortcuts only, but for the parked call."""
        office, page = self.office, self.page
        page.choose_list("people")
        anna = self.answer_customer("Anna Sommer")
        page.use("[data-do=hold]", ALT + "h")
        page.use("[data-state=held] [data-do=park]", ALT + "p")
        page.shows("#parked", "Anna Sommer")
        office.phone_is(GRACE)
        self.talk_to_zoe()
        ben, cem = map(self.answer_customer, ("Ben Winter", "Cem Herbst"))
        self.ask_kenji("transfer", "t")
        office.ask(f"{WITHOUT_REMOTE_CONTROL} dial {MARKED}")
        page.shows("[data-do=pick_up]")
        page.shows("[data-do=connect]")
        page.check("hour-four-calls")
        if page.is_at_desk:
            page.has_in_sight("#dial, #calls button, #parked button, [data-do=pick_up], #colleagues li")
        page.use("[data-do=connect]", ALT + "t")
        office.phone_is(GRACE, "held", "held")
        assert office.ask(f"{cem} state")["calls"] and office.ask(f"{KENJI} state")["calls"]
        office.ask(f"{cem} hangup")
        page.use("[data-do=pick_up]", ALT + "u")
        page.shows("[data-state=talking]", "Olive Stone")
        page.use("[data-state=talking] [data-do=end]", ALT + "x")
        page.shows("[data-state=held]:last-child", "Ben Winter")
        page.check("hour-held")
        page.use_and_choose(
            "#calls > :last-child [data-do=transfer]", ALT + "t", "Transfer, Zoë Weiß", "Transfer, Ben Winter"
        )
        page.shows("#number-title", "Ben Winter")
        page.paste("sato", ENTER)
        office.picks_up(KENJI)
        page.use("[data-state=talking] [data-do=connect]", ALT + "t")
        page.shows("[data-state=held]:only-child", "Zoë")
        page.use("[data-do=resume]", ALT + "h")
        page.use("[data-state=talking] [data-do=end]", ALT + "x")
        office.phone_is(ZOE)
        page.use("#parked .person")
        page.shows("[data-state=talking]", "Anna Sommer")
        self.hang_up(anna, ben)
        page.choose_list("recent")

    def watched_phones(self) -> None:
        """The settings are older than the watches, and phone 5999 does not exist."""
        office, page = self.office, self.page
        page.choose_list("people")
        office.ask(f"phone {SPARE}")
        office.ask(f"cli database put DND {SPARE} YES")
        office.ask(f"cli database put CF {SECOND_SPARE} {KENJI}")
        office.list_users((SPARE, "Quinn Quiet"), (SECOND_SPARE, "Finn Fort"), ("5999", "Nora Nowhere"))
        page.shows("#colleagues", f"Finn Fort\nto {KENJI}")
        page.shows("#colleagues", f"{SPARE} · do not disturb")
        until(
            "her phone is refused",
            lambda: "does not exist" in str(exchange("GET", f"{ADMIN}/api/v1/sessions?like=5999")),
        )
        # The page has a later state than that.
        office.ask(f"{KENJI} dial {ZOE}")
        page.shows("#ringing", "Zoë")
        page.has("document.querySelector(`#colleagues [data-number$='5999'] .quiet`).innerText", "5999")
        self.hang_up(KENJI)
        page.choose_list("recent")

    def five_hundred_colleagues(self) -> None:
        office, page = self.office, self.page
        page.choose_list("people")
        office.list_users(*((str(6000 + n), f"Aaron Adler {n:03}") for n in range(500)))
        page.shows("#colleagues", "Aaron Adler 499")
        page.lacks("[data-moving]")
        in_sight = page.run(
            f"return [...document.querySelectorAll('#colleagues .person')].filter((one) => !({IS_COVERED})(one)).length"
        )
        assert in_sight >= 24 or not page.is_at_desk, in_sight
        assert len(self.as_olive("/people")["colleagues"]) == 4, "only those of her department"
        if not page.is_at_desk:
            page.scroll_to_top()
            page.point_at(page.middle_of("#colleagues > :nth-child(2) .person"))
        before = page.places("#colleagues li")
        ben = office.customer_dials("Ben Winter", MARKED)
        page.shows("#ringing", "Ben Winter")
        anna = office.customer_dials("Anna Sommer", f"*1{ZOE}")
        page.has_texts("#ringing b", "Ben Winter", "Anna Sommer")
        first, second = page.places("#ringing li")
        assert first["top"] < second["top"], "the question numbers the calls from the top"
        after = page.places("#colleagues li")
        assert all(
            abs(now["y"] - then["y"]) < 1 and now["x"] == then["x"] for now, then in zip(after, before, strict=True)
        ), (before[0], after[0])
        page.check("five-hundred")
        choices = f"Pick up, Ben Winter · Ringing: {MARKUP}", "Pick up, Anna Sommer · Ringing: Kenji Sato, Zoë Weiß"
        page.use_and_choose("#ringing > :last-child button", ALT + "u", *choices)
        page.shows("[data-state=talking]", "Anna Sommer")
        self.hang_up(anna, ben)
        page.press("/")
        page.paste("adler")
        page.shows("#dial-found > :nth-child(21)", "480 more")
        page.paste(" 499")
        page.shows("#dial-found", "6499")
        page.press(*BACKSPACE * len("adler 499"))

    def lost_phone_system(self) -> None:
        self.office.ask("kill")
        self.page.has("document.getElementById('own-status').dataset.status", "out_of_service")
        self.page.has(
            "(await import('/page/phone_language.js')).t('problem_system_unreachable') === document.getElementById('own-status').innerText"
        )

    def pickup_parking_and_mailbox(self) -> None:
        office, page = self.office, self.page
        page.scroll_to_top()
        # The customer is Zoë's second caller.
        office.ask(f"{KENJI} dial {ZOE}")
        office.picks_up(ZOE)
        anna = office.customer_dials("Anna Sommer", ZOE)
        page.shows("#ringing", "Anna Sommer")
        page.has_in_sight("#ringing button")
        page.has("document.title.includes('Ringing: Zoë Weiß')")
        page.check("pickup")
        # The page learns of a colleague's calls with a delay, so its row can still be that of the former caller.
        ringing = "document.querySelector('#ringing [data-do=pick_up]').dataset.ringing"
        call = page.run(f"const call = {ringing}; {ringing} = 'former'; return call")
        page.use("[data-do=pick_up]")
        page.shows("#phone-outcome", "has ended")
        page.run(f"{ringing} = {call!r}")
        page.use("[data-do=pick_up]")
        page.shows("[data-state=talking]", "Anna Sommer")
        office.ask(f"{KENJI} hangup")
        office.phone_is(ZOE)
        page.use("[data-do=park]", ALT + "p")
        page.shows("#parked", "Anna Sommer")
        office.phone_is(GRACE)
        page.has("document.title.includes('1 parked')")
        page.check("parked")
        page.choose_list("people")
        page.use("#parked .person")
        page.shows("[data-state=talking]", "Anna Sommer")
        page.lacks("#parked li")
        page.use(f"#colleagues .person[data-number$='{KENJI}']")
        page.use("[value=do_to_mailbox]")
        until(
            "Anna is in Kenji's mailbox",
            lambda: CUSTOMERS["Anna Sommer"] in str(office.ask(f"cli database get VOICEMAIL {KENJI}")),
        )
        self.hang_up(anna)
        page.choose_list("recent")
        page.use("#mailbox")
        until("Grace is in her mailbox", lambda: "VoiceMailMain" in str(office.ask("channels")))
        self.hang_up(GRACE)

    def queue(self) -> None:
        office, page = self.office, self.page
        page.unfold_queues()
        for code, state in [("45", "0 waiting"), ("46", "You are paused")]:
            page.use(f"#queues [data-number='*{code}600']")
            page.shows("#queues", state)
            self.hang_up()
        ben = office.customer_dials("Ben Winter", "600")
        page.shows("#queued", "Ben Winter")
        page.shows("#queues [data-number='*46600']", "End pause")
        page.check("queue")
        page.use("#queues [data-number='*46600']")
        page.shows("[data-state=incoming]", "Ben Winter")
        office.ask(f"{GRACE} mode auto")
        page.shows("[data-state=talking]", "for Sales")
        office.ask(f"{GRACE} mode")
        self.hang_up(ben)
        page.use("#queues [data-number='*45600']")
        page.shows("#queues", "You are logged out")
        self.hang_up()
        page.unfold_queues(False)

    def queues_and_forwardings_of_others(self) -> None:
        """Only the front desk sees them."""
        office, page = self.office, self.page
        page.choose_list("people")
        ben = office.customer_dials("Ben Winter", "600")
        page.shows("#queued", "Ben Winter")
        office.ask(f"cli queue add member PJSIP/{ZOE} to 600")
        page.has("document.getElementById('queues-says').textContent.endsWith('1 waiting')")
        page.unfold_queues()
        page.shows("#queues", "1 waiting · You are logged out")
        page.has_texts("#queues .agents", "Zoë Weiß")
        [queue] = self.as_olive("/people")["front_desk"]["queues"]
        assert (queue["callers"], queue["agents"]) == ([], [])
        page.check("queue-of-others")
        office.picks_up(ZOE)
        self.hang_up(ben)
        office.ask(f"cli queue pause member PJSIP/{ZOE} queue 600")
        page.has_texts("#queues .agents", "Zoë Weiß (paused)")
        office.ask(f"cli queue remove member PJSIP/{ZOE} from 600")
        olive = f"#colleagues [data-number$='{WITHOUT_REMOTE_CONTROL}'] .quiet"
        until("Olive's page is ready", lambda: self.as_olive("")["status"] == "ready")
        page.use("#forward")
        page.paste("sato", ENTER)
        until("Olive sees that Grace forwards", lambda: "'forwarded'" in str(self.as_olive("/people")))
        assert not any(one["forwarded_to"] for one in self.as_olive("/people")["colleagues"])
        page.use("#forward")
        office.stores("CF", None)
        for number, words in [(KENJI, f"to {KENJI}"), ("01715550", "to 01715550"), (None, WITHOUT_REMOTE_CONTROL)]:
            exchange("POST", f"{PAGE}/api/v1/phone/command", {"do": "forward", "number": number}, self.olives_token)
            page.has_texts(olive, words)
        page.unfold_queues(False)
        page.choose_list("recent")

    def cover_for_a_colleague(self) -> None:
        office, page = self.office, self.page
        zoe = f"#colleagues li:has([data-number$='{ZOE}'])"
        page.choose_list("people")
        page.use(f"{zoe} [data-cover]")
        page.paste("01715550", ENTER)
        page.shows("#phone-outcome", "can only go to another colleague")
        page.use(f"{zoe} [data-cover]")
        page.paste("sato")
        page.type("#away-text", MARKUP)
        page.check("cover")
        page.press(ENTER)
        office.stores("CF", KENJI, ZOE)
        page.shows(zoe, MARKUP)
        page.check("covered")

        anna = self.answer_customer("Anna Sommer")
        page.use("[data-do=transfer]", ALT + "t")
        page.paste("weiß")
        page.shows("#number-found", MARKUP)
        page.lacks("#away-field")
        page.has("document.querySelectorAll('#phone-main img, dialog img').length", 0)
        page.press(*BACKSPACE * len("weiß"), ESCAPE)
        self.hang_up(anna)
        page.use(f"{zoe} [data-cover]")
        page.use("#number-ways [value=do_do_not_disturb]")
        office.stores("CF", None, ZOE)
        page.has_texts(f"{zoe} :is(.quiet, .away)", f"{ZOE} · do not disturb", MARKUP)
        page.use(f"{zoe} [data-cover]")
        page.use("#number-ways [value=cover_end]")
        office.stores("DND", None, ZOE)
        page.lacks(f"{zoe} .away")
        page.has_texts(f"{zoe} .quiet", ZOE)
        page.choose_list("recent")

    def own_text_for_colleagues(self) -> None:
        page = self.page
        page.lacks("#away-part")
        page.use("#quiet", " ")
        page.use("#away-change")
        page.paste("Back on Monday", ENTER)
        page.shows("#away-part", "Back on Monday")
        until("Olive sees it", lambda: "Back on Monday" in str(self.as_olive("/people")))
        page.check("away")
        page.use("#quiet", " ")
        page.lacks("#away-part")

    def second_number_and_filter(self) -> None:
        page = self.page
        page.press("/")
        page.paste("hafen")
        page.use("#dial-found [data-number*='1715550']")
        page.shows("[data-state=talking]", "Hafen GmbH")
        self.hang_up(GRACE)
        self.miss("0301230")
        page.press("/")
        page.paste("0301230")
        page.has_texts("#recent-calls b", "0301230")
        page.check("search")
        page.use("#recent-calls .person")
        page.shows("[data-state=talking]", "0301230")
        page.shows("#recent-calls", "Hafen GmbH")
        self.hang_up(GRACE)
        page.use(f"{CALL_BACK} [data-do=done]")

    def lost_connection(self) -> None:
        self.office.node.send_signal(signal.SIGSTOP)
        self.page.shows("body", "No connection")
        self.page.check("lost")
        self.office.node.send_signal(signal.SIGCONT)
        self.page.has("document.body.innerText.includes('No connection')", False)

    def failed_calls(self) -> None:
        # The last digit decides how an outside number of the lab behaves.
        for number, reason in {"0305553": "This number does not exist", "0305551": "Busy"}.items():
            self.dial(number)
            self.page.shows("#call-failed", f"{reason}\n{number}")
            self.hang_up()
        before = self.office.ask("dialled")["0305551"]
        self.page.use("#call-failed button")
        until("the number is dialled again", lambda: self.office.ask("dialled")["0305551"] == before + 1)
        self.hang_up()
        self.page.check("busy")

    def forwarding_and_voicemail(self) -> None:
        office, page = self.office, self.page
        page.use("#forward")
        page.paste("sato", ENTER)
        office.stores("CF", KENJI)
        office.ask(f"{GRACE} dial *72{ZOE}")
        office.stores("CF", ZOE)
        self.hang_up()
        page.use("#quiet", " ")
        office.stores("DND", "YES")
        office.ask(f"cli database put CFB {GRACE} {KENJI}")
        (office.inbox / "msg0000.txt").write_text("[message]\n")
        # Asterisk reports none of this. The page asks when it gets the focus.
        page.has("dispatchEvent(new Event('focus')) && !document.getElementById('voicemail').hidden")
        page.shows("#forward-says", f"To Zoë Weiß ({ZOE}) · If busy: to Kenji Sato ({KENJI})")
        page.has("document.title.includes('New voicemail')")
        page.has(f"{NOTIFICATIONS}.some(({{ title }}) => title === 'New voicemail')")
        page.shows("#voicemail:enabled")
        page.check("forwarded")
        office.ask(f"cli database del CFB {GRACE}")
        (office.inbox / "msg0000.txt").unlink()
        page.use("#quiet", " ")
        office.stores("DND", None)
        page.shows("#quiet:not(:checked, [aria-busy])")
        page.use("#forward")
        office.stores("CF", None)
        page.has("dispatchEvent(new Event('focus')) && document.getElementById('voicemail').hidden")

    def links(self) -> None:
        office, page = self.office, self.page
        before = office.ask("dialled")
        # A click that arrives together with the link, and an Enter that is still held.
        page.run("addEventListener('hashchange', () => document.getElementById('link-call').click(), { once: true })")
        page.run("location.hash = arguments[0]", f"dial={quote('tel:030%20555-0')}")
        page.shows("#link-number", "0305550")
        page.shows("#link-call[aria-disabled=false]:focus")
        page.devtools(
            "Input.dispatchKeyEvent", type="keyDown", key="Enter", text="\r", windowsVirtualKeyCode=13, autoRepeat=True
        )
        page.check("link")
        assert office.ask("dialled") == before
        page.use("#link-call[aria-disabled=false]")
        page.shows("[data-state=talking]", "0305550")
        assert office.ask("dialled")["0305550"] == before.get("0305550", 0) + 1
        page.has("location.hash", "")
        self.hang_up(GRACE)

    def tokens_and_help(self) -> None:
        page = self.page
        page.use("#own-settings")
        page.check("settings")
        page.use("#own-tokens-open")
        page.paste(MARKUP)
        # The second submission does not wait for the first.
        page.run("for (const _ of [1, 2]) document.getElementById('own-token-form').requestSubmit()")
        page.shows("#own-tokens", MARKUP)
        page.has("document.getElementById('own-tokens-problem').textContent", "")
        page.check("tokens")
        token = page.run("return document.activeElement.value")
        assert exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": ZOE}, token)[0] == 200
        self.office.phone_is(ZOE, "ringing")
        self.hang_up(GRACE)
        page.use("#own-tokens button")
        page.lacks("#own-tokens li")
        assert exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": ZOE}, token)[0] == 401
        page.press(ESCAPE, ESCAPE)
        page.use("#own-help")
        page.use("summary")
        page.shows("#own-guide", "Ask first")
        page.check("help")
        page.use("summary")
        page.press(ESCAPE)

    def hears(self, phone: str, keys: str) -> None:
        until(
            f"{phone} has got {keys}",
            lambda: [call["digits"] for call in self.office.ask(f"{phone} state")["calls"]] == [keys],
        )

    def pasted_numbers(self) -> None:
        office, page = self.office, self.page
        first = "#dial-found li:first-child"
        page.press("/")
        for text, shown in {
            "069 555 \u2013 0": "0695550",
            "Tel.: +49 (0)69 5550": "+49 69 5550",
            "Room 101": "No colleague has this name",
            "\u96fb\u8a71\uff1a\uff15\uff11\uff10\uff12": "Zoë Weiß",
            "069 5550 / 069 5558": "more than one number",
            "1-800-FLOWERS": "No colleague has this name",
            "+49 69 5550 x12": "+49 69 5550 ext. 12\nAsk for the extension",
        }.items():
            page.edit("selectAll")
            page.paste(text)
            page.shows(first, shown)
        page.check("pasted-number")
        office.ask("outside:+49695550 mode")
        page.use(f"{first} + li .person")
        self.hears("outside:+49695550", "12")
        self.hang_up(GRACE)
        self.talk_to_zoe()
        page.use("[data-do=transfer]", ALT + "t")
        page.paste("Phone +49 69 5550,,1#")
        page.shows("#number-found", "+49 69 5550\nAfter the answer: 1#")
        page.use("[value=transfer_now]")
        page.shows("#number-problem", "only in your own call")
        page.click("#number-text")
        page.edit("selectAll")
        page.paste("Phone +49 69 555\u20130")
        page.use("[value=transfer_now]")
        self.hears("outside:+49695550", "")
        self.hang_up(ZOE)

    def pin_after_the_answer(self) -> None:
        office, page = self.office, self.page
        # This number rings until it is answered.
        meeting = "outside:+49695552"
        office.ask(f"{meeting} mode")
        page.press("/")
        page.paste("PIN: 77 01#")
        page.edit("selectAll", "cut")
        self.dial("+49 69 5552,,820445#,*9")
        page.shows("[data-state=ringing]")
        office.ask(f"{meeting} answer")
        self.hears(meeting, "820445#*9")
        page.use("[data-do=digits]", ALT + "k")
        page.edit("paste")
        self.hears(meeting, "820445#*97701#")
        page.press(ESCAPE)
        self.hang_up(GRACE)
        page.shows(NEWEST_CALL, "+49 69 5552")
        # A program calls a menu of Asterisk itself.
        page_token = page.run("return (await import('/page/phone_api.js')).token()")
        token = exchange("POST", f"{ADMIN}/api/v1/tokens", {"name": f"pin {page.is_at_desk}", "scope": "dial"})[1][
            "token"
        ]
        user = exchange("GET", f"{PAGE}/api/v1/phone", token=page_token)[1]["user"]
        office.ask(f"cli database del PIN {GRACE}")
        assert (
            exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": f"Tel. 66 {GRACE},9731", "user": user}, token)[0]
            == 200
        )
        office.stores("PIN", "9731")
        self.hang_up(GRACE)
        schemas = exchange("GET", f"{ADMIN}/api/openapi.json")[1]["components"]["schemas"]
        reading = exchange("POST", f"{PAGE}/api/v1/phone/number", {"text": "+49 69 5550,,820445#"}, page_token)[1]
        assert [set(reading), set(reading["target"])] == [
            set(schemas[name]["required"]) for name in ("ReadingView", "TargetView")
        ]
        for command in ({"do": "forward"}, {"do": "add_favourite"}):
            status, refusal = exchange(
                "POST", f"{PAGE}/api/v1/phone/command", command | {"number": "+49695550,,820445#"}, page_token
            )
            assert (status, "invalid_number" in refusal) == (409, True), refusal
        kept = [
            exchange("GET", f"{PAGE}/api/v1/phone", token=page_token),
            Path(tempfile.gettempdir(), "voter1.log").read_text(),
        ]
        assert all("820445#" not in str(one) for one in kept) and "49695552" in str(kept[0])

    def companies_of_callers(self) -> None:
        for number, title, about in [
            ("02215550", "Acme", "02215550"),
            ("01725550", "Eve Lang", "Acme"),
            ("02115550", "Ida Berg", "Werft AG"),
        ]:
            self.office.ask(f"outside:{number} dial {GRACE}")
            self.page.use("[data-do=answer]", ALT + "a")
            self.page.shows("#calls h2", title)
            self.page.shows("#calls .who p", f"talking · {number}")
            self.page.shows("#calls .who > :last-child", about)
            self.hang_up(GRACE)

    def numbers_in_links(self) -> None:
        page = self.page
        for link, text in {
            "tel:+49 (0)30/555-0": "+49 30 5550",
            "TEL:+19005550100;ext=5102": "+1 900 555 0100 ext. 5102",
            "tel:555-0100;phone-context=+1-425": "+1 425 555 0100",
            "tel:112;phone-context=+49": "112",
            "callto:+49695550,,820445%23": "After the answer: 820445#",
            "*72%23": "*72#",
            "\uff15\uff11": "51",
        }.items():
            page.run("location.hash = arguments[0]", f"dial={quote(link)}")
            page.has(f"document.querySelector('#link-dialog[open]')?.innerText.split('\\n').includes({text!r})")
            page.press(ESCAPE)
        for link in ("sip:nobody@contoso.com", "5102\u202e0090", "1" * 65, "%", ""):
            page.run(
                "document.getElementById('phone-outcome').replaceChildren(); location.hash = arguments[0]",
                f"dial={quote(link)}",
            )
            page.shows("#phone-outcome", "no valid phone number")
        page.run("document.getElementById('phone-outcome').replaceChildren()")
        for number, text in {
            "tel:+49301234567": "+49 30 1234567",
            "+12065550111": "+1 206 555 0111",
            "tel:+1;ext=5102": "5102",
            "+1": "+1",
        }.items():
            self.page.has(f"(await import('/page/phone_people.js')).plain_number('{number}')", text)

    def several_tabs(self) -> None:
        office, page = self.office, self.page
        self.clear_recent()
        second = page.devtools("Target.createTarget", url=PAGE)["targetId"]
        page.switch_to(second)
        page.shows("#own-status[data-status=ready]")
        office.ask(f"{ZOE} dial {GRACE}")
        page.shows("[data-state=incoming]")
        page.notifies(ZOE_CALLS)
        page.click_notification("answer")
        office.phone_is(ZOE, "up")
        self.hang_up(ZOE)
        # The second tab rests in the background, until the first one is closed.
        page.switch_to(page.first_tab)
        page.devtools("Page.bringToFront")
        page.open(f"{PAGE}/livez")
        office.ask(f"{ZOE} dial {GRACE}")
        page.notifies(ZOE_CALLS)
        office.picks_up(GRACE)
        page.notifies()
        self.hang_up(ZOE)
        # No page is open during this call.
        page.devtools("Target.closeTarget", targetId=second)
        office.ask(f"{GRACE} dial 0305558")
        office.phone_is(GRACE, "up")
        self.hang_up(GRACE)
        page.open(PAGE)
        page.shows(f"{NEWEST_CALL}[data-result=answered]", "0305558")

    def app(self) -> None:
        page = self.page
        assert page.devtools("Page.getInstallabilityErrors") == {"installabilityErrors": []}
        parsed = page.devtools("Page.getAppManifest")
        assert parsed["errors"] == []
        assert parsed["manifest"]["protocolHandlers"] == [{"protocol": "tel", "url": f"{PAGE}/phone#dial=%s"}]
        page.use("#own-settings")
        page.shows("#install")
        page.devtools("Page.setRPHRegistrationMode", mode="autoAccept")
        page.use("#take-links")
        page.shows("#take-links-says", "confirm")
        page.open(CRM)
        page.run(
            "document.body.append(Object.assign(document.createElement('a'), { href: 'tel:+49-30-5550', text: 'call' }))"
        )
        page.click("a")
        page.shows("#link-number", "+49 30 5550")
        page.press(ESCAPE)
        # The second link reaches the open window of the app.
        app = f"{PAGE}/phone"
        page.devtools("PWA.install", manifestId=app, installUrlOrBundleUrl=app)
        page.devtools("PWA.changeAppUserSettings", manifestId=app, displayMode="standalone")
        windows = set()
        for number in (ZOE, KENJI):
            windows.add(page.devtools("PWA.launch", manifestId=app, url=f"{app}#dial=tel%3A{number}")["targetId"])
            page.switch_to(page.target("/phone"))
            page.shows("#link-number", number)
        [window] = windows
        page.switch_to(page.first_tab)
        page.devtools("Target.closeTarget", targetId=window)

    def phone_without_remote_control(self) -> None:
        self.sign_out()
        self.sign_in(WITHOUT_REMOTE_CONTROL)
        self.office.ask(f"{ZOE} dial {WITHOUT_REMOTE_CONTROL}")
        self.page.notifies(["Zoë Weiß is calling", "Decline"])
        self.page.lacks("[data-do=answer]")
        self.page.lacks("#change-phone")
        self.page.use("[data-do=end]")
        self.hang_up()
        self.sign_out()
        self.sign_in(GRACE)

    def no_text_is_missing(self) -> None:
        texts = self.page.run("return (await import('/page/phone_language.js')).LANGUAGES")
        forms = [
            {key: sorted(re.findall(r"\{\w+\}", text)) for key, text in one.items() if text} for one in texts.values()
        ]
        assert forms == [forms[0]] * 3, "each language has every text, with the same placeholders"

    def languages(self) -> None:
        page = self.page
        self.page.reach(self.miss("+4915112345670") + " .person")
        page.notifies()
        for accepted, wrong, model, today, notification in [
            ("fr,de-AT,en", "Passwort ist falsch", "KI-Modell", "heute", ["Zoë Weiß ruft an", "Annehmen", "Ablehnen"]),
            ("ja", "パスワードが違う", "AI モデル", "今日", ["Zoë Weiß から着信", "応答", "拒否"]),
        ]:
            page.devtools("Emulation.setUserAgentOverride", userAgent="", acceptLanguage=accepted)
            self.sign_out()
            page.paste(GRACE, TAB, "x", ENTER)
            page.shows("#phone-sign-in-problem", wrong)
            page.check(f"sign-in-{accepted}")
            page.paste(PASSWORD, ENTER)
            page.shows("footer", model)
            self.office.ask(f"{ZOE} dial {GRACE}")
            page.notifies(notification)
            page.use("[data-do=answer]")
            page.shows("[data-state=talking]")
            page.check(f"call-{accepted}")
            self.ask_kenji("transfer", "t")
            page.check(f"consultation-{accepted}")
            self.hang_up(KENJI, ZOE)
            page.has("(await import('/page/phone_language.js')).day_text(Date.now())", today)
        page.devtools("Emulation.setUserAgentOverride", userAgent="", acceptLanguage="en")
        self.sign_out()
        self.sign_in(GRACE)


DAILY = [
    Steps.notifications,
    Steps.crm_and_missed_call,
    Steps.colleagues,
    Steps.hold_and_keypad,
    Steps.transfer_now,
    Steps.ask_first,
    Steps.conference,
    Steps.several_customers,
    Steps.hold_while_another_call_rings,
    Steps.pickup_parking_and_mailbox,
    Steps.queue,
    Steps.failed_calls,
    Steps.second_number_and_filter,
    Steps.forwarding_and_voicemail,
    Steps.links,
    Steps.tokens_and_help,
    Steps.receptionists_hour,
    Steps.watched_phones,
    Steps.second_call_takes_no_shortcut,
    Steps.pasted_numbers,
    Steps.pin_after_the_answer,
    Steps.companies_of_callers,
    Steps.late_key_spares_the_waiting_caller,
    Steps.name_and_done,
    Steps.search_follows_the_phones,
    Steps.busy_morning,
    Steps.reopen,
    Steps.late_tap_settles_nobody,
    Steps.all_done,
    Steps.take_a_message,
    Steps.queues_and_forwardings_of_others,
    Steps.message_of_a_withheld_caller,
    Steps.search_finds_the_calls_of_a_contact,
    Steps.parked_caller_returns,
    Steps.list_at_its_top_shows_a_new_row,
    Steps.message_after_the_call,
    Steps.keys_of_a_closed_question_or_field_dial_nothing,
    Steps.keys_of_a_closed_dialog_dial_nothing,
    Steps.transferred_call_names_both_parties,
    Steps.new_password_is_shown,
    Steps.call_shows_its_message,
    Steps.cover_for_a_colleague,
    Steps.own_text_for_colleagues,
]
CHEAP = [Steps.numbers_in_links, Steps.rows_name_the_team, Steps.no_text_is_missing]
COSTLY = [Steps.lost_connection, Steps.several_tabs, Steps.app, Steps.phone_without_remote_control, Steps.languages]
# These change the office permanently.
LAST = [Steps.idle_front_desk, Steps.five_hundred_colleagues, Steps.lost_phone_system]
ALL = DAILY + CHEAP + COSTLY + LAST
BASIC = [
    Steps.hold_and_keypad,
    Steps.transfer_now,
    Steps.ask_first,
    Steps.receptionists_hour,
    Steps.second_call_takes_no_shortcut,
]


def main() -> None:
    screens = os.environ["ROUND"]
    plans = {"all": {"phone": DAILY[1::2] + CHEAP, "desk": DAILY[::2] + LAST}, "firefox": {"desk": BASIC}}
    plan = plans.get(screens, {screens: ALL})
    by_name = {f"{screen}::{step.__name__}": (screen, step) for screen, listed in plan.items() for step in listed}
    planned = [step.__name__ for _, step in by_name.values()]
    wanted = chosen(planned, planned)
    work = Path(tempfile.gettempdir())
    with closing(Office(work)) as office:
        if screens == "firefox":
            start_driver(work, driver=("/var/tmp/lyncpin-geckodriver/bin/geckodriver", "--log=fatal"))
        else:
            start_driver(work)
        steps = Steps(office, Firefox() if screens == "firefox" else Page())

        def run(name: str) -> None:
            screen, step = by_name[name]
            steps.page.set_screen(is_at_desk=screen == "desk")
            step(steps)

        run_cases([name for name, (_, step) in by_name.items() if step.__name__ in wanted], run, share_a_site=True)


if __name__ == "__main__":
    main()
