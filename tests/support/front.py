"""A TCP front end on loopback that stands in for a proxy, or for a server of another protocol."""

import contextlib
import select
import socket
import socketserver
import threading
from collections.abc import Callable, Iterator


@contextlib.contextmanager
def front(serve: Callable[[socket.socket], object]) -> Iterator[int]:
    """Calls `serve` for each connection, on a thread of its own, and yields the port."""
    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError):
                serve(self.request)

    class Server(socketserver.ThreadingTCPServer):
        daemon_threads = True
        request_queue_size = 128

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def relay(client: socket.socket, port: int, header: bytes = b"", cut_at: bytes = b"",
          edit: Callable[[bytes], bytes] = bytes,
          on_request: Callable[[bytes, socket.socket], bytes] = lambda data, _: data) -> None:
    """Joins `client` to the server at `port`, which gets `header` first. `edit` changes data.

    `on_request` edits only the client's data, and also gets the connection to the server. While
    either function blocks, nothing passes in either direction.

    Returns when either side closes, or instead of passing on data that contains `cut_at`.
    """
    with socket.create_connection(("127.0.0.1", port)) as server:
        for end in client, server:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        server.sendall(header)
        while True:
            source = select.select([client, server], [], [])[0][0]
            if not (data := source.recv(65536)) or (cut_at and cut_at in data):
                return
            if source is client:
                server.sendall(on_request(edit(data), server))
            else:
                client.sendall(edit(data))


def answer_in_http(client: socket.socket) -> None:
    client.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")
    while client.recv(65536):
        pass
