#!/usr/bin/env bash
# Builds the product's own images on the engine that DOCKER_HOST names, from the sources of this repository.
#
#   build/images.sh [MAJOR...] [cli] [backup-servers] [azurite] [hand-written] [postgres-16]
#
# MAJOR is a version of PostgreSQL: 15, 17 (the default), 18. cli is the image of hapg. The others are none of the product. backup-servers is
# an S3 server and an SSH server, with which the tests try repositories away from the swarm; hand-written needs 17 and has what
# build/faults.sh --hand-written compares with; postgres-16 is a server alone, of conda-forge, since Debian has none (needs micromamba).
# azurite is the Azure Blob Storage emulator, and must come after backup-servers.
#
# Where no registry answers, the Debian base images are made with debootstrap (build/base-image.sh).
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
latest=$("$here/version.sh")

suite_of() { # MAJOR
  case "$1" in
    15) echo bookworm ;;
    17) echo trixie ;;
    18) echo forky ;;
    *)
      echo "images.sh: no image for PostgreSQL $1. Use 15, 17 or 18." >&2
      exit 1
      ;;
  esac
}

# Tests of single images find those that were made last under one tag.
build() { # ARGUMENT of images/build.sh...
  local built name repository version
  built=$("$here/../images/build.sh" "$@")
  echo "$built"
  while read -r name _; do
    version=
    [[ $name != *-pg* ]] || version=-pg${name##*-pg}
    repository=${name%:*}
    docker tag "$name" "${repository#127.0.0.1:1/}:$latest$version"
  done <<<"$built"
}

"$here/base-image.sh" trixie
for what in "${@:-17}"; do
  if [[ $what == cli ]]; then
    dotnet build --verbosity quiet --nologo "$here/../src/HAPostgres.Cli"
    program=$here/../src/HAPostgres.Cli/bin/Debug/net11.0
    # "HAPostgres 0.4.0.1500"
    HAPG_VERSION=$(dotnet "$program/hapg.dll" --version | grep -o '[0-9][^ ,]*' | head -n 1)
    export HAPG_VERSION
    build --program "$program" cli
  elif [[ $what == backup-servers ]]; then
    servers=$here/../tests/lab/backup-servers
    command -v npm >/dev/null || {
      echo "images.sh: the S3 and Azure test servers require Node.js 26 or later. Install it from https://nodejs.org/en/download" >&2
      exit 1
    }
    npm ci --prefix "$servers" --engine-strict --no-audit --no-fund --loglevel=error
    # Debian's Node.js is too old for Azurite, so the image uses this machine's.
    cp "$(node --print process.execPath)" "$servers/node_modules/node"
    docker build --quiet --network host --tag hapostgres/test-backup-servers "$servers"
  elif [[ $what == azurite ]]; then
    npm ci --prefix "$here/../tests/lab/azurite" --engine-strict --ignore-scripts --no-audit --no-fund --loglevel=error
    docker build --quiet --tag hapostgres/test-azurite "$here/../tests/lab/azurite"
  elif [[ $what == hand-written ]]; then
    for part in patroni etcd pgbouncer haproxy; do
      tar --create -C "$here/../tests/lab/hand-written" . -C "$here/../images/patroni/patches" fetch-patroni.sh |
        docker build --quiet --network host --build-arg "TAG=$latest" --target "$part" \
          --tag "127.0.0.1:1/hapostgres/test-hand-written-$part:1" -
    done
  elif [[ $what == postgres-16 ]]; then
    server=/var/tmp/hapostgres-postgres-16 # Its programs know where they were installed.
    trap 'rm -rf "$server"' EXIT
    micromamba create --quiet --yes --prefix "$server" --channel conda-forge postgresql=16 >&2
    docker build --quiet --network host --tag hapostgres/test-postgres:16 --file - "$server" <<END
FROM debian:trixie-slim
COPY . $server
RUN useradd --uid 999 postgres && mkdir /usr/lib/postgresql && ln -s $server /usr/lib/postgresql/16
ENV PATH=$server/bin:/usr/bin:/bin
END
  else
    "$here/base-image.sh" "$(suite_of "$what")"
    build --pg "$what" etcd patroni pgbouncer haproxy metrics prometheus
  fi
done
