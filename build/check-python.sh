#!/usr/bin/env bash
# Lints the Python files with ruff, and type-checks those outside tests/ with mypy. Installs both if they are missing.
# The files in build/python-exempt.txt are older than these checks. Do not add to that list.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

build/packages.sh --why "the tests check Python files with it" mypy
# Debian 12 has no ruff.
version=0.16.9
environment=${XDG_CACHE_HOME:-$HOME/.cache}/hapostgres/ruff-$version
if [[ ! -x $environment/bin/ruff ]]; then
  echo "Installing ruff $version in $environment" >&2
  if command -v micromamba >/dev/null; then
    micromamba create --yes --no-deps --prefix "$environment" --channel conda-forge "ruff=$version"
  else
    build/packages.sh --why "to install ruff" python3-venv
    /usr/bin/python3 -m venv "$environment"
    "$environment/bin/pip" install --quiet --disable-pip-version-check "ruff==$version"
  fi
fi
mapfile -t files < <(git ls-files '*.py' | grep --invert-match --line-regexp --fixed-strings --file build/python-exempt.txt)

"$environment/bin/ruff" check --no-cache "${files[@]}"

mapfile -t sources < <(printf '%s\n' "${files[@]}" | grep --invert-match '^tests/')
/usr/bin/mypy --cache-dir /dev/null --follow-imports silent --disallow-untyped-defs --no-error-summary "${sources[@]}"
