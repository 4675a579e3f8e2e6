#!/usr/bin/env bash
# Applies the numbered patches in this directory to Patroni. Fails unless all their context lines match.
#
#   patch-patroni.sh DIRECTORY     the Python package directory that contains Patroni
set -euo pipefail

for file in "$(dirname "${BASH_SOURCE[0]}")"/*.patch; do
  if ! patch --directory="$1" --strip=1 --fuzz=0 --force --no-backup-if-mismatch --reject-file=- --quiet <"$file"; then
    echo "patch-patroni.sh: ${file##*/} does not apply. Use the Patroni release that fetch-patroni.sh downloads." >&2
    exit 1
  fi
done
python3 -m compileall -q "$1/patroni"
