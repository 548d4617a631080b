#!/usr/bin/python3
"""Runs the runbook's firewall commands for a locked-out fleet, in its own network namespace."""

import os
import select
import socket
import subprocess
import sys
import time
import unittest

from support.manual import blocks_of

if os.environ.get("REDLOCK_OWN_NETWORK") != str(os.getpid()):
    os.environ["REDLOCK_OWN_NETWORK"] = str(os.getpid())
    os.execvp("unshare", ["unshare", "--map-root-user", "--net", *sys.argv])

LIMIT, UNDO = blocks_of("runbook.md")["Clients do not get back to a master"]
RATE, BURST = 50, 5  # The burst is the default of nftables.
FLEET = 500


def run(commands: str) -> None:
    subprocess.run(["sh", "-ec", f"PATH=$PATH:/usr/sbin\n{commands}"], check=True)


class TheFirewallRule(unittest.TestCase):
    def connect_fleet(self) -> int:
        """Returns how many clients get a connection at once."""
        ready = select.poll()
        clients = [socket.socket() for _ in range(FLEET)]
        for client in clients:
            client.setblocking(False)
            client.connect_ex(("127.0.0.1", 6379))
            ready.register(client, select.POLLOUT)
        time.sleep(0.2)
        connected = sum(events == select.POLLOUT for _, events in ready.poll(0))
        for client in clients:
            client.close()
        return connected

    def test_it_limits_only_new_connections_and_can_be_removed(self) -> None:
        run("ip link set lo up")
        master = self.enterContext(socket.create_server(("127.0.0.1", 6379), backlog=4 * FLEET))
        holder = self.enterContext(socket.create_connection(("127.0.0.1", 6379)))
        served = self.enterContext(master.accept()[0])

        start = time.monotonic()
        run(LIMIT)
        connected = self.connect_fleet()
        self.assertGreater(connected, 0)
        self.assertLessEqual(connected, BURST + RATE * (time.monotonic() - start))
        holder.sendall(b"PING")
        served.settimeout(60)
        self.assertEqual(served.recv(4), b"PING")

        run(UNDO)
        self.assertEqual(self.connect_fleet(), FLEET)


if __name__ == "__main__":
    unittest.main()
