"""A TCP relay in front of a double, which can damage what the double sends, or fail as a server does."""

import socket
import threading
from collections.abc import Mapping
from contextlib import suppress


class DamagingRelay:
    def __init__(self, port: int, port_of_double: int, host: str = "127.0.0.1") -> None:
        # Each applies within one read. The doubles write a message at once.
        self.replacements: dict[bytes, bytes] = {}
        self.address, self.double = (host, port), (host, port_of_double)
        self.sockets: list[socket.socket] = []
        # While it is clear, the data of both directions wait.
        self.passes_on = threading.Event()
        self.passes_on.set()
        self.restart()

    def restart(self) -> None:
        self.close()
        self.hangs = False
        listener = socket.create_server(self.address)
        self.sockets.append(listener)
        threading.Thread(target=self.accept, args=[listener], daemon=True).start()

    def fail(self, hangs: bool) -> None:
        """A relay that hangs passes nothing on, not even the end of a connection."""
        self.hangs = hangs
        if not hangs:
            self.close()

    def close(self) -> None:
        while self.sockets:
            with suppress(OSError):
                self.sockets.pop(0).shutdown(socket.SHUT_RDWR)

    def accept(self, listener: socket.socket) -> None:
        with suppress(OSError), listener:
            while True:
                gateway = listener.accept()[0]
                self.sockets.append(gateway)
                threading.Thread(target=self.serve, args=[gateway], daemon=True).start()

    def serve(self, gateway: socket.socket) -> None:
        with suppress(OSError), gateway, socket.create_connection(self.double) as double:
            self.sockets.append(double)
            requests = threading.Thread(target=self.copy, args=[gateway, double, {}], daemon=True)
            requests.start()
            self.copy(double, gateway, self.replacements)
            requests.join()

    def copy(self, source: socket.socket, target: socket.socket, replacements: Mapping[bytes, bytes]) -> None:
        with suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65_536):
                for old, new in list(replacements.items()):
                    data = data.replace(old, new)
                self.passes_on.wait()
                if not self.hangs:
                    target.sendall(data)
        if not self.hangs:
            with suppress(OSError):
                target.shutdown(socket.SHUT_RDWR)
