"""A TCP relay that behaves as the network between a browser and the pair's virtual IP."""

import socket
import struct
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from socketserver import BaseRequestHandler, ThreadingTCPServer

# TCP repeats an unanswered SYN after this time (RFC 6298 §2.1).
SYN_REPEATED_S = 1


class VirtualIp(ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, port: int) -> None:
        """`port`: of the node that has the address."""
        super().__init__(("127.0.0.1", 0), Flow)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.port = port
        self.has_holder = threading.Event()
        self.has_holder.set()
        # While this is set, the browser receives no answer to a command.
        self.loses_answers = False
        self.flows: list[Flow] = []
        # The connections that have requested the events, in that order.
        self.streams: list[Flow] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def open_streams(self) -> list["Flow"]:
        return [stream for stream in self.streams if stream.is_open]

    def cut_power(self) -> None:
        """The machine with the address sends nothing more, and closes no connection."""
        self.has_holder.clear()
        for flow in self.flows:
            flow.is_dead = True

    def move_to(self, port: int) -> None:
        """That machine resets an earlier connection only when the browser sends on it."""
        self.port = port
        self.has_holder.set()

    @contextmanager
    def congested(self) -> Iterator[None]:
        """Holds back the data of the present connections. New ones are faster, so they overtake them."""
        flows = list(self.flows)
        for flow in flows:
            flow.is_passing.clear()
        yield
        for flow in flows:
            flow.is_passing.set()


class Flow(BaseRequestHandler):
    """One connection of the browser, and its connection to a node."""

    server: VirtualIp
    request: socket.socket

    def setup(self) -> None:
        self.is_open, self.is_dead = True, False
        self.is_passing = threading.Event()
        self.is_passing.set()
        # The times that the browser has received.
        self.heartbeats = 0
        # 0: no limit.
        self.bytes_per_s = 0

    def handle(self) -> None:
        while not self.server.has_holder.is_set():
            time.sleep(SYN_REPEATED_S)
        self.server.flows.append(self)
        with suppress(OSError), socket.create_connection(("127.0.0.1", self.server.port)) as node:
            for end in (node, self.request):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self.pass_responses, args=[node], daemon=True).start()
            self.pass_requests(node)
            node.shutdown(socket.SHUT_RDWR)
        self.is_open = False

    def pass_requests(self, node: socket.socket) -> None:
        with suppress(OSError):
            while data := self.request.recv(65536):
                if self.is_dead:
                    self.server.has_holder.wait()
                    self.request.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                    self.request.close()
                    return
                if data.startswith(b"GET /api/v1/phone/events"):
                    self.server.streams.append(self)
                if data.startswith(b"POST /api/v1/phone/command") and self.server.loses_answers:
                    self.is_passing.clear()
                node.sendall(data)

    def pass_responses(self, node: socket.socket) -> None:
        with suppress(OSError):
            while (data := node.recv(65536)) and self.is_passing.wait() and not self.is_dead:
                # Without the addresses of the nodes, the phone page cannot bypass this one.
                self.send(data.replace(b"\r\nlyncpin-nodes:", b"\r\nlyncpin-other:"))
                self.heartbeats += data.count(b": time ")
        with suppress(OSError):
            if not self.is_dead:
                self.request.shutdown(socket.SHUT_RDWR)

    def send(self, data: bytes) -> None:
        while data:
            count = self.bytes_per_s // 10 or len(data)
            self.request.sendall(data[:count])
            if data := data[count:]:
                time.sleep(0.1)
