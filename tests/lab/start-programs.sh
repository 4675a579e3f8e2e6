#!/usr/bin/env bash
# Runs in an image: starts its programs with a minimal configuration, and waits until the servers respond. See build/arm64.sh.
#
#   start-programs.sh NAME
set -euo pipefail
cd /tmp
exec 3>&1 >log 2>&1
trap '(($? == 0)) || cat log >&3' EXIT

# Repeats the command until it succeeds. Fails if the most recently started server exits.
await() { # COMMAND...
  until "$@"; do
    kill -0 $!
    sleep 1
  done
}

responds() ( # PORT REQUEST PATTERN
  exec 4<>"/dev/tcp/127.0.0.1/$1" && printf %b "$2" >&4 && grep --quiet --null-data "$3" <&4
)

await_http() { # PORT PATH
  await responds "$1" "GET $2 HTTP/1.0\r\n\r\n" '^HTTP/1.. 200'
}

case $1 in
  patroni)
    patroni --version
    pgbackrest version
    initdb --no-sync data
    postgres -D data &
    await pg_isready
    psql --command "LOAD '\$libdir/plugins/hapostgres_commit'; CREATE TABLE started AS SELECT version()"
    ;;
  cli)
    echo '{ "name": "orders", "hosts": ["a", "b", "c"] }' >cluster.hapg.json
    /usr/lib/hapg/hapg check --manifest cluster.hapg.json
    ;;
  etcd)
    etcd &
    await etcdctl put started yes
    ;;
  pgbouncer)
    printf '[pgbouncer]\nlisten_addr = 127.0.0.1\nauth_type = scram-sha-256\n' >pgbouncer.ini
    LD_PRELOAD=$(echo /usr/local/lib/hapostgres/*.so) pgbouncer pgbouncer.ini &
    await responds 6432 '\x00\x00\x00\x10\x00\x03\x00\x00user\x00x\x00\x00' SCRAM-SHA-256
    grep preloaded.so /proc/$!/maps
    ;;
  haproxy)
    printf 'global\n maxconn 10\nfrontend health\n mode http\n bind 127.0.0.1:7001\n monitor-uri /health\n' >haproxy.cfg
    haproxy -f haproxy.cfg &
    await_http 7001 /health
    ;;
  metrics)
    prometheus-pgbouncer-exporter --version
    prometheus-postgres-exporter &
    await_http 9187 /
    ;;
  prometheus)
    prometheus-alertmanager --version
    prometheus --config.file=/dev/null &
    await_http 9090 /-/ready
    ;;
  *) echo "unknown image: $1" && exit 1 ;;
esac
echo "$1 started on $(dpkg --print-architecture)" >&3
