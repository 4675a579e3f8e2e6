#!/usr/bin/env bash
# The entrypoint of the baseline's members. It runs Patroni and pgBackRest's server, or the given command.
set -euo pipefail

unset PATRONI_POSTGRESQL_BIN_PG_ISREADY
for user in superuser replication rewind restapi; do
  file=/run/secrets/${user}_password
  [[ ! -e $file ]] || export "PATRONI_${user^^}_PASSWORD=$(<"$file")"
done
(($# == 0)) || exec "$@"

rm -f /var/lib/postgresql/data/postmaster.pid
env -i PATH="$PATH" pgbackrest server &
exec patroni /etc/patroni
