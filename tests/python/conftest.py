import uuid

import pytest
from redlock_native import LockManager
from rig import PATIENT, sandbox


@pytest.fixture(scope="session")
def shared_servers():
    with sandbox("-n", "3") as started:
        yield started


@pytest.fixture(autouse=True)
def servers(shared_servers, monkeypatch):
    monkeypatch.setenv("REDLOCK_NODES", shared_servers.nodes)
    return shared_servers


@pytest.fixture
def name():
    return uuid.uuid4().hex


@pytest.fixture
def locks(servers):
    with LockManager(**PATIENT) as made:
        yield made


@pytest.fixture
def rival(servers):
    with LockManager(client_name="rival", **PATIENT) as made:
        yield made
