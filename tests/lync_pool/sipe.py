#!/usr/bin/env python3
"""Signs in to a pool as a standard Lync client (pidgin-sipe) and prints what it shows of one contact.

Usage: sipe.py HOST:PORT FOLDER USER CONTACT. Prints a JSON object at each change: {"status": "busy", "text": "On Phone"}.
The settings of the client are kept in FOLDER. Ends when its input is closed.

sipe.py --install installs Debian 11 with the client into a folder. The client of Debian 12 shows nothing: since the fix for
CVE-2023-39615, that release's libxml2 no longer calls the functions with which the client reads XML.
"""

from __future__ import annotations

import ctypes
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

# The tests look for it here.
ROOT = Path("/var/tmp/lyncpin-sipe")
MIRROR = "http://deb.debian.org/debian"
PACKAGES = ["python3-minimal", "python3", "libpurple0", "pidgin-sipe"]

SIPE = b"prpl-sipe"
UI = b"lyncpin-test"
# glib's conditions, and libpurple's.
IO_IN, IO_OUT, IO_ERR, IO_HUP = 1, 4, 8, 16
READ, WRITE = 1, 2


class PluginInfo(ctypes.Structure):
    """The beginning of PurplePluginInfo."""

    _fields_ = [
        ("versions", ctypes.c_uint * 3),
        ("type", ctypes.c_int),
        ("ui_requirement", ctypes.c_char_p),
        ("flags", ctypes.c_ulong),
        ("dependencies", ctypes.c_void_p),
        ("priority", ctypes.c_int),
        ("texts", ctypes.c_char_p * 7),
        ("functions", ctypes.c_void_p * 3),
        ("ui_info", ctypes.c_void_p),
        ("extra_info", ctypes.c_void_p),
    ]


class Plugin(ctypes.Structure):
    """The beginning of PurplePlugin."""

    _fields_ = [
        ("flags", ctypes.c_int * 2),
        ("handle", ctypes.c_void_p),
        ("path", ctypes.c_char_p),
        ("info", ctypes.POINTER(PluginInfo)),
    ]


class Protocol(ctypes.Structure):
    """The beginning of PurplePluginProtocolInfo."""

    _fields_ = [
        ("options", ctypes.c_int),
        ("user_splits", ctypes.c_void_p),
        ("protocol_options", ctypes.c_void_p),
        ("icon_format", ctypes.c_char_p),
        ("icon_sizes", ctypes.c_int * 4),
        ("icon_bytes", ctypes.c_size_t),
        ("icon_scale", ctypes.c_int),
        ("list_icon", ctypes.c_void_p),
        ("list_emblem", ctypes.c_void_p),
        ("status_text", ctypes.c_void_p),
    ]


class EventLoop(ctypes.Structure):
    """PurpleEventLoopUiOps."""

    _fields_ = [(name, ctypes.c_void_p) for name in ("timeout_add", "timeout_remove", "input_add", "input_remove")] + [
        (name, ctypes.c_void_p)
        for name in ("input_get_error", "timeout_add_seconds", "reserved2", "reserved3", "reserved4")
    ]


INPUT = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_int, ctypes.c_int)
FD_SOURCE = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_int, ctypes.c_int, ctypes.c_void_p)
INPUT_ADD = ctypes.CFUNCTYPE(ctypes.c_uint, ctypes.c_int, ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p)
SOURCE = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p)
TEXT_OF = ctypes.CFUNCTYPE(ctypes.c_char_p, ctypes.c_void_p)

# Callbacks must live as long as the program.
kept: list[Any] = []


def install() -> None:
    """Some 3 minutes and 0.5 GB, once."""
    if ROOT.exists():
        return
    environment = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}

    def run(*command: str | Path) -> None:
        subprocess.run(command, check=True, stdin=subprocess.DEVNULL, env=environment)

    if not shutil.which("debootstrap"):
        run("apt-get", "update", "-qq")
        # Another installation may be running.
        run("apt-get", "-o", "DPkg::Lock::Timeout=600", "install", "-qy", "--no-install-recommends", "debootstrap")
    new = ROOT.with_suffix(".new")
    shutil.rmtree(new, ignore_errors=True)
    run("debootstrap", "--variant=minbase", "--include=ca-certificates", "bullseye", new, MIRROR)
    shutil.copytree("/etc/apt/apt.conf.d", new / "etc/apt/apt.conf.d", dirs_exist_ok=True)
    run("chroot", new, "apt-get", "install", "-qy", "--no-install-recommends", *PACKAGES)
    new.rename(ROOT)


if sys.argv[1:] == ["--install"]:
    install()
    sys.exit()

GLIB = ctypes.CDLL("libglib-2.0.so.0")
PURPLE = ctypes.CDLL("libpurple.so.0", mode=ctypes.RTLD_GLOBAL)


def purple(name: str, result: Any, *arguments: Any) -> Any:
    """Calls a function of libpurple. Pointers are numbers."""
    function = getattr(PURPLE, name)
    function.restype = result
    types = {bytes: ctypes.c_char_p, bool: ctypes.c_int}
    function.argtypes = [types.get(type(argument), ctypes.c_void_p) for argument in arguments]
    return function(*arguments)


def input_add(fd: int, condition: int, function: int, data: int) -> int:
    """Watches a socket for libpurple."""
    call = INPUT(function)

    def ready(fd: int, found: int, _: int) -> int:
        seen = (READ if found & (IO_IN | IO_HUP | IO_ERR) else 0) | (WRITE if found & (IO_OUT | IO_HUP | IO_ERR) else 0)
        call(data, fd, seen & condition)
        return 1

    source = FD_SOURCE(ready)
    kept.append(source)
    wanted = (IO_IN if condition & READ else 0) | (IO_OUT if condition & WRITE else 0)
    GLIB.g_unix_fd_add.restype = ctypes.c_uint
    return int(GLIB.g_unix_fd_add(fd, wanted | IO_HUP | IO_ERR, source, None))


def address(function: Any) -> int | None:
    """A function as a pointer."""
    return ctypes.cast(function, ctypes.c_void_p).value


def sign_in(server: str, folder: str, user: str) -> int:
    """Starts libpurple and signs a user in. Returns the account."""
    watch_input = INPUT_ADD(input_add)
    loop = EventLoop(
        timeout_add=address(GLIB.g_timeout_add),
        timeout_remove=address(GLIB.g_source_remove),
        input_add=address(watch_input),
        input_remove=address(GLIB.g_source_remove),
        timeout_add_seconds=address(GLIB.g_timeout_add_seconds),
    )
    kept.extend([loop, watch_input])
    purple("purple_util_set_user_dir", None, folder.encode())
    purple("purple_debug_set_enabled", None, "SIPE_TRACE" in os.environ)
    purple("purple_eventloop_set_ui_ops", None, ctypes.addressof(loop))
    purple("purple_plugins_add_search_path", None, b"/usr/lib/purple-2")
    if not purple("purple_core_init", ctypes.c_int, UI):
        sys.exit("libpurple does not start")
    purple("purple_set_blist", None, purple("purple_blist_new", ctypes.c_void_p))
    account: int = purple("purple_account_new", ctypes.c_void_p, f"{user},{user}".encode(), SIPE)
    purple("purple_account_set_password", None, account, b"not asked for")
    for name, value in (("server", server), ("transport", "tcp"), ("authentication", "ntlm")):
        purple("purple_account_set_string", None, account, name.encode(), value.encode())
    purple("purple_accounts_add", None, account)
    enable = PURPLE.purple_account_set_enabled
    enable.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_int]
    enable(account, UI, 1)
    create = PURPLE.purple_savedstatus_new
    create.restype, create.argtypes = ctypes.c_void_p, [ctypes.c_char_p, ctypes.c_int]
    # PURPLE_STATUS_AVAILABLE
    purple("purple_savedstatus_activate", None, create(None, 2))
    return account


def shown(account: int, contact: str) -> dict[str, str] | None:
    """A contact as the client shows it."""
    buddy = purple("purple_find_buddy", ctypes.c_void_p, account, contact.encode())
    if not buddy:
        return None
    presence = purple("purple_buddy_get_presence", ctypes.c_void_p, buddy)
    status = purple("purple_presence_get_active_status", ctypes.c_void_p, presence)
    name: bytes = purple("purple_status_get_id", ctypes.c_char_p, status)
    plugin = ctypes.cast(purple("purple_find_prpl", ctypes.c_void_p, SIPE), ctypes.POINTER(Plugin))
    protocol = ctypes.cast(plugin.contents.info.contents.extra_info, ctypes.POINTER(Protocol))
    text = TEXT_OF(protocol.contents.status_text)(buddy)
    return {"status": name.decode(), "text": (text or b"").decode()}


def watch(account: int, contact: str) -> Callable[[int], int]:
    """Prints each change."""
    last: dict[str, str] | None = None

    def look(_: int) -> int:
        nonlocal last
        now = shown(account, contact)
        if now != last:
            last = now
            print(json.dumps(now), flush=True)
        return 1

    return look


def main() -> None:
    """Runs until the input is closed."""
    server, folder, user, contact = sys.argv[1:]
    account = sign_in(server, folder, user)
    look = SOURCE(watch(account, contact))
    stop = FD_SOURCE(lambda *_: os._exit(0))
    kept.extend([look, stop])
    GLIB.g_timeout_add(20, look, None)
    GLIB.g_unix_fd_add(0, IO_IN | IO_HUP, stop, None)
    GLIB.g_main_loop_new.restype = ctypes.c_void_p
    GLIB.g_main_loop_run.argtypes = [ctypes.c_void_p]
    GLIB.g_main_loop_run(GLIB.g_main_loop_new(None, 0))


if __name__ == "__main__":
    main()
