"""Asterisk and Lync reach the trunk only at the virtual IP, which the real keepalived moves."""

import asyncio
import json
from collections.abc import Callable, Coroutine
from typing import Any

import network
from cases import (
    LATER,
    held_then_ended_by_lync,
    new_calls_arrive,
    no_call_is_left,
    start_with_asterisk,
)
from customer import Site
from guide import GATEWAY, HOLDER, NODES, PAIR_ADDRESS
from pair import Pair, Settings
from waiting import require, until, until_reported


def at_pair_address(trunk: str) -> str:
    """One contact in place of the guide's two. The nodes still connect from their own addresses."""
    trunk = "\n\n".join(section for section in trunk.split("\n\n") if not section.startswith("[node1]"))
    trunk = trunk.replace(f"sip:{NODES[2]}", f"sip:{PAIR_ADDRESS}")
    return trunk.replace("aors = node1,node2", "aors = node2").replace("match = ", f"match = {PAIR_ADDRESS},")


def holders() -> list[int]:
    return [node for node in NODES if network.has_pair_address(node)]


def resignations(pair: Pair, node: int) -> int:
    return (pair.folder / f"voter{node}.log").read_text().count("Entering FAULT STATE")


def stop(pair: Pair, node: int) -> None:
    pair.processes[node].terminate()


async def calls_survive(site: Site, fail: Callable[[Pair, int], None]) -> None:
    await until("one node has the address", lambda: len(holders()) == 1)
    [lost] = holders()
    other = 3 - lost
    calls = [
        await site.phone_calls(),
        await site.phone_calls(),
        await site.lync_calls(HOLDER),
        await site.lync_calls(HOLDER),
    ]
    await asyncio.gather(*(call.settled() for call in calls))
    before = resignations(site.pair, lost)
    fail(site.pair, lost)
    await until("the other node takes the address", lambda: other in holders())
    if fail in (Pair.kill, Pair.freeze):
        await until("keepalived has resigned", lambda: resignations(site.pair, lost) > before)
    await site.pair.until_calls(other, range(len(calls), len(calls) + 1))
    await site.lync.until_reset(HOLDER)
    await asyncio.sleep(LATER)
    for call in calls:
        require(call.is_up(), f"the call continues, once on each side: {call}")
    for ended_by_lync, ended_by_phone in (calls[:2], calls[2:]):
        await held_then_ended_by_lync(ended_by_lync)
        await ended_by_phone.phone_hangs_up()
    await new_calls_arrive(site, HOLDER)
    await no_call_is_left(site, other)

    if site.pair.processes[lost].returncode is None:
        site.pair.kill(lost)
    await site.pair.processes[lost].wait()
    network.plug_in(lost)
    await site.pair.start_voter(lost)
    await site.pair.until_service(lost, "is_ready", True)


async def filtered_address_is_refused(site: Site) -> None:
    free = PAIR_ADDRESS.rsplit(".", 1)[0] + ".77"
    reader, writer = await asyncio.open_unix_connection(site.pair.folder / "keeper1/socket")

    async def problem() -> object:
        writer.write(json.dumps({"examine": {"address": free, "own": NODES[1], "peer": NODES[2]}}).encode() + b"\n")
        return json.loads(await reader.readline())

    require(await problem() is None, "a free address is accepted")
    network.run(f"ip -n voter2 route add blackhole {free}")
    require(f"the network filters {free}" in str(await problem()), "it is refused if its packets do not pass")
    writer.close()


async def closed_trunk_port_is_named(site: Site) -> None:
    async def is_named() -> bool:
        return f"cannot connect to the trunk of node2 at {NODES[2]}:5066" in str(await site.pair.status(1))

    async def is_well() -> bool:
        return not await is_named()

    network.drop(2, "inet", 'iifname != "lo" tcp dport 5066')
    try:
        await until_reported("node 1 names the port", is_named)
    finally:
        network.run("ip netns exec voter2 nft flush ruleset")
    await until_reported("the warning ends", is_well)


async def address_moves_before_the_calls(site: Site) -> None:
    await until("one node has the address", lambda: len(holders()) == 1)
    [drained] = holders()
    call = await site.lync_calls(HOLDER)
    await call.settled()
    draining = asyncio.create_task(site.pair.ctl(drained, "drain"))
    while not (await site.pair.service(drained))["is_draining"]:
        require(not draining.done() or draining.result()[0], "the drain succeeds")
    require(drained not in holders(), "the address has left before the drain begins")
    await draining
    await site.lync.until_reset(HOLDER)
    await held_then_ended_by_lync(call)
    await site.pair.ctl(drained, "undrain")


async def short_second_holder_resets_nothing(site: Site) -> None:
    """The former holder has the address like this while it resets its own connections."""
    await until("one node has the address", lambda: len(holders()) == 1)
    [holder] = holders()
    call = await site.lync_calls(HOLDER)
    await call.settled()
    await asyncio.sleep(LATER)
    flow = site.lync.flows[HOLDER]
    network.run(f"ip -n voter{3 - holder} address add {PAIR_ADDRESS}/32 dev lo")
    await asyncio.sleep(0.4)
    network.run(f"ip -n voter{3 - holder} address flush dev lo to {PAIR_ADDRESS}/32")
    await asyncio.sleep(LATER)
    await held_then_ended_by_lync(call)
    require(not flow.writer.is_closing(), "Lync keeps its connection")


async def standby_without_its_own_address(site: Site) -> None:
    await until("one node has the address", lambda: len(holders()) == 1)
    [holder] = holders()
    standby = 3 - holder
    own = f"{NODES[standby]}/24 dev eth0"
    network.run(f"ip -n voter{standby} address delete {own}")

    async def is_reported() -> bool:
        return "cannot take the virtual IP" in str(await site.pair.status(standby))

    async def is_well() -> bool:
        return not await is_reported()

    await until_reported("the node reports it", is_reported)
    network.run(f"ip -n voter{standby} address add {own}")
    await until_reported("keepalived runs again", is_well)
    if site.pair.processes[standby].returncode is not None:
        await site.pair.start_voter(standby)
    await site.pair.until_service(standby, "is_ready", True)


async def drain_without_a_move_is_refused(site: Site) -> None:
    await until("one node has the address", lambda: len(holders()) == 1)
    [holder] = holders()
    network.run(f"pkill -TERM --full keep-address.*keeper{3 - holder}")
    await until(
        "the other keepalived ends", lambda: not (site.pair.folder / f"keeper{3 - holder}/keepalived.pid").exists()
    )
    is_done, output = await site.pair.ctl(holder, "drain")
    require(not is_done and "does not take the virtual IP" in output, f"it is refused: {output}")
    await new_calls_arrive(site, HOLDER)


async def pair_address(site: Site) -> None:
    site.names.names[GATEWAY] = [PAIR_ADDRESS]
    await start_with_asterisk(site, Settings(has_pair_address=True), at_pair_address)
    await site.checks(a_filtered_address_is_refused=filtered_address_is_refused(site))
    await site.checks(a_closed_trunk_port_is_named=closed_trunk_port_is_named(site))
    await site.checks(the_address_moves_before_the_calls=address_moves_before_the_calls(site))
    await site.checks(a_short_second_holder_resets_nothing=short_second_holder_resets_nothing(site))
    for name, fail in {"unplugged": Pair.unplug, "killed": Pair.kill, "frozen": Pair.freeze, "stopped": stop}.items():
        if not site.has_failed:
            await site.checks(**{f"calls_continue_if_its_node_is_{name}": calls_survive(site, fail)})
    await site.checks(a_standby_without_its_own_address_recovers=standby_without_its_own_address(site))
    await site.checks(a_drain_without_a_move_is_refused=drain_without_a_move_is_refused(site))


CASES: dict[str, Callable[[Site], Coroutine[Any, Any, None]]] = {"pair_address": pair_address}
