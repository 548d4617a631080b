#!/usr/bin/env bash
# What bash and zsh complete for `redlock`. Usage: completion_test.sh REDLOCK [TEST]
# shellcheck disable=SC2016  # what stands in single quotes is expanded by zsh
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"
files=$here/../../tools/redlock/completion

# What bash offers for the last of these words; `redlock` is the first.
in_bash() {
  # shellcheck source=/dev/null
  . "$files/redlock.bash"
  COMP_WORDS=("$@")
  COMP_CWORD=$(($# - 1))
  COMPREPLY=()
  _redlock "$redlock" "${@: -1}" "${COMP_WORDS[COMP_CWORD - 1]}"
  echo "${COMPREPLY[*]}"
}

# All that zsh would choose from, each with what it is.
in_zsh() {
  FILE=$files/_redlock REDLOCK=$redlock zsh -f -c '
    _describe() { print -l -- "${(@P)2}"; }
    _files() { print files; }
    _normal() { print "$CURRENT: $words"; }
    words=("$REDLOCK" "${@:2}")
    CURRENT=$#words
    complete_it() { source "$FILE"; }
    complete_it' zsh "$@" >"$scratch/zsh"
}

it_completes_in_bash() {
  [ "$(in_bash redlock s)" = 'status sandbox' ] || fail "$(in_bash redlock s)"
  [ "$(in_bash redlock run --stop)" = --stop-margin ] || fail "$(in_bash redlock run --stop)"
  [ "$(in_bash redlock run --qui)" = --quiet ] || fail "$(in_bash redlock run --qui)"
  [ "$(in_bash redlock acquire --ttl 1s --policy s)" = spin ] || fail "no policy"
  [ "$(in_bash redlock sandbox --no)" = --nodes ] || fail "$(in_bash redlock sandbox --no)"
  [ "$(in_bash redlock fault re)" = 'restart resume' ] || fail "$(in_bash redlock fault re)"
  [ "$(in_bash redlock fault cut 1 --r)" = --route ] || fail "$(in_bash redlock fault cut 1 --r)"
  cd "$here"
  [ "$(in_bash redlock status --password-file comm)" = common.sh ] || fail "no files"
  [ -z "$(in_bash redlock run r -- redlock s)" ] || fail "CMD is none of ours"
}

it_has_help_that_fits_and_begins_with_the_options_of_the_command() {
  local command
  expect 0 "$redlock" help >"$scratch/help"
  expect_line "$scratch/help" '^ +export REDLOCK_NODES='
  for command in $(in_bash redlock ''); do
    expect 0 "$redlock" help "$command" >"$scratch/one"
    "$redlock" "$command" --help | cmp - "$scratch/one" || fail "two texts for $command"
    cat "$scratch/one" >>"$scratch/help"
  done
  if grep -E '.{81}' "$scratch/help"; then fail "these lines are too long"; fi
  [ "$(in_bash redlock run -- | cut -d ' ' -f 1)" = --ttl ] || fail "$(in_bash redlock run --)"
  expect 64 "$redlock" help nothing
}

it_completes_in_zsh() {
  in_zsh redlock ''
  expect_line "$scratch/zsh" '^doctor:Check the nodes for unsafe'
  [ "$(wc -l <"$scratch/zsh")" = 12 ] || fail "$(cat "$scratch/zsh")"
  in_zsh redlock fault ''
  expect_line "$scratch/zsh" '^delay:Add this to each round trip'
  [ "$(wc -l <"$scratch/zsh")" = 13 ] || fail "$(cat "$scratch/zsh")"
  in_zsh redlock run --
  expect_line "$scratch/zsh" '^--ttl:Expiry of the lock'
  expect_line "$scratch/zsh" '^--fence:Pass a fencing token'
  expect_line "$scratch/zsh" '^--once-per:Keep other runs out'
  expect_line "$scratch/zsh" '^--signal-command-only:Forward signals'
  expect_line "$scratch/zsh" '^--conflict-exit-code:Exit with'
  in_zsh redlock list --tls-ca ''
  expect_line "$scratch/zsh" '^files$'
  in_zsh redlock run r -- grep -r x
  expect_line "$scratch/zsh" '^3: grep -r x$'
}

main "$1" "${2-}" env
