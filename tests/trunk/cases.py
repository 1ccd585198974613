"""The cases. Each has a site of its own, and its checks run side by side."""

import asyncio
import signal
import time
from collections.abc import Awaitable, Callable, Coroutine
from functools import partial
from typing import Any

import phone_systems
from customer import Ends, Site, states
from guide import NODES, blocks, whole
from mediation import Call
from network import own_name, reset_connections
from pair import DEAD_LINK, SIMULATED_LINK, Pair, Settings
from rig import WITNESS
from softphone import Softphone
from waiting import PATIENCE, Failed, require, until, until_reported, within

# People act this long after a takeover, so that the gateway's first questions to the peers find nothing changed.
LATER = 5.0
# By then the gateway has ended a call that cannot be answered any more.
SET_UP_CHECKED = 40.0
# A peer gives a request up after 32 s (RFC 3261 §17.1.2.2), and the gateway must then still find that out.
AFTER_TIMEOUT = 120.0
# With `session_expires_s = 90` the gateway asks a peer after 45 s, and waits 32 s for the answer.
ASKED_AND_TIMED_OUT = 82.0
# Usually the gateway has passed a response on by then. If not, the other node does that.
PASSED_ON = 1.0


async def start_with_asterisk(site: Site, settings: Settings, change: Callable[[str], str] = str) -> None:
    await site.pair.start(settings)
    site.phones = await phone_systems.asterisk(site.stack, site.folder, change)


async def held_then_ended_by_lync(call: Ends) -> None:
    await call.hold_and_resume()
    await call.lync_hangs_up()


async def lync_connects(first: Ends, second: Ends) -> None:
    """An attended transfer by Lync."""
    await first.lync.offer("sendonly")
    await second.lync.offer("sendonly")
    await first.lync.connect_to(second.lync)
    await until("Lync has left both calls", lambda: second.lync.state == "ended")
    require(states(first.phone) == states(second.phone) == ["up"], f"both phones stay in the call: {first}, {second}")
    second.phone.do("hangup", [])
    await until("the hang-up of one phone reaches the other", lambda: not first.phone.calls)


async def transfers(site: Site) -> None:
    """Asterisk, without a failure."""
    await start_with_asterisk(site, Settings())

    async def extension_is_dialled() -> None:
        await held_then_ended_by_lync(await (await site.phone_dials(is_whole=False)).answered())

    async def transfer(first_node: int, second_node: int) -> None:
        await lync_connects(await site.lync_calls(first_node), await site.lync_calls(second_node))

    async def transfer_of_received_call() -> None:
        first = await site.phone_calls()
        await lync_connects(first, await site.lync_calls(3 - first.lync.node))

    async def replaced_at_other_node() -> None:
        old = await site.lync_calls(1)
        new = site.lync.dial(next(site.users), whole(int(old.phone.name)), 2, more=[("Replaces", old.lync.replaces())])
        await until("the INVITE with Replaces has a result", lambda: new.state != "dialling")
        require(new.state == "up", f"it is accepted, but it got {new.status}")
        await until("the replaced call ends", lambda: old.lync.state == "ended")
        require(states(old.phone) == ["up"], "the phone stays in the call")
        await Ends(new, old.phone).phone_hangs_up()

    async def phone_connects() -> None:
        first, user = await site.lync_calls(1), next(site.users)
        first.phone.do("dial", [whole(user)])
        second = await site.lync.until_ringing(user)
        second.pick_up()
        await until("the consultation is up", lambda: second.state == "up" and states(first.phone) == ["up", "up"])
        first.phone.do("join", [])
        await until("the phone has left", lambda: not first.phone.calls)
        await first.hold_and_resume()
        first.lync.hang_up()
        await until("the hang-up of one Lync user reaches the other", lambda: second.state == "ended")

    await site.checks(
        phone_dials_an_extension_of_lync=extension_is_dialled(),
        lync_connects_two_phones=transfer(1, 1),
        lync_connects_calls_of_two_nodes=transfer(1, 2),
        lync_connects_a_caller_through_the_other_node=transfer_of_received_call(),
        invite_with_replaces_works_at_the_other_node=replaced_at_other_node(),
        phone_connects_two_lync_users=phone_connects(),
    )
    if not site.has_failed:
        await site.checks(no_call_is_left=no_call_is_left(site, *NODES))


async def no_call_is_left(site: Site, *nodes: int) -> None:
    for node in nodes:
        await site.pair.until_calls(node, range(1))


async def continues_or_ends(site: Site, call: Ends) -> None:
    """A call that has rung during the failure, and that nobody picks up at first. Either side may place it again."""
    await asyncio.sleep(SET_UP_CHECKED)
    dialogs = [dialog for dialog in site.lync.calls if dialog.user == call.lync.user and dialog.state != "ended"]
    call.lync = dialogs[-1] if dialogs else call.lync
    if dialogs and call.phone.calls:
        call.pick_up()
        require(await within(PATIENCE, lambda: call.is_up() or call.has_ended()), f"the pick-up has a result: {call}")
        require(call.is_up(), "a call that rings on can be answered")
        call.lync.hang_up()
    has_ended = await within(
        PATIENCE, lambda: not call.phone.calls and all(dialog.state == "ended" for dialog in dialogs)
    )
    require(has_ended, f"it ends on both sides: {call}")


async def ends_on_both_sides(call: Ends, by_phone: bool) -> None:
    """The hang-up may go into a dead connection."""
    await asyncio.sleep(LATER)
    require(call.is_up(), f"the call continues: {call}")
    if by_phone:
        call.phone.do("hangup", [])
    else:
        call.lync.hang_up()
    require(await within(AFTER_TIMEOUT, call.has_ended), f"it ends on both sides: {call}")


async def new_calls_arrive(site: Site, other: int) -> None:
    await (await site.phone_calls()).lync_hangs_up()
    await (await site.phone_calls()).phone_hangs_up()
    await (await site.lync_calls(other)).phone_hangs_up()


async def loss(fail: Callable[[Pair, int], None], site: Site) -> None:
    """Asterisk, and the loss of the node that it uses. DNS names that node first."""
    await start_with_asterisk(site, Settings())
    first = await site.phone_calls()
    lost, other = first.lync.node, 3 - first.lync.node
    site.names.prefer(lost)
    up = [first, await site.phone_calls(), *[await site.lync_calls(lost) for _ in range(5)]]
    ringing = [await site.phone_dials(), await site.lync_dials(lost)]
    await asyncio.gather(*(call.settled() for call in up))
    fail(site.pair, lost)
    await site.pair.until_calls(other, range(len(up), len(up) + len(ringing) + 1))
    # Lync has noticed the failure, but not for the call that it ends over the old connection.
    for call in up[:-1] + ringing:
        call.lync.node = other

    async def later(check: Coroutine[Any, Any, None]) -> None:
        await asyncio.sleep(LATER)
        await check

    await site.checks(
        phone_ends_its_own_call=ends_on_both_sides(up[0], by_phone=True),
        phone_ends_a_call_from_lync=ends_on_both_sides(up[2], by_phone=True),
        lync_ends_a_call_over_its_old_connection=ends_on_both_sides(up[-1], by_phone=False),
        lync_holds_and_ends_a_call_from_a_phone=later(held_then_ended_by_lync(up[1])),
        lync_holds_and_ends_its_own_call=later(held_then_ended_by_lync(up[3])),
        lync_connects_two_phones=later(lync_connects(up[4], up[5])),
        call_that_rings_in_lync_continues_or_ends=continues_or_ends(site, ringing[0]),
        call_that_rings_at_a_phone_continues_or_ends=continues_or_ends(site, ringing[1]),
        new_calls_work=new_calls_arrive(site, other),
    )


async def old_connection(site: Site) -> None:
    """Asterisk without one line of the guide, as a phone system that sends BYE to the unplugged node."""
    await start_with_asterisk(site, Settings(), lambda trunk: trunk.replace("rewrite_contact = yes", ""))
    calls = [await site.phone_calls(), await site.lync_calls(1)]
    await asyncio.gather(*(call.settled() for call in calls))
    site.pair.unplug(1)
    await site.pair.until_calls(2, range(2, 3))
    await site.checks(
        phone_ends_its_own_call=ends_on_both_sides(calls[0], by_phone=True),
        phone_ends_a_call_from_lync=ends_on_both_sides(calls[1], by_phone=True),
    )


async def own_names(site: Site) -> None:
    """Asterisk, a name for each node, and a planned stop."""
    await start_with_asterisk(site, Settings(has_name_for_each_node=True))
    calls = [await site.lync_calls(1, own_name(1)) for _ in range(2)]
    await site.pair.stop(1)

    async def lync_gets_the_new_name() -> None:
        await until("Lync gets the name of node 2", lambda: own_name(2) in calls[0].lync.target)
        await held_then_ended_by_lync(calls[0])

    async def phone_gets_the_new_name() -> None:
        await asyncio.sleep(LATER)
        await calls[1].phone_hangs_up()

    await site.checks(lync_holds_and_ends_a_call=lync_gets_the_new_name(), phone_ends_a_call=phone_gets_the_new_name())


async def restarts(site: Site) -> None:
    """Asterisk, one name, and the events that close connections without a failure of a node."""
    await start_with_asterisk(site, Settings())

    async def phones_hang_up_after(event: Callable[[], Awaitable[None]]) -> None:
        calls = [await site.phone_calls(), await site.lync_calls(1)]
        await asyncio.gather(*(call.settled() for call in calls))
        await event()
        await asyncio.sleep(LATER)
        for call in calls:
            require(call.is_up(), f"the call continues: {call}")
            await call.phone_hangs_up()

    await site.checks(
        phones_hang_up_after_lost_connections=phones_hang_up_after(partial(asyncio.to_thread, reset_connections, 1))
    )
    await site.checks(phones_hang_up_after_a_planned_stop=phones_hang_up_after(partial(site.pair.stop, 1)))


async def password(site: Site) -> None:
    """Asterisk, which challenges each request that it may."""
    [block] = blocks("ini", "4. ", section=1)
    file = site.folder / "pbx1-password"
    file.write_text("not-the-one")
    settings = Settings(phone_system='user = "gateway"\npassword_file = "pbx1-password"')
    await start_with_asterisk(site, settings, lambda trunk: trunk + block)
    phone = site.new_phone()

    async def is_refusal_named() -> bool:
        return "pbx1 refuses the gateway's calls: it answers 401" in str(
            (await site.pair.status(1))["node"]["troubles"]
        )

    async def is_refused() -> bool:
        call = site.lync.dial(next(site.users), whole(int(phone.name)), 1)
        await until("Lync's call ends", lambda: call.state == "ended")
        require(call.status == 503 and not phone.calls, f"Lync may try its next gateway, but it got {call.status}")
        return await is_refusal_named()

    await until_reported("the wrong password is named", is_refused)
    # Each node reads the file again by itself.
    file.write_text(block.partition("password = ")[2])
    await (await site.lync_calls(2)).lync_hangs_up()
    calls = [await site.lync_calls(1) for _ in range(3)] + [await site.phone_calls()]
    require(not await is_refusal_named(), "the refusal is no longer reported")
    await asyncio.gather(*(call.settled() for call in calls))
    require("401 Unauthorized" in (site.folder / "asterisk.log").read_text(), "Asterisk has demanded the password")
    site.pair.kill(1)
    await site.pair.until_calls(2, range(len(calls), len(calls) + 1))
    await site.checks(
        lync_holds_and_ends_its_own_call=held_then_ended_by_lync(calls[0]),
        lync_connects_two_phones=lync_connects(calls[1], calls[2]),
        lync_holds_and_ends_a_call_from_a_phone=held_then_ended_by_lync(calls[3]),
    )


async def lose_ack_with_node(site: Site, phone: Softphone) -> None:
    """The phone holds its call through node 1, and reads the response when that node is dead."""
    process = phone.process
    assert process
    is_frozen = asyncio.Event()

    def freeze() -> None:
        site.lync.on_offer = lambda: None
        process.send_signal(signal.SIGSTOP)
        is_frozen.set()

    site.lync.on_offer = freeze
    await phone.do("hold", [])
    await until("Lync gets the hold", is_frozen.is_set)
    await asyncio.sleep(PASSED_ON)
    site.pair.kill(1)
    process.send_signal(signal.SIGCONT)


async def without_update(site: Site) -> None:
    """baresip, which the gateway must ask with OPTIONS whether a call still exists."""
    phone = await phone_systems.baresip(site.folder)
    await site.pair.start(Settings(trunk="session_expires_s = 90"))

    async def call_through(node: int) -> Call:
        call = site.lync.dial(next(site.users), whole(int(phone.account)), node)
        await until("baresip rings", lambda: any(seen["state"] == "ringing" for seen in phone.calls.values()))
        await phone.do("answer", [])
        await until(
            "the call is up", lambda: call.state == "up" and all(seen["state"] == "up" for seen in phone.calls.values())
        )
        await call.request("OPTIONS")
        return call

    # baresip holds its first call when it answers the second one.
    is_held = asyncio.Event()
    site.lync.on_offer = is_held.set
    calls = {node: await call_through(node) for node in (2, 1)}
    await until("the first call is held", is_held.is_set)
    await lose_ack_with_node(site, phone)

    async def lasts(node: int) -> None:
        call, began = calls[node], time.monotonic()
        if await within(ASKED_AND_TIMED_OUT, lambda: call.state != "up"):
            raise Failed(f"the gateway has hung up after {time.monotonic() - began:.0f} s")
        call.hang_up()
        await until("baresip's call ends", lambda: all(seen["party"] not in call.user for seen in phone.calls.values()))

    await site.checks(call_lasts_after_a_takeover=lasts(1), call_lasts_beyond_its_session_interval=lasts(2))


async def proxy(site: Site) -> None:
    """Kamailio, which sends several INVITE requests with one Call-ID and From tag."""
    site.phones = await phone_systems.kamailio(site.folder)
    await site.pair.start(Settings())

    async def next_user_answers(dialled: int) -> None:
        phone = site.new_phone()
        phone.do("dial", [str(dialled)])
        call = await Ends(await site.lync.until_ringing(dialled + 100), phone).answered()
        await until("the first user stops ringing", lambda: not site.lync.ringing(dialled))
        await call.lync_hangs_up()

    async def forwarded_if_busy() -> None:
        # Whether the second INVITE arrives before the first call has ended is a race.
        for user in range(7101, 7106):
            site.lync.busy.add(whole(user))
            await next_user_answers(user)

    await site.checks(
        call_is_forwarded_if_busy=forwarded_if_busy(),
        call_is_forwarded_without_an_answer=next_user_answers(7301),
        call_is_forked_to_two_users=next_user_answers(7501),
    )


async def handed_over(links: dict[int, str], site: Site) -> None:
    """A drain and a stop, where the other node cannot take users."""
    site.phones = await phone_systems.kamailio(site.folder)
    await site.pair.start(Settings(links=links, node="stop_linger_s = 60"))
    has_users_to_keep = links.get(1) == SIMULATED_LINK
    # A node that has just started waits a while for its links, and takes no users meanwhile.
    for node in [] if has_users_to_keep else NODES:
        await site.pair.until_service(node, "is_ready", True)

    async def by_drain() -> None:
        call = await site.lync_calls(1)
        is_done, output = await site.pair.ctl(1, "drain")
        require(
            is_done != has_users_to_keep, f"the drain {'is refused' if has_users_to_keep else 'succeeds'}: {output}"
        )
        await site.pair.until_calls(2, range(1, 2))
        await held_then_ended_by_lync(call)
        await site.pair.ctl(1, "undrain")

    async def by_stop() -> None:
        await no_call_is_left(site, 2)
        call, stopping = await site.lync_dials(1), site.pair.processes[1]
        stopping.terminate()
        await site.pair.until_calls(2, range(1, 2))
        await asyncio.sleep(LATER)
        require(stopping.returncode is None, "the node hands its call over, and runs until that is answered")
        await (await call.answered()).lync_hangs_up()

    await site.checks(drain_hands_calls_over=by_drain())
    await site.checks(stop_hands_calls_over=by_stop())


async def without_quorum(serves_alone: bool, site: Site) -> None:
    """An emergency call at the last node, which serves alone by default."""
    site.phones = await phone_systems.kamailio(site.folder)
    await site.pair.start(Settings(states_without_quorum=not serves_alone))
    for voter in (2, WITNESS):
        site.pair.kill(voter)

    async def passes() -> None:
        await site.pair.until_service(1, "serves_alone", True)
        call = site.lync.dial(next(site.users), "+112", 1, more=[("Priority", "emergency")])
        await until("the emergency call rings", lambda: states(site.phones.outside) == ["ringing"])
        await (await Ends(call, site.phones.outside).answered()).lync_hangs_up()

    async def is_refused() -> None:
        await site.pair.until_service(1, "is_ready", False)
        call = site.lync.dial(next(site.users), "+112", 1, more=[("Priority", "emergency")])
        await until("the emergency call is refused", lambda: call.state == "ended")
        require(call.status == 503, f"Lync can try another gateway, but it got {call.status}")

    await site.checks(
        **{"emergency_call_passes": passes()} if serves_alone else {"emergency_call_gets_503": is_refused()}
    )


CASES: dict[str, Callable[[Site], Coroutine[Any, Any, None]]] = {
    "without_update": without_update,
    "unplugged": partial(loss, Pair.unplug),
    "frozen": partial(loss, Pair.freeze),
    "cut_off": partial(loss, Pair.cut_off),
    "killed": partial(loss, Pair.kill),
    "old_connection": old_connection,
    "restarts": restarts,
    "own_names": own_names,
    "transfers": transfers,
    "password": password,
    "proxy": proxy,
    "trunk_only": partial(handed_over, {}),
    "links_down": partial(handed_over, dict.fromkeys(NODES, DEAD_LINK)),
    "other_link_down": partial(handed_over, {1: SIMULATED_LINK, 2: DEAD_LINK}),
    "serves_alone": partial(without_quorum, True),
    "no_quorum": partial(without_quorum, False),
}
