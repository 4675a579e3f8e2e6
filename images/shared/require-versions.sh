#!/usr/bin/env bash
# Fails the image build unless each package is installed in a version that is at least MINIMUM and less than LIMIT.
#
#   require-versions.sh PACKAGE MINIMUM LIMIT [PACKAGE MINIMUM LIMIT]...
set -euo pipefail

while (($#)); do
  version=$(dpkg-query --show --showformat='${source:Upstream-Version}' "$1")
  if dpkg --compare-versions "$version" lt "$2" || dpkg --compare-versions "$version" ge "$3~"; then
    echo "The package source provides $1 $version, but this image requires at least $2 and less than $3." \
      "Update HAPostgres, or use a custom image." >&2
    exit 1
  fi
  shift 3
done
