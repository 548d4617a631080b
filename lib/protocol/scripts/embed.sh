#!/bin/sh
# embed.sh OUT.cc FILE.lua…: writes the scripts as C++ string constants, each named after its file,
# without comments and indentation, and digest_of() for them. A line "-- include modules/NAME.lua"
# is replaced by that file. A line "local NAME = VALUE", with NAME in capitals, is left out, and
# VALUE replaces that name from there on. A line that ends with the comment "-- \" is joined to the
# next, so that its layout does not change the digest.
set -eu
out=$1
shift

# The first line lets a call without keys ask whether a server has the script.
text_of() {
  echo 'if #KEYS == 0 then return 0 end'
  awk -v "file=$1" -v "dir=$(dirname "$1")" -v "string_or_name='[^']*'|\"[^\"]*\"|[A-Za-z0-9_]+" '
    function fail(why) { print "embed.sh: " why >"/dev/stderr"; exit 1 }
    function is_constant(name) { return name ~ /^[A-Z][A-Z_]+$/ && name !~ /^(KEYS|ARGV)$/ }
    function with_values(file, rest,   done, found) {
      while (match(rest, string_or_name)) {
        found = substr(rest, RSTART, RLENGTH)
        if (is_constant(found) && !(found in values)) fail(file " uses the unknown name " found)
        done = done substr(rest, 1, RSTART - 1) (is_constant(found) ? values[found] : found)
        rest = substr(rest, RSTART + RLENGTH)
      }
      return done rest
    }
    function put(file,   line, word, status, end) {
      while ((status = (getline line < file)) > 0) {
        if (split(line, word, " ") == 3 && word[1] " " word[2] == "-- include") {
          put(dir "/" word[3])
        } else if (line !~ /^ *(--|$)/) {
          end = line ~ /  -- \\$/ ? " " : "\n"
          gsub(/^ +|  -- .*/, "", line)
          if (line ~ /^local [^ ]+ = [^ ]+$/ && is_constant(word[2])) values[word[2]] = word[4]
          else printf "%s%s", with_values(file, line), end
        }
      }
      if (status < 0) fail("cannot read " file)
      close(file)
    }
    BEGIN { put(file) }'
}

# macOS has no sha1sum.
sha1() { if command -v sha1sum >/dev/null; then sha1sum; else shasum -a 1; fi; }

{
  echo '// Made from lib/protocol/scripts/*.lua.'
  echo '#include "protocol/scripts.h"'
  echo 'namespace redlock::protocol {'
  echo 'namespace script_text {'
  for file; do
    printf 'const char %s[] = R"lua(' "$(basename "$file" .lua)"
    text_of "$file"
    echo ')lua";'
  done
  echo '}  // namespace script_text'
  echo 'std::string_view digest_of(std::string_view text) noexcept {'
  for file; do
    sum=$(text_of "$file" | sha1)
    printf '  if (text.data() == script_text::%s) return "%.40s";\n' "$(basename "$file" .lua)" "$sum"
  done
  echo '  return {};'
  echo '}'
  echo '}  // namespace redlock::protocol'
} >"$out"
