#!/usr/bin/env bash
# Asks a repository, beside which it runs, whose archive it holds, or changes that: HAPG_ACTION are the words for the image's archive-owner.
set -euo pipefail

[[ -r /usr/local/bin/archive-owner ]] || {
  echo "the repository runs an image from an older release: run 'deploy' first" >&2
  exit 1
}
read -ra words <<<"$HAPG_ACTION"
exec python3 /usr/local/bin/archive-owner "${words[@]}"
