"""A TCP relay in front of a double, which can damage what the double sends."""

import socket
import threading
from collections.abc import Mapping
from contextlib import suppress


class DamagingRelay:
    def __init__(self, port: int, port_of_double: int) -> None:
        # Each applies within one read. The doubles write a message at once.
        self.replacements: dict[bytes, bytes] = {}
        self.listener, self.double = socket.create_server(("127.0.0.1", port)), ("127.0.0.1", port_of_double)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.serve, args=[self.listener.accept()[0]], daemon=True).start()

    def serve(self, gateway: socket.socket) -> None:
        with suppress(OSError), gateway, socket.create_connection(self.double) as double:
            requests = threading.Thread(target=copy, args=[gateway, double, {}], daemon=True)
            requests.start()
            copy(double, gateway, self.replacements)
            requests.join()


def copy(source: socket.socket, target: socket.socket, replacements: Mapping[bytes, bytes]) -> None:
    with suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(65_536):
            for old, new in list(replacements.items()):
                data = data.replace(old, new)
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)
