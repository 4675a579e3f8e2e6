#!/usr/bin/env bash
# Measures a cluster on the lab under load, and the client; docs/performance.md has what came out.
#
#   build/load.sh hops       what each hop costs: pgbench to PostgreSQL itself, through HAProxy, and through PgBouncer
#   build/load.sh pool-reads COMMIT  reads through PgBouncer, alternating with an earlier commit, in containers without a lab
#   build/load.sh ways       what other ways through a pooler would gain
#   build/load.sh commits    what it costs that a commit waits for a replica
#   build/load.sh archiving  what it costs that WAL is archived
#   build/load.sh monitoring what it costs that Prometheus scrapes the cluster
#   build/load.sh statements what pg_stat_statements costs, on one server without a lab
#   build/load.sh backups    how long 1 and 10 GB take to back up and to restore; needs 50 GB of disk
#   build/load.sh crowd      10,000 clients on one pooler while the leader's host is lost
#   build/load.sh logins     how long 10,000 clients take to log in at one pooler
#   build/load.sh reads      how long check, status, plan, verify, doctor and patronictl list take on an idle cluster
#   build/load.sh rotation   how long secrets rotate and its steps take
#   build/load.sh upgrade    the pause of a major upgrade, and its parts
#   build/load.sh images     how long the images take to reach three hosts over SSH
#   build/load.sh tenants    200 tenant databases that share the poolers
#   build/load.sh tenant-restore  how long one database takes to restore while 49 others write; needs 25 GB of disk
#   build/load.sh import     the copy, relay, cutover and rollback of an import of 1 GB
#   build/load.sh large-upgrades  the pause of major upgrades with 1 GB, and with 5,000 tables
#   build/load.sh migrations how long a blocked migration delays other queries, beside plain EF Core
#   build/load.sh switchover the pause of a switchover while reports block the replay of every replica
#   build/load.sh browsers   the status page in ten browsers for 30 minutes, and while a host is lost
#   build/load.sh lost-host  how long requests wait while one of three hosts drops all packets, on two servers without a lab
#   build/load.sh client [TEXT...]  HAPostgres.Client against plain Npgsql, on two servers without a lab; TEXT selects rows
#   build/load.sh client-ports [TEXT...]  the same through the poolers and proxies of the example cluster
#
# These benchmarks can share one run: build/load.sh images reads rotation upgrade
# Writes Markdown. None of it passes or fails. Ends everything that it started.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

commands=
[[ ! "$* " =~ ^((reads|rotation|upgrade|images) )+$ ]] || commands=yes
case ${commands:-$#,${1-}} in
  1,hops | 1,ways | 1,commits | 1,archiving | 1,monitoring | 1,backups | 1,crowd | 1,logins | 1,statements | yes) ;;
  1,tenants | 1,tenant-restore | 1,import | 1,large-upgrades | 1,migrations | 1,switchover | 1,browsers) ;;
  *,client | 1,lost-host) exec dotnet run --configuration Release --project tools/HAPostgres.Load -- "$@" ;;
  2,pool-reads | *,client-ports) ;;
  *)
    echo "load.sh: specify pool-reads COMMIT, hops, ways, commits, archiving, monitoring, backups, crowd, logins, reads, rotation," \
      "upgrade, images, statements, tenants, tenant-restore, import, large-upgrades, migrations, switchover, browsers," \
      "lost-host, client or client-ports" >&2
    exit 1
    ;;
esac
((EUID == 0)) || {
  echo "load.sh: run this script as root, because the lab creates network namespaces and mounts" >&2
  exit 1
}
# It is ended afterwards.
if tests/lab/lab.sh status >/dev/null 2>&1; then
  echo "load.sh: a lab is already running, possibly from build/demo.sh. Remove it with 'tests/lab/lab.sh down'." >&2
  exit 1
fi
engine_was_there=1
build/engine.sh status >/dev/null 2>&1 || engine_was_there=0
# shellcheck disable=SC2317 # A trap runs it.
clean_up() {
  tests/lab/lab.sh down
  ((engine_was_there)) || build/engine.sh down
}
trap clean_up EXIT
# A variable of its own: the exit status of a substitution inside eval is lost.
engine=$(build/engine.sh up)
eval "$engine"
build/images.sh 17 >&2
if [[ $1 == pool-reads ]]; then
  tools/HAPostgres.Load/pool-reads.sh "$2"
  exit
fi
if [[ $1 == statements ]]; then
  docker run --rm --network none --entrypoint bash "hapostgres/patroni:$(build/version.sh)-pg17" \
    -c "$(<tools/HAPostgres.Load/statements.sh)"
  exit
fi
if [[ $1 == browsers ]]; then
  build/images.sh cli >&2
  build/packages.sh --why "to open the status page" chromium
  HAPOSTGRES_CLUSTER_TESTS=1 HAPOSTGRES_LONG_TESTS=1 dotnet test --project tests/HAPostgres.Browser.Tests --explicit only --output Detailed
  exit
fi
if [[ $1 == migrations ]]; then
  build/packages.sh --why "to run psql and pgbench" postgresql
  # The application uses the solution's packages.
  dotnet build HAPostgres.sln -p:RunAnalyzers=false >&2
fi
[[ $1 != large-upgrades ]] || build/images.sh 15 >&2
[[ $* != *upgrade* ]] || build/images.sh 18 >&2
if [[ $commands ]]; then
  program=$PWD/tools/HAPostgres.Load/bin/hapg
  dotnet publish src/HAPostgres.Cli --use-current-runtime --self-contained false --output "$program" \
    -p:NuGetLockFilePath=obj/load.lock.json >&2
  set -- commands "$program/hapg.dll" "$@"
fi
configuration=Debug
[[ $1 != client-ports ]] || configuration=Release
dotnet run --configuration "$configuration" --project tools/HAPostgres.Load -- "$@"
