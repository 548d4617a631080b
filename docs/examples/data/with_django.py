"""A store for withdraw.py, with Django 5 and the tables of schema.sql.

Set the database's timeout for idle transactions to about the lock's TTL. Outside a request, call
django.db.close_old_connections() before you retry after an error.
"""
# mypy: allow-subclassing-any, no-warn-return-any

from uuid import UUID

from django.db import models, router, transaction


class Account(models.Model):
    # Never save() an existing account, as the admin site does: save() checks no version.
    id = models.BigIntegerField(primary_key=True)
    balance = models.BigIntegerField()
    version = models.BigIntegerField(db_default=0)

    class Meta:
        app_label, db_table = "bank", "account"


class Operation(models.Model):
    id = models.UUIDField(primary_key=True)
    outcome = models.TextField()

    class Meta:
        app_label, db_table = "bank", "operation"


class Store:
    def read(self, account_id: int) -> Account:
        return Account.objects.get(pk=account_id)  # only() or defer() would split the read

    def write(self, operation_id: UUID, outcome: str, *accounts: Account) -> str | None:
        """Takes every account that you read. Returns the recorded outcome, or None: read again."""
        db = router.db_for_write(Account)  # atomic() and set_rollback() do not ask the router
        # `durable` raises inside another transaction, which might still roll back.
        with transaction.atomic(using=db, durable=True):
            operation, is_new = Operation.objects.using(db).get_or_create(
                pk=operation_id, defaults={"outcome": outcome})
            if not is_new:
                return operation.outcome
            for account in sorted(accounts, key=lambda each: each.pk):  # avoids deadlocks
                unchanged = Account.objects.using(db).filter(pk=account.pk, version=account.version)
                if not unchanged.update(balance=account.balance, version=account.version + 1):
                    transaction.set_rollback(True, using=db)
                    return None
        return outcome
