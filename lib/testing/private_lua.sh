#!/bin/sh
# private_lua.sh ARCHIVE OUTPUT OBJCOPY|--ld64 COMPILER…: makes one object file of what the test
# library needs from the static Lua 5.1 in ARCHIVE. The functions that private_lua.h lists get its
# names, and all other symbols become local. With --ld64, Apple's linker does all of that.
set -eu
archive=$1
output=$2
objcopy=$3
shift 3

names=$(sed -n 's/^#define \(lua[A-Za-z_]*\) redlock_.*/\1/p' "$(dirname "$0")/private_lua.h")

if [ "$objcopy" = --ld64 ]; then
  # Symbols that are not exported become private, and -r makes private symbols local.
  for name in $names; do
    set -- "$@" "-Wl,-u,_$name,-alias,_$name,_redlock_$name,-exported_symbol,_redlock_$name"
  done
  exec "$@" -r -nostdlib "$archive" -o "$output"
fi

wanted=
kept=
renamed=
for name in $names; do
  wanted="$wanted -Wl,-u,$name"
  kept="$kept --keep-global-symbol $name"
  renamed="$renamed --redefine-sym $name=redlock_$name"
done
for stream in stdin stdout stderr; do  # see private_lua.cc
  renamed="$renamed --redefine-sym $stream=redlock_lua_$stream"
done

trap 'rm -f "$output.all"' EXIT
# shellcheck disable=SC2086  # options are words
"$@" -r -nostdlib $wanted "$archive" -o "$output.all"
# Two steps, since the objcopy of GNU and that of LLVM apply these options in different orders.
# shellcheck disable=SC2086
"$objcopy" $kept "$output.all"
# shellcheck disable=SC2086
"$objcopy" $renamed "$output.all" "$output"
