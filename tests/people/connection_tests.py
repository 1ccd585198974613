"""The tests of the provider and of the domain pass only if the real use would, and name the cause of a failure."""

import json
import socket
import threading
import time
from collections.abc import Callable
from contextlib import closing
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from socketserver import BaseRequestHandler, TCPServer
from typing import Any
from urllib.parse import parse_qsl, urlencode

from domain import PASSWORD
from installation import ADMIN, PAGE, Site
from providers import CLIENT, OidcProvider
from rig import Lab, accepted, exchange
from single_sign_on import PAGES, settings

ISSUER = "http://127.0.0.1:4003"
# "lyncpin:right"
BASIC = "Basic bHluY3BpbjpyaWdodA=="
# The purposes of the scripted provider's keys, and further members of its discovery document, by its fault.
KEYS: dict[str, list[dict[str, object]]] = {
    "keys for encryption": [{"use": "enc"}, {"alg": "RSA-OAEP"}, {"key_ops": ["encrypt"]}],
    "both kinds": [{"use": "enc", "alg": "RSA-OAEP"}, {"use": "sig", "alg": "RS256"}],
}
OFFERS: dict[str, dict[str, list[str]]] = {
    "no code": {"response_types_supported": ["id_token"]},
    "no grant": {"grant_types_supported": ["implicit"]},
    "both kinds": {"response_types_supported": ["id_token", "code"], "grant_types_supported": ["authorization_code"]},
}


def cause(site: Site, route: str, sections: dict[str, Any]) -> str:
    """Empty: the test passes."""
    change = {"base": site.admin("GET", "settings")["version"], "sections": sections}
    trouble = site.admin("POST", f"settings/{route}", change)["trouble"]
    return str(trouble["cause"]) if trouble else ""


def sign_on_route(phone_page: str = f"{PAGE}/") -> str:
    return "test-sign-on?" + urlencode({"page": f"{ADMIN}/", "phone_page": phone_page})


def real_provider_refuses_an_unregistered_page(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    assert cause(site, sign_on_route(), settings(provider)) == ""
    found = cause(site, sign_on_route(f"{PAGE}/other"), settings(provider))
    assert f"redirect address {PAGE}/other" in found, found
    assert "invalid_client" in cause(site, sign_on_route(), settings(provider, client_id="unknown"))


class Scripted(BaseHTTPRequestHandler):
    """As Okta, it refuses a client that is named twice. It checks a code before the secret. `fault` names a further one."""

    fault = ""

    def answer(self, status: int, body: object, location: str = "") -> None:
        self.send_response_only(status)
        self.send_header("date", formatdate(time.time() + (3600 if self.fault == "clock" else 0), usegmt=True))
        if location:
            self.send_header("location", location)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self) -> None:
        if self.path == "/keys":
            keys = [{"kty": "RSA", "n": "AQAB", "e": "AQAB"} | purpose for purpose in KEYS.get(self.fault, [{}])]
            self.answer(200, {"keys": keys})
        elif self.path.startswith("/auth"):
            refusal = f"{ADMIN}/?error=invalid_scope&error_description=No+such+scope"
            self.answer(302, {}, refusal if self.fault == "scope" else "/login?next=1")
        else:
            endpoints = {"authorization_endpoint": "auth", "token_endpoint": "token", "jwks_uri": "keys"}
            document: dict[str, object] = {name: f"{ISSUER}/{path}" for name, path in endpoints.items()}
            document["id_token_signing_alg_values_supported"] = ["HS256" if self.fault == "algorithm" else "RS256"]
            if self.fault == "no basic":
                document["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
            self.answer(200, document | OFFERS.get(self.fault, {}) | {"issuer": ISSUER})

    def do_POST(self) -> None:
        form = dict(parse_qsl(self.rfile.read(int(self.headers["content-length"])).decode()))
        header = self.headers["authorization"]
        if self.fault == "any page":
            self.answer(200, "Welcome")
        elif self.fault == "request" or bool(header) == ("client_id" in form):
            self.answer(400, {"error": "invalid_request", "error_description": "Send <b>one</b>\r\n credential"})
        elif "code" in form:
            self.answer(400, {"error": "invalid_grant", "error_description": "No such code"})
        elif header == BASIC or form.get("client_secret") == "right":
            self.answer(400, {"error": "unauthorized_client"})
        else:
            self.answer(401, {"error": "invalid_client", "error_description": "Wrong secret"})


def scripted_provider_has_each_fault_named(site: Site) -> None:
    def sections(secret: str) -> dict[str, Any]:
        return {"sign_on": {"issuer": ISSUER, "client_id": CLIENT, "password_file": {"text": secret}}}

    with HTTPServer(("127.0.0.1", 4003), Scripted) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            for Scripted.fault, secret, expected in [
                ("request", "right", "invalid_request: Send <b>one</b> credential"),
                ("any page", "right", "answer to a wrong code"),
                ("scope", "right", "invalid_scope: No such scope"),
                ("algorithm", "right", "not signed with RS256"),
                ("keys for encryption", "right", "no key for signatures"),
                ("no code", "right", "does not offer the code flow"),
                ("no grant", "right", "does not offer the code flow"),
                ("both kinds", "right", ""),
                ("clock", "right", "s ahead of this node's"),
                ("no basic", "wrong", "Wrong secret"),
                ("no basic", "right", ""),
                ("", "wrong", "Wrong secret"),
                ("", "right", ""),
            ]:
                found = cause(site, sign_on_route(), sections(secret))
                assert expected in found and bool(found) == bool(expected), (Scripted.fault, secret, found)

            site.configure(sections("right"))
            route = f"{ADMIN}/api/v1/sign-on"
            begun = accepted("POST", route, {"page": f"{ADMIN}/"})
            returned = {"secret": begun["secret"], "code": "any", "state": dict(parse_qsl(begun["url"]))["state"]}
            answer = str(exchange("PUT", route, returned | {"page": f"{ADMIN}/"}))
            assert "invalid_grant: No such code" in answer, answer
        finally:
            server.shutdown()


class OldWindows(BaseRequestHandler):
    """Answers a ClientHello as a server without a common cipher suite does."""

    reply = b""

    def handle(self) -> None:
        stream: socket.socket = self.request
        stream.recv(4096)
        stream.sendall(self.reply)


def domain_has_each_fault_named(site: Site) -> None:
    with closing(Lab("active_directory/lab", "plain")) as lab, TCPServer(("127.0.0.1", 4636), OldWindows) as old:
        threading.Thread(target=old.serve_forever, daemon=True).start()
        address, folder = lab.read().split()
        good = {
            "servers": [f"ldaps://{address}"],
            "user": "reader@contoso.test",
            "password_file": {"text": PASSWORD},
            "authorities": {"text": Path(folder, "ca.pem").read_text()},
            "lync": False,
            "line": "telephoneNumber",
        }

        def found(**changed: object) -> str:
            return cause(site, "test-directory", {"active_directory": good | changed})

        try:
            assert found() == "", found()
            assert "no account" in found(filter="(company=Nobody)")
            assert "no user is visible" in found(base="CN=Computers,DC=contoso,DC=test")
            assert "has no members" in found(operator_group="Print Operators")
            for OldWindows.reply, expected in [
                (b"\x15\x03\x03\x00\x02\x02\x28", "controller offers only old cipher suites"),
                (b"", "has no certificate, or offers only old cipher suites"),
            ]:
                assert expected in found(servers=["ldaps://127.0.0.1:4636"])
                assert expected in found(servers=[f"ldaps://{address}", "ldaps://127.0.0.1:4636"])
        finally:
            old.shutdown()


CASES: list[Callable[[Site], None]] = [
    real_provider_refuses_an_unregistered_page,
    scripted_provider_has_each_fault_named,
    domain_has_each_fault_named,
]
