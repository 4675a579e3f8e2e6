#!/usr/bin/env bash
# Prints the last number that a timeline has in a repository, beside which it runs.
set -euo pipefail

histories=$(pgbackrest --log-level-console=off --log-level-stderr=error --recurse --filter='[0-9A-F]{8}[.]history$' \
  repo-ls "archive/$PGBACKREST_STANZA")
last=$(grep --only-matching '[0-9A-F]\{8\}[.]history$' <<<"${histories:-00000001.history}" | sort | tail -n 1)
echo $((16#${last%.history}))
