"""Two nodes and a witness that are configured by files, with two links to the simulated PBX. tests/run ends the processes."""

import tempfile
from pathlib import Path
from typing import Any

from lync import FrontEnd
from rig import (
    NODES,
    PROGRAM,
    VOTERS,
    WITNESS,
    NotYet,
    Services,
    control,
    insist,
    until,
    voter_tables,
)

ADMIN = {voter: f"http://127.0.0.1:848{voter}" for voter in VOTERS}
# Only node2 requires it.
TOKEN = "a long enough token"
NODE = """
[sip]
listen = ["tcp://127.0.0.1:507{voter}"]

[users]
file = "users{voter}.csv"
reload_s = 1
"""
LINK = """
[[cti]]
name = "cm{link}"
address = "csta://127.0.0.1:880{link}"
heartbeat_s = 1
heartbeat_misses_max = 10
backoff_max_ms = 1000
"""


def line_of(phone: str) -> str:
    return f"tel:+1425555{phone};ext={phone}"


def pbx(op: str, **members: object) -> Any:
    answer = control(8899, op, **members)
    assert answer["ok"], f"{op} {members}: {answer}"
    return answer


def ring(phone: str, caller: str = "+14165550199") -> None:
    pbx("ring", device=phone, **{"from": caller})


def end_calls() -> None:
    for call in pbx("calls")["calls"]:
        control(8899, "hangup", device=call["parties"][0]["party"], call=call["call"])


def received(service: str) -> list[Any]:
    """Returns the requests for this CSTA service that the PBX has received."""
    requests = [entry["service"] for entry in pbx("history", max=10_000)["entries"] if entry["kind"] == "service"]
    return [request[service] for request in requests if service in request]


class LabPair(Services):
    def __init__(self, users: str, cluster: str = "", sections: str = "") -> None:
        """Starts no voter yet. `users` is the users file, `cluster` has further keys, and `sections` may use `{voter}`."""
        super().__init__(Path(tempfile.gettempdir()))
        self.cluster, self.sections = cluster, sections
        self.front_end = FrontEnd()
        self.spawn("pbx", PROGRAM, "lab", "pbx", "--listen", "127.0.0.1:8801", "--listen", "127.0.0.1:8802")
        (self.folder / "token").write_text(TOKEN)
        for node in NODES:
            self.write_users(node, users)
        until("the PBX runs", lambda: pbx("calls"))

    def write_users(self, node: int, table: str) -> None:
        (self.folder / "users.new").write_text(table)
        (self.folder / "users.new").replace(self.folder / f"users{node}.csv")

    def start(self, voter: int) -> None:
        addresses = {other: f"127.0.0.1:740{other}" for other in VOTERS}
        text = voter_tables(voter, addresses, "stop_linger_s = 0", f'pace = "wan"\n{self.cluster}')
        text += f'[admin]\nlisten = ["tcp://127.0.0.1:848{voter}"]\n'
        if voter == 2:
            text += 'secret_file = "token"\n'
        if voter != WITNESS:
            text += (NODE + self.sections).format(voter=voter) + LINK.format(link=1) + LINK.format(link=2)
        self.start_voter(voter, text)

    def until_well(self) -> None:
        """Also starts each voter that does not run."""
        for voter in VOTERS:
            if f"voter{voter}" not in self.running:
                self.start(voter)

        def is_well() -> bool:
            if problems := self.admin("GET", "health")["problems"]:
                raise NotYet(str(problems))
            return bool(self.admin("GET", "cluster")["ready_for_upgrade"]["is_so"])

        until("all is well", is_well)

    def admin(self, method: str, path: str, body: object = None, node: int = 1) -> Any:
        return insist(method, f"{ADMIN[node]}/api/v1/{path}", body, TOKEN if node == 2 else "")
