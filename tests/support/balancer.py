"""An HTTP proxy that leads each connection to the first node that accepts it."""

import threading
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Balancer(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, *nodes: str) -> None:
        """`nodes`: their URLs."""
        super().__init__(("127.0.0.1", 0), Relay)
        self.nodes = nodes
        self.url = f"http://127.0.0.1:{self.server_port}"
        # While this is cleared, connections are accepted but get no data, as at a frozen node.
        self.is_passing = threading.Event()
        self.is_passing.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def edit_target(self, target: str) -> str:
        """A subclass may change the path and query of a request."""
        return target

    def edit_body(self, path: str, status: int, body: bytes) -> bytes:
        """A subclass may change a response that is not a stream."""
        return body


class Relay(BaseHTTPRequestHandler):
    """One connection of the browser, and its connection to a node. If either fails, both are closed."""

    server: Balancer
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with suppress(OSError, HTTPException):
            super().handle()

    def setup(self) -> None:
        super().setup()
        self.node: HTTPConnection | None = None

    def connect(self) -> HTTPConnection:
        for url in self.server.nodes:
            node = HTTPConnection(url.removeprefix("http://"))
            with suppress(ConnectionRefusedError):
                node.connect()
                return node
        raise ConnectionRefusedError

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        del self.headers["accept-encoding"]
        self.server.is_passing.wait()
        self.node = self.node or self.connect()
        self.node.request(self.command, self.server.edit_target(self.path), body or None, dict(self.headers))
        with closing(self.node.getresponse()) as response:
            self.send_response_only(response.status)
            if self.path.startswith("/page/"):
                # Otherwise each case would load and compile all scripts again.
                response.headers.replace_header("cache-control", "max-age=3600")
            for name, value in response.getheaders():
                # Without the addresses of the nodes, the phone page cannot bypass the balancer.
                if name not in ("content-length", "transfer-encoding", "lyncpin-nodes"):
                    self.send_header(name, value)
            if response.chunked:
                self.send_header("connection", "close")
                self.end_headers()
                while chunk := response.read1():
                    self.server.is_passing.wait()
                    self.wfile.write(chunk)
            else:
                body = self.server.edit_body(self.path.partition("?")[0], response.status, response.read())
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

    do_GET = do_POST = do_PUT = do_DELETE = forward
