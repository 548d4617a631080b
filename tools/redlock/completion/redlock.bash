# Completion for bash. Commands and options are those that `redlock --help` names.

_redlock() {
  local redlock=$1 word=$2 before=$3 command='' i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case ${COMP_WORDS[i]} in
      --)  # what follows is a command of its own
        if declare -F _command_offset >/dev/null; then _command_offset $((i + 1)); fi
        return
        ;;
      -*) ;;
      *) if [ -z "$command" ]; then command=${COMP_WORDS[i]}; fi ;;
    esac
  done

  local words
  case $before in
    --*-file | --tls-ca | --tls-cert | --tls-key | --plot)
      mapfile -t COMPREPLY < <(compgen -f -- "$word")
      return
      ;;
    --policy) words='fixed exponential hybrid spin' ;;
    --require) words='all quorum' ;;
    --wait) words='10s 1m forever' ;;
    *)
      if [ -z "$command" ]; then
        words=$("$redlock" --help | sed -n '/^Subcommands:/,/^$/s/^  \([a-z]*\) .*/\1/p')
      elif [ "$command $before" = 'fault fault' ] && [[ $word != -* ]]; then
        words=$("$redlock" fault --help | sed -n '/^Verbs/,/^$/s/^  \([a-z]*\) .*/\1/p')
      else
        words=$("$redlock" "$command" --help | sed -nE 's/^  (-[a-zA-Z],)?(--[a-z-]+).*/\2/p')
      fi
      ;;
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
}

complete -F _redlock redlock
