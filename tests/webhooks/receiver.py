"""An HTTPS receiver that verifies each request with the package standardwebhooks, once for each secret.

Usage: receiver.py PEM SECRET...   Prints its port, then the JSON of each verified event.
"""

import json
import ssl
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from standardwebhooks import Webhook, WebhookVerificationError  # type: ignore[import-not-found]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        self.send_response_only(self.verify(body) if self.path == "/calls?code=1" else 307)
        self.send_header("location", "/calls?code=1")
        self.send_header("content-length", "0")
        self.end_headers()

    def verify(self, body: bytes) -> int:
        try:
            events = [Webhook(secret).verify(body, dict(self.headers)) for secret in sys.argv[2:]]
        except WebhookVerificationError:
            return 401
        print(json.dumps(events[0]), flush=True)
        return 200


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(sys.argv[1])
server = HTTPServer(("127.0.0.1", 0), Handler)
server.socket = tls.wrap_socket(server.socket, server_side=True)
print(server.server_port, flush=True)
server.serve_forever()
