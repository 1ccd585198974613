"""Edits the answers of a real node, so that the page shows what this site cannot have.

The site has no Active Directory, no presence, no certificates and no past. All other data is the node's own.
"""

import json
import re
from collections.abc import Callable
from typing import Any
from urllib.parse import parse_qsl, quote, unquote

from balancer import Balancer

DAY_S = 86_400
CERTIFICATES = {"sip": 100 * DAY_S, "cluster": 10 * DAY_S + 60, "admin": -DAY_S}
# These members contain texts of other systems or of people.
FOREIGN_TEXTS = re.compile(
    "address|by|client|department|device|error|folder|from|headline|last_error|line|link|links_down|mail|name|named|names|node"
    "|not_ready|number|partition|present_user|problem|reason|reasons|remedy|says|text|title|user|user_name|version|why|with"
)


def with_suffix(value: Any, suffix: str, member: str = "") -> Any:
    if isinstance(value, dict):
        return {name: with_suffix(inner, suffix, name) for name, inner in value.items()}
    if isinstance(value, list):
        return [with_suffix(inner, suffix, member) for inner in value]
    if isinstance(value, str) and value and FOREIGN_TEXTS.fullmatch(member):
        return value + suffix
    return value


def add_past(cluster: Any) -> None:
    service = cluster["nodes"][0]["says"]["service"]
    service["backup"] = {"folder": "/backups", "files": 7, "newest_at_ms": 1}
    service["last_takeover"] = {
        "at_ms": 1,
        "is_planned": False,
        "from": "node2",
        "to": "node1",
        "moved": 1,
        "stayed": 1,
        "gap_ms": 41,
    }


def add_figures(figures: Any) -> None:
    """node2 takes over all sessions at the 70th of 144 points."""
    for number, node in enumerate(figures["nodes"], 1):
        node["points"] = [
            {
                "at_ms": 1_700_006_400_000 + at * figures["step_s"] * 1000,
                "sessions": 180 + at % 40 if (at < 70) == (number == 1) else 0,
                "calls": (at * 7 + number) % 23,
                "refusals": int(at % 17 == number),
                "takeovers": int((at, number) == (70, 2)),
                "switchovers": int((at, number) == (20, 1)),
            }
            for at in range(144)
        ]


def add_names_of_parties(history: Any) -> None:
    for entry in history["entries"]:
        if entry["kind"] == "call":
            entry["name"] = "Bob Ager"


def add_sources(sources: Any) -> None:
    [file] = [source for source in sources if source["source"] == "file"]
    named = [f"sip:left{number}@contoso.com" for number in range(1, 8)]
    left_out = {"why": "there is no Line URI", "remedy": "enter it", "accounts": len(named), "named": named}
    sources.append(file | {"source": "active_directory", "left_out": [left_out]})
    file.update(problem="users.csv, line 7", remedy="correct it")


def add_conflict(found: Any) -> None:
    for user in found["users"]:
        if user["name"] == "Dave Ager":
            user.update(source="active_directory", problem="the phone is bob's", remedy="give him another")


def add_presence(found: Any) -> None:
    for entry in found["entries"]:
        if entry["state"] != "ringing":
            entry["presence"] = {"availability": "away", "text": "At Lunch"}


class Interceptor(Balancer):
    def __init__(self, node: str) -> None:
        super().__init__(node)
        self.reset()

    def reset(self) -> None:
        # This is appended to each foreign text.
        self.suffix = ""
        # The last query of each path.
        self.queries: dict[str, dict[str, str]] = {}
        self.redirects: dict[str, str] = {}
        # Each function changes the answer of its route in place.
        self.edits: dict[str, Callable[[Any], object]] = {
            "cluster": add_past,
            "history": add_names_of_parties,
            "history/figures": add_figures,
            "users": add_conflict,
            "users/sources": add_sources,
            "directory": add_presence,
        }

    def edit_target(self, target: str) -> str:
        path, _, query = target.partition("?")
        self.queries[path] = dict(parse_qsl(query))
        # The page searches for texts that it has received, which the node has without the suffix.
        return self.redirects.get(target, target).replace("'", "%27").replace(quote(self.suffix, safe=""), "")

    def edit_body(self, path: str, status: int, body: bytes) -> bytes:
        if path == "/metrics":
            for use, seconds in CERTIFICATES.items():
                body += f'lyncpin_certificate_expiry_seconds{{use="{use}"}} {seconds}\n'.encode()
        if not path.startswith("/api/v1/") or path.endswith("/backup") or not body.startswith((b"{", b"[")):
            return body
        answer = json.loads(body)
        edit = self.edits.get(unquote(path).removeprefix("/api/v1/"))
        # The answer to a change only confirms it.
        if edit and status == 200 and "done" not in answer:
            edit(answer)
        return json.dumps(with_suffix(answer, self.suffix)).encode()
