"""Each kind of credential, and all entrances of a pair at which it could be used."""

import http.client
import itertools
import json
import re
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import dataclass
from typing import Any, Protocol

import lync
from phones import Message
from rig import NODES, until

ADMIN_PORT, PAGE_PORT, SIP_PORT = 8481, 8080, 5071
# It fills each parameter of a path.
LINK = "pbx"
STREAMS = {"text/event-stream", "application/x-ndjson"}
REQUESTS = itertools.count()


def send(node: int, port: int, method: str, path: str, token: str, body: object = None) -> http.client.HTTPResponse:
    """Each request comes from a loopback address of its own, so no limit for guesses hides the answer of the guard."""
    third, fourth = divmod(next(REQUESTS) % 62_500, 250)
    connection = http.client.HTTPConnection(f"127.0.0.{node}", port, 30, (f"127.9.{third}.{fourth + 1}", 0))
    headers = {"lyncpin-operator": "test", "content-type": "application/json", "connection": "close"}
    if token:
        headers["authorization"] = f"Bearer {token}"
    connection.request(method, path, None if body is None else json.dumps(body), headers)
    return connection.getresponse()


def ask(node: int, port: int, method: str, path: str, token: str = "", body: object = None) -> tuple[int, str]:
    with closing(send(node, port, method, path, token, body)) as answer:
        return answer.status, "" if answer.headers.get_content_type() in STREAMS else answer.read().decode()


@dataclass(frozen=True)
class Route:
    port: int
    method: str
    path: str
    is_stream: bool


def guarded_routes(document: Any) -> list[Route]:
    """The OpenAPI document is made from the table of routes, so it has each new one."""
    routes = []
    for path, item in document["paths"].items():
        for method, operation in item.items():
            if operation.get("security") == []:
                continue
            is_stream = bool(STREAMS & operation["responses"].get("200", {}).get("content", {}).keys())
            ports = [ADMIN_PORT, PAGE_PORT] if "Phone" in operation["tags"] else [ADMIN_PORT]
            routes += [Route(port, method.upper(), re.sub(r"\{\w+\}", LINK, path), is_stream) for port in ports]
    return routes


class Credential(Protocol):
    def works(self, node: int) -> bool:
        """Tries one entrance that it is meant for."""

    def stay_open(self, routes: list[Route]) -> set[Route]:
        """Opens all that can stay open, at both nodes. Returns the routes of those streams."""

    def is_closed(self) -> bool:
        """Whether all of that has ended."""

    def open_entrances(self, routes: list[Route]) -> list[str]:
        """The further entrances that do not refuse it."""


class Passing:
    """A credential that keeps nothing open, and has only one entrance."""

    def stay_open(self, routes: list[Route]) -> set[Route]:
        return set()

    def is_closed(self) -> bool:
        return True

    def open_entrances(self, routes: list[Route]) -> list[str]:
        return []


class Bearer:
    """A sign-in or a token. `probe`: a request that passes the guard with it, and changes nothing."""

    def __init__(self, token: str | dict[int, str], probe: tuple[str, str], traced: str = "") -> None:
        self.tokens = token if isinstance(token, dict) else dict.fromkeys(NODES, token)
        self.probe, self.traced = probe, traced
        self.readers: list[threading.Thread] = []

    def works(self, node: int) -> bool:
        # The probe of a token that dials has no number.
        return ask(node, ADMIN_PORT, *self.probe, self.tokens[node], {})[0] in (200, 400)

    def stay_open(self, routes: list[Route]) -> set[Route]:
        opened = set()
        for node, route in itertools.product(NODES, routes):
            if not route.is_stream:
                continue
            bodies = {"/api/v1/trace": {"who": self.traced}, f"/api/v1/links/{LINK}/recording": {"for_s": 600}}
            body = bodies.get(route.path)
            answer = send(node, route.port, route.method, route.path, self.tokens[node], body)
            if answer.status == 200:
                opened.add(route)
                self.readers.append(threading.Thread(target=read_to_end, args=[answer], daemon=True))
                self.readers[-1].start()
            else:
                answer.close()
        return opened

    def is_closed(self) -> bool:
        return not any(reader.is_alive() for reader in self.readers)

    def open_entrances(self, routes: list[Route]) -> list[str]:
        def answer(entrance: tuple[int, Route]) -> str:
            node, route = entrance
            status, _ = ask(node, route.port, route.method, route.path, self.tokens[node])
            return "" if status == 401 else f"{status} for {route.method} 127.0.0.{node}:{route.port}{route.path}"

        with ThreadPoolExecutor(4) as pool:
            return list(filter(None, pool.map(answer, itertools.product(NODES, routes))))


def read_to_end(answer: http.client.HTTPResponse) -> None:
    with suppress(OSError, http.client.HTTPException), answer:
        while answer.read1():
            pass


@dataclass
class Password(Passing):
    path: str
    name: str
    password: str

    def sign_in(self, node: int) -> tuple[int, str]:
        return ask(node, ADMIN_PORT, "POST", self.path, body={"name": self.name, "password": self.password})

    def token(self) -> str:
        answers: list[tuple[int, str]] = []

        def has_signed_in() -> bool:
            answers.append(self.sign_in(1))
            return answers[-1][0] == 200

        until(f"{self.name} signs in at {self.path}", has_signed_in)
        return str(json.loads(answers[-1][1])["token"])

    def works(self, node: int) -> bool:
        status, answer = self.sign_in(node)
        if status == 200:
            # A person has only a few sign-ins, so further ones would end those under test.
            ask(node, ADMIN_PORT, "DELETE", self.path, json.loads(answer)["token"])
        return status == 200


@dataclass
class Invitation(Passing):
    token: str

    def works(self, node: int) -> bool:
        """The password is looked at only if the link is valid, and this one does not use it up."""
        body = {"token": self.token, "password": "short"}
        return "weak_password" in ask(node, PAGE_PORT, "POST", "/api/v1/phone/invitation", body=body)[1]


class FrontEnd(lync.FrontEnd):
    """Reaches each node at its own address."""

    def flow(self) -> socket.socket:
        if self.node not in self.flows or self.flows[self.node].fileno() < 0:
            self.flows[self.node] = self.serve(socket.create_connection((f"127.0.0.{self.node}", SIP_PORT)))
        return self.flows[self.node]


class LyncClient(lync.Client):
    has_ended = False

    def received(self, request: Message) -> None:
        self.has_ended |= request.first.startswith("BYE ")
        super().received(request)


class Lync(Passing):
    def __init__(self, front_end: FrontEnd, user: str, line: str) -> None:
        self.front_end, self.user, self.line = front_end, user, line
        self.clients: list[LyncClient] = []

    def sign_in(self, node: int) -> LyncClient:
        self.front_end.node = node
        return LyncClient(self.front_end, self.user, self.line)

    def works(self, node: int) -> bool:
        try:
            self.clients.append(self.sign_in(node))
        except AssertionError as refusal:
            assert " 403 " in str(refusal), refusal
            return False
        return True

    def is_closed(self) -> bool:
        return all(client.has_ended for client in self.clients)


@dataclass
class FrontDesk(Passing):
    """The right that the settings have given to this address."""

    tokens: dict[int, str]
    user: str

    def works(self, node: int) -> bool:
        status, answer = ask(node, ADMIN_PORT, "GET", "/api/v1/front-desk", self.tokens[node])
        return status == 200 and any(member["user"] == self.user for member in json.loads(answer))
