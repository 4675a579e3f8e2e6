#!/usr/bin/env bash
# Runs in an image, as any user, and prints its packages that have security updates, one on each line. Writes only below /tmp.
# Debian testing and PGDG have no security suite, so all their updates count.
set -euo pipefail
mkdir -p /tmp/apt/lists/partial /tmp/apt/archives/partial
options=(-o Dir::State::Lists=/tmp/apt/lists -o Dir::Cache=/tmp/apt -o Acquire::GzipIndexes=true -o Acquire::Languages=none)
# Without the mode apt-get succeeds where it reached no server.
apt-get "${options[@]}" -o APT::Update::Error-Mode=any -o Acquire::Retries=0 -qq update >&2
# Unless apt is told the release, it omits an update of PgBouncer that requires newer libraries.
pinned=()
[[ ! -e /etc/apt/preferences.d/pgbouncer ]] || pinned=(pgbouncer/forky)
apt-get "${options[@]}" --simulate dist-upgrade "${pinned[@]}" |
  sed -En 's/^Inst ([^ ]*) \[.*(Debian-Security|Debian:testing|:[a-z]*-pgdg).*/\1/p'
