#!/usr/bin/env bash
# Changes in Patroni what no setting changes; for the versions 3.0 to 4.1, which come with PostgreSQL 15 to 18. Fails where a line that it
# changes is not there, or where Python does not understand the result. Each numbered file beside this one is a patch, with its reason.
#
#   patch-patroni.sh DIRECTORY     the one of Python's packages, which holds Patroni and hapostgres_handover.py
set -euo pipefail
readonly patroni=$1/patroni

# Runs sed, and looks for what it was to write.
change() { # FILE TIMES PATTERN EXPRESSION...
  local file=$patroni/$1 times=$2 pattern=$3 found expressions=()
  shift 3
  for expression in "$@"; do
    expressions+=(--expression "$expression")
  done
  sed --in-place "${expressions[@]}" "$file"
  found=$(grep --count --regexp "$pattern" "$file" || true)
  ((found == times)) || {
    echo "patch-patroni.sh: unsupported Patroni version: expected $times matches of '$pattern' in $file, found $found" >&2
    exit 1
  }
  python3 -m py_compile "$file"
}

for patch in "$(dirname "${BASH_SOURCE[0]}")"/[0-9][0-9]-*.sh; do
  # shellcheck source=/dev/null
  source "$patch"
done
