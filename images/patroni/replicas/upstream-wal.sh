#!/usr/bin/env bash
# restore_command of a standby cluster's members: a WAL file from the repository of the cluster that they follow.
# Use: upstream-wal STANZA FILE PATH
set -uo pipefail

# Seconds for which a repository that did not answer is not asked again. A promotion asks for several files, and would wait for each.
readonly pause=30
readonly silent=/tmp/upstream-silent

[[ ! -e $silent ]] || ((EPOCHSECONDS - $(stat --format=%Y "$silent") >= pause)) || exit 1
pgbackrest --config=/etc/pgbackrest/upstream.conf --stanza="$1" archive-get "$2" "$3"
status=$?
# 1 says that the file is not there.
((status <= 1)) || touch "$silent"
# Only 0 or 1: PostgreSQL stops a standby whose restore_command ends with more than 125, as the shell does after a crash. pgBackRest 2.60.0
# was seen to crash where the repository's server ended before it had answered.
((status == 0))
