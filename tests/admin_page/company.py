"""The site that the cases share: a pair with four users, of whom three are signed in with Lync."""

from typing import Any
from urllib.parse import quote

from checked_page import CheckedPage
from gateway import ADMIN, pbx
from interceptor import Interceptor
from lab_pair import LabPair, end_calls, line_of, ring
from lync import Client
from rig import NODES, PASSWORD, TOKEN, until

PHONES = {"alice": "5101", "bob": "5102", "carol": "5103", "dave": "5104"}
USERS_FILE = "sip,line,device,name,department\n" + "".join(
    f"sip:{name}@contoso.com,{line_of(phone)},{phone},{name.title()} Ager,Sales\n"
    for name, phone in PHONES.items()
    if name != "bob"
)
# This user is entered by an administrator.
BOB = {
    "user": "sip:bob@contoso.com",
    "line": line_of("5102"),
    "device": "5102",
    "name": "Bob Ager",
    "department": "Sales",
}
# Each part would have an effect in a page that builds markup from text.
MARKUP = """<img src="/planted" onerror="window.hit = 1"><script>window.hit = 2</script>'"&lt;b&gt;"""


class Page(CheckedPage):
    def reset(self) -> None:
        super().reset()
        self.preload("performance.setResourceTimingBufferSize(10000)")
        # Only the page of node2 begins with the form for signing in.
        self.preload(f"if (location.port && origin !== {ADMIN[2]!r}) sessionStorage['lyncpin-token'] ??= {TOKEN!r}")

    def has_verdict(self, words: str = "All is well") -> None:
        self.shows("#verdict-title", words)

    def confirm(self, question: str, *outcome: str) -> None:
        self.shows("#confirm-title", question)
        self.enter("#operator", "on call")
        self.activate("#confirm-yes")
        self.shows_all("#confirm-outcome", *outcome)
        self.activate("#confirm-no")

    def requests(self) -> list[str]:
        return list(self.run("return performance.getEntriesByType('resource').map(({ name }) => name)"))

    def has_run_no_markup(self) -> None:
        self.has_count("img, main script", 0)
        self.has("window.hit ?? null", None)
        assert not [url for url in self.requests() if url.endswith("/planted")]


class Stranger(Client):
    """A Lync client whose name contains markup."""

    user_agent = MARKUP


class Company(LabPair):
    def __init__(self, page: Page) -> None:
        super().__init__(USERS_FILE, 'without_quorum = "serve_alone"')
        self.page = page
        self.interceptor = Interceptor(ADMIN[1])
        self.lync: dict[str, Client] = {}

    def prepare(self) -> None:
        """Starts the site, or undoes what the last case has changed."""
        self.interceptor.reset()
        end_calls()
        self.until_well()
        entered = self.admin("GET", "users?source=entered")["users"]
        for user in entered:
            if user["user"] != BOB["user"]:
                self.admin("DELETE", self.route_of(user))
        if not any(user["user"] == BOB["user"] for user in entered):
            self.admin("POST", "users", BOB)
        if not self.lync:
            for name in ("alice", "bob", "carol"):
                self.sign_in(name)

    def open(self, view: str = "") -> None:
        """Opens the page of node1 through the interceptor."""
        self.page.open(f"{self.interceptor.url}/#{view}")
        self.page.shows("#main")
        self.page.run("sessionStorage.setItem('lyncpin-operator', 'on call')")

    def user(self, name: str) -> Any:
        [user] = self.admin("GET", f"users?like={name}@")["users"]
        return user

    def route_of(self, user: Any) -> str:
        return f"users/{quote(user['id'], safe='')}?version={user['version']}"

    def ensure_account(self, name: str, role: str) -> None:
        if name not in self.accounts():
            self.admin("POST", "accounts", {"name": name, "role": role, "password": PASSWORD}, node=2)

    def accounts(self) -> dict[str, Any]:
        return {account["name"]: account for account in self.admin("GET", "accounts", node=2)}

    def sign_in(self, name: str) -> None:
        self.lync[name] = Client(self.front_end, f"sip:{name}@contoso.com", line_of(PHONES[name]))

    def refuse_sign_in(self, name: str, line: str = line_of("9999")) -> None:
        try:
            Stranger(self.front_end, f"sip:{name}@contoso.com", line)
        except AssertionError as refusal:
            assert "SIP/2.0 40" in str(refusal), refusal
        else:
            raise AssertionError(f"{name} has signed in with {line}")
        # Without a success in between, the verdict would warn that all sign-ins fail.
        self.lync["carol"].request("BYE", "RequestSystemStatus", "")
        self.sign_in("carol")

    def begin_calls(self) -> None:
        """Alice talks and holds another call, and Bob's phone rings."""
        for caller in ("+14165550102", "+14165550202"):
            ring(PHONES["alice"], caller)
            pbx("answer", device=PHONES["alice"])
        ring(PHONES["bob"], "+14165550302")

        def states() -> list[str]:
            return sorted(call["state"] for one in self.admin("GET", "sessions")["sessions"] for call in one["calls"])

        until("the node has the calls", lambda: states() == ["alerting", "connected", "hold"], every_s=0.05)

    def service(self, node: int) -> Any:
        return self.admin("GET", "node", node=node)["service"]

    def gather_at(self, node: int) -> None:
        """Moves all sessions to this node."""
        other = sum(NODES) - node
        self.front_end.node = node
        while self.service(other)["sessions"]:
            self.admin("POST", "switchover", b"", other)


def cut_link(link: str) -> None:
    pbx("refuse", link=link, on=True)
    pbx("drop", link=link)
