#!/bin/sh
# snippets_test.sh: every ```cpp block in the documentation compiles. One that begins with #include
# is a file of its own; any other is the inside of a function that is given `locks`, a
# redlock::lock_manager, and may call `work`, a function that takes a std::stop_token, and the
# `new_owner_name` of docs/fencing.md. Those are all in one file.
set -eu
cd "$(dirname "$0")/../.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cat >"$work/functions.cc" <<'END'
#include <redlock/redlock.h>
#include <cstdio>
#include <iostream>
#include <thread>
using namespace std::chrono_literals;
void work(std::stop_token stop);
std::string new_owner_name();
END
awk -v work="$work" '
  /^```cpp$/ { inside = 1; first = 1; ++count; next }
  /^```$/ && inside { inside = 0; if (wrapped) print "}" >>file; next }
  inside && first {
    first = 0
    wrapped = $0 !~ /^#include/
    file = work "/" (wrapped ? "functions" : count) ".cc"
    if (wrapped) {
      print "void snippet_" count "(redlock::lock_manager& locks);" >>file
      print "void snippet_" count "([[maybe_unused]] redlock::lock_manager& locks) {" >>file
    }
    printf "#line %d \"%s\"\n", FNR, FILENAME >>file
  }
  inside { print >>file }
' README.md docs/*.md docs/*/*.md

for file in "$work"/*.cc; do
  "${CXX:-c++}" -fsyntax-only -std=c++20 -Wall -Wextra -Wpedantic -Werror -I include "$file"
done
