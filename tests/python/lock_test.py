"""The lock types, leases and elections, beside Python's and other clients."""

import asyncio
import pickle
import subprocess
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
import redlock_native as r
from rig import PATIENCE, is_refused, running, sandbox
from support.live import ask, wait_until


def test_a_block_holds_the_lock_until_it_ends(locks, rival, name):
    with locks.lock(name, ttl=timedelta(seconds=30), fenced=True, label="job é") as lease:
        assert lease and lease.held and lease.why is None and 10 < lease.remaining < 30
        assert lease.token.endswith("@job é")
        with pytest.raises(r.HeldByOther, match="held by job "):
            rival.lock(name, wait=0.05).acquire()
        (holder,) = rival.inspect(name)
        assert holder.name == "job é" and 10 < holder.remaining <= 30
    assert not lease and lease.remaining == 0 and isinstance(lease.why, r.NotHeld)
    assert locks.inspect(name) == []
    with rival.lock(name, fenced=True) as later:
        assert later.fence > lease.fence > 2**32


def test_give_up_after_ends_the_default_wait_with_its_cause(locks, name, servers):
    limited = locks.lock(name, give_up_after=timedelta(milliseconds=50))
    with locks.lock(name, give_up_after=PATIENCE):
        with pytest.raises(r.HeldByOther):
            limited.acquire()
        with pytest.raises(r.HeldByOther):
            asyncio.run(limited.acquire_async())
    with servers.stopped(2), pytest.raises(r.NoQuorum, match=r"give_up_after \(2000 ms\)"):
        locks.lock(name, give_up_after=2).acquire()
    servers.await_release(name)


@pytest.mark.parametrize("left", [0, -1, -1e-12, -1e18, timedelta(-1)])
def test_a_request_without_time_left_is_too_slow(locks, name, left):
    with pytest.raises(r.TooSlow, match="give_up_after left no time"):
        locks.lock(name, wait=left, give_up_after=left).acquire()


def test_a_mutex_refuses_give_up_after(locks, name):
    with pytest.raises(TypeError, match=r"use locks.lock\(name, give_up_after"):
        locks.mutex(name, give_up_after=1)


def test_the_default_wait_lasts_until_the_release(locks, rival, name, servers):
    with ThreadPoolExecutor() as pool:
        with rival.lock(name):
            waiter = pool.submit(locks.lock(name).acquire)
            servers.await_waiter(name)
            assert not waiter.done()
        lease = waiter.result(PATIENCE)
    lease.release()  # on another thread than the one that acquired it
    with pytest.raises(r.NotHeld):
        lease.release()


def test_each_lock_type_admits_only_its_own_kind(locks, name):
    def lock(resource=name, **options):
        return locks.lock(resource, wait=0, **options)

    with lock(shared=True), lock(shared=True):
        assert is_refused(lock()) and len(locks.inspect(name)) == 2
    with lock(permits=2), lock(permits=2):
        assert is_refused(lock(permits=2))
    with lock(owner="me") as outer, lock(owner=b"me") as inner:
        assert outer.token == inner.token and is_refused(lock(owner="you"))
    with lock(iter([name, name.encode() + b"\xff\0"])):
        assert is_refused(lock()) and is_refused(lock(name + "\udcff\0"))
    assert not is_refused(lock())


def test_a_manual_lease_is_renewed_and_left_behind(locks, name):
    async def renew_and_leave():
        lease = await locks.lock(name + "2", renew_every=0).acquire_async()
        await lease.renew_async(ttl=50)
        assert lease.remaining > 20
        await lease.release_after_async(600)
        return await locks.inspect_async(name + "2")

    lease = locks.lock(name, renew_every=0).acquire()
    lease.renew()
    assert lease.remaining < 10
    lease.renew(ttl=50)
    assert lease.remaining > 20
    lease.release_after(timedelta(minutes=10))
    assert not lease.held and locks.inspect(name)[0].remaining > 500
    assert asyncio.run(renew_and_leave())[0].remaining > 500


def test_a_token_frees_only_its_own_lock(locks, rival, name):
    for release in rival.release, lambda *which: asyncio.run(rival.release_async(*which)):
        (first := locks.lock(name, wait=20).acquire()).release_after(600)
        release(name, first.token)
        with locks.lock(name, wait=20) as second:
            with pytest.raises(r.LockLost):
                release(name, first.token.encode())
            second.renew()
    with pytest.raises(TypeError, match="token must be a str"):
        locks.release(name, None)
    with pytest.raises(ValueError, match="token"):
        locks.release(name, "")


def test_a_closed_manager_ends_its_waits_and_leases(rival, name, servers):
    with ThreadPoolExecutor() as pool, rival.lock(name):
        with r.LockManager() as locks:
            lease = locks.lock(name + "2", ttl=60).acquire()
            waiter = pool.submit(locks.lock(name).acquire)
            servers.await_waiter(name)
        assert isinstance(waiter.exception(PATIENCE), r.ShutDown)
    assert not lease.held
    servers.await_release(name + "2")
    with pytest.raises(r.ShutDown):
        locks.lock(name).acquire()


def test_a_lease_keeps_its_manager_alive(name):
    with r.LockManager().lock(name) as lease, r.LockManager().election(name + "2") as term:
        assert lease.held and term.held


def test_silent_nodes_do_not_look_like_a_free_lock(name, servers):
    with r.LockManager(node_timeout=0.1) as locks, servers.stopped(2):
        with pytest.raises(r.NoQuorum, match="cannot tell") as refusal:
            locks.inspect(name)
        with pytest.raises(r.NoQuorum):
            locks.lock(name, wait=0).acquire()
    assert repr(pickle.loads(pickle.dumps(refusal.value))) == repr(refusal.value)


def test_other_failures_have_their_own_exceptions(name, servers):
    with r.LockManager(max_locks=1) as locks, locks.lock(name):
        with pytest.raises(r.LimitReached, match=" max_locks"):
            locks.lock(name + "2").acquire()
    with r.LockManager(servers.nodes.replace("://", "://nobody:wrong@")) as locks:
        with pytest.raises(r.BadConfiguration):
            locks.lock(name).acquire()


def test_an_election_has_one_leader_and_tells_observers(locks, rival, name, servers):
    observer = rival.election(name, poll_interval=0.01)
    assert observer.leader() is None

    async def succeed(first):
        async with rival.election(name, value="b") as term:
            seen = await observer.next_leader_async(first)
            seen = seen or await observer.next_leader_async(None)
            assert (await observer.leader_async()).value == seen.value == "b"
            return term.fence

    with ThreadPoolExecutor() as pool:
        with locks.election(name, value=b"a\xff") as term:
            wait_until(lambda: observer.next_leader(None).term == term.fence, "the term is known")
            first = observer.leader()
            assert first.value == "a\udcff"
            successor = pool.submit(asyncio.run, succeed(first))
            change = pool.submit(observer.next_leader, first)
            servers.await_waiter(name)
            assert not change.done()
        assert successor.result(PATIENCE) > term.fence
        assert change.result(PATIENCE) != first


def test_it_shares_an_election_with_a_cpp_program(locks, servers):
    election = locks.election("scheduler", value="python")
    lease = election.acquire()
    with running(["stdbuf", "-oL", "example_election"]) as candidate:
        assert "leader: python\n" in iter(candidate.stdout.readline, "")
        lease.release()
        tick = next(line for line in candidate.stdout if line.startswith("term "))
        with election as term:
            assert lease.fence < int(tick.split()[1].rstrip(":")) < term.fence
        assert candidate.wait(PATIENCE) == 0


@pytest.mark.parametrize("shape", [["-n", "5"], ["--sentinel"], ["--cluster"]], ids=" ".join)
def test_it_takes_turns_with_the_tool_with_default_options(shape, name, tmp_path, monkeypatch):
    journal = tmp_path / "journal"
    append = 'echo $REDLOCK_FENCE >>"$0"; sleep 0.02; echo $REDLOCK_FENCE >>"$0"'
    command = ["redlock", "run", "--fence", "--wait=60s", name, "--", "sh", "-c", append, journal]

    async def write(lock):
        async with lock as lease:
            for _ in range(2):
                with journal.open("a") as file:
                    print(lease.fence, file=file)
                await asyncio.sleep(0.01)

    async def write_all(lock):
        await asyncio.gather(*(write(lock) for _ in range(10)))

    with sandbox(*shape) as servers, r.LockManager(servers.nodes) as locks:
        monkeypatch.setenv("REDLOCK_NODES", servers.nodes)
        with locks.lock([name + "a", name + "b"]), locks.election(name + "c"):
            tools = [subprocess.Popen(command, stdin=subprocess.DEVNULL) for _ in range(5)]
            asyncio.run(write_all(locks.lock(name, fenced=True)))
        assert [tool.wait(PATIENCE) for tool in tools] == [0] * 5
    fences = list(map(int, journal.read_text().split()))
    assert fences == sorted(fences) and len(fences) == 30 and len(set(fences)) == 15


def test_it_works_with_delays_and_a_stopped_master(name, servers):
    nodes = servers.fault(f"route {name}")
    servers.fault(f"delay 40ms 2 --route {name}")
    servers.fault(f"delay 80ms 3 --route {name}")
    with r.LockManager(nodes) as locks, servers.stopped(1):
        with locks.lock(name, fenced=True) as lease:
            assert {ask(p, "GET", f"redlock:{name}") for p in servers.ports[1:]} == {lease.token}
