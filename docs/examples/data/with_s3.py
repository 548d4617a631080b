"""A store for withdraw.py, with boto3 1.36 or later. Each account is one object.

The object store must check If-Match and If-None-Match atomically with the write. On Amazon S3,
allow s3:ListBucket too, or the read of a missing object fails with AccessDenied, not NoSuchKey.
"""

import json
from dataclasses import dataclass
from uuid import UUID

from botocore.client import BaseClient
from botocore.exceptions import ClientError

CONFLICTS = ("PreconditionFailed", "ConditionalRequestConflict")


@dataclass
class Account:
    key: str
    balance: int
    outcomes: dict[str, str]  # by operation ID
    condition: dict[str, str]  # holds only while the object is as it was read


@dataclass
class Store:
    s3: BaseClient
    bucket: str

    def read(self, account_id: int) -> Account:
        key = f"account/{account_id}"
        try:
            reply = self.s3.get_object(Bucket=self.bucket, Key=key)
        except self.s3.exceptions.NoSuchKey:
            return Account(key, 0, {}, {"IfNoneMatch": "*"})
        body = json.load(reply["Body"])
        return Account(key, body["balance"], body["outcomes"], {"IfMatch": reply["ETag"]})

    def write(self, operation_id: UUID, outcome: str, account: Account) -> str | None:
        """Returns the recorded outcome, or None: read again."""
        if recorded := account.outcomes.get(str(operation_id)):
            return recorded
        # The ETag can serve as the version, because each body has a new ID and so never repeats.
        # Drop an ID only when nobody can retry it. Keeping the last 100 is not enough.
        outcomes = {**account.outcomes, str(operation_id): outcome}
        body = json.dumps({"balance": account.balance, "outcomes": outcomes})
        try:
            self.s3.put_object(Bucket=self.bucket, Key=account.key, Body=body, **account.condition)
        except ClientError as error:
            if error.response["Error"]["Code"] in CONFLICTS:
                return None  # boto3 resends, so a first copy may be stored. The next read tells.
            raise
        return outcome
