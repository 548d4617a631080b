#!/bin/sh
# worker.sh NAME [drain]: a process for job_test.sh. Writes NAME.pid, then runs until the file
# `finish` appears or its directory is removed. With `drain`, it logs each SIGTERM to NAME.signals
# and keeps running.
name=$1
if [ "${2-}" = drain ]; then trap 'echo TERM >>"$name.signals"' TERM; fi
echo $$ >"$name.pid"
while [ -e "$name.pid" ] && [ ! -e finish ]; do sleep 0.05; done
