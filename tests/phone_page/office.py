"""An office: a real Asterisk, a node that watches its phones, and their people. tests/run ends the processes."""

from pathlib import Path

from gateway import Gateway
from rig import PASSWORD, Asterisk, accepted, until

ADMIN, PAGE = "http://127.0.0.1:8480", "http://127.0.0.1:8081"
# Any page of another origin will do.
CRM = "http://localhost:8081/livez"
MARKUP = "<img src=x> & {number}"
# Grace uses the page, at the front desk.
GRACE, ZOE, KENJI, MARKED, WITHOUT_REMOTE_CONTROL = "5101", "5102", "5103", "5104", "5105"
NAMES = {
    GRACE: "Grace Hopper",
    ZOE: "Zoë Weiß",
    KENJI: "Kenji Sato",
    MARKED: MARKUP,
    WITHOUT_REMOTE_CONTROL: "Olive Stone",
}
# These phones have no person yet.
SPARE, SECOND_SPARE = "5106", "5107"
# A voice menu, whose lost callers go to the front desk.
MENU = "660000"
# Callers from outside, by their names.
CUSTOMERS = {"Anna Sommer": "0301110", "Ben Winter": "0302220", "Cem Herbst": "0303330"}
CONTACTS = """name,phone,mobile,company
Hafen GmbH,0405550,01715550,
Eve Lang,Tel. 0221 5550,0172 5550,Acme
Tom Kurz,0221 / 555 - 0,,Acme
Ida Berg,0211 5550 x204,,Werft AG
"""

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
file = "users.csv"
contacts_file = "contacts.csv"
reload_s = 1

[calls]
watch = true
list = "full"

[phone_page]
listen = ["tcp://127.0.0.1:8081"]
crm_url = "{crm}?phone={{number}}&name={{name}}"
callers_shown_to = ["all", "grace@contoso.com"]
front_desk_numbers = ["{menu}"]
"""


class Office(Asterisk):
    def __init__(self, work: Path) -> None:
        super().__init__(len(NAMES) + 2)
        self.inbox = self.folder / f"spool/voicemail/default/{GRACE}/INBOX"
        self.inbox.mkdir(parents=True)
        (work / "secret").write_text("lab")
        (work / "contacts.csv").write_text(CONTACTS)
        self.gateway = Gateway(work, voters=[1])
        self.list_users()
        # Unlike the other suites, this node has the default ports and folders.
        self.gateway.files[1].write_text(CONFIGURATION.format(host=self.host, crm=CRM, menu=MENU))
        self.gateway.admin_urls[1] = ADMIN
        self.gateway.use_token(1, work / "data/admin-token")
        self.node = self.gateway.start(1)
        for phone in NAMES:
            self.add_person(phone)

    def add_person(self, phone: str) -> None:
        self.ask(f"phone {phone} {'plain' if phone == WITHOUT_REMOTE_CONTROL else ''}")
        account = {"password": PASSWORD} if phone in (GRACE, WITHOUT_REMOTE_CONTROL) else {}
        person = {
            "name": NAMES[phone],
            "device": phone,
            "user": "grace@contoso.com" if phone == GRACE else "",
        } | account
        until(f"{phone} is added", lambda: accepted("POST", f"{ADMIN}/api/v1/people", person))

    def list_users(self, *users: tuple[str, str]) -> None:
        """Further users, each with a phone and a name. Twenty of them are a department."""
        rows = "".join(
            f"sip:user{phone}@contoso.com,tel:+4989123{phone};ext={phone},{phone},{name},Team {int(phone) // 20}\n"
            for phone, name in users
        )
        self.gateway.replace_file("users.csv", f"sip,line,device,name,department\n{rows}")

    def customer_dials(self, name: str, number: str) -> str:
        """Returns the customer's phone. Only the provider names the caller."""
        phone = f"outside:{CUSTOMERS[name]}"
        self.ask(f"{phone} name {name}")
        self.ask(f"{phone} dial {number}")
        return phone

    def stores(self, family: str, value: str | None, phone: str = GRACE) -> None:
        """Waits for a setting of a phone in Asterisk's database."""
        line = f"Value: {value}" if value else "not found"
        until(
            f"Asterisk has {value} under {family}", lambda: line in str(self.ask(f"cli database get {family} {phone}"))
        )
