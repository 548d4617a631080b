#!/bin/sh
# api_docs_test.sh: plants faults in a copy of the headers, and checks that tools/api-docs fails and
# reports exactly those.
set -eu
cd "$(dirname "$0")/.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
headers=$work/include/redlock

fail() {
  cat "$work/report"
  echo "api_docs_test.sh: $*"
  exit 1
}

copy_headers() {
  rm -rf "$work/include"
  cp -R include "$work"
}

must_fail() {  # FAULT
  if tools/api-docs --include "$work/include" --output "$work/api" >"$work/report" 2>&1; then
    fail "tools/api-docs accepted $1"
  fi
}

it_names_every_undocumented_declaration() {
  copy_headers
  sed -i 's/^ private:/  void bare_method();\n&\n  int private_field;/' "$headers/lease.h"
  sed -i 's/^enum class answer .*/&\n  bare_enumerator,/' "$headers/failure.h"
  cat >"$headers/bare_file.h" <<'END'
#define bare_macro 1
namespace redlock::added {
using bare_alias = int;
inline constexpr int bare_constant = 1;
void bare_function();
struct bare_struct {
  int bare_field;
  void deleted_method() = delete;
};
}
namespace redlock::detail {
void internal_function();
}
END
  must_fail "undocumented declarations"
  found=$(sed -E 's/.*[ :]([a-z_.]+) is not documented$/\1/; s/^bare_//' "$work/report" | sort | xargs)
  [ "$found" = "alias constant enumerator field file.h function macro method struct" ] ||
    fail "the report names: $found"
}

it_fails_on_a_warning_of_doxygen() {
  copy_headers
  sed -i 's|^/// @file$|&\n/// @unknown_command|' "$headers/clock.h"
  must_fail "an unknown command"
  grep -q 'clock\.h.*warning.*unknown' "$work/report" || fail "the report lacks the warning"
}

it_names_every_undocumented_declaration
it_fails_on_a_warning_of_doxygen
