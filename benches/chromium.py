"""The whole Chromium with one page, driven by the DevTools protocol. The headless shell of the tests denies notifications."""

import json
import socket
import subprocess
from pathlib import Path
from typing import Any, Self

TIMEOUT_S = 60


class Chromium:
    def __init__(self, profile: Path) -> None:
        self.stream, theirs = socket.socketpair()
        self.stream.settimeout(TIMEOUT_S)
        # It reads commands from descriptor 3, answers on 4, and exits when they close. Its sandbox does not work for root.
        script = 'exec chromium --headless --no-sandbox --disable-gpu --remote-debugging-pipe "$@" 3<&0 4<&0 >/dev/null 2>&1'
        only_this_machine = ["--no-proxy-server", "--disable-background-networking", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
        with theirs:
            arguments = [f"--user-data-dir={profile}", *only_this_machine, "about:blank"]
            self.process = subprocess.Popen(["sh", "-c", script, "sh", *arguments], stdin=theirs.fileno())
        self.unread = b""
        self.session: dict[str, str] = {}
        page = self.send("Target.createTarget", url="about:blank")
        self.session = self.send("Target.attachToTarget", **page, flatten=True)
        self.send("Page.enable")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stream.close()
        self.process.wait()

    def receive(self, member: str, value: object) -> Any:
        """Skips all messages before the one that has this member."""
        while True:
            while b"\0" not in self.unread:
                if not (received := self.stream.recv(65536)):
                    raise SystemExit("Chromium has exited")
                self.unread += received
            text, self.unread = self.unread.split(b"\0", 1)
            if (message := json.loads(text)).get(member) == value:
                return message

    def send(self, method: str, **params: object) -> Any:
        self.stream.sendall(json.dumps({"id": 1, "method": method, "params": params, **self.session}).encode() + b"\0")
        answer = self.receive("id", 1)
        if "error" in answer or "exceptionDetails" in answer["result"]:
            raise SystemExit(f"{method}: {answer}")
        return answer["result"]

    def open(self, url: str) -> None:
        self.send("Page.navigate", url=url)
        self.receive("method", "Page.loadEventFired")

    def evaluate(self, expression: str) -> Any:
        return self.send("Runtime.evaluate", expression=expression, awaitPromise=True, returnByValue=True)["result"].get("value")
