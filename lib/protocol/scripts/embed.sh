#!/bin/sh
# embed.sh OUT.cc FILE.lua…: writes the scripts as C++ string constants, each named after its file,
# without comments and indentation. A line "-- include modules/NAME.lua" is replaced by that file.
set -eu
out=$1
shift
{
  echo '// Made from lib/protocol/scripts/*.lua.'
  echo '#include "protocol/scripts.h"'
  echo 'namespace redlock::protocol::script_text {'
  for file; do
    printf 'const char %s[] = R"lua(' "$(basename "$file" .lua)"
    awk -v "file=$file" -v "dir=$(dirname "$file")" '
      function put(file,   line, word) {
        while ((getline line < file) > 0) {
          if (split(line, word, " ") == 3 && word[1] " " word[2] == "-- include") put(dir "/" word[3])
          else if (line !~ /^ *(--|$)/) { gsub(/^ +|  -- .*/, "", line); print line }
        }
        close(file)
      }
      BEGIN { put(file) }'
    echo ')lua";'
  done
  echo '}  // namespace redlock::protocol::script_text'
} >"$out"
