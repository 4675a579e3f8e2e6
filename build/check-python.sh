#!/usr/bin/env bash
# Lints the Python files with flake8, and type-checks those outside tests/ with mypy. Installs both if they are missing.
# The files in build/python-exempt.txt are older than these checks. Do not add to that list.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

build/packages.sh --why "the tests check Python files with them" flake8 mypy
mapfile -t files < <(git ls-files '*.py' | grep --invert-match --line-regexp --fixed-strings --file build/python-exempt.txt)

/usr/bin/flake8 --max-line-length 140 "${files[@]}"

# One run for each directory, because the modules of an image import each other by their bare names.
mapfile -t directories < <(dirname "${files[@]}" | grep --invert-match '^tests/' | sort --unique)
for directory in "${directories[@]}"; do
  mapfile -t modules < <(printf '%s\n' "${files[@]}" | grep "^$directory/[^/]*$")
  /usr/bin/mypy --cache-dir /dev/null --follow-imports silent --disallow-untyped-defs --no-error-summary "${modules[@]}"
done
