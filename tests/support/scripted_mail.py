"""A mail server that withholds confirmations or refuses the log-in, as a test tells it to."""

import email
import email.policy
import threading
from email.message import Message
from socketserver import StreamRequestHandler, ThreadingTCPServer

from postfix import PORT
from rig import until


class ScriptedMail(ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", PORT), Dialogue)
        self.received: list[Message] = []
        self.refuses_log_in = False
        # A mail with the word "slow" is confirmed only after this event.
        self.confirms = threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.confirms.set()
        self.shutdown()
        self.server_close()

    def mails(self, words: str) -> list[Message]:
        return [mail for mail in self.received if words in str(mail.get_payload(decode=True))]

    def gets(self, words: str, count: int = 1) -> None:
        until(f"{count} mails with {words!r} have arrived", lambda: len(self.mails(words)) >= count)


class Dialogue(StreamRequestHandler):
    server: ScriptedMail

    def handle(self) -> None:
        self.wfile.write(b"220 mail.contoso.com\r\n")
        for line in self.rfile:
            self.wfile.write(self.reply(line[:4]) + b"\r\n")

    def reply(self, verb: bytes) -> bytes:
        if verb == b"EHLO":
            return b"250-mail.contoso.com\r\n250 AUTH PLAIN"
        if verb == b"AUTH":
            return b"535 5.7.8 Wrong password" if self.server.refuses_log_in else b"235 OK"
        if verb == b"DATA":
            self.wfile.write(b"354 Go on\r\n")
            mail = b""
            while (line := self.rfile.readline()) not in (b".\r\n", b""):
                mail += line
            self.server.received.append(email.message_from_bytes(mail, policy=email.policy.default))
            if b"slow" in mail:
                self.server.confirms.wait()
        return b"250 OK"
