#!/usr/bin/env bash
# Starts the exporters of PostgreSQL, PgBouncer and the host, and HAProxy in front of them; or runs the command given.
#
# HAPG_MONITOR is the role that they log in as, HAPG_POOLER the name of this host's pooler.
set -euo pipefail

config=/etc/hapostgres/metrics.cfg
secrets=/run/secrets

fail() {
  echo "entrypoint: $*" >&2
  exit 1
}

(($# == 0)) || exec "$@"

for file in "$config" /etc/hapostgres/cluster.prom "$secrets"/{monitor_password,ca.crt,internal-client.crt,internal-client.key}; do
  [[ -r $file && -s $file ]] || fail "$file is missing, empty or not readable by uid $(id -u)"
done
[[ -w /run/hapg ]] || fail "/run/hapg is not writable by uid $(id -u). The metrics socket for HAProxy is created there."

umask 077
# HAProxy requires the certificate and the key in one file. The certificate may lack a final newline.
{ cat "$secrets/internal-client.crt"; echo; cat "$secrets/internal-client.key"; } >/tmp/client.pem
# How the exporters log in. Connection strings, which they may log, have no password.
password=$(<"$secrets/monitor_password")
password=${password//\\/\\\\}
printf '*:*:*:%s:%s\n' "$HAPG_MONITOR" "${password//:/\\:}" >/tmp/pgpass
unset password
export PGPASSFILE=/tmp/pgpass PGUSER=$HAPG_MONITOR PGSSLMODE=verify-full PGSSLROOTCERT=$secrets/ca.crt

# Restarts a program whenever it exits. The pooler's exporter exits if it cannot log in at startup.
keep() { # COMMAND...
  while :; do
    "$@" || true
    sleep 15
  done
}

# Without those that look into one database: the monitor's own has nothing in it.
keep prometheus-postgres-exporter --web.listen-address=127.0.0.1:9187 --log.level=error \
  --collector.database_wraparound --collector.long_running_transactions --collector.stat_checkpointer \
  --no-collector.stat_user_tables --no-collector.statio_user_tables &

# The pooler's certificate has the names of hosts, and this way has none of them: only the authority is checked (sslsni=0).
PGBOUNCER_EXPORTER_CONNECTION_STRING="host=$HAPG_POOLER port=6432 dbname=pgbouncer sslmode=verify-ca sslsni=0" \
  keep prometheus-pgbouncer-exporter --web.listen-address=127.0.0.1:9127 --pgBouncer.pid-file= --log.level=error &

keep host-metrics /tmp/host.prom &

# HAProxy exits only after all of its child processes, so it must not inherit the exporters through exec.
haproxy -W -db -f "$config" &
proxy=$!
trap 'kill "$proxy"; exit 0' TERM INT
wait "$proxy"
