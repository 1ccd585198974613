"""A second port of the manager interface, which notes the actions, functions and applications that pass through it.

It can also damage an event, because Asterisk itself sends none that cannot be read.
"""

import asyncio
import re
from collections import Counter

PORT = 5040
# `CHANNEL` is many functions in one, so its argument belongs to its name. `DIALPLAN_EXISTS` is safe only with one argument.
FUNCTION = re.compile(r"CHANNEL\([^)]*\)|DIALPLAN_EXISTS\([^)]*,|[A-Z_]+(?=\()")
# Text that Asterisk could expand. It counts as a name, except in the fixed extensions of the gateway's own context.
EXPANSION = re.compile(r"\$[{\[].*")
EXTENSION = re.compile(r"(?<!\d)\d{4}(?!\d)")


class Relay:
    def __init__(self, host: str) -> None:
        self.host = host
        self.names: set[str] = set()
        # The functions that Asterisk has run on a dummy channel, or on none.
        self.without_channel: set[str] = set()
        # The number of actions, by their kind and by the extensions that they name.
        self.counts: Counter[str] = Counter()
        self.extensions: Counter[str] = Counter()
        # The fields of each log-in.
        self.logins: list[dict[str, str]] = []
        # For each connection, how the event that it is to damage begins.
        self.to_damage: dict[asyncio.StreamWriter, re.Pattern[bytes] | None] = {}

    def damage(self, event: str, phone: str) -> None:
        """At each open connection, the phone's next event of this kind has a misspelt `Uniqueid`."""
        pattern = re.compile(
            rf"(Event: {event}\r\n(?:.+\r\n)*?Channel: PJSIP/{phone}-.+\r\n(?:.+\r\n)*?)Uniqueid:".encode()
        )
        self.to_damage = dict.fromkeys(self.to_damage, pattern)

    async def open(self) -> asyncio.Server:
        return await asyncio.start_server(self.connected, self.host, PORT)

    def note(self, action: str) -> None:
        fields = [line.partition(": ")[::2] for line in action.split("\r\n")]
        self.counts[dict(fields).get("Action", "")] += 1
        if dict(fields).get("Action") == "Login":
            self.logins.append(dict(fields))
        self.extensions.update({one for key, value in fields if key != "ActionID" for one in EXTENSION.findall(value)})
        for key, value in fields:
            functions = FUNCTION.findall(value) if key in ("Variable", "Variables", "Data", "ApplicationData") else []
            self.names.update(functions)
            if key in ("Action", "Application"):
                self.names.add(value)
            if key != "ApplicationData":
                self.names.update(EXPANSION.findall(value))
            if not dict(fields).get("Channel") and key == "Variable":
                self.without_channel.update(functions)

    async def to_asterisk(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                action = await reader.readuntil(b"\r\n\r\n")
                self.note(action.decode())
                writer.write(action)
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    async def connected(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.to_damage[writer] = None
        try:
            from_asterisk, asterisk = await asyncio.open_connection(self.host, 5038)
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(self.to_asterisk(reader, asterisk))
                while data := await from_asterisk.read(65_536):
                    if (pattern := self.to_damage[writer]) and pattern.search(data):
                        data, self.to_damage[writer] = pattern.sub(rb"\1ChannelId:", data, count=1), None
                    writer.write(data)
                writer.close()
        except* ConnectionError:
            writer.close()
        finally:
            del self.to_damage[writer]
