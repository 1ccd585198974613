"""The sound of one call: G.711 over RTP. Every phone says the same thing, a constant level, which no music has."""

import asyncio
import socket
import struct
import time
from collections import deque
from collections.abc import Callable

PACKET_S = 0.02
SAMPLES = 160
HEADER_BYTES = 12
VOICE = 0x90
# The quietest levels of mu-law.
SILENCE = {0xFF, 0xFE, 0x7F, 0x7E}
# A phone hears what has arrived in this time.
HEARD_S = 0.3


class Audio:
    def __init__(self, host: str, is_sending: Callable[[], bool]) -> None:
        self.host, self.is_sending = host, is_sending
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setblocking(False)
        self.socket.bind((host, 0))
        self.port: int = self.socket.getsockname()[1]
        self.remote_port = 0
        self.sent = 0
        self.heard: deque[tuple[float, str]] = deque(maxlen=100)
        self.timer = asyncio.get_running_loop().call_later(PACKET_S, self.exchange)

    def exchange(self) -> None:
        self.timer = asyncio.get_running_loop().call_later(PACKET_S, self.exchange)
        if self.remote_port and self.is_sending():
            self.sent += 1
            header = struct.pack("!BBHII", 0x80, 0, self.sent % 2**16, self.sent * SAMPLES, self.port)
            self.socket.sendto(header + bytes([VOICE]) * SAMPLES, (self.host, self.remote_port))
        try:
            while True:
                self.heard.append((time.monotonic(), kind_of(self.socket.recv(2048)[HEADER_BYTES:])))
        except (BlockingIOError, ConnectionRefusedError):
            pass

    def hears(self) -> str:
        """`voice` if another phone can be heard at all, else `music` or `silence`."""
        kinds = {kind for at, kind in self.heard if at > time.monotonic() - HEARD_S}
        return next((kind for kind in ("voice", "music") if kind in kinds), "silence")

    def close(self) -> None:
        self.timer.cancel()
        self.socket.close()


def kind_of(samples: bytes) -> str:
    """Music swings around zero. A voice, alone or mixed with quiet music, stays above it."""
    if set(samples) <= SILENCE:
        return "silence"
    return "voice" if all(0x80 <= sample < 0xB0 for sample in samples) else "music"
