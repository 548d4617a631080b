"""A store for withdraw.py, with redis-py and write.lua. Each account is one hash."""
# mypy: disable-error-code="import"

from dataclasses import dataclass
from pathlib import Path
from uuid import UUID

from redis import Redis

SCRIPT = Path(__file__).with_name("write.lua").read_text(encoding="utf-8")


@dataclass
class Account:
    key: str
    balance: int
    version: int


@dataclass
class Store:
    client: Redis

    def read(self, account_id: int) -> Account:
        key = f"account/{account_id}"
        value, version = self.client.hmget(key, ["value", "version"])
        return Account(key, int(value or 0), int(version or 0))

    def write(self, operation_id: UUID, outcome: str, account: Account) -> str | None:
        """Returns the recorded outcome, or None: read again."""
        recorded: bytes | str | None = self.client.eval(
            SCRIPT, 1, account.key, str(operation_id), outcome, account.balance, account.version)
        return recorded.decode() if isinstance(recorded, bytes) else recorded
