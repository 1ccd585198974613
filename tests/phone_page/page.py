"""The phone page in the full Chromium or in Firefox, used with real key presses or real clicks."""

import base64
import json
import os
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from browser import ALT, DOWN, ENTER, SHIFT, TAB, UP, Browser, ask
from rig import until

AXE = Path("/var/tmp/lyncpin-axe-core/node_modules/axe-core/axe.min.js")
KEY_PRESSES_MAX = 50
# What the browser leaves of 1366 x 768.
LAPTOP = 1366, 657

# The key that brings the focus closer to an element.
NEXT_KEY = f"""
    const [from, to] = [document.activeElement, document.querySelector(arguments[0])];
    if (from === to) return "";
    const is_later = from.compareDocumentPosition(to) & Node.DOCUMENT_POSITION_FOLLOWING;
    if (to.closest(".rows")?.contains(from) && !to.closest("li").contains(from)) return is_later ? "{DOWN}" : "{UP}";
    return is_later ? "{TAB}" : "{SHIFT}{TAB}";
"""
FINDINGS = """
    const rules = { "target-size": { enabled: true }, "label-content-name-mismatch": { enabled: true } };
    const { violations } = await axe.run({ exclude: ["#colleagues > :nth-child(n+40)"] }, { rules, resultTypes: ["violations"], preload: false });
    const wide = [...document.querySelectorAll("html, dialog, section, .telephone")].filter((one) => one.scrollWidth > one.clientWidth);
    const is_cut = (number) => {
        const range = new Range();
        range.selectNodeContents(number);
        for (let box = number; box; box = box.parentElement)
            if (range.getBoundingClientRect().right > box.getBoundingClientRect().right + 1) return true;
            else if (box.matches("li")) return false;
    };
    const cut = [...document.querySelectorAll(".number, .switches b")].filter(is_cut).map((one) => ["cut off", one.innerText]);
    const narrow = [...document.querySelectorAll(".message")].filter((one) => one.checkVisibility() && one.offsetWidth < 150);
    return [...cut, ...narrow.map((one) => ["too narrow", one.innerText]), ...violations.map(({ id, nodes }) => [id, nodes[0].html, nodes[0].failureSummary]), ...wide.map(({ id }) => ["too wide", id])];
"""
IS_COVERED = """(one) => {
    const { x, y, width, height } = one.getBoundingClientRect();
    return !one.contains(document.elementFromPoint(x + width / 2, y + height / 2));
}"""
NOTIFICATIONS = "(await (await navigator.serviceWorker.getRegistration('/page/')).getNotifications())"


class Page(Browser):
    is_at_desk = True

    def __init__(self) -> None:
        # Apps can be installed only over the pipe. A kiosk has no toolbar, which would take much processor time.
        super().__init__(
            "localhost", "127.0.0.1", "chromium", "--remote-debugging-pipe", "--kiosk", "--window-size=1366,760"
        )
        self.first_tab = ask(f"{self.session}/window")

    def has_in_sight(self, selector: str) -> None:
        """Each of these elements can be clicked without scrolling."""
        self.shows(selector)
        self.has(f"[...document.querySelectorAll({selector!r})].filter({IS_COVERED}).map((one) => one.innerText)", [])

    def places(self, selector: str) -> Any:
        return self.run(
            "return [...document.querySelectorAll(arguments[0])].map((one) => one.getBoundingClientRect().toJSON())",
            selector,
        )

    def middle_of(self, selector: str) -> dict[str, float]:
        self.has_in_sight(selector)
        [place] = self.places(selector)
        return {"x": place["x"] + place["width"] / 2, "y": place["y"] + place["height"] / 2}

    def point_at(self, point: dict[str, float]) -> None:
        self.devtools("Input.dispatchMouseEvent", type="mouseMoved", **point)

    def click_at(self, point: dict[str, float]) -> None:
        for kind in ("mousePressed", "mouseReleased"):
            self.devtools("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, **point)

    def tap_at(self, point: dict[str, float]) -> None:
        self.devtools(
            "Input.dispatchTouchEvent", type="touchStart", touchPoints=[point], timestamp=(now := time.time())
        )
        self.devtools("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[], timestamp=now)

    def scroll_to_top(self) -> None:
        """The key ends the page's regard for the mouse."""
        self.press(SHIFT)
        self.run("for (const pane of document.querySelectorAll('html, .pane')) pane.scrollTop = 0")

    @contextmanager
    def within_reaction_time(self) -> Iterator[None]:
        """The page's guards do not expire, however slow this machine is."""
        self.run("""
            const [{ REACTION_MS }, original, due] = [await import("/page/phone_layout.js"), setTimeout, []];
            window.setTimeout = (then, ms, ...rest) => (ms === REACTION_MS ? void due.push(then) : original(then, ms, ...rest));
            window.resume = () => { window.setTimeout = original; due.forEach((then) => then()) };
        """)
        yield
        self.run("resume()")

    def unfold_queues(self, is_wanted: bool = True) -> None:
        self.use("#show-queues")
        self.has("document.getElementById('queues').checkVisibility()", is_wanted)

    def has_texts(self, selector: str, *wanted: str) -> None:
        self.has(f"[...document.querySelectorAll({selector!r})].map((one) => one.innerText)", list(wanted))

    def controls_in_sight(self, within: str = "body") -> Any:
        return self.run(f"""
            return [...document.querySelectorAll("{within} :is(button, a, input)")]
                .filter((one) => one.checkVisibility({{ opacityProperty: true }}) && !({IS_COVERED})(one))
                .map((one) => one.dataset.do ?? (one.id || one.className));
        """)

    def allow_notifications(self) -> None:
        self.shows("#notify")
        # Only now does the page have all five switches.
        for is_at_desk in (False, True):
            self.set_screen(is_at_desk)
            self.check("first")
        self.devtools("Browser.grantPermissions", permissions=["notifications"])
        self.use("#notify")
        self.lacks("#notify")

    def set_screen(self, is_at_desk: bool, desk: tuple[int, int] = LAPTOP) -> None:
        """A desk has a light screen and only a keyboard. A phone has a dark touch screen."""
        self.is_at_desk = is_at_desk
        width, height, scheme = (*desk, "light") if is_at_desk else (390, LAPTOP[1], "dark")
        self.devtools(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=not is_at_desk
        )
        self.devtools("Emulation.setTouchEmulationEnabled", enabled=not is_at_desk)
        media = {"prefers-color-scheme": scheme, "prefers-reduced-motion": "reduce"}
        self.devtools(
            "Emulation.setEmulatedMedia", features=[{"name": name, "value": value} for name, value in media.items()]
        )

    def reach(self, selector: str) -> None:
        self.shows(selector)
        for _ in range(KEY_PRESSES_MAX):
            if not (key := self.run(NEXT_KEY, selector)):
                return
            self.press(key)
        raise SystemExit(f"the keyboard does not reach {selector}")

    def use(self, selector: str, key: str = ENTER) -> None:
        """With Alt, `key` is a shortcut and needs no focus."""
        self.shows(f"{selector}:not([aria-busy])")
        if not self.is_at_desk:
            return self.click(selector)
        if key.startswith(ALT):
            self.has(f"(await import('/page/phone_keyboard.js')).is_orphaned({key[1].upper()!r})", False)
        else:
            self.reach(selector)
        return self.press(key)

    def use_and_choose(self, selector: str, key: str, *choices: str) -> None:
        """At a desk, the shortcut offers these choices, of which the last one is meant."""
        self.use(selector, key)
        if self.is_at_desk:
            self.shows("#which-dialog")
            self.has(
                "[...document.querySelectorAll('#which-calls button')].map((one) => one.lastChild.textContent)",
                list(choices),
            )
            self.check("which-call")
            self.press(str(len(choices)))

    def paste(self, text: str, *then: str) -> None:
        self.devtools("Input.insertText", text=text)
        self.press(*then)

    def edit(self, *commands: str) -> None:
        """Commands of the menu Edit, such as cut and paste, with the browser's real clipboard."""
        for kind in ("keyDown", "keyUp"):
            self.devtools("Input.dispatchKeyEvent", type=kind, commands=commands if kind == "keyDown" else [])

    def choose_list(self, name: str) -> None:
        if not self.is_at_desk:
            self.click(f"#show-{name}")

    def check(self, name: str) -> None:
        """Fails if axe-core finds anything, a number or label is cut off, a message has no room, or the page scrolls sideways."""
        if folder := os.environ.get("LYNCPIN_SCREENSHOTS"):
            picture = base64.b64decode(ask(f"{self.session}/screenshot"))
            Path(folder, f"{name}-{'desk' if self.is_at_desk else 'phone'}.png").write_bytes(picture)
        if self.run("return !window.axe"):
            self.run(AXE.read_text())
        findings = self.run(FINDINGS)
        assert findings == [], f"{name}: {findings}"

    def notifies(self, *wanted: list[str]) -> None:
        """Waits for exactly these notifications: each with its title, and those of its buttons."""
        self.has(f"{NOTIFICATIONS}.map((one) => [one, ...one.actions].map(({{ title }}) => title))", list(wanted))

    def click_notification(self, action: str) -> None:
        """There is no desktop to click on, so the worker gets the event from a script. It may then open no window: the
        address is put into the page's `opened` instead."""
        self.run("(window.windows = new BroadcastChannel('windows')).onmessage = ({ data }) => (window.opened = data)")
        script = f"""
            clients.openWindow = async (url) => new BroadcastChannel("windows").postMessage(url);
            registration.getNotifications().then(([notification]) =>
              dispatchEvent(new NotificationEvent("notificationclick", {{ notification, action: {action!r} }})));
        """
        # A message starts a worker that the browser has stopped.
        self.run("(await navigator.serviceWorker.getRegistration('/page/')).active.postMessage('')")
        worker = self.devtools("Target.attachToTarget", targetId=self.target("phone_worker.js"))
        message = {"id": 1, "method": "Runtime.evaluate", "params": {"expression": script}}
        self.devtools("Target.sendMessageToTarget", message=json.dumps(message), **worker)

    def target(self, address_end: str) -> str:
        """Waits for a tab or worker."""

        def found() -> list[str]:
            return [
                one["targetId"]
                for one in self.devtools("Target.getTargets")["targetInfos"]
                if one["url"].endswith(address_end)
            ]

        until(f"{address_end} is open", found)
        return found()[0]

    def switch_to(self, tab: str) -> None:
        until("the tab is in front", lambda: ask(f"{self.session}/window", {"handle": tab}) is None)
        self.set_screen(self.is_at_desk)


class Firefox(Page):
    """Only at a desk, and without the steps that need Chromium's developer tools.

    A script that imports one of the page's modules gets a new copy here, without the page's state.
    """

    def __init__(self) -> None:
        preferences = {"permissions.default.desktop-notification": 1, "alerts.useSystemBackend": False}
        options = {"binary": shutil.which("firefox-esr"), "args": ["-headless"], "prefs": preferences}
        self.session = (
            "/session/"
            + ask("/session", {"capabilities": {"alwaysMatch": {"moz:firefoxOptions": options}}})["sessionId"]
        )

    def run(self, script: str, *arguments: object) -> Any:
        return super().run(f"return (async function () {{ {script}\n}}).apply(window, arguments)", *arguments)

    def allow_notifications(self) -> None:
        self.lacks("#notify")

    def set_screen(self, is_at_desk: bool, desk: tuple[int, int] = LAPTOP) -> None:
        more_width, more_height = self.run("return [outerWidth - innerWidth, outerHeight - innerHeight]")
        ask(f"{self.session}/window/rect", {"width": desk[0] + more_width, "height": desk[1] + more_height})

    def paste(self, text: str, *then: str) -> None:
        self.press(*text, *then)
