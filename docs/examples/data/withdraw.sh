#!/bin/sh
# Withdraws money once, by the recipe of docs/data.md. psql reads PGHOST and its other variables.
#
#     redlock run --wait 30s --max-hold 20s account/7 -- ./withdraw.sh UUID 7 AMOUNT
#
# It prints "paid" or "declined". After a failure, run it again with the SAME UUID.
set -eu

usage() {
  echo "usage: withdraw.sh UUID ACCOUNT AMOUNT, where AMOUNT is a positive integer" >&2
  exit 64
}
[ $# = 3 ] || usage
operation=$1 account=$2 amount=$3
case $amount in '' | 0* | *[!0-9]*) usage ;; esac
[ ${#amount} -le 18 ] || usage

sql() { psql -XqAt -v ON_ERROR_STOP=1 -v account="$account" "$@"; }

row=$(echo "SELECT balance, version FROM account WHERE id = :'account'" | sql)
balance=${row%|*} version=${row#*|} outcome=declined
# Slow work goes here. It may run again, so it must have no outside effects.
if [ "${balance:?no such account}" -ge "$amount" ]; then
  balance=$((balance - amount)) outcome=paid
fi
sql -v operation="$operation" -v outcome="$outcome" -v balance="$balance" -v version="$version" \
  -f "$(dirname "$0")/write.sql"
