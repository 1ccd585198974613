#!/usr/bin/env python3
"""Makes the README's two pictures from `lyncpin up`. They look best if the system's font is Inter or Noto Sans."""

import base64
import os
import re
import signal
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "support"))
from browser import Browser, ask, start_driver
from rig import PROGRAM, TESTS, NotYet, Processes, control, until

CUT_OFF = """
    return [...document.querySelectorAll("body *")]
        .filter((one) => getComputedStyle(one).textOverflow === "ellipsis" && one.scrollWidth > one.clientWidth)
        .map((one) => one.innerText);
"""


def close(browser: Browser) -> None:
    with suppress(NotYet):  # The browser may exit before it answers.
        browser.devtools("Browser.close")


def sign_in(cleanup: ExitStack, printed: str, page: str, id_prefix: str, height: int) -> Browser:
    [(address, name, password)] = re.findall(rf"{page} +(\S+) +name: (\S+) +password: (\S+)", printed)
    browser = Browser("localhost", "127.0.0.1")
    cleanup.callback(close, browser)
    browser.devtools("Emulation.setDeviceMetricsOverride", width=1280, height=height, deviceScaleFactor=1, mobile=False)
    browser.devtools("Emulation.setScrollbarsHidden", hidden=True)
    browser.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-reduced-motion", "value": "reduce"}])
    browser.open(address)
    if page == "Admin page":
        browser.click("#sign-out")  # It shows "Sign in" to a visitor.
    browser.type(f"#{id_prefix}account", name)
    browser.type(f"#{id_prefix}password", password)
    browser.click(f"#{id_prefix}enter")
    return browser


def save(browser: Browser, name: str) -> None:
    browser.run("document.activeElement.blur()")
    browser.devtools("Input.dispatchMouseEvent", type="mouseMoved", x=0, y=0)
    assert browser.run(CUT_OFF) == [], browser.run(CUT_OFF)
    (TESTS.parent / "docs" / name).write_bytes(base64.b64decode(browser.devtools("Page.captureScreenshot")["data"]))


with tempfile.TemporaryDirectory() as folder, ExitStack() as cleanup:
    processes, log = Processes(Path(folder)), Path(folder, "up.log")
    processes.spawn("up", PROGRAM, "up", "--users", "40", "--pace", "default")
    cleanup.callback(processes.kill, "up", signal.SIGINT)
    start_driver(Path(folder))
    cleanup.callback(ask, "/shutdown")
    until("the demonstration runs", lambda: "users are signed in" in log.read_text())
    printed = log.read_text()
    [pbx] = map(int, re.findall(r"pbx .* tcp://\S+:(\d+)", printed))
    [node1] = map(int, re.findall(r"kill -9 (\d+)", printed))

    phone = sign_in(cleanup, printed, "Phone page", "phone-", 720)
    phone.sees("#call-backs", "Call")
    alice = int(phone.sees("#own-status", ""))
    for colleague in ("Carol", "Amara", "Elena", "Hiro"):
        phone.type("#dial-text", colleague)
        phone.click("#dial-found .person")
        phone.sees("#calls", "talking")
        time.sleep(2)
        phone.click("[data-do=end]")
        phone.lacks("#calls li")
    phone.click(f"#colleagues [data-number$='{alice + 1}'] ~ [data-do=add_favourite]")
    control(pbx, "dial", device=str(alice - 1), to="70")  # The parking lot.
    phone.click("#recent-calls li:last-child .person")
    control(pbx, "ring", device=str(alice + 1), **{"from": "+12065550122"})
    phone.sees("#ringing", "Pick up")
    phone.sees("#calls", "talking")
    time.sleep(4)
    phone.devtools("Input.dispatchMouseEvent", type="mouseMoved", x=0, y=0)
    phone.run("document.getElementById('recent-part').scrollTop = 0")
    save(phone, "phone.png")

    admin = sign_in(cleanup, printed, "Admin page", "", 812)
    admin.sees("#verdict", "All is well")
    os.kill(node1, signal.SIGKILL)
    admin.sees("#takeover", "node1")
    time.sleep(10)  # Until then, the verdict may still be that from before the failure.
    admin.sees("#verdict", "All is well")
    save(admin, "page.png")
