"""Cases in which connections, single messages or the quorum are lost. The phone system is Asterisk."""

import asyncio
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

import network
from cases import LATER, start_with_asterisk
from customer import Ends, Site, states
from guide import whole
from pair import Settings
from rig import WITNESS
from waiting import Failed, require, until

# Less than the 32 s after which a peer gives its request up, and ends the call (RFC 3261 §12.2.1.2).
BEFORE_TIMEOUT = 25.0
AFTER_ACK_TIMEOUT = 36.0
ACK_STORED_AFTER = 1.0
# An INVITE with its offer is longer.
OPTIONS_BYTES_MAX = 600


def dial(site: Site, is_emergency: bool) -> Ends:
    """Lync calls a phone through node 1, and does not try again."""
    phone = site.new_phone()
    more = [("Priority", "emergency")] if is_emergency else []
    return Ends(site.lync.dial(next(site.users), whole(int(phone.name)), 1, more=more), phone)


async def ringing(call: Ends) -> Ends:
    await until("the call rings or is refused", lambda: call.lync.status > 100, BEFORE_TIMEOUT)
    require(call.lync.status < 200 and states(call.phone) == ["ringing"], f"it rings, but it got {call.lync.status}")
    return call


async def is_connected(call: Ends) -> None:
    """The call rings once, and both sides can use it."""
    await (await ringing(call)).answered()
    require(call.phone.counts["rings"] <= 1, "the phone has rung only once")
    await call.hold_and_resume()
    await call.lync_hangs_up()


async def is_cancelled(call: Ends) -> None:
    call.lync.cancel()
    await until("the call ends on both sides", call.has_ended, BEFORE_TIMEOUT)


async def forgotten_connections(site: Site) -> None:
    """A firewall forgets the connections between node 1 and the phone system. New connections work."""
    await start_with_asterisk(site, Settings())
    held, ended = await site.lync_calls(1), await site.lync_calls(1)
    cancelled = await site.lync_dials(1)
    await asyncio.gather(held.settled(), ended.settled())

    network.forget_connections(1, is_silent=False)
    await site.checks(emergency_call_survives_a_reset=is_connected(dial(site, True)))
    network.forget_connections(1, is_silent=True)
    await site.checks(
        emergency_call_survives_silence=is_connected(dial(site, True)),
        ordinary_call_survives_silence=is_connected(dial(site, False)),
        hold_survives_silence=held.hold_and_resume(),
        bye_survives_silence=ended.lync_hangs_up(),
        cancel_survives_silence=is_cancelled(cancelled),
    )


async def lost_during_a_hold(is_ack_lost: bool, site: Site) -> None:
    """Asterisk repeats its 200 only to the lost node, and ends a call after 32 s without the ACK."""
    await start_with_asterisk(site, Settings())
    call = await site.lync_calls(1)
    await call.settled()
    network.run("pkill -STOP --exact asterisk")
    hold = asyncio.create_task(call.lync.request("INVITE", call.lync.sdp("sendonly")))
    await until("the re-INVITE waits at Asterisk", lambda: network.unread_bytes(1) > OPTIONS_BYTES_MAX)
    if is_ack_lost:
        network.drop(1, "ip", "tcp dport 5060", hook="output")
        network.run("pkill -CONT --exact asterisk")
        require(await hold == 200, "the hold is answered")
        await asyncio.sleep(ACK_STORED_AFTER)
    site.pair.unplug(1)
    network.run("pkill -CONT --exact asterisk")
    call.lync.node = 2

    async def survives() -> None:
        ack_timeout = asyncio.create_task(asyncio.sleep(AFTER_ACK_TIMEOUT))
        require(await hold == 200, "the hold is answered")
        await site.pair.until_calls(2, range(1, 2))
        await call.hold_and_resume()
        await ack_timeout
        require(call.is_up(), f"the call continues: {call}")
        await call.lync_hangs_up()

    await site.checks(call_survives=survives())


async def changes_of_mode(site: Site) -> None:
    """Node 1 loses its quorum and serves alone. Then the witness returns."""
    await start_with_asterisk(site, Settings(cluster='without_quorum = "serve_alone"'))
    earlier = [await site.lync_calls(1) for _ in range(3)]
    rang_before, given_up = await ringing(dial(site, True)), await ringing(dial(site, True))
    await asyncio.gather(*(call.settled() for call in earlier))
    for voter in (2, WITNESS):
        site.pair.kill(voter)

    async def is_refused(call: Ends, method: str) -> None:
        try:
            status = await asyncio.wait_for(call.lync.request(method, call.lync.sdp("sendonly")), BEFORE_TIMEOUT)
        except TimeoutError:
            raise Failed(f"Lync's {method} has no response") from None
        require(status == 500, f"Lync can try again later, but it got {status}")

    async def later(check: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """The lease has expired, and the node does not serve alone yet."""
        await asyncio.sleep(2.5)
        await check()

    await site.checks(
        hold_within_the_lease_is_answered=is_refused(earlier[0], "INVITE"),
        hold_without_a_lease_is_answered=later(lambda: is_refused(earlier[1], "INVITE")),
        emergency_call_within_the_lease_passes=is_connected(dial(site, True)),
        emergency_call_without_a_lease_passes=later(lambda: is_connected(dial(site, True))),
        ringing_emergency_call_can_be_answered=later(lambda: is_connected(rang_before)),
    )
    await site.pair.until_service(1, "serves_alone", True)
    await site.checks(
        update_at_a_node_that_is_alone_is_answered=is_refused(earlier[2], "UPDATE"),
        ringing_emergency_call_can_be_cancelled=is_cancelled(given_up),
    )

    to_lync, to_phone = await site.phone_dials(), await ringing(dial(site, True))
    await site.pair.start_voter(WITNESS)
    await site.pair.until_service(1, "serves_alone", False)
    await asyncio.sleep(2 * LATER)

    async def phones_call_continues() -> None:
        require(bool(to_lync.phone.calls) and to_lync.lync.state == "ringing", f"it still rings: {to_lync}")
        await (await to_lync.answered()).phone_hangs_up()

    async def nothing_rings_again() -> None:
        rung = [name for name, phone in site.phones.phones.items() if phone.counts["rings"] > 1]
        require(not rung, f"no call is placed again, but these phones have rung again: {rung}")

    await site.checks(
        call_that_rings_in_lync_survives_the_return=phones_call_continues(),
        ringing_emergency_call_survives_the_return=is_connected(to_phone),
        earlier_call_can_be_held_again=earlier[2].hold_and_resume(),
        no_call_is_placed_again=nothing_rings_again(),
    )


async def waiting_emergency_call(site: Site) -> Ends:
    """Call it when node 1 has just lost its quorum."""
    await asyncio.sleep(2)
    call = dial(site, True)
    await until("the call gets 100 Trying", lambda: call.lync.status >= 100)
    return call


async def fenced_while_a_call_waits(site: Site) -> None:
    """Node 1 is cut off for so short a time that it learns of the takeover before it serves alone."""
    await start_with_asterisk(site, Settings(cluster='without_quorum = "serve_alone"'))
    await (await site.lync_calls(1)).settled()
    site.pair.cut_off(1)
    call = (await waiting_emergency_call(site)).lync
    await site.pair.until_calls(2, range(1, 2))
    network.reconnect(1)

    def has_response() -> bool:
        """Lync acknowledges a refusal, but not a closed connection."""
        return call.branch in site.lync.acks or 100 < call.status < 200

    await site.checks(emergency_call_rings_or_is_refused=until("it has a response", has_response, BEFORE_TIMEOUT))


async def reset_while_a_call_waits(site: Site) -> None:
    """The caller's connection is reset before node 1 serves alone."""
    await start_with_asterisk(site, Settings(cluster='without_quorum = "serve_alone"'))
    for voter in (2, WITNESS):
        site.pair.kill(voter)
    call = await waiting_emergency_call(site)
    site.lync.flows[1].writer.transport.abort()
    await site.checks(emergency_call_rings=until("it rings", lambda: states(call.phone) == ["ringing"], BEFORE_TIMEOUT))


CASES: dict[str, Callable[[Site], Coroutine[Any, Any, None]]] = {
    "lost_200": partial(lost_during_a_hold, False),
    "lost_ack": partial(lost_during_a_hold, True),
    "fenced_while_a_call_waits": fenced_while_a_call_waits,
    "reset_while_a_call_waits": reset_while_a_call_waits,
    "changes_of_mode": changes_of_mode,
    "forgotten_connections": forgotten_connections,
}
