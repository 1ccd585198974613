"""The real softphone baresip as a desk phone, controlled through its module ctrl_tcp."""

import asyncio
import json
import socket
import subprocess
from pathlib import Path
from typing import Any

STARTS_WITHIN = 30.0
STATES = {"CALL_INCOMING": "ringing", "CALL_OUTGOING": "dialling", "CALL_RINGING": "dialling", "CALL_ESTABLISHED": "up"}
COMMANDS = {
    "dial": "dial",
    "answer": "accept",
    "hold": "hold",
    "resume": "resume",
    "hangup": "hangup",
    "transfer": "transfer",
}


class Softphone:
    def __init__(self, name: str, host: str, folder: Path, has_registrar: bool = True) -> None:
        """Without a registrar it listens at port 5060 itself."""
        self.account, self.host, self.folder, self.has_registrar = name.partition("~")[0], host, folder, has_registrar
        self.registrar = host
        self.calls: dict[str, dict[str, str]] = {}
        self.registered = asyncio.Event()
        self.process: asyncio.subprocess.Process | None = None
        self.commands: asyncio.StreamWriter
        self.listening: asyncio.Task[None]

    def configure(self, port: int) -> None:
        self.folder.mkdir(exist_ok=True)
        settings = [
            "module_path /usr/lib/baresip/modules",
            *(f"module {name}.so" for name in ["g711", "aubridge"]),
            *(f"module_app {name}.so" for name in ["menu", "ctrl_tcp"]),
            "audio_player aubridge,desk",
            "audio_source aubridge,room",
            "audio_alert aubridge,bell",
            "call_max_calls 4",
            f"net_interface {self.host}",
            f"sip_listen {self.host}:{0 if self.has_registrar else 5060}",
            f"ctrl_tcp_listen {self.host}:{port}",
            f"dns_server {self.host}:53",
        ]
        (self.folder / "config").write_text("\n".join(settings) + "\n")

    async def start(self) -> None:
        """Returns when it has registered."""
        with socket.create_server((self.host, 0)) as free:
            port = free.getsockname()[1]
        self.configure(port)
        with (self.folder / "log").open("a") as log:
            command = ["setpriv", "--pdeathsig", "KILL", "baresip", "-4", "-f", str(self.folder)]
            self.process = await asyncio.create_subprocess_exec(
                *command, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        async with asyncio.timeout(STARTS_WITHIN):
            while True:
                try:
                    events, self.commands = await asyncio.open_connection(self.host, port)
                    break
                except ConnectionError:
                    await asyncio.sleep(0.02)
            self.listening = asyncio.create_task(self.listen(events))
            await self.register()

    async def register(self) -> None:
        self.registered.clear()
        self.send("uanew", f"<sip:{self.account}@{self.registrar}>;regint={3600 if self.has_registrar else 0}")
        await self.registered.wait()

    async def move(self, registrar: str) -> None:
        """Returns when it has registered there. It unregisters at the former one."""
        former, self.registrar = self.registrar, registrar
        async with asyncio.timeout(STARTS_WITHIN):
            await self.register()
        self.send("uadel", f"sip:{self.account}@{former}")

    async def quit(self) -> None:
        """It unregisters first."""
        if self.process:
            self.process.terminate()
            await self.process.wait()

    async def stop(self) -> None:
        if self.process and self.process.returncode is None:
            self.process.kill()
            await self.process.wait()

    def send(self, command: str, parameters: str) -> None:
        text = json.dumps({"command": command, "params": parameters})
        self.commands.write(f"{len(text)}:{text},".encode())

    async def listen(self, events: asyncio.StreamReader) -> None:
        """Each message is JSON in a netstring."""
        try:
            while True:
                length = int((await events.readuntil(b":"))[:-1])
                self.received(json.loads((await events.readexactly(length + 1))[:-1]))
        except asyncio.IncompleteReadError:
            pass

    def received(self, event: dict[str, Any]) -> None:
        kind = event.get("type", "")
        if kind == "REGISTER_OK" or (event.get("response") and not self.has_registrar):
            self.registered.set()
        elif kind == "CALL_CLOSED":
            self.calls.pop(event["id"], None)
        elif kind in STATES:
            self.calls[event["id"]] = {
                "state": STATES[kind],
                "party": event["peeruri"].removeprefix("sip:").partition("@")[0],
            }

    async def do(self, command: str, arguments: list[str]) -> Any:
        """Carries out one command of a person at this phone; a text is an error. A held call has the state `up`."""
        if command == "state":
            return {"calls": list(self.calls.values())}
        if command == "moves":
            return await self.move(*arguments)
        if command not in COMMANDS:
            return f"{command!r} is no command of baresip"
        self.send(COMMANDS[command], " ".join(arguments))
        return None
