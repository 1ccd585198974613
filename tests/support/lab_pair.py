"""Two nodes and a witness that are configured by files, with two links to the simulated PBX. tests/run ends the processes."""

import tempfile
from pathlib import Path
from typing import Any

from gateway import Gateway, pbx
from lync import FrontEnd
from rig import NODES, VOTERS, NotYet, control, insist, until

NODE = """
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


def ring(phone: str, caller: str = "+14165550199") -> None:
    pbx("ring", device=phone, **{"from": caller})


def end_calls() -> None:
    for call in pbx("calls")["calls"]:
        control(8899, "hangup", device=call["parties"][0]["party"], call=call["call"])


def received(service: str) -> list[Any]:
    """Returns the requests for this CSTA service that the PBX has received."""
    requests = [entry["service"] for entry in pbx("history", max=10_000)["entries"] if entry["kind"] == "service"]
    return [request[service] for request in requests if service in request]


class LabPair(Gateway):
    def __init__(self, users: str, cluster: str = "", sections: str = "") -> None:
        """Starts no voter yet. `users` is the users file, `cluster` has further keys, and `sections` may use `{voter}`."""
        super().__init__(Path(tempfile.gettempdir()), send=insist, restarts=True)
        self.front_end = FrontEnd()
        for voter in VOTERS:
            tables = (NODE + sections).format(voter=voter) + LINK.format(link=1) + LINK.format(link=2)
            self.write(voter, tables, "stop_linger_s = 0", f'pace = "wan"\n{cluster}')
        for node in NODES:
            self.replace_file(f"users{node}.csv", users)
        self.start_pbx("--listen", "127.0.0.1:8801", "--listen", "127.0.0.1:8802")

    def until_well(self) -> None:
        """Also starts each voter that does not run."""

        def is_well() -> bool:
            if problems := self.admin("GET", "health")["problems"]:
                raise NotYet(str(problems))
            return self.may_lose_node()

        self.start_missing()
        until("all is well", is_well)
