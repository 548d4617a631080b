#!/bin/sh
# ubsan_test.sh PROGRAM: a report of UBSan must fail a test. PROGRAM has a planted overflow.
set -eu

if said=$("$1" 2>&1); then
  echo "undefined behaviour did not fail the program: $said"
  exit 1
fi
echo "$said" | grep 'runtime error: signed integer overflow'
