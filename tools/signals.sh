# shellcheck shell=sh
# The only way in which the shell scripts and tests send a signal to another process. Sourced.

# send_signal SIGNAL ID…: signals each process, or the group of an ID with a minus sign. If any ID is
# below 2, which would mean init, our own group or every process, it sends nothing and returns 64.
send_signal() {
  signal_name=$1
  shift
  for signal_target; do
    # Linux has no pid of eight digits, and a larger number could wrap around to -1.
    case ${signal_target#-} in
      '' | 0* | 1 | *[!0-9]* | ????????*)
        echo "refusing to send signal $signal_name to the ID '$signal_target'" >&2
        return 64
        ;;
    esac
  done
  kill -s "$signal_name" -- "$@"
}

# signal_jobs SIGNAL: signals this bash's background jobs, except those that it has already reaped.
signal_jobs() {
  # shellcheck disable=SC3045
  for signal_job in $(jobs -pr) $(jobs -ps); do
    send_signal "$1" "$signal_job" 2>/dev/null || true
  done
}

# signal_descendant SIGNAL PID ANCESTOR: returns 64 unless the process descends from ANCESTOR. Use it
# for a parent's pid, since an orphan's parent is init or a service manager.
signal_descendant() {
  signal_above=$2
  while signal_above=$(sed -n 's/^PPid:.//p' "/proc/$signal_above/status" 2>/dev/null); do
    if [ "$signal_above" = "$3" ]; then
      send_signal "$1" "$2"
      return
    fi
  done
  echo "refusing to signal process '$2', which does not descend from $3" >&2
  return 64
}
