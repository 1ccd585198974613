"""Waiting for a condition. No check asserts speed: a time-out only ends a wait that would never end."""

import asyncio
import time
from collections.abc import Awaitable, Callable

PATIENCE = 60.0


class Failed(Exception):
    """The site does not behave as the guide says."""


def require(is_so: bool, what: str) -> None:
    if not is_so:
        raise Failed(f"expected that {what}")


async def within(seconds: float, is_so: Callable[[], object]) -> bool:
    end = time.monotonic() + seconds
    while not is_so():
        if time.monotonic() > end:
            return False
        await asyncio.sleep(0.05)
    return True


async def until(what: str, is_so: Callable[[], object], patience: float = PATIENCE) -> None:
    require(await within(patience, is_so), f"{what}, waited {patience:.0f} s")


async def until_reported(what: str, is_so: Callable[[], Awaitable[bool]]) -> None:
    """As `until`, for a condition that another program reports."""
    end = time.monotonic() + PATIENCE
    while not await is_so():
        require(time.monotonic() < end, f"{what}, waited {PATIENCE:.0f} s")
        await asyncio.sleep(1)
