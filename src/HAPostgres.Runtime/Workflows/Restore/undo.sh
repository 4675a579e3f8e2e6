#!/usr/bin/env bash
# Reverts what restore.sh has done for HAPG_ID, however far it got. It can be interrupted and repeated.
set -euo pipefail

readonly home=/var/lib/postgresql new=/var/lib/postgresql/data.restoring

# shellcheck source=/dev/null
source /usr/local/bin/hold-directory
hold_directory "$home" "$home/.hapostgres.lock"

if recovered_by "$HAPG_ID" >/dev/null; then
  [[ -e $new ]] || mv --no-target-directory "$home/data" "$new"
  [[ ! -e $home/data.before-$HAPG_ID ]] || mv --no-target-directory "$home/data.before-$HAPG_ID" "$home/data"
  rm "$home/.hapostgres.recovered"
fi
delete_data "$new"
tablespaces_back "$home/data" "$HAPG_ID"
