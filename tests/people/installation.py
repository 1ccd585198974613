"""A site as `lyncpin init` sets it up, with a simulated phone system."""

import functools
import re
import shutil
import signal
import subprocess
import tempfile
import urllib.parse
from pathlib import Path
from typing import Any

from browser import Browser, start_driver
from gateway import Gateway, page_token
from rig import PASSWORD, PROGRAM, accepted, control, exchange, until

ADMIN, PAGE = "http://127.0.0.1:8481", "http://127.0.0.1:8080"
SETTINGS: dict[str, Any] = {
    "cti": [{"name": "pbx", "address": "csta://127.0.0.1:8800"}],
    "calls": {"watch": True, "list": "full"},
    "phone_page": {"listen": ["tcp://0.0.0.0:8080"], "trusted_peers": ["127.0.0.0/8"]},
}
# The browsers of the current site. If they stayed open, their pages would send requests to each later site.
BROWSERS: list[Browser] = []


@functools.cache
def start_browsers() -> None:
    start_driver(Path(tempfile.mkdtemp()))


def new_browser() -> Browser:
    start_browsers()
    BROWSERS.append(Browser("localhost", "127.0.0.1"))
    return BROWSERS[-1]


class Site(Gateway):
    def __init__(self) -> None:
        self.at_later_date: list[str] = []
        super().__init__(Path(tempfile.mkdtemp()))
        self.start_pbx()
        self.init()
        self.configure(SETTINGS)

    def spawn(self, name: str, *command: str | Path) -> subprocess.Popen[bytes]:
        return super().spawn(name, *self.at_later_date, *command)

    def close(self) -> None:
        super().close()
        while BROWSERS:
            BROWSERS.pop().close()

    def skip_days(self, days: int) -> None:
        """Restarts the node. It has this later date, as has each program that is started afterwards."""
        [library] = Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")
        self.at_later_date = ["env", f"LD_PRELOAD={library}", f"FAKETIME=+{days}d", "FAKETIME_DONT_FAKE_MONOTONIC=1"]
        self.restart_with("")

    def init(self) -> None:
        self.set_up(1, "init", "--no-start")
        self.start(1)
        until("the node has its settings", lambda: self.admin("GET", "settings/versions"))

    def use_table(self, key: str, table: str) -> None:
        """Names the file `KEY.csv` in `[users]`."""
        (self.folder / f"{key}.csv").write_text(table)
        self.restart_with(f'[users]\n{key} = "{self.folder / key}.csv"\n')

    def restart_with(self, section: str, program: Path = PROGRAM) -> None:
        with self.files[1].open("a") as config:
            config.write(section)
        self.stop(1)
        self.start(1, program=program)
        self.until_settled()

    def restart_in_pair(self, node: int, program: Path) -> None:
        self.stop(node, signal.SIGTERM)
        self.start(node, program=program)
        until("the pair is whole", self.may_lose_node)

    def save_users_file(self, table: str) -> None:
        self.replace_file("file.csv", table)
        self.admin("POST", "reload?accept_loss=true")

    def grow(self) -> None:
        """Adds the second node and the witness."""
        for voter, role in [(2, "node"), (3, "witness")]:
            [token] = re.findall(r"lyncpin join (\S+)", self.ctl("join-token", role).stdout)
            self.set_up(voter, "join", token, "--no-start")
            self.start(voter)
        until("the witness votes", lambda: "has joined and votes" in (self.folder / "voter3.log").read_text())
        until("the pair survives a loss", self.may_lose_node)

    def lose_machine(self) -> None:
        """Afterwards there is only a backup, and a new machine on which `lyncpin init` has run."""
        assert self.ctl("backup", str(self.folder / "backup")).returncode == 0
        self.stop(1)
        shutil.move(self.folder / "node1/data/settings/keys", self.folder / "keys")
        shutil.rmtree(self.folder / "node1")
        self.init()

    def restore(self, *options: str) -> subprocess.CompletedProcess[str]:
        restored = self.ctl("restore", *options, str(self.folder / "backup"))
        self.until_settled()
        return restored

    def ctl(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return self.command("ctl", *arguments)

    def configure(self, sections: dict[str, Any]) -> None:
        self.admin(
            "POST", "settings", {"base": self.admin("GET", "settings")["version"], "sections": sections, "force": True}
        )
        self.until_settled()

    def until_settled(self) -> None:
        def is_in_use() -> bool:
            settings = self.admin("GET", "settings")
            return all(node["version"] == settings["version"] for node in settings["nodes"])

        until("the nodes use the newest settings", is_in_use)

    def phone_system(self, op: str, **members: object) -> Any:
        return control(8899, op, **members)

    def entry(self, device: str) -> Any:
        [entry] = [entry for entry in self.admin("GET", "users")["users"] if entry["device"] == device]
        return entry

    def add(self, name: str, device: str, user: str = "", password: str = PASSWORD) -> None:
        self.admin("POST", "people", {"name": name, "device": device, "user": user, "password": password})

    def change(self, device: str, /, **fields: object) -> None:
        entry = self.entry(device)
        body = {name: entry[name] for name in ("user", "line", "device", "name")} | fields
        self.admin("PUT", f"users/{urllib.parse.quote(entry['id'])}?version={entry['version']}", body)

    def remove(self, device: str) -> None:
        entry = self.entry(device)
        self.admin("DELETE", f"users/{urllib.parse.quote(entry['id'])}?version={entry['version']}")

    def import_users(self, table: str, query: str = "") -> Any:
        return self.admin("POST", f"users/import?{query}", table.encode())


class Person:
    """Signed in to the phone page, with a token that dials."""

    def __init__(self, account: str, password: str = PASSWORD, sign_in: str = "") -> None:
        """`sign_in`: the token of a sign-in through the provider."""
        self.account, self.password = account, password
        self.sign_in = sign_in or page_token(PAGE, account, password)
        self.token = self.page("POST", "/tokens", {"name": self.sign_in[-8:], "scope": "dial"})["token"]

    def page(self, method: str = "GET", path: str = "", body: object = None) -> Any:
        return accepted(method, f"{PAGE}/api/v1/phone{path}", body, self.sign_in)

    def is_at(self, device: str) -> None:
        until(
            f"{self.account} controls {device}",
            lambda: (view := self.page())["status"] == "ready" and view["device"] == device,
        )

    def callers(self) -> list[str]:
        return [call["number"].removeprefix("tel:") for call in self.page()["recent"] if not call["is_outgoing"]]

    def misses_call(self, site: Site, device: str, caller: str) -> None:
        self.is_at(device)
        site.phone_system(op="ring", device=device, **{"from": caller})
        until("it rings", lambda: self.page()["calls"])
        site.phone_system(op="hangup", device=caller)
        until(f"{self.account} has the call", lambda: caller in self.callers())

    def dials_from(self, site: Site, device: str) -> None:
        self.is_at(device)
        accepted("POST", f"{PAGE}/api/v1/phone/dial", {"number": "+15035550999"}, self.token)
        assert [call["calling"] for call in site.phone_system(op="calls")["calls"]] == [device]
        site.phone_system(op="hangup", device=device)

    def loses_access(self) -> None:
        until(
            f"{self.account} is signed out",
            lambda: exchange("GET", f"{PAGE}/api/v1/phone", None, self.sign_in)[0] == 401,
        )
        until("the token is refused", lambda: exchange("POST", f"{PAGE}/api/v1/phone/dial", {}, self.token)[0] == 401)
        self.has_no_access()

    def has_no_access(self) -> None:
        assert exchange("GET", f"{PAGE}/api/v1/phone", None, self.sign_in)[0] == 401
        assert exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": "5199"}, self.token)[0] == 401
