"""A pair with generated people, contacts, accounts, call-backs and history. All of its people are signed in to Lync."""

import json
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from itertools import count
from pathlib import Path
from random import Random
from typing import Any

from crm import PORT as CRM_PORT
from crm import Crm
from gateway import Gateway, page_token, pbx
from lync import Client, FrontEnd
from outside_calls import write_history
from postfix import SETTINGS as MAIL
from rig import DIRECT, PASSWORD, PROGRAM, TOKEN, VOTERS, insist, until
from scripted_mail import ScriptedMail
from simulated_site import FIRST, GIVES_UP_AFTER_S, address, line

PAGE = "http://127.0.0.1:8081"
CONTACTS_FOR_EACH, PEOPLE_FOR_EACH_ACCOUNT, PEOPLE_FOR_EACH_CALL_BACK = 4, 20, 2
# The phones of the people who act in the rows. Only the first has two lines, and only the second is the front desk.
ANNA, DESK, BEN, LYNC = range(FIRST, FIRST + 4)
SPARE_PHONES, CALLS_A_SECOND = 100, 100
SYLLABLES = [start + vowel for start in "bdfghklmnprstvwz" for vowel in "aeiouö"]
DEPARTMENTS = ["Sales", "Support", "Finance", "Legal", "Research", "Production", "Logistics", "Marketing"]
TABLES = """
[[cti]]
name = "pbx"
address = "csta://127.0.0.1:2890{voter}"
[dial_plan]
country_code = "1"
[calls]
list = "full"
[phone_page]
listen = ["tcp://127.0.0.1:808{voter}"]
callers_shown_to = ["{desk}"]
front_desk_numbers = ["all"]
[[webhooks.receivers]]
name = "crm"
url = "http://127.0.0.1:{crm}/calls"
password_file = "signature"
[mail]
"""


class Company(Gateway):
    def __init__(self, folder: Path, people: int, seed: int) -> None:
        super().__init__(folder)
        self.people, self.random, self.serial = people, Random(seed), count(1)
        self.shared_phones = count(1)
        self.crm, self.mail = Crm(), ScriptedMail()
        self.names = [self.name() for _ in range(people)]
        self.tokens: dict[int, str] = {}

    def open(self) -> None:
        links = "--listen 127.0.0.1:28901 --listen 127.0.0.1:28902"
        self.start_pbx(*f"{links} --first-extension {FIRST} --phones {self.people + SPARE_PHONES}".split())
        (self.folder / "signature").write_text("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")
        mail = "".join(f"{key} = {json.dumps(value)}\n" for key, value in MAIL.items())
        now_ms = int(time.time() * 1000)
        for voter in VOTERS:
            tables = TABLES.format(voter=voter, desk=address(DESK), crm=CRM_PORT) + mail
            # Keep-alives would only add noise to the processor times.
            sip = f"keepalive_s = 0\nsessions_max = {3 * self.people + 1000}"
            self.write(voter, tables, cluster='pace = "wan"', sip=sip)
            if voter in self.nodes:
                (history := self.folder / f"data{voter}/history").mkdir(parents=True)
                write_history(history, self.people, now_ms, lacks_an_hour=False)
        self.start_missing()
        self.until_ready()

        self.ask("POST", "users/import", self.people_file("contoso.com"))
        self.ask("POST", "users", {"user": address(ANNA), "line": line(self.spare(0)), "device": str(self.spare(0))})
        self.ask("POST", "contacts/import", self.contacts_file(CONTACTS_FOR_EACH * self.people))
        self.sign_in_to_lync()
        for phone in range(FIRST, FIRST + max(3, self.people // PEOPLE_FOR_EACH_ACCOUNT)):
            self.add_account(f"user{phone}", address(phone))
        self.tokens = {phone: page_token(PAGE, f"user{phone}", send=insist) for phone in (ANNA, DESK, BEN)}
        self.page(ANNA, "PUT", "/appearance", {"line": line(ANNA), "device": str(ANNA)})
        for phone in self.tokens:
            self.until_page(phone, lambda view: view["status"] == "ready")
        self.ask("POST", "accounts", {"name": "grace", "role": "administrator", "password": PASSWORD})
        self.lync = Client(FrontEnd(), address(LYNC), line(LYNC))
        self.miss_calls(self.people // PEOPLE_FOR_EACH_CALL_BACK)

    def sign_in_to_lync(self) -> None:
        users = f"lab users --gateway 127.0.0.1:5071 --users {self.people - 4} --first {FIRST + 4} --quiet"
        patterns = "--user-pattern sip:user{n}@contoso.com --line-pattern tel:+1425{n:07};ext={n}"
        load = "--sign-ins-per-s 600 --calls-per-s 0 --duration-s 36000 --patience-ms 60000"
        self.spawn("users", PROGRAM, *f"{users} {patterns} {load}".split())

        def have_signed_in() -> bool:
            """Each phone also has a watch."""
            links = [link for node in self.nodes for link in self.admin("GET", "links", node=node)]
            return bool(sum(link["sessions"] for link in links) >= 2 * self.people - 4)

        until("all people are signed in to Lync", have_signed_in, GIVES_UP_AFTER_S, every_s=1)

    def expect_running(self) -> None:
        if exited := [name for name, process in self.running.items() if process.poll() is not None]:
            raise SystemExit(f"{exited} have exited, so the figures are wrong")

    def spare(self, nth: int) -> int:
        """A phone without a person."""
        return FIRST + self.people + nth

    def name(self) -> str:
        words = ("".join(self.random.choices(SYLLABLES, k=self.random.randint(2, 4))) for _ in range(2))
        return " ".join(words).title()

    def outside_number(self) -> str:
        return f"+1206{2_000_000 + next(self.serial)}"

    def people_file(self, domain: str) -> bytes:
        rows = ["sip,line,device,name,department,mail"]
        for phone, name in enumerate(self.names, FIRST):
            department = DEPARTMENTS[phone % len(DEPARTMENTS)]
            rows.append(f"{address(phone)},{line(phone)},{phone},{name},{department},user{phone}@{domain}")
        return "\n".join(rows).encode()

    def contacts_file(self, contacts: int) -> bytes:
        rows = (f"{self.name()},{self.name()} Inc,{self.outside_number()}\n" for _ in range(contacts))
        return ("name,company,phone\n" + "".join(rows)).encode()

    def miss_call(self, phone: int) -> str:
        """Returns the caller's number."""
        caller = self.outside_number()
        pbx("ring", device=str(phone), **{"from": caller})
        pbx("hangup", device=caller)
        return caller

    def miss_calls(self, calls: int) -> None:
        """The front desk owes their call-backs."""
        for phone in range(FIRST + self.people - calls, FIRST + self.people):
            self.miss_call(phone)
            time.sleep(1 / CALLS_A_SECOND)
        until("the front desk has call-backs", lambda: self.page(DESK, "GET")["missed"])
        until("the CRM has all events", lambda: not self.ask("GET", "webhooks")[0]["queued"], GIVES_UP_AFTER_S)

    def ask(self, method: str, path: str, body: object = None, token: str = TOKEN, url: str = "") -> Any:
        """Returns the JSON of the answer, or else its bytes. A stream is only opened.

        A path without a leading slash is below `/api/v1/`.
        """
        headers = {"lyncpin-operator": "bench"} | ({"authorization": f"Bearer {token}"} if token else {})
        if body is not None and not isinstance(body, bytes):
            body, headers["content-type"] = json.dumps(body).encode(), "application/json"
        target = (url or self.admin_urls[1]) + (path if path.startswith("/") else f"/api/v1/{path}")
        try:
            with DIRECT.open(urllib.request.Request(target, body, headers, method=method), timeout=600) as answer:
                kind = answer.headers.get_content_type()
                if kind == "text/event-stream" or path == "trace":
                    return None
                return json.load(answer) if kind == "application/json" else answer.read()
        except urllib.error.HTTPError as error:
            raise SystemExit(f"{method} {path}: {error.code} {error.read().decode()}") from error

    def page(self, phone: int, method: str, path: str = "", body: object = None) -> Any:
        return self.ask(method, f"phone{path}", body, self.tokens[phone], PAGE)

    def until_page(self, phone: int, is_so: Callable[[Any], object]) -> Any:
        until(f"the page of {phone} has changed", lambda: is_so(self.page(phone, "GET")), every_s=0.012)
        return self.page(phone, "GET")

    def ctl(self, *words: str) -> None:
        done = self.command(*words)
        if done.returncode not in (0, 1) or done.stderr.startswith("error"):
            raise SystemExit(f"{words}: {done.stderr}")
