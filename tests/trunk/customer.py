"""One site: its network, the pair, Lync and the phones. And what people do there."""

import asyncio
import itertools
import time
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import network
from guide import GATEWAY, LYNC_NAME, whole
from mediation import Call, MediationServer
from pair import Pair
from phone_systems import EXTENSIONS
from phones import Phone, Wire
from waiting import PATIENCE, Failed, require, until, within

# A caller hangs up if the call does not ring within this time.
GIVES_UP_AFTER = 10.0
# A file in the folder of a site whose checks have begun. tests/run then starts further jobs.
PREPARED = "prepared"


def states(phone: Phone) -> list[str]:
    return [call.state for call in phone.calls]


@dataclass
class Ends:
    """A call between a Lync user and a phone."""

    lync: Call
    phone: Phone

    def is_up(self) -> bool:
        return self.lync.state == "up" and states(self.phone) == ["up"]

    def has_ended(self) -> bool:
        return self.lync.state == "ended" and not self.phone.calls

    def __str__(self) -> str:
        return f"Lync: {self.lync.state}, phone {self.phone.name}: {states(self.phone)}"

    def pick_up(self) -> None:
        self.lync.pick_up()
        if states(self.phone) == ["ringing"]:
            self.phone.do("answer", [])

    async def answered(self) -> "Ends":
        self.pick_up()
        await until("the call is up on both sides", self.is_up)
        return self

    async def settled(self) -> None:
        """Returns when the ACK has passed the gateway: a later request of the call has its response."""
        await self.lync.request("OPTIONS")

    async def hold_and_resume(self) -> None:
        await self.lync.offer("sendonly")
        await self.lync.offer("sendrecv")

    async def lync_hangs_up(self) -> None:
        self.lync.hang_up()
        await until("the phone's call ends", self.has_ended)

    async def phone_hangs_up(self) -> None:
        self.phone.do("hangup", [])
        await until("Lync's call ends", self.has_ended)


async def redialled(what: str, attempt: Callable[[], Awaitable[Ends | None]]) -> Ends:
    """A peer that has not yet noticed a failure loses new calls. So does one whose time-out expires on a busy machine."""
    end = time.monotonic() + PATIENCE
    while not (call := await attempt()):
        require(time.monotonic() < end, what)
        await asyncio.sleep(1)
    return call


class Site:
    def __init__(self, name: str, folder: Path, stack: AsyncExitStack) -> None:
        self.name, self.folder, self.stack = name, folder, stack
        self.names, self.pair = network.NameServer(), Pair(folder)
        network.build(folder)
        self.pair.create_certificates()
        self.lync = MediationServer(
            self.names, self.pair.certificate(LYNC_NAME), folder / "contoso-ca.pem", folder / "lync.log"
        )
        self.phones: Wire
        self.extensions, self.users = iter(EXTENSIONS), itertools.count(7001)
        self.has_failed, self.began = False, time.monotonic()

    def new_phone(self) -> Phone:
        return self.phones.phones[str(next(self.extensions))]

    async def lync_dials(self, node: int, name: str = GATEWAY) -> Ends:
        """Returns when the call rings, and the caller knows it."""
        phone, user = self.new_phone(), next(self.users)

        async def attempt() -> Ends | None:
            call = self.lync.dial(user, whole(int(phone.name)), node, name)
            await until("Lync's call rings or is refused", lambda: call.status > 100)
            await until(
                "the phone shows the same", lambda: states(phone) == ([] if call.state == "ended" else ["ringing"])
            )
            return Ends(call, phone) if phone.calls else None

        return await redialled("Lync's call rings at the phone", attempt)

    async def phone_dials(self, is_whole: bool = True) -> Ends:
        """`is_whole`: it dials the user's whole number, not the extension."""
        phone = self.new_phone()

        async def attempt() -> Ends | None:
            user = next(self.users)
            phone.do("dial", [whole(user) if is_whole else str(user)])
            await within(GIVES_UP_AFTER, lambda: self.lync.ringing(user) or not phone.calls)
            if phone.calls and self.lync.ringing(user):
                return Ends(self.lync.ringing(user)[-1], phone)
            phone.do("hangup", [])
            await until("the phone gives the call up", lambda: not phone.calls)
            return None

        return await redialled("the phone's call rings in Lync", attempt)

    async def lync_calls(self, node: int, name: str = GATEWAY) -> Ends:
        return await (await self.lync_dials(node, name)).answered()

    async def phone_calls(self) -> Ends:
        return await (await self.phone_dials()).answered()

    async def check(self, name: str, check: Coroutine[Any, Any, None], is_shown: bool = True) -> None:
        """Prints the result. Other checks continue after a failure."""
        try:
            await check
            result = "ok"
        except Failed as why:
            self.has_failed, result = True, f"FAILED: {why}"
        if is_shown or result != "ok":
            print(f"{time.monotonic() - self.began:4.0f} s  {self.name}: {name} ... {result}", flush=True)

    async def checks(self, **checks: Coroutine[Any, Any, None]) -> None:
        """Runs them side by side."""
        (self.folder / PREPARED).touch()
        await asyncio.gather(*(self.check(name, check) for name, check in checks.items()))
