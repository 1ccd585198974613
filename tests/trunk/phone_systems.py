"""The real programs that are the guide's phone system `pbx1`, one at a site."""

import asyncio
import os
import shutil
import subprocess
from collections.abc import Callable
from contextlib import AsyncExitStack
from pathlib import Path

import guide
import system
from guide import PHONE_SYSTEM
from lab import folder_of_ours
from node import PHONES_PORT, Node
from phones import Phone, Wire
from softphone import Softphone
from waiting import Failed, until_reported

EXTENSIONS = range(5101, 5136)
# Asterisk's default.
QUALIFY_TIMEOUT = 3.0
# What an Asterisk has before it gets a trunk.
PHONES = """
[udp]
type = transport
protocol = udp
bind = 0.0.0.0:5060

[phone](!)
type = endpoint
context = from-internal
disallow = all
allow = ulaw
direct_media = no

[place](!)
type = aor
max_contacts = 1

#include phones.conf
"""
DIAL_PLAN = "[from-internal]\ninclude => to-lync\n"
# All of PJSIP, and what a call needs. The other modules would take most of the time of a start.
MODULES = "res_pj* res_sorcery_* res_rtp_asterisk.* res_timing_* chan_pjsip.* pbx_config.* app_dial.* app_exec.* bridge_* codec_?law.*"


async def asterisk(stack: AsyncExitStack, folder: Path, change: Callable[[str], str]) -> Wire:
    """Asterisk with the blocks of the guide's step 4. `change` edits the block for `pjsip.conf`. Returns its phones."""
    if not (installed := system.installed(int(os.environ.get("LYNCPIN_ASTERISK", "22")))):
        raise Failed("Asterisk is not installed: tests/asterisk/lab.py --install")
    root = system.root_of(installed)
    node = Node(root, await stack.enter_async_context(folder_of_ours(root)) / "pbx1", PHONE_SYSTEM, EXTENSIONS)
    node.configure()
    trunk, routes = guide.blocks("ini", "4. ")
    (node.folder / "etc/pjsip.conf").write_text(PHONES + change(trunk))
    (node.folder / "etc/extensions.conf").write_text(DIAL_PLAN + routes)
    modules_folder = next(
        path for folder in ["usr/lib", "usr/lib/*"] for path in root.glob(f"{folder}/asterisk/modules")
    )
    modules = [file.name for pattern in MODULES.split() for file in modules_folder.glob(pattern)]
    (node.folder / "etc/modules.conf").write_text("[modules]\n" + "".join(f"load = {name}\n" for name in modules))
    log = folder / "asterisk.log"
    log.symlink_to(node.folder / "log/full")
    # Its own folder is removed at the end.
    stack.callback(lambda: log.exists() and Path(shutil.copy(log, folder / "copy")).replace(log))
    stack.push_async_callback(node.close)
    await node.wire.open()
    await node.start()
    await node.cli("pjsip set logger on")

    # Asterisk drops responses while it starts, so its first OPTIONS may still time out.
    await asyncio.sleep(QUALIFY_TIMEOUT)

    async def trunk_is_up() -> bool:
        await node.cli("pjsip qualify lyncpin")
        contacts = [line for line in await node.cli("pjsip show contacts") if ":5066" in line]
        return bool(contacts) and all(" Avail " in line for line in contacts)

    await until_reported("Asterisk reaches the gateway", trunk_is_up)
    await node.plug_in([str(extension) for extension in EXTENSIONS], set())
    return node.wire


async def baresip(folder: Path) -> Softphone:
    """baresip with the first extension. It does not support UPDATE."""
    phone = Softphone(str(EXTENSIONS[0]), PHONE_SYSTEM, folder / "baresip", has_registrar=False)
    await phone.start()
    return phone


async def kamailio(folder: Path) -> Wire:
    """Kamailio with `kamailio.cfg`. Returns its phones."""
    command = [
        "kamailio",
        "-DD",
        "-E",
        "-m",
        "16",
        "-Y",
        str(folder),
        "-f",
        str(Path(__file__).with_name("kamailio.cfg")),
    ]
    with (folder / "kamailio.log").open("a") as log:
        await asyncio.create_subprocess_exec(*command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    async def listens() -> bool:
        try:
            _, writer = await asyncio.open_connection(PHONE_SYSTEM, 5060)
        except ConnectionError:
            return False
        writer.close()
        return True

    await until_reported("Kamailio listens", listens)
    wire = Wire(PHONE_SYSTEM, PHONES_PORT)
    await wire.open()
    wire.phones = {str(extension): Phone(str(extension), wire) for extension in EXTENSIONS}
    return wire
