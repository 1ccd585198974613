"""As much of Microsoft Graph as shows who is "In a call". `src/lab/graph` is the strict simulation."""

import json
import re
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote_plus


class Tenant:
    """Each address has an account."""

    def __init__(self) -> None:
        addresses: dict[str, str] = {}
        self.in_call: set[str] = set()
        in_call = self.in_call

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                address = re.findall("'(.*?)'", unquote_plus(self.path))[0]
                account = str(uuid.uuid5(uuid.NAMESPACE_URL, address))
                addresses[account] = address
                self.answer({"value": [{"id": account, "userPrincipalName": address}]})

            def do_POST(self) -> None:
                self.rfile.read(int(self.headers["content-length"]))
                match self.path.split("/"):
                    case [*_, account, "presence", "setPresence"]:
                        in_call.add(addresses[account])
                        self.answer({})
                    case [*_, account, "presence", "clearPresence"]:
                        in_call.discard(addresses[account])
                        self.answer({})
                    case _:
                        self.answer({"access_token": "token", "expires_in": 3600})

            def answer(self, body: object) -> None:
                content = json.dumps(body).encode()
                self.send_response(200)
                self.send_header("content-length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

            def log_message(self, *_: object) -> None:
                pass

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        self.settings = {
            "tenant": "contoso.onmicrosoft.com",
            "client_id": "11111111-2222-3333-4444-555555555555",
            "password_file": {"text": "secret"},
            "sign_in_url": url,
            "graph_url": url,
        }
