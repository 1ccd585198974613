"""The builder of test sites: a node or a pair, and the simulated PBX. A suite adds only its own tables and people."""

import re
import signal
import subprocess
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from rig import (
    PASSWORD,
    PROGRAM,
    TOKEN,
    URLS_WITH_TOKEN,
    VOTERS,
    WITNESS,
    NotYet,
    Processes,
    accepted,
    control,
    until,
    voter_tables,
)

# In a file of `write`, a voter's ports for the cluster, the admin API and SIP are these plus its id.
PORTS = 7400, 8480, 5070
ADMIN = {voter: f"http://127.0.0.1:848{voter}" for voter in VOTERS}
# Sends a method, a URL, a body and a token. It decides which refusals are tried again.
Send = Callable[[str, str, object, str], Any]


def pbx(op: str, **members: object) -> Any:
    answer = control(8899, op, **members)
    assert answer["ok"], f"{op} {members}: {answer}"
    return answer


def page_token(page: str, name: str, password: str = PASSWORD, send: Send = accepted) -> str:
    """Returns the token of a new sign-in at the phone page with this URL."""
    return str(send("POST", f"{page}/api/v1/phone/sign-in", {"name": name, "password": password}, "")["token"])


class Gateway(Processes):
    """A voter gets its file from `write`, or from `set_up`. Its process and its log are named `voter1` to `voter3`."""

    def __init__(
        self,
        folder: Path,
        voters: Sequence[int] = VOTERS,
        send: Send = accepted,
        restarts: bool = False,
        has_tls: bool = False,
        ports: tuple[int, int, int] = PORTS,
    ) -> None:
        super().__init__(folder, restarts)
        self.voters, self.send, self.has_tls, self.ports = voters, send, has_tls, ports
        self.nodes = [voter for voter in voters if voter != WITNESS]
        self.addresses = {voter: f"127.0.0.1:{ports[0] + voter}" for voter in voters} if len(voters) > 1 else {}
        self.files = {voter: folder / f"voter{voter}.toml" for voter in voters}
        self.admin_urls = {voter: f"http://127.0.0.1:{ports[1] + voter}" for voter in voters}
        self.token_files: dict[int, Path] = {}
        # The words before the command of a voter.
        self.launchers: dict[int, list[str]] = {}
        if has_tls:
            subprocess.run([PROGRAM, "certs", "--dir", folder], check=True, capture_output=True)

    def write(self, voter: int, tables: str, node: str = "", cluster: str = "", sip: str = "") -> None:
        """The witness gets no `tables`. The other arguments are further keys of the table with their name."""
        text = voter_tables(voter, self.addresses, node, cluster, self.has_tls)
        text += f'[admin]\nlisten = ["tcp://127.0.0.1:{self.ports[1] + voter}"]\nsecret_file = "admin-token"\n'
        if voter != WITNESS:
            text += f'[sip]\nlisten = ["tcp://127.0.0.1:{self.ports[2] + voter}"]\ntrusted_peers = ["127.0.0.1"]\n'
            text += f"{sip}\n{tables}"
        self.files[voter].write_text(text)
        self.use_token(voter, self.folder / "admin-token")

    def use_token(self, voter: int, file: Path) -> None:
        """Writes `TOKEN` into the file in which the voter looks for it."""
        self.token_files[voter] = file
        URLS_WITH_TOKEN.add(self.admin_urls[voter])
        file.parent.mkdir(exist_ok=True)
        if not file.exists():
            file.write_text(TOKEN)

    def set_up(self, voter: int, *command: str) -> str:
        """Runs `lyncpin init` or `join` at the address 127.0.0.VOTER, and returns its output."""
        folder = self.folder / f"node{voter}"
        place = ["--dir", str(folder), "--address", f"127.0.0.{voter}"]
        printed = subprocess.check_output([PROGRAM, *command, *place], text=True)
        if "--no-start" in command:
            [file] = re.findall(rf"^  lyncpin {role_of(voter)} --config (.*)", printed, re.MULTILINE)
            self.files[voter], self.token_files[voter] = Path(file), folder / "admin-token"
            self.admin_urls[voter] = f"http://127.0.0.{voter}:8481"
            URLS_WITH_TOKEN.discard(self.admin_urls[voter])
        return printed

    def start(self, voter: int, *options: str, program: Path = PROGRAM) -> subprocess.Popen[bytes]:
        launcher, file = self.launchers.get(voter, []), self.files[voter]
        return self.spawn(f"voter{voter}", *launcher, program, role_of(voter), "--config", file, *options)

    def start_missing(self) -> None:
        for voter in self.voters:
            if f"voter{voter}" not in self.running:
                self.start(voter)

    def stop(self, voter: int, how: signal.Signals = signal.SIGKILL) -> None:
        self.kill(f"voter{voter}", how)

    def set_clocks_ahead(self, by: str) -> None:
        """Such as `4d` or `6m`. It applies from each voter's next start."""
        [library] = Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")
        later = ["env", f"LD_PRELOAD={library}", f"FAKETIME=+{by}", "FAKETIME_DONT_FAKE_MONOTONIC=1"]
        for voter in self.voters:
            self.launchers.setdefault(voter, []).extend(later)

    def start_pbx(self, *options: str) -> None:
        self.spawn("pbx", PROGRAM, "lab", "pbx", *options)
        until("the PBX runs", lambda: pbx("calls"))

    def replace_file(self, name: str, text: str) -> None:
        """A node never reads a part of it."""
        (self.folder / "file.new").write_text(text)
        (self.folder / "file.new").replace(self.folder / name)

    def command(self, name: str, *arguments: str, node: int = 1) -> subprocess.CompletedProcess[str]:
        """Runs a command such as `ctl` with the node's file."""
        line = [str(PROGRAM), name, "--config", str(self.files[node]), *arguments]
        return subprocess.run(line, check=False, capture_output=True, text=True)

    def token(self, node: int = 1) -> str:
        return self.token_files[node].read_text().strip()

    def admin(self, method: str, path: str, body: object = None, node: int = 1) -> Any:
        return self.send(method, f"{self.admin_urls[node]}/api/v1/{path}", body, self.token(node))

    def add_account(self, name: str, user: str) -> None:
        self.admin("POST", "accounts", {"name": name, "role": "user", "password": PASSWORD, "user": user})

    def until_ready(self) -> None:
        def is_ready(node: int) -> bool:
            service = self.admin("GET", "node", node=node)["service"]
            return bool(service and not service["not_ready"] and service["links_up"])

        for node in self.nodes:
            until(f"node {node} is ready, with its link", partial(is_ready, node))

    def may_lose_node(self, asked_node: int = 1) -> bool:
        """A condition for `until`."""
        if reasons := self.admin("GET", "cluster", node=asked_node)["ready_for_upgrade"]["reasons"]:
            raise NotYet(str(reasons))
        return True


def role_of(voter: int) -> str:
    return "witness" if voter == WITNESS else "serve"
