#!/usr/bin/env bash
# Adds the PostgreSQL project's apt repository (PGDG) to the image if the file "selected" names it.
#
#   configure.sh MAJOR
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
grep --quiet --line-regexp pgdg selected || exit 0

pin() { # PACKAGES SELECTOR PRIORITY
  printf 'Package: %s\nPin: %s\nPin-Priority: %s\n\n' "$@"
}

# Debian ships the repository's signing key in postgresql-client-common.
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends ca-certificates postgresql-client-common
install --mode=0644 pgdg.sources /etc/apt/sources.list.d/
# By default, apt only warns about an unreachable repository, and would install Debian's PostgreSQL instead.
echo 'APT::Update::Error-Mode "any";' >/etc/apt/apt.conf.d/pgdg

# PGDG moves to each new series of pgBackRest, so use Debian's for the PostgreSQL versions that predate Debian 13.
# For each package version, the first matching pin applies.
pgdg='release o=apt.postgresql.org'
{
  pin 'postgresql-* libpq5' "$pgdg" 600
  if (($1 >= 18)); then
    pin pgbackrest 'version 2.*' 600
  fi
  pin pgbackrest "$pgdg" -1
} >/etc/apt/preferences.d/pgdg
rm -rf /var/lib/apt/lists/*
