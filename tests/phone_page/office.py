"""An office: a real Asterisk, a node that watches its phones, and their people. .ci/phone_page.sh ends the processes."""

import json
import os
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from browser import until
from company import TESTS, Lab

ADMIN, PAGE = "http://127.0.0.1:8480", "http://127.0.0.1:8081"
# Any page of another origin will do.
CRM = "http://localhost:8081/livez"
PASSWORD = "correct horse battery"
MARKUP = "<img src=x> & {number}"
# Grace uses the page.
GRACE, ZOE, KENJI, MARKED, WITHOUT_REMOTE_CONTROL = "5101", "5102", "5103", "5104", "5105"
NAMES = {GRACE: "Grace Hopper", ZOE: "Zoë Weiß", KENJI: "Kenji Sato", MARKED: MARKUP, WITHOUT_REMOTE_CONTROL: "Olive Stone"}
# Callers from outside, by their names.
CUSTOMERS = {"Anna Sommer": "0301110", "Ben Winter": "0302220", "Cem Herbst": "0303330"}
CONTACTS = "name,phone,mobile\nHafen GmbH,0405550,01715550\n"

CONFIGURATION = """
[[cti]]
name = "pbx"
address = "ami://lyncpin@{host}"
password_file = "secret"
astdb = "freepbx"
side_effects = []
read_names = false
pickup_code = "**"
mailbox_code = "*"
own_mailbox_number = "*97"
park_number = "700"
queues = ["600"]
queue_log_in_code = "*45"
queue_pause_code = "*46"

[users]
contacts_file = "contacts.csv"

[calls]
watch = true
list = "full"

[phone_page]
listen = ["tcp://127.0.0.1:8081"]
crm_url = "{crm}?phone={{number}}&name={{name}}"
callers_shown_to = ["all"]
"""


def post(url: str, body: object, token: str = "") -> int:
    headers = {"content-type": "application/json"} | ({"authorization": f"Bearer {token}"} if token else {"lyncpin-operator": "test"})
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(urllib.request.Request(url, json.dumps(body).encode(), headers)) as response:
            return int(response.status)
    except urllib.error.HTTPError as error:
        return error.code


class Office(Lab):
    def __init__(self, work: Path) -> None:
        super().__init__(TESTS / "asterisk/lab.py", "--first", GRACE, "--numbers", str(len(NAMES)))
        [asterisk] = json.loads(self.read())["nodes"]
        self.inbox = Path(asterisk["folder"]) / f"spool/voicemail/default/{GRACE}/INBOX"
        self.inbox.mkdir(parents=True)
        (work / "secret").write_text("lab")
        (work / "contacts.csv").write_text(CONTACTS)
        (work / "node.toml").write_text(CONFIGURATION.format(host=asterisk["host"], crm=CRM))
        with (work / "node.log").open("w") as log:
            self.node = subprocess.Popen([os.environ["LYNCPIN"], "serve", "--config", work / "node.toml"], stderr=log)
        for phone in NAMES:
            self.add_person(phone)

    def add_person(self, phone: str) -> None:
        self.ask(f"phone {phone} {'plain' if phone == WITHOUT_REMOTE_CONTROL else ''}")
        account = {"password": PASSWORD} if phone in (GRACE, WITHOUT_REMOTE_CONTROL) else {}
        person = {"name": NAMES[phone], "device": phone} | account
        until(f"{phone} is added", lambda: post(f"{ADMIN}/api/v1/people", person) == 200)

    def close(self) -> None:
        self.process.communicate()

    def phone_is(self, phone: str, *states: str) -> None:
        """Waits for these calls at the phone itself, oldest first."""
        until(f"the calls of {phone} are {states}", lambda: tuple(self.ask("states")[phone]) == states)

    def picks_up(self, phone: str) -> None:
        self.phone_is(phone, "ringing")
        self.ask(f"{phone} answer")

    def customer_dials(self, name: str, number: str) -> str:
        """Returns the customer's phone. Only the provider names the caller."""
        phone = f"outside:{CUSTOMERS[name]}"
        self.ask(f"{phone} name {name}")
        self.ask(f"{phone} dial {number}")
        return phone

    def stores(self, family: str, value: str | None) -> None:
        """Waits for a setting of Grace's phone in Asterisk's database."""
        line = f"Value: {value}" if value else "not found"
        until(f"Asterisk has {value} under {family}", lambda: line in str(self.ask(f"cli database get {family} {GRACE}")))
