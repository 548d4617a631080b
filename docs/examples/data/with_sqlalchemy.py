"""A store for withdraw.py, with SQLAlchemy 2 and the tables of schema.sql.

Do not give the engine the isolation level AUTOCOMMIT. Set the database's timeout for idle
transactions to about the lock's TTL.
"""
# mypy: allow-subclassing-any, no-warn-return-any

from dataclasses import dataclass
from uuid import UUID

from sqlalchemy import BigInteger, Engine, Text, update
from sqlalchemy.exc import IntegrityError
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column


class Base(DeclarativeBase):
    type_annotation_map = {int: BigInteger, str: Text}


class Account(Base):
    __tablename__ = "account"
    id: Mapped[int] = mapped_column(primary_key=True)
    balance: Mapped[int]
    version: Mapped[int] = mapped_column(server_default="0")
    __mapper_args__ = {"version_id_col": version}  # so that ordinary flushes increment it too


class Operation(Base):
    __tablename__ = "operation"
    id: Mapped[UUID] = mapped_column(primary_key=True)
    outcome: Mapped[str]


@dataclass
class Store:
    engine: Engine

    def read(self, account_id: int) -> Account:
        # Close, and do not commit. After a commit, SQLAlchemy would load the version again, and
        # check the newest one instead of the one that you read.
        with Session(self.engine) as session:
            return session.get_one(Account, account_id)

    def write(self, operation_id: UUID, outcome: str, *accounts: Account) -> str | None:
        """Takes every account that you read. Returns the recorded outcome, or None: read again."""
        with Session(self.engine) as session:
            try:
                session.add(Operation(id=operation_id, outcome=outcome))
                session.flush()
            except IntegrityError:  # An earlier attempt has decided.
                session.rollback()
                return session.get_one(Operation, operation_id).outcome
            for account in sorted(accounts, key=lambda each: each.id):  # avoids deadlocks
                # session.add(account) would skip an unchanged row, and a failed commit would leave
                # the object with a version that the database never stored.
                statement = (update(Account).filter_by(id=account.id, version=account.version)
                             .values(balance=account.balance, version=account.version + 1))
                if session.execute(statement).rowcount != 1:
                    return None  # Closing the session rolls back.
            session.commit()
            return outcome
