#!/usr/bin/env bash
# Turns the settings of HAPG_NAMES in postgresql.auto.conf into comments. Unlike ALTER SYSTEM RESET, this needs no running server.
set -euo pipefail
file=/var/lib/postgresql/data/postgresql.auto.conf
names=${HAPG_NAMES//./[.]}
sed --in-place --regexp-extended "s/^\s*(${names// /|})([^[:alnum:]_.]|\$)/# &/I" "$file"
sync "$file"
