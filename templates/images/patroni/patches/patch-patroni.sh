#!/usr/bin/env bash
# Applies the numbered patches in this directory to Patroni. The "Patroni:" header of each file lists the release series that it supports.
# Fails unless each number has exactly one file for the installed series, and all its context lines match.
#
#   patch-patroni.sh DIRECTORY     the Python package directory that contains Patroni
set -euo pipefail
readonly packages=$1
here=$(dirname "${BASH_SOURCE[0]}")
version=$(python3 -c 'import runpy, sys; print(runpy.run_path(sys.argv[1])["__version__"])' "$packages/patroni/version.py")
series=$(cut -d . -f 1,2 <<<"$version")

unsupported() {
  echo "patch-patroni.sh: Patroni $version is not supported: $*. Update HAPostgres, or see docs/components.md for supported versions." >&2
  exit 1
}

for name in $(basename --multiple "$here"/*.patch | cut -d . -f 1 | sort --unique); do
  mapfile -t files < <(grep --files-with-matches --extended-regexp "^Patroni:.* ${series/./\\.}( |\$)" "$here/$name".*)
  ((${#files[@]} == 1)) || unsupported "expected one variant of $name for $series, found ${#files[@]}"
  patch --directory="$packages" --strip=1 --fuzz=0 --force --no-backup-if-mismatch --reject-file=- --quiet <"${files[0]}" ||
    unsupported "${files[0]##*/} does not apply"
done
python3 -m compileall -q "$packages/patroni"
