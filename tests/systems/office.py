"""A pair at one phone system, with Lync users, a phone page and a CRM. tests/run ends the processes."""

import itertools
from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import Any

from crm import PORT, Crm
from gateway import Gateway, page_token
from lync import EVERY_S, Client, FrontEnd, Refused
from phone_systems import A, System
from rig import NODES, PASSWORD, VOTERS, NotYet, Processes, exchange, until

NODE = """
[phone_page]
listen = ["tcp://127.0.0.1:808{voter}"]

[users]
contacts_file = "contacts.csv"
"""
DIAL_PLAN = {"country_code": "49", "area_code": "89", "company_number": "+4989123", "extension_digits": 4}
# The keys of a link to Asterisk for the front desk, and for queues that call their agents directly.
ASTERISK_KEYS: dict[str, object] = {
    "park_number": "700",
    "queues": ["600"],
    "queue_log_in_code": "*45",
    "queue_pause_code": "*46",
    "side_effects": ["answer", "resume", "transfer"],
}
RECEIVER = {
    "name": "crm",
    "url": f"http://127.0.0.1:{PORT}/calls",
    "password_file": {"text": "whsec_bHluY3Bpbi10ZXN0LXZlY3Rvci0zMi1ieXRlcy1rZXk="},
    "events": ["ringing", "answered", "changed", "ended", "completed"],
}


def served(method: str, url: str, body: object = None, token: str = "") -> Any:
    """Tries again while a busy pair postpones the request."""
    answers: list[tuple[int, Any]] = []

    def is_served() -> bool:
        answers.append(exchange(method, url, body, token))
        if answers[-1][0] == 503:
            raise NotYet(answers[-1][1])
        return True

    until(f"{method} {url} is served", is_served)
    status, answer = answers[-1]
    if status != 200:
        raise Refused(f"{method} {url} {body}: {status} {answer}")
    return answer


class Page:
    """A person's phone page. It has the methods of a Lync client."""

    def __init__(self, front_end: FrontEnd, user: str, node: int = 0) -> None:
        """Without a node, it uses the same one as Lync."""
        self.front_end, self.node, self.user = front_end, node, f"the page of {user}"
        self.token = page_token(self.url(), user, send=served)

    def url(self) -> str:
        return f"http://127.0.0.1:808{self.node or self.front_end.node}"

    def ask(self, path: str = "", body: object = None) -> Any:
        return served("POST" if body else "GET", f"{self.url()}/api/v1/phone{path}", body, self.token)

    def do(self, command: str, **members: str | bool | None) -> None:
        self.ask("/command", {"do": command} | members)

    def view(self) -> dict[str, str]:
        page = self.ask()
        if page["status"] != "ready":
            raise NotYet(f"It is {page['status']}")
        return {call["id"]: call["state"] for call in page["calls"]}

    def settings(self) -> tuple[bool, bool]:
        page = self.ask()
        return bool(page["forwarded_to"]), page["is_do_not_disturb"]


def shows(client: Client | Page, *states: str) -> list[str]:
    """Waits for exactly these calls. Returns their ids in the same order."""
    calls: dict[str, str] = {}

    def is_shown() -> bool:
        nonlocal calls
        if sorted((calls := client.view()).values()) != sorted(states):
            raise NotYet(f"It shows {calls}")
        return True

    until(f"{client.user} shows {states}", is_shown, every_s=EVERY_S)
    return sorted(calls, key=lambda call: states.index(calls[call]))


class Office:
    def __init__(
        self,
        folder: Path,
        system: Callable[[Processes], System],
        is_pair: bool = True,
        link: Mapping[str, object] = {},
        with_password: Collection[str] = (A,),
        is_imported: bool = False,
        pace: str = "wan",
        sections: Mapping[str, object] = {},
    ) -> None:
        """A single node applies settings at once, because it waits for no other. `link` adds keys to those of the guide."""
        self.services = Gateway(folder, VOTERS if is_pair else [1], served, restarts=True, has_tls=is_pair)
        self.nodes, self.start = self.services.nodes, self.services.start
        self.crm, self.front_end = Crm(), FrontEnd()
        self.callers = (f"+4930123{n}0" for n in itertools.count(100))
        (folder / "contacts.csv").write_text("name,phone\n")
        for name in ["run", *(f"run{voter}" for voter in VOTERS)]:
            (folder / name).mkdir()
        for voter in self.services.voters:
            # Each machine has its own folder `run`, as it has its own /run.
            mount = f'mount --bind {folder}/run{voter} {folder}/run && exec "$@"'
            self.services.launchers[voter] = ["unshare", "--mount", "sh", "-c", mount, "-"]
            self.services.write(
                voter, NODE.format(voter=voter), "stored_settings = true", f'name = "office"\npace = "{pace}"'
            )
        self.system = system(self.services)
        self.services.start_missing()
        self.link = {"name": "pbx", **self.system.link, **link}
        calls = {"watch": True, "list": "full", **self.system.calls}
        self.save(
            {
                "cti": [self.link, *({**self.link, **keys} for keys in self.system.further_links)],
                "calls": calls,
                "dial_plan": {**DIAL_PLAN, **self.system.dial_plan},
                "webhooks": {"receivers": [RECEIVER]},
                **sections,
            }
        )
        if is_imported:
            self.import_from_freepbx()
        else:
            for phone in self.system.phones:
                person = {"name": f"Person {phone}", "device": phone, "user": f"sip:{phone}@contoso.com"}
                self.admin("POST", "people", person | ({"password": PASSWORD} if phone in with_password else {}))
        self.lync = {
            user["device"]: Client(self.front_end, user["user"], user["line"])
            for user in self.admin("GET", f"users?max={len(self.system.phones)}")["users"]
        }
        self.page = Page(self.front_end, A)

    def import_from_freepbx(self) -> None:
        """The columns are those of the Bulk Handler. Each person then accepts an invitation."""
        table = "extension,password,name,voicemail,outboundcid,sipname,tech,dial,description,voicemail_email\n"
        for phone in self.system.phones:
            table += f"{phone},,Person {phone},default,,,pjsip,PJSIP/{phone},Desk,{phone}@contoso.com\n"
        self.admin("POST", "users/import", table.encode())
        for invitation in self.admin("POST", "invitations", {})["invitations"]:
            body = {"token": invitation["link"].rpartition("=")[2], "password": PASSWORD}
            served("POST", "http://127.0.0.1:8081/api/v1/phone/invitation", body)

    def admin(self, method: str, path: str, body: object = None, node: int = 0) -> Any:
        return self.services.admin(method, path, body, node or self.front_end.node)

    def change(self, sections: dict[str, Any]) -> dict[str, Any]:
        return {"base": self.admin("GET", "settings")["version"], "sections": sections}

    def save(self, sections: dict[str, Any]) -> None:
        version = self.admin("POST", "settings", self.change(sections))["version"]
        in_use = [version] * len(self.nodes)
        until(
            "each node uses the settings",
            lambda: [node["version"] for node in self.admin("GET", "settings")["nodes"]] == in_use,
        )
        self.until_whole()

    def change_link(self, keys: dict[str, object], **sections: object) -> None:
        [link] = self.admin("GET", "settings")["sections"]["cti"]
        self.save({"cti": [link | keys]} | sections)

    def until_whole(self) -> None:
        """Also starts a node that was stopped."""
        self.services.start_missing()
        self.services.until_ready()
        if len(self.nodes) > 1:
            until("nothing stands against the loss of a node", lambda: self.services.may_lose_node(self.front_end.node))

    def gather(self) -> int:
        """Moves all sessions to the node that Lync uses. Returns the other node."""
        other = sum(NODES) - self.front_end.node

        def is_empty() -> bool:
            exchange("POST", f"http://127.0.0.1:848{other}/api/v1/switchover", b"")
            return not self.admin("GET", "node", node=other)["service"]["sessions"]

        until(f"node {other} has no sessions", is_empty)
        return other

    def sign_in_again(self, phone: str) -> Client:
        """The new session has its calls only from a snapshot."""
        former = self.lync[phone]
        former.request("BYE", "RequestSystemStatus", "")
        self.lync[phone] = Client(self.front_end, former.user, former.line)
        return self.lync[phone]

    def until_idle(self) -> None:
        until("the phone system has no call", lambda: not self.system.has_calls(), every_s=EVERY_S)
        for client in self.lync.values():
            shows(client)
        shows(self.page)
