"""A receiver of webhooks that stores each event once, as the guide asks."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from rig import NotYet, until

PORT = 9000
Event = dict[str, Any]


class Crm:
    def __init__(self) -> None:
        self.is_down = False
        self.authorization = ""
        # The signed content of the last request, and its signature.
        self.last_signed = b"", ""
        self.by_id: dict[str, Event] = {}
        self.forgotten: set[str] = set()
        crm = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                content = self.rfile.read(int(self.headers["content-length"]))
                prefix = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}."
                crm.last_signed = prefix.encode() + content, self.headers["webhook-signature"]
                body = json.loads(content)
                is_down = crm.is_down
                # A node repeats an event if it has stopped before it stored the answer.
                if not is_down and self.headers["webhook-id"] not in crm.forgotten:
                    crm.authorization = self.headers.get("authorization", "")
                    crm.by_id.setdefault(
                        self.headers["webhook-id"], body["data"] | {"type": body["type"].removeprefix("call.")}
                    )
                self.send_response(503 if is_down else 200)
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", PORT), Handler).serve_forever, daemon=True).start()

    def forget_ended(self) -> None:
        """Waits for the end of each call that has begun, and forgets all events."""

        def all_have_ended() -> bool:
            begun = self.events("ringing")
            return all(
                self.events("ended", id=call["id"]) and self.events("completed", key=call["key"]) for call in begun
            )

        until("the CRM has the end of each call", all_have_ended)
        self.forgotten |= self.by_id.keys()
        self.by_id.clear()

    def events(self, kind: str, phone: str = "", **members: object) -> list[Event]:
        """Those of this phone, and with these values."""
        wanted = members | {"type": kind}
        at_phone = [event for event in list(self.by_id.values()) if phone in event["line"]]
        return [event for event in at_phone if all(event.get(name) == value for name, value in wanted.items())]

    def gets(self, kind: str, phone: str = "", **members: object) -> Event:
        """Waits for the only event of this kind that has these values."""

        def has_arrived() -> bool:
            if len(self.events(kind, phone, **members)) != 1:
                raise NotYet("It has:\n" + "\n".join(map(str, list(self.by_id.values()))))
            return True

        until(f"the CRM has one event `{kind}` of phone `{phone}` with {members}", has_arrived)
        return self.events(kind, phone, **members)[0]
