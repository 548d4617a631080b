#!/bin/sh
# options_test.sh REDLOCK: every option that the documentation gives a `redlock` command exists,
# and the man page names every option of every command, and every finding of `doctor`.
set -eu
redlock=$1
cd "$(dirname "$0")/../.."

failed=
seen=0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

commands=$("$redlock" --help | sed -n '/^Subcommands:/,/^$/s/^  \([a-z]*\) .*/\1/p' | paste -sd '|')

# One command a line, cut where its own CMD begins.
sed -z 's/\\\n//g' ./*.md docs/*.md docs/*/*.md |
  sed -E "s/\`/\n/g; s/redlock ($commands)/\nredlock \1/g" |
  sed -nE "s/^redlock ($commands)\b(.*)/\1\2/p" |
  sed 's/ -- .*//; s/#.*//' >"$work/commands"
while read -r command arguments; do
  "$redlock" "$command" --help >"$work/help"
  for word in $arguments; do
    case $word in
      -*)
        seen=$((seen + 1))
        if ! grep -qE -- "(^| |,)${word%%=*}([ ,]|\$)" "$work/help"; then
          echo "redlock $command has no $word"
          failed=yes
        fi
        ;;
    esac
  done
done <"$work/commands"
[ $seen -gt 0 ] || failed=yes

sed 's/\\-/-/g' tools/redlock/redlock.1 >"$work/man"
for command in $(echo "$commands" | tr '|' ' '); do
  for option in $("$redlock" "$command" --help | sed -nE 's/^  (-[a-zA-Z],)?(--[a-z-]+).*/\2/p'); do
    if ! grep -qE -- "$option([^a-z-]|\$)" "$work/man"; then
      echo "the man page lacks $option of redlock $command"
      failed=yes
    fi
  done
done

findings=$(cat tools/redlock/diagnostics/*.cc | tr -s '\n ' ' ' |
  grep -oE '(severity::(unsafe|weak), |add\()"[a-z_]+"' | cut -d '"' -f 2 | sort -u)
[ "$(echo "$findings" | wc -l)" -gt 25 ] || failed=yes
sed -n '/^\\fBfinding\\fR is one of/,/^\.SH/p' "$work/man" >"$work/findings"
for finding in $findings; do
  if ! grep -qE "(^| |replica_)${finding}[,. ]" "$work/findings"; then
    echo "the man page lacks the finding $finding"
    failed=yes
  fi
done
[ -z "$failed" ]
