#!/usr/bin/env python3
"""How long a node needs until all users of a large Active Directory can sign in, its memory then, and what a deletion costs.

`benches/active_directory.py 200000` answers as a domain controller with this number of accounts would. `--samba` reads a real one
instead, as root: filling a domain with 20,000 people takes some minutes the first time. The gateway must be built already.
"""

import argparse
import os
import re
import socket
import subprocess
import tempfile
import threading
import time
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
ADMIN, TOKEN = "127.0.0.1:28898", "a long enough token"
PAGE = 1000
DOMAIN = "DC=contoso,DC=test"
SERVICE = f"CN=NTDS Settings,CN=DC1,{DOMAIN}"
PAGED_RESULTS = b"1.2.840.113556.1.4.319"
GIVES_UP_AFTER_S = 900
# The values that tests/active_directory/lab accepts.
SAMBA_MAX = 99_999


def ber(tag: int, *parts: bytes) -> bytes:
    """An element of BER, the encoding of LDAP (RFC 4511, section 5.1)."""
    content = b"".join(parts)
    size = len(content)
    if size < 0x80:
        return bytes((tag, size)) + content
    length = size.to_bytes((size.bit_length() + 7) // 8, "big")
    return bytes((tag, 0x80 | len(length))) + length + content


def elements(content: bytes) -> list[tuple[int, bytes]]:
    """The elements in the content of another one."""
    found, at = [], 0
    while at < len(content):
        tag, size = content[at], content[at + 1]
        at += 2
        if size & 0x80:
            count = size & 0x7F
            size = int.from_bytes(content[at : at + count], "big")
            at += count
        found.append((tag, content[at : at + size]))
        at += size
    return found


def entry(name: str, values: dict[str, bytes]) -> bytes:
    """A SearchResultEntry."""
    attributes = (ber(0x30, ber(0x04, key.encode()), ber(0x31, ber(0x04, value))) for key, value in values.items())
    return ber(0x64, ber(0x04, name.encode()), ber(0x30, *attributes))


def name_of(number: int) -> str:
    return f"CN=User {number},OU=People,{DOMAIN}"


def id_of(number: int) -> dict[str, bytes]:
    return {"objectGUID": number.to_bytes(16, "little")}


def person(number: int) -> bytes:
    extension = 100000 + number
    return entry(
        name_of(number),
        id_of(number)
        | {
            "msRTCSIP-PrimaryUserAddress": f"sip:user{number}@contoso.test".encode(),
            "msRTCSIP-Line": f"tel:+493023125{extension};ext={extension}".encode(),
            "msRTCSIP-UserEnabled": b"TRUE",
            "userAccountControl": b"512",
            "displayName": f"Person {number}, Zoë".encode(),
            "department": f"Department {number % 500}".encode(),
            "title": b"Agent",
            "mail": f"user{number}@contoso.test".encode(),
        },
    )


class Controller:
    """Answers the searches of the gateway. All people have remote call control, and only a deletion changes anything."""

    def __init__(self, accounts: int) -> None:
        self.people = [person(number) for number in range(1, accounts + 1)]
        self.ids = [entry(name_of(number), id_of(number)) for number in range(1, accounts + 1)]
        self.changes = 1
        # Bytes of all answers.
        self.sent = 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            connection, _ = self.listener.accept()
            threading.Thread(target=self.serve, args=(connection,), daemon=True).start()

    def serve(self, connection: socket.socket) -> None:
        with connection, connection.makefile("rb") as stream:
            while head := stream.read(2):
                size = head[1]
                if size & 0x80:
                    size = int.from_bytes(stream.read(size & 0x7F), "big")
                message = elements(stream.read(size))
                number, (kind, request) = ber(0x02, message[0][1]), message[1]
                if kind == 0x60:
                    connection.sendall(ber(0x30, number, ber(0x61, self.done())))
                elif kind == 0x63:
                    controls = message[2][1] if len(message) > 2 else b""
                    answer = self.search(number, request, controls)
                    self.sent += len(answer)
                    connection.sendall(answer)

    def delete_one(self) -> None:
        self.people.pop()
        self.ids.pop()
        self.changes += 1

    @staticmethod
    def done() -> bytes:
        return ber(0x0A, b"\0") + ber(0x04) + ber(0x04)

    def search(self, number: bytes, request: bytes, controls: bytes) -> bytes:
        # The request begins with base and scope, and ends with the wanted attributes (RFC 4511, section 4.5.1).
        (_, base), (_, scope), *_, (_, wanted) = elements(request)
        cookie = b""
        if scope == b"\0":
            known = {
                "highestCommittedUSN": str(self.changes).encode(),
                "dsServiceName": SERVICE.encode(),
                "defaultNamingContext": DOMAIN.encode(),
                "invocationId": b"0123456789abcdef",
            }
            found = [entry(base.decode(), known)]
        elif b"uSNChanged" in request or base.startswith(b"CN=Deleted Objects"):
            # No account has changed, and the gateway may not see deleted ones.
            found = []
        else:
            begin = self.position(controls)
            matching = self.ids if [name for _, name in elements(wanted)] == [b"objectGUID"] else self.people
            found = matching[begin : begin + PAGE]
            cookie = str(begin + PAGE).encode() if begin + PAGE < len(matching) else b""
        page = ber(0x30, ber(0x02, b"\0"), ber(0x04, cookie))
        control = ber(0xA0, ber(0x30, ber(0x04, PAGED_RESULTS), ber(0x04, page)))
        answers = [ber(0x30, number, one) for one in found]
        return b"".join(answers) + ber(0x30, number, ber(0x65, self.done()), control)

    @staticmethod
    def position(controls: bytes) -> int:
        for _, control in elements(controls):
            name, *rest = elements(control)
            if name[1] == PAGED_RESULTS:
                _, cookie = elements(elements(rest[-1][1])[0][1])
                return int(cookie[1] or b"0")
        return 0


def measure(settings: str, accounts: int, controller: Controller | None = None) -> None:
    """Starts a node with an empty store, and waits until as many users as there should be can sign in. Then deletes one."""
    program = os.environ.get("LYNCPIN", ROOT / "target/release/lyncpin")
    with tempfile.TemporaryDirectory() as work:
        text = (
            f'[admin]\nlisten = ["tcp://{ADMIN}"]\nsecret_file = "admin-token"\n'
            '[sip]\nlisten = ["tcp://127.0.0.1:0"]\n[log]\nlevel = "warn"\n'
            f'[[cti]]\nname = "cm1"\naddress = "csta://127.0.0.1:1"\n[active_directory]\n{settings}'
        )
        Path(work, "admin-token").write_text(TOKEN)
        Path(work, "lyncpin.toml").write_text(text)
        began = time.monotonic()
        node = subprocess.Popen([program, "serve", "--config", "lyncpin.toml"], cwd=work, stderr=subprocess.DEVNULL)
        try:
            users = 0
            while users < accounts:
                if node.poll() is not None or time.monotonic() - began > GIVES_UP_AFTER_S:
                    raise SystemExit(f"only {users} of {accounts} users were read")
                time.sleep(0.1)
                users = listed_users()
            took = time.monotonic() - began
            print(f"{users} users may sign in after {took:.1f} s; memory then {memory(node.pid)}")
            time.sleep(30)
            print(f"half a minute later, with the phone book: {memory(node.pid)}")
            if controller:
                began, sent = time.monotonic(), controller.sent
                controller.delete_one()
                while listed_users() != accounts - 1:
                    if node.poll() is not None or time.monotonic() - began > GIVES_UP_AFTER_S:
                        raise SystemExit("the deletion was not noticed")
                    time.sleep(0.1)
                megabytes = (controller.sent - sent) / 1e6
                print(
                    f"a deleted user is gone after {time.monotonic() - began:.1f} s, for which {megabytes:.1f} MB were sent"
                )
        finally:
            node.terminate()
            node.wait()


def listed_users() -> int:
    request = urllib.request.Request(f"http://{ADMIN}/metrics", headers={"authorization": f"Bearer {TOKEN}"})
    try:
        with urllib.request.urlopen(request, timeout=10) as answer:
            text = answer.read().decode()
    except OSError:
        return 0
    found = re.search(r'^lyncpin_listed_users\{source="active_directory"\} (\d+)', text, re.MULTILINE)
    return int(found[1]) if found else 0


def memory(process: int) -> str:
    status = Path(f"/proc/{process}/status").read_text()
    now, most = (int(re.search(rf"{name}:\s+(\d+)", status)[1]) // 1024 for name in ("VmRSS", "VmHWM"))  # type: ignore[index]
    return f"{now} MB, at most {most} MB"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("accounts", type=int, nargs="?", default=200_000)
    parser.add_argument("--samba", action="store_true", help="read a real domain controller of that size")
    wanted = parser.parse_args()
    if wanted.samba and wanted.accounts > SAMBA_MAX:
        parser.error(f"a real domain has at most {SAMBA_MAX} people here")
    os.environ["LYNCPIN_PASSWORD"] = "Reader-Passw0rd"
    common = 'user = "reader@contoso.test"\npassword_env = "LYNCPIN_PASSWORD"\n'
    if not wanted.samba:
        controller = Controller(wanted.accounts)
        server = f'servers = ["ldap://127.0.0.1:{controller.port}"]\npassword_without_tls = true\n'
        measure(server + common, wanted.accounts, controller)
        return
    lab = subprocess.Popen(
        [ROOT / "tests/active_directory/lab", str(wanted.accounts)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    with lab:
        assert lab.stdout
        started = lab.stdout.readline().split()
        if not started:
            raise SystemExit("there is no domain controller; its messages are above")
        address, folder = started
        # fill.py defines who has remote call control and a line, and is not disabled.
        people = range(1, wanted.accounts + 1)
        users = sum(n % 10 not in (0, 3, 9) and n % 25 != 0 and n % 40 != 4 for n in people)
        measure(f'servers = ["ldaps://{address}"]\nauthorities = "{folder}/ca.pem"\n{common}', users)


if __name__ == "__main__":
    main()
