#!/bin/bash
# embed_test.sh: embed.sh writes the same with only the programs of macOS, which has shasum instead
# of sha1sum, and the awk that Debian calls original-awk. It fails if it cannot compute a digest,
# read a module or find a name.
set -euo pipefail
cd "$(dirname "$0")/../../lib/protocol/scripts"
if ! command -v shasum >/dev/null || ! command -v original-awk >/dev/null; then
  echo "SKIPPED: shasum or original-awk is not installed"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

ln -s "$(command -v original-awk)" "$work/awk"
ln -s "$(command -v basename)" "$(command -v dirname)" "$work"
# The sh of macOS is bash, with an echo that expands backslashes.
as_on_macos() { PATH=$work "$BASH" --posix -O xpg_echo embed.sh "$work/macos.cc" ./*.lua; }

if as_on_macos 2>/dev/null; then
  echo "embed_test: it succeeds without a program for SHA-1"
  exit 1
fi
ln -s "$(command -v shasum)" "$work"
as_on_macos
sh embed.sh "$work/linux.cc" ./*.lua
diff "$work/linux.cc" "$work/macos.cc"

echo '-- include modules/absent.lua' >"$work/broken.lua"
if sh embed.sh "$work/broken.cc" "$work/broken.lua" 2>"$work/said" ||
  ! grep -q 'cannot read .*absent\.lua' "$work/said"; then
  echo "embed_test: a missing module is not reported"
  exit 1
fi

cat >"$work/named.lua" <<'END'
local LETTER = 'x'  -- a comment
return LETTER, 'LETTER', A_LETTER_too,  -- \
  KEYS[1]
END
sh embed.sh "$work/named.cc" "$work/named.lua"
if ! grep -qxF "return 'x', 'LETTER', A_LETTER_too, KEYS[1]" "$work/named.cc" ||
  grep -q '^local' "$work/named.cc"; then
  echo "embed_test: a name is not replaced, or a line is not joined"
  exit 1
fi

echo 'return MISSPELT' >"$work/broken.lua"
if sh embed.sh "$work/broken.cc" "$work/broken.lua" 2>"$work/said" ||
  ! grep -q 'unknown name MISSPELT' "$work/said"; then
  echo "embed_test: an unknown name is not reported"
  exit 1
fi
