"""Measures the wait for a piece of work, and the processor time that it costs all three machines until they are idle again."""

import statistics
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from simulated_site import processor_s

WINDOW_S, IDLE_S = 0.1, 6.0
# After a large change the nodes pause before they make the phone book, which belongs to the change.
LARGE_CHANGE_WINDOW_S = 1.0
# A window counts as idle with this share of a core more than the average of an idle site.
NOISE_SHARE = 0.1
SETTLES_WITHIN_S = 120.0


@dataclass
class Cost:
    wait_s: float
    processor_s: float

    @staticmethod
    def median(costs: Sequence["Cost"]) -> "Cost":
        return Cost(*(statistics.median(values) for values in zip(*((one.wait_s, one.processor_s) for one in costs))))


class Meter:
    def __init__(self, pids: Sequence[int]) -> None:
        self.pids = pids
        self.idle_share = 1.0
        while True:
            former, before = self.idle_share, self.used_s()
            time.sleep(IDLE_S)
            self.idle_share = (self.used_s() - before) / IDLE_S
            if self.idle_share > 0.8 * former and self.idle_share < 0.8:
                break

    def used_s(self) -> float:
        return sum(map(processor_s, self.pids))

    def settle(self, window_s: float) -> None:
        until = time.monotonic() + SETTLES_WITHIN_S
        while time.monotonic() < until:
            before = self.used_s()
            time.sleep(window_s)
            if self.used_s() - before < (self.idle_share + NOISE_SHARE) * window_s:
                return
        raise SystemExit("the site does not become idle")

    def measure(self, work: Callable[[], object], is_large_change: bool) -> Cost:
        window_s = LARGE_CHANGE_WINDOW_S if is_large_change else WINDOW_S
        self.settle(window_s)
        before, began = self.used_s(), time.monotonic()
        work()
        wait_s = time.monotonic() - began
        self.settle(window_s)
        return Cost(wait_s, max(0.0, self.used_s() - before - self.idle_share * (time.monotonic() - began)))
