"""A loss is never silent, and events reach the log."""

import asyncio
import contextlib
import ctypes
import logging
import subprocess
import tempfile
import threading

import pytest
import redlock_native as r
from rig import PATIENCE, program, running
from support.launcher import run_server
from support.live import wait_until


def lose(lease, name, servers):
    servers.steal(name)
    with pytest.raises(r.LockLost):
        lease.renew()
    assert lease.wait_stopped(PATIENCE) and not lease.held


def test_a_loss_names_its_lock(locks, name, servers):
    with pytest.raises(r.LockLost, match=f"^{name}: .*lost"), locks.lock(name) as lease:
        assert not lease.wait_stopped(0.01)
        lose(lease, name, servers)


def test_a_release_does_not_hide_an_earlier_loss(locks, name, servers):
    with pytest.raises(r.LockLost) as loss, locks.lock(name) as lease:
        lose(lease, name, servers)
        with pytest.raises(r.LockLost):
            lease.release()
    assert loss.value.__cause__ is None


def test_a_loss_that_only_the_release_finds_is_raised(locks, name, servers):
    with pytest.raises(r.LockLost, match="lost"), locks.lock(f"{name}/with", ttl=60):
        servers.steal(f"{name}/with")

    async def block():
        async with locks.lock(f"{name}/async", ttl=60):
            servers.steal(f"{name}/async")

    with pytest.raises(r.LockLost):
        asyncio.run(block())

    lease, mutex = locks.lock(name, ttl=60).acquire(), locks.mutex(f"{name}/mutex", ttl=60)
    mutex.acquire()
    for lock, resource in (lease, name), (mutex, f"{name}/mutex"):
        servers.steal(resource)
        with pytest.raises(r.LockLost):
            lock.release()


def test_a_loss_at_the_release_does_not_replace_an_interrupt(locks, name, servers):
    with pytest.raises(KeyboardInterrupt), locks.lock(name, ttl=60):
        servers.steal(name)
        raise KeyboardInterrupt


def test_closing_the_manager_is_a_loss_for_its_blocks(locks, name):
    with pytest.raises(r.LockLost, match="closed"), locks.lock(name):
        locks.close()


def test_a_lease_outlasts_a_c_call_that_holds_the_gil(locks, name):
    with locks.lock(name, ttl=3) as lease:
        ctypes.PyDLL(None).sleep(4)
        assert lease.held


class TestAsyncWith:
    def test_a_loss_cancels_the_body(self, locks, name, servers):
        async def main():
            with pytest.raises(r.LockLost) as loss:
                async with locks.lock(name, renew_every=0.05):
                    servers.steal(name)
                    await asyncio.sleep(PATIENCE)
            assert isinstance(loss.value.__cause__, asyncio.CancelledError)
            assert asyncio.current_task().cancelling() == 0

        asyncio.run(main())

    def test_a_loss_raises_even_if_the_body_never_awaits(self, locks, name, servers):
        async def main():
            with pytest.raises(r.LockLost):
                async with locks.lock(name) as lease:
                    lose(lease, name, servers)
            await asyncio.sleep(0.05)  # no cancellation follows the block

        asyncio.run(main())

    @pytest.mark.parametrize("undoes", [False, True])
    def test_a_body_that_swallows_it_gets_time_and_is_cancelled_again(self, locks, name, undoes):
        async def main():
            with pytest.raises(r.LockLost):
                async with locks.lock(name, ttl=5) as lease:
                    for _ in range(3):
                        with contextlib.suppress(asyncio.CancelledError):
                            if not times:
                                locks.close()
                                times.append(asyncio.get_running_loop().time())
                            await asyncio.sleep(PATIENCE)
                            pytest.fail("it runs on")
                        times.append(asyncio.get_running_loop().time())
                        if undoes:
                            asyncio.current_task().uncancel()
                    await asyncio.sleep(PATIENCE)
            await asyncio.sleep(0.05)  # no cancellation follows the block
            assert not lease.held and asyncio.current_task().cancelling() == 0

        times = []
        asyncio.run(main())
        assert times[2] - times[0] >= 0.5

    @pytest.mark.parametrize("fails_first", [True, False])
    def test_a_failed_task_group_does_not_hide_the_loss(self, locks, name, fails_first):
        async def fail():
            raise KeyError

        async def main():
            async with locks.lock(name, ttl=2):
                if not fails_first:
                    locks.close()
                    with contextlib.suppress(asyncio.CancelledError):
                        await asyncio.sleep(PATIENCE)
                try:
                    async with asyncio.TaskGroup() as group:
                        group.create_task(fail())
                except* KeyError:
                    locks.close()
                await asyncio.sleep(PATIENCE)

        with pytest.raises(r.LockLost):
            asyncio.run(main())

    def test_a_loss_during_the_cleanup_after_a_timeout_stays_a_timeout(self, locks, name):
        async def main():
            async with asyncio.timeout(None) as outer, locks.lock(name):
                try:
                    outer.reschedule(0)
                    await asyncio.sleep(PATIENCE)
                finally:
                    locks.close()
                    await asyncio.sleep(PATIENCE)

        with pytest.raises(TimeoutError):
            asyncio.run(main())

    def test_the_holders_own_release_cancels_nothing(self, locks, name):
        async def main():
            async with locks.lock(name) as lease:
                await asyncio.to_thread(lease.release)
                await lease.wait_stopped_async()
                await asyncio.sleep(0.05)

        asyncio.run(main())

    def test_another_cancellation_passes_even_beside_a_loss(self, locks, name, servers):
        async def main():
            async with asyncio.timeout(None) as outer, locks.lock(name, renew_every=0.05):
                servers.steal(name)
                try:
                    await asyncio.sleep(PATIENCE)
                except asyncio.CancelledError:
                    outer.reschedule(0)
                    await asyncio.sleep(PATIENCE)

        with pytest.raises(TimeoutError):
            asyncio.run(main())

    @pytest.mark.parametrize("lost", [["outer"], ["inner"], ["inner", "outer"]], ids=" ".join)
    def test_nested_blocks_name_a_lost_lock(self, locks, name, servers, lost):
        async def main():
            async with locks.lock(name + "outer") as outer, locks.lock(name + "inner") as inner:
                for which in lost:
                    lose({"outer": outer, "inner": inner}[which], name + which, servers)
                await asyncio.sleep(PATIENCE)

        with pytest.raises(r.LockLost, match=f"^{name}{lost[-1]}: "):
            asyncio.run(main())


class TestEvents:
    def test_each_has_its_level_and_is_logged_without_a_further_call(self, name, servers, caplog):
        def is_logged(level, text):
            return any(n == level and text in message for _, n, message in caplog.record_tuples)

        caplog.set_level(logging.DEBUG, "redlock_native")
        with r.LockManager() as locks:
            lease = locks.lock(name + "%s\n", renew_every=0.05).acquire()
            servers.steal(name + "%s\n")
            wait_until(lambda: is_logged(logging.WARNING, f"{name}%s\\x0a: lost"), "it is logged")
            assert is_logged(logging.INFO, "is up") and is_logged(logging.DEBUG, ": granted")
            assert not lease.held
        assert sum(t.name == "redlock_native" for t in threading.enumerate()) == 1

    def test_an_unconfirmed_release_does_not_fail_the_block(self, name, servers, caplog):
        with r.LockManager() as locks:
            (block := contextlib.ExitStack()).enter_context(locks.lock(name))
            with servers.stopped(2):
                block.close()
        assert "release is unconfirmed" in caplog.text

    def test_a_program_without_logging_sees_why_it_waits(self, name, monkeypatch):
        command = program("""
            locks = r.LockManager(**PATIENT)
            threading.Thread(target=locks.lock(NAME).acquire, daemon=True).start()
            sys.stdin.read()
            """, name)
        with tempfile.TemporaryDirectory() as work, run_server(f"unixsocket {work}/socket"):
            monkeypatch.setenv("REDLOCK_NODES", f"unix:{work}/socket")
            with running(command, stdin=subprocess.PIPE, stderr=subprocess.STDOUT) as child:
                assert any("no vote for another" in line for line in child.stdout)
                child.stdin.close()
                assert child.wait(PATIENCE) == 0

    def test_a_blocked_handler_delays_no_lock_and_its_losses_are_counted(self, locks, name, caplog):
        async def pairs(i):
            for _ in range(55):
                async with locks.lock(f"{name}/{i}"):
                    pass

        async def main():
            await asyncio.gather(*map(pairs, range(200)))

        may_log = threading.Event()
        caplog.set_level(logging.DEBUG, "redlock_native")
        logger = logging.getLogger("redlock_native")
        logger.addFilter(block := lambda _: may_log.wait())
        try:
            asyncio.run(main())
        finally:
            may_log.set()
            logger.removeFilter(block)

        def counted():
            lines = [one.getMessage() for one in caplog.records]
            dropped = [int(line.split()[0]) for line in lines if line.endswith("were dropped")]
            return sum(dropped), sum(line.startswith(f"{name}/") for line in lines)

        # No further event is needed to report them.
        wait_until(lambda: counted()[0] > 0 and sum(counted()) >= 200 * 55 * 2,
                   "the dropped events are counted")
