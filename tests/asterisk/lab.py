#!/usr/bin/env python3
"""Real Asterisk nodes at an ordinary site (`conf/extensions.conf`), for the tests of `ami://` links, and to try things by hand.

As root on Debian, with Python 3.11. Everything is on loopback, and ends when standard input does. A command a line, there or over
the Unix socket that the first line of output names; its answer is a line of JSON:

  phones 5101 4           plug in four phones from number 5101 on; modes may follow, see phones.py
  phone 5101~b plain      plug in one phone by name; this one is a further contact of the endpoint 5101
  baresip 5101            start the softphone baresip as a phone
  5101 dial 5102          a person at a phone: dial, answer, hold, resume, hangup, digits 12, transfer 5103, join, state,
                          mode busy, forward 5103, name Bob, becomes 0309999, register, register 2, unregister
  5101 moves 127.1.0.2    baresip unregisters, and registers at the Asterisk with this address; `5101 quits` ends it
  outside dial 5101       a call from outside
  outside:0301 dial 5101  the same from one person outside, who also gets the calls to that number
  storm 5100 100, calm    hundred phones call each other at the same moment, later they hang up
  dialled                 how often each outside number was called
  relayed                 the actions, functions and applications that were sent to the manager's second port, see relay.py
  logins                  the fields of each log-in at that port
  actions                 how many actions of each kind that port has had, and how many have named each number
  damage Hangup 5101      at that port, the phone's next event of this kind lacks its channel's id
  states                  what every phone's calls are doing
  channels                Asterisk's state of every call
  variable DB(CF/5101)    the value of a dial plan function
  unload res_pjsip_notify a module of Asterisk; `load` undoes it
  cli core show uptime    any command of Asterisk's own command line
  qualify 5101 5102       Asterisk checks these phones every minute, as FreePBX does
  kill, stop, start, freeze, continue
  wind_down stop          `core stop gracefully`, or `restart`. Until its last call ends, Asterisk refuses every manager action
  console core abort shutdown   a command through Asterisk's own socket, which works also then
  ended, booted           waits until Asterisk has stopped by itself, or has restarted
  expire 5101 5102        while Asterisk is stopped, the registrations of these phones expire
  @2 5101 dial 5102       the same at the second node
"""

import argparse
import asyncio
import fcntl
import json
import os
import shutil
import sys
import tempfile
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path
from typing import Any, TextIO

import system
from node import Node

NODES_MAX = 8


def take_network() -> tuple[str, TextIO]:
    """The first part of addresses that no other lab has: 127.1.B."""
    for block in range(256):
        file = (system.CACHE / f"127.1.{block}.lock").open("a")
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return f"127.1.{block}", file
        except BlockingIOError:
            file.close()
    raise SystemExit("256 labs are running")


@asynccontextmanager
async def folder_of_ours(root: Path) -> AsyncIterator[Path]:
    """A folder inside the installed system; those of labs that have crashed are removed."""
    with system.locked(root.with_suffix(".lock")):
        for old in root.glob("lab.*"):
            with (old / "lock").open("a") as lock:
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    shutil.rmtree(old)
                except BlockingIOError:
                    pass
        folder = Path(tempfile.mkdtemp(prefix="lab.", dir=root))
        held = (folder / "lock").open("a")
        fcntl.flock(held, fcntl.LOCK_EX)
    folder.chmod(0o755)
    try:
        yield folder
    finally:
        # Without its file `lock`, a starting lab would take the folder for that of a crashed one.
        with system.locked(root.with_suffix(".lock")):
            shutil.rmtree(folder)
        held.close()


class Lab:
    def __init__(self, nodes: list[Node]) -> None:
        self.nodes = nodes

    async def do(self, line: str) -> Any:
        first, *rest = line.split()
        node = self.nodes[0]
        if first.startswith("@"):
            node, (first, *rest) = self.nodes[int(first[1:]) - 1], rest
        return await node.do(first, rest)

    async def answer(self, line: str) -> str:
        try:
            answer = await self.do(line)
            return json.dumps({"error": answer} if isinstance(answer, str) else {"ok": answer})
        except (LookupError, OSError, ValueError) as why:
            return json.dumps({"error": f"{type(why).__name__}: {why}"})

    async def serve(self, reader: asyncio.StreamReader, write: Callable[[str], None]) -> None:
        async for line in reader:
            if line.strip():
                write(await self.answer(line.decode()))

    async def connected(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await self.serve(reader, lambda answer: writer.write(f"{answer}\n".encode()))
        writer.close()


async def run(options: argparse.Namespace, version: int, root: Path) -> None:
    async with AsyncExitStack() as stack:
        network, _lock = (options.network, None) if options.network else take_network()
        folder = await stack.enter_async_context(folder_of_ours(root))
        numbers = range(options.first, options.first + options.numbers)
        hosts = [f"{network}.{options.host + n}" for n in range(options.nodes)]
        nodes = [Node(root, folder / host, host, numbers) for host in hosts]
        for node in nodes:
            node.configure()
            stack.push_async_callback(node.close)
            await node.wire.open()
            stack.callback((await node.relay.open()).close)
        await asyncio.gather(*(node.start() for node in nodes))
        lab, control = Lab(nodes), folder / "control"
        server = await asyncio.start_unix_server(lab.connected, control)
        stack.callback(server.close)
        described = [{"host": node.host, "folder": str(node.folder)} for node in nodes]
        print(json.dumps({"asterisk": version, "control": str(control), "nodes": described}), flush=True)
        commands = asyncio.StreamReader()
        loop = asyncio.get_running_loop()
        await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
        await lab.serve(commands, lambda answer: print(answer, flush=True))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "--asterisk", type=int, choices=system.SUITES, default=int(os.environ.get("LYNCPIN_ASTERISK", "22"))
    )
    parser.add_argument(
        "--install", action="store_true", help="only install it, or an older one if need be, and print which"
    )
    parser.add_argument(
        "--installed", action="store_true", help="only show by the exit status whether a lab can start at once"
    )
    parser.add_argument("--nodes", type=int, choices=range(1, NODES_MAX + 1), default=1)
    parser.add_argument("--first", type=int, default=5000, help="the first number that a phone may have")
    parser.add_argument("--numbers", type=int, default=400, help="how many there are")
    parser.add_argument("--network", help="addresses begin with this, in place of 127.1.B")
    parser.add_argument("--host", type=int, default=1, help="last part of the first node's address")
    options = parser.parse_args()
    version = None if options.install else system.installed(options.asterisk)
    if options.installed:
        raise SystemExit(version is None or os.geteuid() != 0)
    try:
        version = version or system.install_newest(options.asterisk)
    except system.InstallError as why:
        raise SystemExit(str(why)) from why
    if options.install:
        print(version)
    else:
        asyncio.run(run(options, version, system.root_of(version)))


if __name__ == "__main__":
    main()
