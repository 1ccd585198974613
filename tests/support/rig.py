"""The parts that the Python suites and benchmarks share: waiting, HTTP, processes and the labs."""

import copy
import json
import os
import signal
import socket
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

TESTS = Path(__file__).resolve().parents[1]
PROGRAM = Path(
    os.environ.get("LYNCPIN") or TESTS.parent / "target" / os.environ.get("LYNCPIN_PROFILE", "release") / "lyncpin"
).resolve()
PATIENCE = float(os.environ.get("LYNCPIN_PATIENCE_S", "90"))
PASSWORD = "correct horse battery"
# The token of each machine whose file a test writes, and the URLs of their admin ports.
TOKEN = "a long enough token"
URLS_WITH_TOKEN: set[str] = set()
NODES, WITNESS = (1, 2), 3
VOTERS = (*NODES, WITNESS)
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class NotYet(Exception):
    """The page or the site is not in the expected state."""


def until(what: str, is_so: Callable[[], object], patience: float = PATIENCE, every_s: float = 0.2) -> float:
    """Returns the seconds that it took. No check asserts speed: the time-out only ends a wait that would never end."""
    began, seen = time.monotonic(), ""
    while time.monotonic() < began + patience:
        try:
            if is_so():
                return time.monotonic() - began
        except (NotYet, OSError) as error:
            seen = str(error)
        time.sleep(every_s)
    raise SystemExit(f"expected that {what}. {seen}")


def exchange(method: str, url: str, body: object = None, token: str = "") -> tuple[int, Any]:
    """Returns the status, with the JSON of a success or the text of a refusal. A body of bytes is sent as it is.

    At one of `URLS_WITH_TOKEN`, an empty `token` stands for `TOKEN`.
    """
    if not token and url.partition("/api/")[0] in URLS_WITH_TOKEN:
        token = TOKEN
    headers = {"authorization": f"Bearer {token}"} if token else {}
    # A client of the phone page sends only its token.
    if not token or "/api/v1/phone" not in url:
        headers["lyncpin-operator"] = "test"
    if body is not None and not isinstance(body, bytes):
        body = json.dumps(body).encode()
        headers["content-type"] = "application/json"
    try:
        with DIRECT.open(urllib.request.Request(url, body, headers, method=method), timeout=30) as answer:
            return answer.status, json.load(answer)
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def accepted(method: str, url: str, body: object = None, token: str = "") -> Any:
    status, answer = exchange(method, url, body, token)
    if status != 200:
        raise NotYet(f"{method} {url}: {status} {answer}")
    return answer


def insist(method: str, url: str, body: object = None, token: str = "") -> Any:
    """Repeats the request until it is accepted."""
    answers = []

    def is_accepted() -> bool:
        answers.append(accepted(method, url, body, token))
        return True

    until(f"{method} {url} is accepted", is_accepted)
    return answers[0]


def control(port: int, op: str, **members: object) -> Any:
    """One request to the simulated phone system, or to the simulated Lync users."""
    with socket.create_connection(("127.0.0.1", port), PATIENCE) as stream, stream.makefile() as lines:
        stream.sendall(json.dumps({"op": op, **members}).encode() + b"\n")
        return json.loads(lines.readline())


def voter_tables(
    voter: int, addresses: dict[int, str], node: str = "", cluster: str = "", has_tls: bool = False
) -> str:
    """`[node]` and `[cluster]`, each with these further keys. A single node has no `addresses`. `lyncpin certs` makes the files for TLS."""
    text = f'[node]\nid = {voter}\ndata_dir = "data{voter}"\n{node}\n'
    if addresses and "without_quorum" not in cluster:
        # A busy machine must not change the mode of a pair whose test is about something else.
        cluster += '\nwithout_quorum = "stop"'
    if cluster:
        text += f"[cluster]\n{cluster}\n"
    for other, address in addresses.items():
        text += f'[[cluster.voter]]\nid = {other}\naddress = "{address}"\nrole = "{"witness" if other == WITNESS else "data"}"\n'
    if has_tls:
        text += f'[cluster.tls]\ncert = "node-{voter}.pem"\nkey = "node-{voter}.key"\nca = "voters-ca.pem"\n'
    return text


class Processes:
    """Programs by name. The output of each goes to `NAME.log` in the folder."""

    def __init__(self, folder: Path, restarts: bool = False) -> None:
        """`restarts`: a program that exits by itself is started again, as by systemd."""
        self.folder = folder
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.changing = threading.RLock()
        if restarts:
            threading.Thread(target=self.restart_always, daemon=True).start()

    def spawn(self, name: str, *command: str | Path) -> subprocess.Popen[bytes]:
        with self.changing, (self.folder / f"{name}.log").open("a") as log:
            self.running[name] = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
            return self.running[name]

    def kill(self, name: str, how: signal.Signals = signal.SIGKILL) -> None:
        """Returns when the program has exited."""
        with self.changing:
            process = self.running.pop(name)
        with process:
            process.send_signal(how)

    def close(self) -> None:
        for name in list(self.running):
            self.kill(name)

    def restart_always(self) -> None:
        while True:
            time.sleep(0.25)
            with self.changing:
                for name, process in list(self.running.items()):
                    if process.poll() is not None:
                        assert isinstance(process.args, tuple)
                        self.spawn(name, *process.args)


class Lab:
    """A script that answers each line with a line, and ends with its input."""

    def __init__(self, script: str, *arguments: str) -> None:
        self.process = subprocess.Popen(
            [TESTS / script, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )

    def read(self) -> str:
        assert self.process.stdout
        return str(self.process.stdout.readline())

    def close(self) -> None:
        self.process.communicate()


class Asterisk(Lab):
    """A real Asterisk with phones from number 5101 on. `tests/asterisk/lab.py` lists the commands."""

    def __init__(self, phones: int, *options: str) -> None:
        super().__init__("asterisk/lab.py", "--first", "5101", "--numbers", str(phones), *options)
        self.asking = threading.Lock()
        self.described = json.loads(self.read())["nodes"]
        self.number = 1
        for server in self.servers():
            # As in the guide. The Rust tests use the lab without this setting.
            with (server.folder / "etc/manager.conf").open("a") as file:
                file.write("\n[general](+)\n")
                file.write(
                    "channelvars = CALLERID(num-pres),CONNECTEDLINE(num-pres),EXTTOCALL,QUEUENUM,BLKVM_CHANNEL\n"
                )
            server.ask("cli manager reload")

    @property
    def host(self) -> str:
        return str(self.described[self.number - 1]["host"])

    @property
    def folder(self) -> Path:
        return Path(self.described[self.number - 1]["folder"])

    def servers(self) -> list["Asterisk"]:
        """Each Asterisk of a lab with the option `--nodes`."""
        servers: list[Asterisk] = [copy.copy(self) for _ in self.described]
        for number, server in enumerate(servers, 1):
            server.number = number
        return servers

    def ask(self, line: str) -> Any:
        with self.asking:
            print(f"@{self.number} {line}", file=self.process.stdin, flush=True)
            return json.loads(self.read())["ok"]

    def phone_is(self, phone: str, *states: str) -> None:
        """Waits for these calls at the phone itself, oldest first."""
        until(
            f"the calls of {phone} are {states}",
            lambda: tuple(call["state"] for call in self.ask(f"{phone} state")["calls"]) == states,
        )

    def picks_up(self, phone: str) -> None:
        self.phone_is(phone, "ringing")
        self.ask(f"{phone} answer")
