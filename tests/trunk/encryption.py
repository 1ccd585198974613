"""A call with SRTP and a password. Only the nodes can read its secrets, and they need them after a takeover."""

import asyncio
import base64
import os
import re
import ssl
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any

from customer import Site
from guide import PHONE_SYSTEM, TLS_PORT, whole
from mediation import Call, response_to
from pair import PHONE_SYSTEM_NAME, Settings
from phones import Message
from rig import WITNESS
from scripted import Server
from waiting import require, until

# Random, so that the compression of a store cannot hide them.
LYNC_KEY, PHONES_KEY, NEXT_LYNC_KEY, NEXT_PHONES_KEY = (base64.b64encode(os.urandom(30)).decode() for _ in range(4))


def key_line(key: str) -> str:
    return f"a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:{key}|2^31\r\n"


def answer(invite: Message, key: str) -> bytes:
    head = f"v=0\r\no=- 2 {invite.get('cseq').split()[0]} IN IP4 {PHONE_SYSTEM}\r\ns=-\r\nc=IN IP4 {PHONE_SYSTEM}\r\n"
    response = response_to(invite, "200 OK", body=f"{head}t=0 0\r\nm=audio 9 RTP/AVP 0\r\n{key_line(key)}")
    contact = f"<sip:{PHONE_SYSTEM_NAME}:{TLS_PORT};transport=tls>"
    response.headers = [(name, contact if name == "Contact" else value) for name, value in response.headers]
    return response.bytes()


def contents(path: Path) -> bytes:
    """Of a file, or of all files in a folder."""
    return b"".join(file.read_bytes() for file in [path, *path.rglob("*")] if file.is_file())


async def start(site: Site) -> Server:
    """Returns the phone system, which has TLS and demands a password."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*site.pair.certificate(PHONE_SYSTEM_NAME))
    site.names.names[PHONE_SYSTEM_NAME] = [PHONE_SYSTEM]
    phones = await Server(PHONE_SYSTEM, TLS_PORT).listen(tls)
    password = site.folder / "password"
    password.touch(0o600)
    password.write_text("a password of the trunk")
    account = 'user = "gateway"\npassword_file = "password"'
    await site.pair.start(Settings(phone_system=account, has_secure_phone_system=True))
    return phones


async def answered_call(site: Site, phones: Server) -> tuple[Call, str]:
    """Returns Lync's call at node 1, and the digest that the phone system has received."""
    site.lync.key_line = key_line(LYNC_KEY)
    call = site.lync.dial(next(site.users), whole(5001), 1)
    invite, flow = await phones.next("INVITE")
    challenge = response_to(invite, "401 Unauthorized")
    challenge.headers.append(("WWW-Authenticate", 'Digest realm="pbx1", nonce="1", qop="auth"'))
    flow.write(challenge.bytes())
    await until("the INVITE is repeated with credentials", lambda: len(phones.find("INVITE")) == 2)
    invite, flow = phones.find("INVITE")[1]
    require(LYNC_KEY in invite.body, "the phone system gets Lync's key")
    flow.write(answer(invite, PHONES_KEY))
    await until("the call is up", lambda: call.state == "up" and len(phones.find("ACK")) == 2)
    [digest] = re.findall(r'response="(\w+)"', invite.get("authorization"))
    return call, digest


async def new_key_survives_takeover(site: Site, phones: Server, call: Call) -> None:
    """Node 1 fails while Lync's re-INVITE has no response."""

    def offers() -> list[tuple[Message, asyncio.StreamWriter]]:
        return [(invite, flow) for invite, flow in phones.find("INVITE") if NEXT_LYNC_KEY in invite.body]

    site.lync.key_line = key_line(NEXT_LYNC_KEY)
    status = asyncio.ensure_future(call.request("INVITE", call.sdp("sendonly")))
    await until("the phone system gets the new key", offers)
    site.pair.kill(1)
    await until("node 2 repeats the re-INVITE with that key", lambda: len(offers()) > 1)
    invite, flow = offers()[-1]
    require(invite.body == offers()[0][0].body, "the offer is unchanged")
    flow.write(answer(invite, NEXT_PHONES_KEY))
    require(await status == 200, "Lync's re-INVITE is accepted")
    require(NEXT_PHONES_KEY in (site.folder / "lync.log").read_text(), "Lync gets the phone system's new key")


async def encrypted_call(site: Site) -> None:
    phones = await start(site)
    call, digest = await answered_call(site, phones)
    backup = site.folder / "during.bak"
    is_done, output = await site.pair.ctl(1, "backup", str(backup))
    require(is_done, f"a backup is made: {output}")
    await site.checks(new_key_survives_takeover=new_key_survives_takeover(site, phones, call))
    call.hang_up()
    await phones.next("BYE")

    async def has_no_secret(path: Path) -> None:
        stored = contents(path)
        require(call.call_id.encode() in stored, "the call is stored as readable text")
        secrets = [LYNC_KEY, PHONES_KEY, NEXT_LYNC_KEY, NEXT_PHONES_KEY, digest]
        found = [secret for secret in secrets if secret.encode() in stored]
        require(not found, f"it does not contain {found}")

    await site.checks(
        backup_has_no_secret=has_no_secret(backup),
        witness_has_no_secret=has_no_secret(site.folder / f"data{WITNESS}"),
    )
    require(not list((site.folder / f"data{WITNESS}").rglob("*.key")), "the witness has no key")


CASES: dict[str, Callable[[Site], Coroutine[Any, Any, None]]] = {"encrypted_call": encrypted_call}
