"""A page in the headless shell, with checks of its layout, its contrast and its console."""

import base64
import os
import tempfile
from pathlib import Path

from browser import ENTER, HEADLESS_SHELL, TAB, Browser, ask, start_driver
from rig import PASSWORD

DESK_WIDTH = 1280
# Returns the number of texts, and those with less contrast than WCAG 2.2, 1.4.3 requires.
FAINT_TEXTS = r"""
    const light = ([r, g, b]) => {
      const part = (c) => (c / 255 <= 0.04045 ? c / 255 / 12.92 : ((c / 255 + 0.055) / 1.055) ** 2.4);
      return 0.2126 * part(r) + 0.7152 * part(g) + 0.0722 * part(b);
    };
    const numbers = (color) => color.match(/[\d.]+/g).map(Number);
    const behind = (element) => {
      for (let at = element; at; at = at.parentElement) {
        const color = numbers(getComputedStyle(at).backgroundColor);
        if (color.length === 3 || color[3] === 1) return color.slice(0, 3);
      }
      return [255, 255, 255];
    };
    const faint = [];
    let looked = 0;
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    for (let text = walker.nextNode(); text; text = walker.nextNode()) {
      const element = text.parentElement;
      const box = element.getBoundingClientRect();
      if (!text.data.trim() || box.width === 0 || box.right < 0 || !element.checkVisibility()) continue;
      const style = getComputedStyle(element);
      const [one, other] = [light(numbers(style.color)), light(behind(element))].sort((a, b) => b - a);
      const contrast = (one + 0.05) / (other + 0.05);
      looked += 1;
      const is_large = parseFloat(style.fontSize) >= 24;
      if (contrast < (is_large ? 3 : 4.5)) faint.push(`${contrast.toFixed(2)}: ${text.data.trim().slice(0, 40)}`);
    }
    return [looked, faint];
"""
# `innerWidth` would grow with the content on a mobile phone.
TOO_WIDE = """
    const width = document.documentElement.clientWidth;
    const wide = [...document.querySelectorAll("body *")].filter((one) =>
      one.checkVisibility() && !one.closest(".skip, thead, .topics > *") && one.getBoundingClientRect().right > width + 0.5);
    return [Math.max(0, document.documentElement.scrollWidth - width), wide.map((one) => one.outerHTML.slice(0, 120))];
"""


class CheckedPage(Browser):
    poll_s = 0.05

    def __init__(self, *flags: str) -> None:
        start_driver(Path(tempfile.mkdtemp()))
        super().__init__("localhost", "127.0.0.1", HEADLESS_SHELL, "--hide-scrollbars", *flags)
        self.devtools("Browser.setDownloadBehavior", behavior="deny")
        self.preloaded: list[str] = []

    def reset(self) -> None:
        """Lets each case begin alike, whichever one came before."""
        origin = self.run("if (origin !== 'null') sessionStorage.clear(); return origin")
        self.open("about:blank")
        if origin != "null":
            self.devtools("Storage.clearDataForOrigin", origin=origin, storageTypes="all")
        while self.preloaded:
            self.devtools("Page.removeScriptToEvaluateOnNewDocument", identifier=self.preloaded.pop())
        self.resize(DESK_WIDTH)
        self.prefer("color-scheme", "light")
        self.complaints()

    def preload(self, script: str) -> None:
        """Runs the script in each page that is opened until the next reset."""
        self.preloaded.append(self.devtools("Page.addScriptToEvaluateOnNewDocument", source=script)["identifier"])

    def resize(self, width: int) -> None:
        self.devtools(
            "Emulation.setDeviceMetricsOverride", width=width, height=740, deviceScaleFactor=1, mobile=width < 600
        )

    def prefer(self, feature: str, value: str) -> None:
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": f"prefers-{feature}", "value": value}])

    def go(self, view: str) -> None:
        """Returns when the page has handled the new address."""
        self.run(
            """
            if (location.hash === arguments[0]) return;
            location.hash = arguments[0];
            await new Promise((done) => addEventListener("hashchange", done, { once: true }));
            """,
            f"#{view}",
        )

    def reload(self) -> None:
        ask(f"{self.session}/refresh", {})

    def focus(self, selector: str, then: str = "") -> None:
        """Waits until a person could use the element. The script `then` has it as `it`."""
        self.has(f"""((it) => {{
            if (!it?.checkVisibility() || it.matches(":disabled, [aria-busy]")) return false;
            it.focus();
            {then};
            return true;
        }})(document.querySelector({selector!r}))""")

    def activate(self, *selectors: str) -> None:
        """Clicks one after the other. A script does it, because the mouse would miss an element that a new status moves."""
        for selector in selectors:
            self.focus(selector, "it.click()")

    def double_click(self, selector: str) -> None:
        """With the mouse, which stays in its place. The page may change between the two clicks."""
        self.focus(selector, "it.scrollIntoView({ block: 'center' })")
        box = self.run("return document.querySelector(arguments[0]).getBoundingClientRect().toJSON()", selector)
        place = {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2, "button": "left"}
        for count in (1, 2):
            for kind in ("mousePressed", "mouseReleased"):
                self.devtools("Input.dispatchMouseEvent", type=kind, clickCount=count, **place)

    def enter(self, selector: str, value: str) -> None:
        """Replaces the value of a field or a list."""
        notify = "for (const kind of ['input', 'change']) it.dispatchEvent(new Event(kind, { bubbles: true }))"
        self.focus(selector, f"it.value = {value!r}; {notify}")

    def upload(self, selector: str, name: str, content: str, encoding: str = "utf-8") -> None:
        file = Path(tempfile.mkdtemp(), name)
        file.write_text(content, encoding)
        self.type(selector, str(file))

    def sign_in(self, field: str, name: str) -> None:
        """Uses the keyboard alone."""
        self.has_focus(field)
        self.press(*name, TAB, *PASSWORD, ENTER)

    def text(self, selector: str) -> str:
        return str(self.run("return document.querySelector(arguments[0]).innerText", selector))

    def shows_all(self, selector: str, *parts: str) -> None:
        for words in parts:
            self.shows(selector, words)

    def has_count(self, selector: str, count: int) -> None:
        self.has(f"document.querySelectorAll({selector!r}).length", count)

    def has_focus(self, selector: str) -> None:
        self.has(f"document.activeElement.matches({selector!r})")

    def has_value(self, selector: str, value: str) -> None:
        self.has(f"document.querySelector({selector!r})?.value", value)

    def fits(self, *widths: int) -> None:
        for width in [*widths, DESK_WIDTH]:
            self.resize(width)
            excess = self.run(TOO_WIDE)
            assert excess == [0, []], f"too wide for {width} pixels: {excess}"

    def has_contrast(self, texts_min: int = 10) -> None:
        for scheme in ("light", "dark"):
            self.prefer("color-scheme", scheme)
            texts, faint = self.run(FAINT_TEXTS)
            assert texts > texts_min and not faint, f"{scheme}: of {texts} texts, these are faint: {faint}"

    def is_legible(self, name: str) -> None:
        """Checks four widths, and light and dark mode. LYNCPIN_SCREENSHOTS names a folder for pictures."""
        if folder := os.environ.get("LYNCPIN_SCREENSHOTS"):
            Path(folder, f"{name}.png").write_bytes(base64.b64decode(ask(f"{self.session}/screenshot")))
        self.fits(320, 390, 768)
        self.has_contrast()

    def complaints(self) -> list[str]:
        """Returns the warnings and errors in the console since the last call."""
        lines = ask(f"{self.session}/se/log", {"type": "browser"})
        return [line["message"] for line in lines if line["level"] in ("SEVERE", "WARNING")]

    def has_clean_console(self, *expected_statuses: int) -> None:
        for complaint in self.complaints():
            assert any(f"status of {status}" in complaint for status in expected_statuses), complaint
