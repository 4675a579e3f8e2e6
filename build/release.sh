#!/usr/bin/env bash
# Builds a release of the current commit in artifacts/release: the packages, the images and their SBOMs.
#
#   build/release.sh [MAJOR...]    The PostgreSQL versions to build images for. Default: 15 17 18.
#
# HAPG_REGISTRY is the prefix of the image names. Nothing is published.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

die() {
  echo "release.sh: $*" >&2
  exit 1
}

(($#)) || set -- 15 17 18
for major in "$@"; do
  [[ $major == 1[578] ]] || die "there is no image for PostgreSQL '$major'. Use 15, 17 or 18."
done
changes=$(git status --porcelain)
[[ -z $changes ]] || die "the version identifies a commit, but the working tree has changes. Commit or remove them:"$'\n'"$changes"
[[ $(git rev-parse --is-shallow-repository) == false ]] || die "the version depends on the history. Run 'git fetch --unshallow --tags'."

out=artifacts/release
rm -rf "$out"
mkdir -p "$out/sbom"
HapgRuntimes='linux-x64;linux-arm64;osx-arm64;win-x64' \
  dotnet pack HAPostgres.sln --output "$out/packages" -p:ContinuousIntegrationBuild=true

engine=$(build/engine.sh up)
eval "$engine"
tool=$(basename "$out"/packages/HAPostgres.Cli.[0-9]*.nupkg .nupkg)
export HAPG_VERSION=${tool#HAPostgres.Cli.}
{
  build/images.sh "$@"
  images/build.sh --program src/HAPostgres.Cli/bin/Release/net11.0/linux-x64/publish cli
} | awk '$1 ~ "hapostgres[/-]" { print $1 }' | sort --unique >"$out/images.txt"

while read -r image; do
  name=${image##*/}
  bash images/sbom.sh "$image" >"$out/sbom/${name/:/-}.cdx.json"
done <"$out/images.txt"
echo "HAPostgres $HAPG_VERSION is in $out"
