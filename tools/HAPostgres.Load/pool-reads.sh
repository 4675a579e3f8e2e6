#!/usr/bin/env bash
# Compares the throughput of reads through PgBouncer between a commit and the checkout, in session and in transaction pooling.
#
#   pool-reads.sh COMMIT
#
# Each side is a pair of containers without a network: its pooler with the rendered configuration, and its PostgreSQL image with the
# configured libraries. Both hops use TLS.
set -euo pipefail
commit=$(git rev-parse --short=8 "$1")
pairs=15
work=$(mktemp -d)
containers=()
stop() {
  ((${#containers[@]} == 0)) || docker rm --force "${containers[@]}" >/dev/null
  containers=()
}
trap 'stop; rm -rf "$work"' EXIT

declare -A sources=([earlier]=/var/cache/hapostgres/pool-reads-$commit [current]=$PWD) image server
if [[ ! -d ${sources[earlier]} ]]; then
  git clone --quiet --no-checkout . "${sources[earlier]}"
  git -C "${sources[earlier]}" checkout --quiet "$commit"
fi
for side in earlier current; do
  # An earlier release can target a runtime that is not installed, and can cause warnings in a later compiler.
  dotnet build "${sources[$side]}/src/HAPostgres.Cli" --output "${sources[$side]}/artifacts/pool-reads" --verbosity quiet \
    -p:RunAnalyzers=false -p:RollForward=Major -p:TreatWarningsAsErrors=false >&2
  script=$(git -C "${sources[$side]}" ls-files ':(glob)**/images/build.sh')
  for name in patroni pgbouncer; do
    image[$side-$name]=$("${sources[$side]}/$script" "$name" | cut -d ' ' -f 1)
  done
done

# shellcheck disable=SC2016 # The container's shell expands these.
start_server='
  set -e
  initdb --no-sync --pgdata=/tmp/data --username=postgres --auth-local=trust --auth-host=scram-sha-256
  install --mode=0600 /run/secrets/pgbouncer.key /tmp/data/server.key
  cp /run/secrets/ca.crt /tmp/data/server.crt
  python3 - /etc/patroni/*.yml /rendered/patroni/bootstrap.yml /rendered/patroni/members/* >>/tmp/data/postgresql.conf <<END
import sys, yaml
for path in sys.argv[1:]:
    document = yaml.safe_load(open(path))
    for section in document.get("bootstrap", {}).get("dcs", {}), document:
        for name, value in section.get("postgresql", {}).get("parameters", {}).items():
            if name.endswith("_preload_libraries") or "." in name or name in ("max_connections", "shared_buffers"):
                print(name, "=", repr(value))
END
  pg_ctl --pgdata=/tmp/data --log=/tmp/log start --options "-k /tmp -c ssl=on"
  post-bootstrap "host=/tmp user=postgres"
  PGPASSWORD=$(</run/secrets/pgbouncer_password) pgbench --initialize --scale 5 --quiet --host 127.0.0.1 --username app app'

start() { # SIDE MODE
  local folder=$work/$1-$2 name pooler variables
  mkdir -p "$folder/secrets"
  cat >"$folder/cluster.hapg.json" <<END
{ "name": "reads", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "$2" },
  "postgres": { "roles": ["app"], "databases": [{ "name": "app", "owner": "app" }] } }
END
  dotnet "${sources[$1]}/artifacts/pool-reads/hapg.dll" build --manifest "$folder/cluster.hapg.json" --output "$folder" >&2
  name=$(sed -n 's/^\* = host=\([^ ]*\).*/\1/p' "$folder/reads/pgbouncer/pgbouncer.ini")
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj "/CN=$name" -addext "subjectAltName=DNS:$name" \
    -keyout "$folder/secrets/pgbouncer.key" -out "$folder/secrets/ca.crt"
  cp "$folder/secrets/ca.crt" "$folder/secrets/pgbouncer.crt"
  openssl rand -hex 16 >"$folder/password"
  for name in pgbouncer_password $(grep -oP 'HAPG_\K\w+_PASSWORD' "$folder/reads/patroni/post-bootstrap.sql"); do
    cp "$folder/password" "$folder/secrets/${name,,}"
  done
  chown -R 999 "$folder"
  mapfile -t variables < <(sed -En 's/^ *(HAPG_MAX_[A-Z_]*): "?([0-9]+)"?$/--env=\1=\2/p' "$folder/reads/docker-compose.infra.yml")
  ((${#variables[@]} > 0))
  pooler=$(docker run --detach --network none --volume "$folder/secrets:/run/secrets:ro" \
    --volume "$folder/reads/pgbouncer:/etc/pgbouncer:ro" "${variables[@]}" "${image[$1-pgbouncer]}")
  containers+=("$pooler")
  server[$1]=$(docker run --detach --network "container:$pooler" --volume "$folder/secrets:/run/secrets:ro" \
    --volume "$folder/reads:/rendered:ro" --volume "$folder/reads/patroni/post-bootstrap.sql:/etc/hapostgres/post-bootstrap.sql:ro" \
    --entrypoint sleep "${image[$1-patroni]}" infinity)
  containers+=("${server[$1]}")
  docker exec "${server[$1]}" bash -c "$start_server" >&2
}

rate() { # SIDE PROTOCOL
  # shellcheck disable=SC2016
  docker exec "${server[$1]}" bash -c 'PGPASSWORD=$(</run/secrets/pgbouncer_password) exec "$@"' - \
    pgbench --no-vacuum --select-only --protocol "$2" --client 8 --jobs 2 --time 1 'host=127.0.0.1 port=6432 user=app sslmode=require' |
    sed -n 's/^tps = \([0-9]*\).*/\1/p'
}

# Prints the median of the numbers on standard input, and their quartiles.
summarize() {
  sort --numeric-sort | awk '{ v[NR] = $1 } END { q = (NR + 1) / 4; printf "%s (%s to %s)", v[2 * q], v[q], v[3 * q] }'
}

printf '| Pooling | Protocol | %s, transactions per second | Checkout | Ratio within a pair |\n|---|---|---|---|---|\n' "$commit"
for mode in session transaction; do
  start earlier "$mode"
  start current "$mode"
  for protocol in simple prepared; do
    declare -A rates
    order=(earlier current)
    # The first pair warms the caches.
    for ((pair = 0; pair <= pairs; pair++)); do
      for side in "${order[@]}"; do rates[$side]=$(rate "$side" "$protocol"); done
      ((pair == 0)) || echo "${rates[earlier]} ${rates[current]}"
      order=("${order[1]}" "${order[0]}")
    done >"$work/rates"
    echo "| $mode | $protocol | $(cut -d ' ' -f 1 "$work/rates" | summarize) | $(cut -d ' ' -f 2 "$work/rates" | summarize) |" \
      "$(awk '{ printf "%.2f\n", $2 / $1 }' "$work/rates" | summarize) |"
  done
  stop
done
