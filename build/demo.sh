#!/usr/bin/env bash
# From nothing to a verified, highly available PostgreSQL cluster on a three-host swarm, on one Debian machine with the .NET SDK.
#
#   build/demo.sh          engine, images, lab, build, deploy, verify; kills the leader's container under writes;
#                          backs up, and proves the backup by a restore
#   build/demo.sh down     ends and removes everything that it started
#
# Installs what is missing and says so. The swarm's hosts live in network namespaces of this machine; nothing else is touched.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

cluster=saasodoo-db-infra
lab=tests/lab/lab.sh
# The lab's hosts are small: cluster.hapg.lab.json lowers sizes, and MSBuild takes the variable as a property.
export HAPostgresEnvironment=lab
# Of the demo alone: a real cluster of this name has its secrets elsewhere.
export HAPOSTGRES_SECRETS="${XDG_CONFIG_HOME:-$HOME/.config}/hapostgres/demo"

die() {
  echo "demo.sh: $*" >&2
  exit 1
}

step() {
  printf '\n== %s (after %d s)\n' "$*" "$SECONDS"
}

images() { # of the rendered stack
  sed -n 's/^ *image: "\(.*\)"$/\1/p' "artifacts/$cluster/docker-compose.infra.yml" | sort -u
}

deploy() { # ARGUMENTS...
  dotnet src/Deploy/bin/Debug/net11.0/Deploy.dll "$@"
}

up() {
  command -v dotnet >/dev/null || die "the .NET SDK is missing (see global.json for the version): https://dotnet.microsoft.com/download"
  ((EUID == 0)) || die "run this script as root, because the lab creates network namespaces and mounts"

  step "Compile the manifest, create the hosts' system and build the images, in parallel"
  # After a failure, the other phases must end before 'down' can remove what they started.
  trap wait EXIT
  local compiling preparing engine
  DOTNET_TieredPGO=0 dotnet build src/Deploy --verbosity quiet --nologo -p:RunAnalyzers=false &
  compiling=$!
  build/packages.sh --why "for the lab's hosts and networks" debootstrap wget iproute2 util-linux curl
  "$lab" prepare &
  preparing=$!
  # A variable of its own: the exit status of a substitution inside eval is lost.
  engine=$(build/engine.sh up)
  eval "$engine"
  build/base-image.sh trixie
  images/build.sh patroni etcd pgbouncer haproxy
  wait "$compiling" || die "could not build src/Deploy"
  wait "$preparing" || die "could not prepare the lab"

  step "Start a swarm of three hosts that have the images"
  mapfile -t names < <(images)
  "$lab" up 3 "${names[@]}"

  eval "$("$lab" env)"
  step "Deploy and verify the cluster"
  # The swarm of an earlier demo is gone.
  deploy up --yes --new-swarm

  step "Kill the leader's container while an application writes through port 6432"
  tests/lab/kill-leader.sh "$cluster" "$HAPOSTGRES_SECRETS"

  step "Take a backup and verify it with a test restore"
  deploy backup
  deploy restore --verify

  step "Show the status"
  deploy status
  cat <<TEXT

The cluster is running. Passwords are in $HAPOSTGRES_SECRETS/.env. To connect:
  export HAPOSTGRES_SECRETS=$HAPOSTGRES_SECRETS HAPostgresEnvironment=lab
  eval "\$($lab env)" && dotnet run --project src/Deploy -- status
  PGPASSWORD=\$(sed -n 's/^ROLE_ODOO_PASSWORD=//p' $HAPOSTGRES_SECRETS/.env) \\
    psql "host=198.51.100.11,198.51.100.12,198.51.100.13 port=6432 user=odoo dbname=odoo sslmode=verify-ca sslrootcert=$HAPOSTGRES_SECRETS/tls/ca.crt"
To remove everything: build/demo.sh down
TEXT
}

down() {
  "$lab" down
  build/engine.sh down
  # Keys and passwords of a cluster that is gone.
  rm -rf "$HAPOSTGRES_SECRETS"
}

case "${1-up}" in
  up | down) "${1-up}" ;;
  *) die "usage: demo.sh [down]" ;;
esac
