"""Chromium or Firefox, driven over WebDriver. It verifies certificates as it does for people."""

import json
import os
import shutil
import subprocess
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from rig import DIRECT, PATIENCE, NotYet, until

# Not the script in /usr/bin: the driver would end only that, and leave the browser running.
HEADLESS_SHELL = "/usr/lib/chromium/chromium-headless-shell"
DRIVER_PORT = 9515
EXCERPT_MAX = 3000
TAB, ENTER, SHIFT, ALT, ESCAPE, UP, DOWN = "\ue004", "\ue007", "\ue008", "\ue00a", "\ue00c", "\ue013", "\ue015"
BACKSPACE, HOME, LEFT = "\ue003", "\ue011", "\ue012"


def ask(path: str, body: object = None, method: str | None = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(
        f"http://127.0.0.1:{DRIVER_PORT}{path}", data, {"content-type": "application/json"}, method=method
    )
    try:
        with DIRECT.open(request, timeout=PATIENCE) as response:
            return json.load(response)["value"]
    except urllib.error.HTTPError as error:
        raise NotYet(json.load(error)["value"]["message"]) from error


def start_driver(
    home: Path, authority: Path | None = None, driver: tuple[str, str] = ("chromedriver", "--silent")
) -> None:
    """Its browsers trust this authority, as after a group policy."""
    if authority:
        trusted = home / ".pki/nssdb"
        trusted.mkdir(parents=True)
        for arguments in (["-N", "--empty-password"], ["-A", "-n", "pair", "-t", "C,,", "-i", str(authority)]):
            subprocess.run(["certutil", "-d", f"sql:{trusted}", *arguments], check=True)
    environment = os.environ | {"HOME": str(home), "TMPDIR": str(home)}
    subprocess.Popen([*driver, f"--port={DRIVER_PORT}"], env=environment)
    until("the driver starts", lambda: ask("/status")["ready"])


class Browser:
    poll_s = 0.2

    def __init__(self, name: str, address: str, program: str = HEADLESS_SHELL, *flags: str) -> None:
        """`name` resolves to `address`."""
        arguments = ["--headless", "--no-sandbox", "--disable-gpu", "--no-proxy-server", "--window-size=1280,2400"]
        # Without a graphics card, the animation of a ringing call keeps a processor busy.
        arguments += ["--force-prefers-reduced-motion", f"--host-resolver-rules=MAP {name} {address}", *flags]
        options = {"binary": shutil.which(program), "args": arguments}
        self.session = (
            "/session/"
            + ask("/session", {"capabilities": {"alwaysMatch": {"goog:chromeOptions": options}}})["sessionId"]
        )

    def close(self) -> None:
        ask(self.session, method="DELETE")

    def open(self, url: str) -> None:
        until(f"{url} loads", lambda: ask(f"{self.session}/url", {"url": url}) is None)

    def run(self, script: str, *arguments: object) -> Any:
        return ask(f"{self.session}/execute/sync", {"script": script, "args": arguments})

    def devtools(self, command: str, **parameters: object) -> Any:
        return ask(f"{self.session}/goog/cdp/execute", {"cmd": command, "params": parameters})

    def act(self, selector: str, action: str, body: object = None) -> Any:
        """`selector`: CSS, or XPath if it begins with a slash."""
        using = "xpath" if selector.startswith("/") else "css selector"
        [element] = ask(f"{self.session}/element", {"using": using, "value": selector}).values()
        return ask(f"{self.session}/element/{element}/{action}", body)

    def click(self, selector: str) -> None:
        until(
            f"{selector} can be clicked",
            lambda: self.act(selector, "enabled") and self.act(selector, "click", {}) is None,
        )

    def type(self, selector: str, text: str) -> None:
        until(f"{selector} takes text", lambda: self.act(selector, "value", {"text": text}) is None)

    def has(self, expression: str, wanted: object = True) -> None:
        def is_so() -> bool:
            if (found := self.run(f"return {expression}")) != wanted:
                raise NotYet(f"It is {found!r}. {self.excerpt()}")
            return True

        until(f"{expression} is {wanted!r}", is_so, every_s=self.poll_s)

    def shows(self, selector: str, words: str = "") -> None:
        matches = f"[...document.querySelectorAll({selector!r})]"
        self.has(f"{matches}.some((one) => one.checkVisibility() && one.innerText.includes({words!r}))")

    def lacks(self, selector: str) -> None:
        self.has(f"!document.querySelector({selector!r})?.checkVisibility()")

    def press(self, *chords: str) -> None:
        actions = [{"type": kind, "value": key} for chord in chords for kind in ("keyDown", "keyUp") for key in chord]
        ask(f"{self.session}/actions", {"actions": [{"type": "key", "id": "keys", "actions": actions}]})

    def excerpt(self) -> str:
        """For the message of a wait. WebDriver's own way to read a long page stops it until its requests time out."""
        return (
            "The page shows: "
            + " | ".join(filter(None, self.run("return document.body.innerText").splitlines()))[:EXCERPT_MAX]
        )

    def sees(self, selector: str, words: str) -> str:
        """Waits until the element shows these words. Returns all of its text."""

        def is_shown() -> bool:
            if words not in self.act(selector, "text"):
                raise NotYet(self.excerpt())
            return True

        until(f"{selector} shows {words!r}", is_shown)
        return str(self.act(selector, "property/textContent"))
