#!/usr/bin/env bash
# Prints an image's software bill of materials, in CycloneDX's JSON: Debian's packages, and the .NET packages of hapostgres/cli.
#
#   sbom.sh IMAGE >FILE
#
# Needs bash and the docker command, and works for every image that has Debian's packages.
set -euo pipefail

fail() {
  echo "sbom.sh: $*" >&2
  exit 1
}

[[ $# == 1 && $1 != -* ]] || fail "expected one image name, for example: bash sbom.sh 127.0.0.1:1/hapostgres/etcd:1.2 >etcd.cdx.json"
image=$1
created=$(docker image inspect --format '{{.Created}} {{.Id}}' "$image") ||
  fail "the image $image was not found locally. Build it with build.sh, or run 'docker pull'."
read -r created id <<<"$created"

# The program's list of packages names them as in: "Spectre.Console/0.49.1": { "type": "package", …
found=$(docker run --rm --pull never --network none --user 0:0 --entrypoint bash "$image" -c '
  set -euo pipefail
  . /etc/os-release
  echo "system $ID ${VERSION_ID:-$VERSION_CODENAME}"
  dpkg-query --show --showformat="\${db:Status-Status} \${Package} \${Version} \${Architecture} \${source:Package} \${source:Version}\n"
  if [[ -e /usr/lib/hapg/hapg.deps.json ]]; then
    sed -n "/^  \"libraries\"/,\$p" /usr/lib/hapg/hapg.deps.json | grep -B 1 "\"type\": \"package\"" |
      sed -n "s|^ *\"\(.*\)/\(.*\)\": {|nuget \1 \2|p"
    for runtime in /usr/share/dotnet/shared/*/*; do
      runtime=${runtime#/usr/share/dotnet/shared/}
      echo "nuget ${runtime/\// }"
    done
  fi') || fail "could not list the packages of $image"

components=()
add() { # TYPE NAME VERSION [PURL]: none of them has a quote or a backslash, in no package and no tag
  local purl=${4:+", \"bom-ref\": \"$4\", \"purl\": \"$4\""}
  components+=("{ \"type\": \"$1\", \"name\": \"$2\", \"version\": \"$3\"$purl }")
}

while read -r kind name version architecture source source_version; do
  case $kind in
    system)
      system=$name-$version
      add operating-system "$name" "$version"
      ;;
    installed)
      # Scanners look for the source package, since Debian's security tracker names those.
      purl="pkg:deb/debian/$name@$version?arch=$architecture&distro=$system"
      [[ $source == "$name" && $source_version == "$version" ]] || purl+="&upstream=$source%40$source_version"
      add library "$name" "$version" "${purl//+/%2B}"
      ;;
    nuget) add library "$name" "$version" "pkg:nuget/$name@$version" ;;
  esac
done <<<"$found"

printf '{
  "bomFormat": "CycloneDX",
  "specVersion": "1.5",
  "version": 1,
  "metadata": {
    "timestamp": "%s",
    "component": { "type": "container", "name": "%s", "version": "%s", "bom-ref": "%s" }
  },
  "components": [
' "$created" "$image" "$id" "$id"
printf '    %s,\n' "${components[@]}" | sed '$ s/,$//'
printf '  ]\n}\n'
