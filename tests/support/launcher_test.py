#!/usr/bin/env python3
"""The launcher keeps a port for its server, and takes no other listener for that server."""

import errno
import socket
import sys
import unittest

from support.launcher import ServerProcess, reserved_port, run_server
from support.live import ask


def late_server(port: int) -> list[str]:
    """The delay gives a launcher the time to make its mistake."""
    return ["sh", "-c", 'sleep 0.3; exec "$@"', "sh", "redis-server", "--bind", "127.0.0.1",
            "--save", "", "--port", str(port)]


class Launcher(unittest.TestCase):
    def assert_is_served_by(self, port: int, process: ServerProcess) -> None:
        self.assertIn(f"process_id:{process.pid}", ask(port, "INFO", "server").split())

    def test_a_port_stays_reserved_across_restarts(self) -> None:
        port = self.enterContext(reserved_port())
        for _ in range(2):
            with socket.socket() as other:
                self.assertEqual(other.connect_ex(("127.0.0.1", port)), errno.ECONNREFUSED)
            with socket.socket() as other, self.assertRaisesRegex(OSError, "in use"):
                other.bind(("127.0.0.1", port))
            with ServerProcess(late_server(port), [port]) as process:
                self.assert_is_served_by(port, process)

    def test_the_kernel_gives_a_reserved_port_to_nobody_else(self) -> None:
        """Without reservations, some of these would almost certainly be equal."""
        ports = [self.enterContext(reserved_port()) for _ in range(500)]
        self.assertEqual(len(set(ports)), len(ports))

    def test_another_redis_on_the_port_is_not_taken_for_the_server(self) -> None:
        port, stranger = self.enterContext(run_server())
        with self.assertRaisesRegex(AssertionError, "Address already in use"):
            self.enterContext(ServerProcess(late_server(port), [port]))
        self.assert_is_served_by(port, stranger)

    def test_a_server_must_own_each_of_its_ports(self) -> None:
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        port = self.enterContext(reserved_port())
        code = f"import socket, time; s = socket.create_server({'127.0.0.1', port}); time.sleep(1)"
        with self.assertRaisesRegex(AssertionError, "ended with 0"):
            self.enterContext(ServerProcess([sys.executable, "-c", code], [port, taken]))

    def test_a_failed_start_reports_the_servers_message(self) -> None:
        with self.assertRaisesRegex(AssertionError, "no-such-setting"):
            self.enterContext(run_server("no-such-setting yes"))

    def test_the_server_ends_with_its_block(self) -> None:
        with run_server() as (port, process):
            self.assert_is_served_by(port, process)
        self.assertIsNotNone(process.returncode)


if __name__ == "__main__":
    unittest.main()
