"""One Asterisk with its phones, at an address of its own."""

import asyncio
import shutil
import signal
import sqlite3
import subprocess
import time
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from manager import Manager
from phones import Phone, Wire
from relay import Relay
from softphone import Softphone

CONF = Path(__file__).parent / "conf"
PHONES_PORT = 4000
BOOTS_WITHIN = 60.0
STOPS_WITHIN = 5.0
TRANSFERS_WITHIN = 5.0
# The first numbers have a queue each.
QUEUES_MAX = 400


class Node:
    def __init__(self, root: Path, folder: Path, host: str, numbers: range) -> None:
        self.root, self.folder, self.host, self.numbers = root, folder, host, numbers
        # As the processes in there see it.
        self.inside = "/" + str(folder.relative_to(root))
        self.wire = Wire(host, PHONES_PORT)
        self.manager = Manager(host)
        self.relay = Relay(host)
        self.softphones: dict[str, Softphone] = {}
        self.process: asyncio.subprocess.Process | None = None
        # The command of a graceful stop, which returns only with its end.
        self.winding_down: asyncio.Task[list[str]] | None = None

    def configure(self) -> None:
        """The lab's files on top of Debian's own."""
        etc = self.folder / "etc"
        for name in ["var/keys", "spool/monitor", "run", "log/cdr-csv", "log/cel-custom"]:
            (self.folder / name).mkdir(parents=True)
        shutil.copytree(self.root / "etc/asterisk", etc, symlinks=True)
        for file in CONF.iterdir():
            (etc / file.name).write_text(file.read_text().replace("HOST", self.host).replace("FOLDER", self.inside))
        own = (etc / "asterisk.conf").read_text().splitlines()
        # Where Debian has put modules and sounds differs between versions.
        kept = [line for line in own if line.startswith(("astmoddir", "astdatadir", "astagidir"))]
        folders = {
            "etc": "etc",
            "varlib": "var",
            "db": "var",
            "key": "var",
            "spool": "spool",
            "run": "run",
            "log": "log",
        }
        moved = [f"ast{name}dir => {self.inside}/{folder}" for name, folder in folders.items()]
        name = f"pbx{self.host.rsplit('.', 1)[1]}"
        lines = ["[directories]", *kept, *moved, "[options]", f"systemname = {name}"]
        (etc / "asterisk.conf").write_text("\n".join(lines) + "\n")
        phones, hints, mailboxes = [], [], ["[other]", "4104 => 1234,Named by MAC", "[default]"]
        for n in self.numbers:
            phones.append(
                f'[{n}](phone)\naors = {n}\ncallerid = "Phone {n}" <{n}>\n[{n}](place)\nmailboxes = {n}@default\n'
            )
            hints.append(f"exten => {n},hint,PJSIP/{n}&Custom:DND{n},CustomPresence:{n}\n")
            mailboxes.append(f"{n} => 1234,Phone {n}")
        (etc / "phones.conf").write_text("".join(phones))
        (etc / "each-queue.conf").write_text("".join(f"[q{n}](queue)\n" for n in self.numbers[:QUEUES_MAX]))
        (etc / "hints.conf").write_text("".join(hints))
        (etc / "voicemail.conf").write_text("\n".join(mailboxes) + "\n")
        key = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "30"]
        key += ["-subj", f"/CN={name}", "-addext", f"subjectAltName=IP:{self.host}"]
        key += ["-keyout", f"{self.inside}/etc/ami.key", "-out", f"{self.inside}/etc/ami.crt"]
        subprocess.run(["chroot", self.root, "openssl", *key], check=True, capture_output=True)

    async def start(self) -> None:
        command = ["chroot", str(self.root), "asterisk", "-f", "-C", f"{self.inside}/etc/asterisk.conf"]
        with (self.folder / "log/console").open("a") as log:
            # It ends with this program, whatever happens to that.
            self.process = await asyncio.create_subprocess_exec(
                "setpriv", "--pdeathsig", "KILL", *command, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        async with asyncio.timeout(BOOTS_WITHIN):
            await self.until_booted()

    async def until_booted(self) -> None:
        while self.process and self.process.returncode is None:
            try:
                return await self.manager.open()
            except ConnectionError:
                await asyncio.sleep(0.02)
        raise ChildProcessError(
            f"Asterisk at {self.host} did not start, status {self.process and self.process.returncode}: "
            + (self.folder / "log/console").read_text()[-500:]
        )

    async def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        self.manager.close()
        if self.process and self.process.returncode is None:
            self.process.send_signal(signal.SIGCONT)
            self.process.send_signal(how)
            try:
                await asyncio.wait_for(self.process.wait(), STOPS_WITHIN)
            except TimeoutError:
                self.process.kill()
                await self.process.wait()
        self.process = None

    async def console(self, command: str) -> list[str]:
        program = ["chroot", str(self.root), "asterisk", "-C", f"{self.inside}/etc/asterisk.conf", "-rx", command]
        console = await asyncio.create_subprocess_exec(*program, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        return (await console.communicate())[0].decode().splitlines()

    async def wind_down(self, how: str) -> None:
        """Returns as soon as Asterisk takes no new calls."""
        self.winding_down = asyncio.create_task(self.console(f"core {how} gracefully"))
        with suppress(ConnectionError):
            async with asyncio.timeout(BOOTS_WITHIN):
                while ("Response", "Success") in (await self.manager.ask("Ping"))[0]:
                    await asyncio.sleep(0.02)

    async def until_ended(self) -> None:
        if self.process:
            await asyncio.wait_for(self.process.wait(), BOOTS_WITHIN)
        await self.stop()

    async def until_restarted(self) -> None:
        async with asyncio.timeout(BOOTS_WITHIN):
            if self.winding_down:
                await self.winding_down
            await self.until_booted()

    async def qualify(self, names: list[str]) -> None:
        with (self.folder / "etc/phones.conf").open("a") as file:
            file.writelines(f"[{name}](+type=aor)\nqualify_frequency = 60\n" for name in names)
        await self.cli("module reload res_pjsip.so")
        # As after a start, they are unavailable until their first check.
        for name in names:
            await self.manager.ask("PJSIPQualify", ("Endpoint", name))

    async def close(self) -> None:
        for softphone in self.softphones.values():
            await softphone.stop()
        await self.stop()

    async def plug_in(self, names: list[str], mode: set[str]) -> None:
        """New phones, as soon as all are registered."""
        phones = self.wire.plug_in(names, mode)
        while not all(phone.is_registered for phone in phones):
            await asyncio.sleep(0.01)

    def expire(self, names: list[str]) -> None:
        """Asterisk stores registrations, so it has them again after a restart, unless it was stopped for longer than they last."""
        with closing(sqlite3.connect(self.folder / "var/astdb.sqlite3")) as astdb, astdb:
            astdb.executemany("DELETE FROM astdb WHERE key GLOB ?", [(f"/registrar/contact/{one};*",) for one in names])

    async def channels(self) -> list[dict[str, str]]:
        """Asterisk's state of every channel."""
        found = []
        for block in await self.manager.ask("Status", until="StatusComplete"):
            one = dict(block)
            if one.get("Response") == "Error":
                raise ValueError(one["Message"])
            if one.get("Event") != "Status":
                continue
            state = one["ChannelStateDesc"]
            if state == "Up" and one["Channel"].startswith("PJSIP/"):
                # Not as a variable of Status, which then holds a lock that a phone's next hold wants, and all of Asterisk hangs.
                [answer] = await self.manager.ask(
                    "Getvar", ("Channel", one["Uniqueid"]), ("Variable", "CHANNEL(rtp,hold)")
                )
                state = "Held" if ("Value", "1") in answer else state
            shown = {
                "channel": "Channel",
                "id": "Uniqueid",
                "call": "Linkedid",
                "bridge": "BridgeID",
                "application": "Application",
            }
            found.append({"state": state} | {name: one.get(field, "") for name, field in shown.items()})
        return found

    async def cli(self, command: str) -> list[str]:
        [block] = await self.manager.ask("Command", ("Command", command))
        return [value for name, value in block if name == "Output"]

    async def do(self, word: str, arguments: list[str]) -> Any:
        """One command about Asterisk itself, or to a phone; an `Err` is returned as a text."""
        match word, arguments:
            case "phones", [first, count, *mode]:
                return await self.plug_in([str(int(first) + n) for n in range(int(count))], set(mode))
            case "phone", [name, *mode]:
                return await self.plug_in([name], set(mode))
            case "baresip", [name]:
                self.softphones[name] = Softphone(name, self.host, self.folder / f"baresip-{name}")
                return await self.softphones[name].start()
            case (("load" | "unload"), [module]):
                [answer] = await self.manager.ask("ModuleLoad", ("Module", f"{module}.so"), ("LoadType", word))
                return None if ("Response", "Success") in answer else f"cannot {word} {module}: {answer}"
            case "variable", [name]:
                [answer] = await self.manager.ask("Getvar", ("Variable", name))
                return {"value": dict(answer).get("Value", "")}
            case "channels", []:
                return await self.channels()
            case "states", []:
                return {
                    name: sorted(call.shown()["state"] for call in phone.calls)
                    for name, phone in self.wire.phones.items()
                }
            case "storm", [first, count]:
                return self.wire.storm(int(first), int(count))
            case "calm", []:
                return self.wire.calm()
            case "dialled", []:
                return self.wire.dialled
            case "relayed", []:
                return {"names": sorted(self.relay.names), "without_channel": sorted(self.relay.without_channel)}
            case "logins", []:
                return self.relay.logins
            case "actions", []:
                return {"kinds": self.relay.counts, "extensions": self.relay.extensions}
            case "expire", [*names] if not self.process:
                return self.expire(names)
            case name, ["quits"] if name in self.softphones:
                return await self.softphones.pop(name).quit()
            case "damage", [event, name]:
                return self.relay.damage(event, name)
            case "cli", [*words]:
                return await self.cli(" ".join(words))
            case "console", [*words]:
                return await self.console(" ".join(words))
            case "qualify", [*names]:
                return await self.qualify(names)
            case "wind_down", [("stop" | "restart") as how]:
                return await self.wind_down(how)
            case "ended", []:
                return await self.until_ended()
            case "booted", []:
                return await self.until_restarted()
            case "stop", []:
                return await self.stop()
            case "kill", []:
                return await self.stop(signal.SIGKILL)
            case "start", []:
                return await self.start()
            case (("freeze" | "continue"), []) if self.process:
                return self.process.send_signal(signal.SIGSTOP if word == "freeze" else signal.SIGCONT)
        if word in self.softphones and arguments:
            return await self.softphones[word].do(arguments[0], arguments[1:])
        phone = self.wire.named(word)
        if not phone or not arguments:
            raise ValueError(f"{word!r} is no command, and no phone that is plugged in")
        if arguments == ["answer"]:
            await phone.until_it_rings()
        if arguments[0] in ("transfer", "join"):
            await self.until_it_can_transfer(phone)
        return phone.do(arguments[0], arguments[1:])

    async def until_it_can_transfer(self, phone: Phone) -> None:
        """A client can show a call before the phone has its dialog, and before its bridge. Asterisk refuses a REFER until then."""
        gives_up_at = time.monotonic() + TRANSFERS_WITHIN
        while phone.calls and time.monotonic() < gives_up_at:
            has_dialogs = phone.calls[0].state == "up" and all(";tag=" in call.remote for call in phone.calls)
            own = [one for one in await self.channels() if one["channel"].startswith(f"PJSIP/{phone.account}-")]
            if has_dialogs and any(one["bridge"] for one in own):
                return
            await asyncio.sleep(0.05)
