"""A TCP proxy that catches one request, and lets the test decide what happens to it."""

import contextlib
import re
import socket
import threading
from functools import partial

from support.front import front, relay
from support.manual import PATIENCE


def _whole_request(client: socket.socket, data: bytes) -> bytes:
    """Only HTTP clients send a short request in several parts."""
    if length := re.search(rb"(?is)\nContent-Length: (\d+).*?\r\n\r\n", data):
        while len(data) < length.end() + int(length[1]) and (more := client.recv(65536)):
            data += more
    return data


def _hang_up(end: socket.socket) -> None:
    with contextlib.suppress(OSError):
        end.shutdown(socket.SHUT_RDWR)


class Trap:
    """Looks for the patterns in turn, and catches the request that has the last one.

    All other traffic passes. Except for close(), the methods require `has_caught`.
    """

    def __init__(self, target: int, *patterns: bytes) -> None:
        self._patterns = list(patterns)
        self._resumed = threading.Event()
        self.has_caught = False
        self._front = contextlib.ExitStack()
        self.port = self._front.enter_context(front(
            lambda client: relay(client, target, on_request=partial(self._look_at, client))))

    def resume(self) -> None:
        self._resumed.set()

    def disconnect_client(self) -> None:
        _hang_up(self._client)

    def drop(self) -> None:
        """Closes the server's connection without the request."""
        _hang_up(self._server)

    def deliver(self) -> None:
        """Lets the server execute the request, and discards the reply."""
        self._server.settimeout(PATIENCE)
        self._server.sendall(self._request)
        self._server.recv(65536)
        self.drop()

    def close(self) -> None:
        self._front.close()
        if self.has_caught:
            self.drop()
        self.resume()

    def _is_wanted(self, request: bytes) -> bool:
        while self._patterns and re.search(self._patterns[0], request):
            del self._patterns[0]
            if not self._patterns:
                return True
        return False

    def _look_at(self, client: socket.socket, data: bytes, server: socket.socket) -> bytes:
        if self._is_wanted(data):
            data = _whole_request(client, data)
            self._client, self._server, self._request = client, server, data
            self.has_caught = True
            self._resumed.wait()
        return data
