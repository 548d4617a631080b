"""Wrong arguments, the names of the options, and the package's docstrings."""

import inspect
import re
import subprocess
from datetime import timedelta
from fractions import Fraction

import pytest
import redlock_native as r
from rig import ROOT


def keywords(function):
    return [p for p in inspect.signature(function).parameters.values() if p.kind == p.KEYWORD_ONLY]


def options_of(kind):
    """Yields the name of the function and of the keyword, for each annotation with that text."""
    for function in (r.LockManager.__init__, r.LockManager.lock, r.LockManager.election,
                     r.LockManager.mutex):
        for keyword in keywords(function):
            if kind in str(keyword.annotation):
                yield function.__name__, keyword.name


def use(locks, function, **options):
    if function == "__init__":
        r.LockManager(**options)
    elif function == "mutex":
        locks.mutex("unused", **options)
    else:
        getattr(locks, function)("unused", **options).acquire().release()


@pytest.mark.parametrize("option", [
    p.name for p in keywords(r.LockManager) if p.name.endswith(("_file", "_server_name"))])
def test_a_key_in_place_of_a_path_is_not_repeated(option):
    key = "-----BEGIN PRIVATE KEY-----\ns3cret\n-----END PRIVATE KEY-----\n"
    options = {"tls_certificate_file": "/dev/null", "sentinel_tls_certificate_file": "/dev/null"}
    uri = "rediss+sentinel://127.0.0.1:1/g" if "sentinel" in option else "rediss://127.0.0.1:1"
    if "sentinel" not in option:
        del options["sentinel_tls_certificate_file"]
    with pytest.raises((r.BadConfiguration, ValueError), match="looks like a key") as refusal:
        r.LockManager(uri, **options | {option: key}).lock("unused", wait=0).acquire()
    assert "s3cret" not in str(refusal.value)


@pytest.mark.parametrize(
    ("row", "function"),
    [("A manager", r.LockManager), ("An acquire", r.LockManager.lock),
     ("An [election]", r.LockManager.election)])
def test_it_has_every_option_of_the_c_api(row, function):
    lines = (ROOT / "docs/c-api.md").read_text().splitlines()
    names = re.findall(r"`(\w+)`", next(line for line in lines if line.startswith(f"| {row}")))
    wanted = {name.removesuffix("_ms") for name in names} - {"nodes"}
    assert {keyword.name for keyword in keywords(function)} == wanted


@pytest.mark.parametrize(("function", "option"), list(options_of("")))
def test_every_option_refuses_a_wrong_type(locks, function, option):
    with pytest.raises(TypeError, match=f"^{option} must be .*, not object$"):
        use(locks, function, **{option: object()})


@pytest.mark.parametrize(("function", "option"), list(options_of("timedelta")))
def test_every_time_refuses_what_is_no_duration(locks, function, option):
    negative = () if option == "give_up_after" else (-1e-12, timedelta(-1))
    for time in (float("nan"), float("inf"), 1e18, 10**400, timedelta.max, *negative):
        with pytest.raises(ValueError, match=f"^{option} must be between 0 and .* seconds"):
            use(locks, function, **{option: time})
    for time in ("10", True, 1j, [1]):
        with pytest.raises(TypeError, match=f"^{option} must be a number of seconds"):
            use(locks, function, **{option: time})


@pytest.mark.parametrize(("function", "options", "message"), [
    ("lock", {"ttl": 0}, "^ttl must be above 0"),
    ("lock", {"ttl": 61}, "^ttl is 61 s, above 60 s: .* with max_hold; or raise max_ttl"),
    ("lock", {"renew_every": 1e-12}, "renew_every must be at least 1 ms"),
    ("lock", {"max_hold": Fraction(1, 2)}, "^max_hold must be .* but is 500 ms"),
    ("lock", {"min_validity": 20}, r"\(min_validity\)"),
    ("lock", {"stop_margin": 8}, "^stop_margin of 8 s"),
    ("lock", {"retry_delay": 2, "retry_max": 1}, r"^retry_max must be between retry_delay \(2 s"),
    ("lock", {"permits": -1}, "^permits must be at least 0"),
    ("lock", {"permits": 2**32 + 1}, "^permits must be at least 0"),
    ("lock", {"permits": 65}, "^permits must be between 0 and 64"),
    ("lock", {"permits": 2, "shared": True}, "^shared .* permits"),
    ("lock", {"label": "a\nb"}, "^label must be UTF-8 without control"),
    ("election", {"poll_interval": 0}, "^poll_interval must be between 1 ms"),
    ("election", {"value": "x" * 257}, "^value must be at most 256 bytes"),
    ("__init__", {"nodes": []}, "^nodes must have 1 to 31 nodes"),
    ("__init__", {"nodes": ["redis://:secret@127.0.0.1:x"]}, "port"),
    ("__init__", {"nodes": "rediss://127.0.0.1?ssl_ca_certs=x"}, "tls_ca_file"),
    ("__init__", {"quorum": 1}, "^quorum must be between 2 and 3"),
    ("__init__", {"drift_ppm": 500_001}, "^drift_ppm must be between 0 and 500000"),
    ("__init__", {"node_timeout": 0}, "^node_timeout must be between 1 ms and 1 h"),
    ("__init__", {"nodes": "rediss://127.0.0.1", "tls_key_file": ROOT}, "tls_certificate_file"),
])
def test_a_value_out_of_range_is_named_as_in_python(locks, function, options, message):
    with pytest.raises(ValueError, match=message) as refusal:
        use(locks, function, **options)
    assert not re.search("::|_ms|secret", str(refusal.value))


def test_a_list_of_uris_is_compared_like_one_text():
    with pytest.raises(ValueError, match="TLS"):
        r.LockManager(["rediss://127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"])


def test_other_arguments_are_checked_too(locks, name, monkeypatch):
    with locks.lock(name) as lease:
        for call, kind, message in [
            (lambda: locks.lock(42), TypeError, "^resource must be a str or bytes, not int"),
            (lambda: locks.lock(["a", None]), TypeError, "^resource must be"),
            (lambda: locks.lock("").acquire(), ValueError, "name must be 1 to 4096 bytes"),
            (lambda: locks.lock([]).acquire(), ValueError, "between 1 and 64"),
            (lambda: locks.lock(["a", "b"], shared=True), ValueError, "^shared is for one"),
            (lambda: locks.inspect(None), TypeError, "^resource must be"),
            (lambda: locks.election(None), TypeError, "^name must be"),
            (lambda: locks.election("a").next_leader("b"), TypeError, "^known must be"),
            (lambda: locks.lock(name)(None), TypeError, "callable"),
            (lambda: r.LockManager(6379), TypeError, "^nodes must be"),
            (lambda: r.LockManager([object()]), TypeError, "^a node must be"),
            (lambda: lease.renew(5), ValueError, "needs renew_every=0"),
            (lambda: lease.release_after(None), TypeError, "^delay must be"),
            (lambda: lease.wait_stopped(-1), ValueError, "^timeout must be"),
        ]:
            with pytest.raises(kind, match=message):
                call()
        assert lease.held
    monkeypatch.delenv("REDLOCK_NODES")
    with pytest.raises(ValueError, match="REDLOCK_NODES"):
        r.LockManager()


def test_everything_public_has_a_docstring():
    for kind in (getattr(r, name) for name in r.__all__ if name != "__version__"):
        members = [m for name, m in vars(kind).items() if not name.startswith("_")]
        assert kind.__doc__ and all(member.__doc__ for member in members), kind


def test_the_version_is_that_of_the_tool():
    assert r.__version__ in subprocess.check_output(["redlock", "--version"], text=True).split()
