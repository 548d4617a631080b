#!/bin/sh
# no_switch_test.sh LIBREDLOCK LIBREDLOCK_TESTING: the symbols of the installed libraries show no
# way to shorten the guards (rule D6). LIBREDLOCK is static or shared.
set -eu
library=$1
testing=$2
limit='redlock::detail::ttl_limit()'

failed=
complain() {
  echo "$*"
  failed=yes
}

# The two other functions parse and print a URI's parameter ttl_limit.
it_has_no_setter() {
  found=$(nm -A -C "$library" "$testing" | grep 'ttl_limit[^.]' | grep -vF -e " $limit" \
    -e ' redlock::detail::(anonymous namespace)::set_ttl_limit(redlock::endpoint&, ' \
    -e ' redlock::detail::ttl_limit_parameter[abi:cxx11](') || true
  [ -z "$found" ] || complain "other symbols are named after the limit:" "$found"
}

it_is_not_replaced_by_the_testing_library() {
  if nm -C --defined-only "$testing" | grep -F " $limit"; then
    complain "$testing defines the limit"
  fi
}

# An object with no variable and no call to redlock or getenv() can only return a constant.
it_is_a_constant() {
  member=$(nm -A -C --defined-only "$library" | grep -F " T $limit" | cut -d: -f2)
  [ "$member" = ttl_limit.cc.o ] || complain "the limit is defined in: $member"
  found=$(nm -A -C "$library" | grep -F ':ttl_limit.cc.o:' | grep -vF " T $limit" |
    grep -E ' [A-Za-z] .*(redlock::|getenv)') || true
  [ -z "$found" ] || complain "the limit is not alone in its object:" "$found"
}

# A program could override an exported function.
it_is_not_exported() {
  if nm -D -C "$library" | grep ttl_limit; then complain "$library exports the limit"; fi
}

nm "$library" "$testing" >/dev/null  # the pipelines above would hide an unreadable library
it_has_no_setter
it_is_not_replaced_by_the_testing_library
case $library in
  *.a) it_is_a_constant ;;
  *) it_is_not_exported ;;
esac
[ -z "$failed" ]
