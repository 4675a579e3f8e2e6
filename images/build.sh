#!/usr/bin/env bash
# Builds the cluster's images from the directories next to this script. Requires bash and docker.
#
#   build.sh [OPTION]... [etcd|patroni|pgbouncer|haproxy|metrics|prometheus|cli]...
#
# Options, with their environment variable and default:
#   --pg MAJOR          PostgreSQL version: 15, 17 or 18, or 16 with PGDG     (HAPG_PG_MAJOR, 17)
#   --tag TAG           Tag for all images. Must match images.tag in the manifest. The patroni image gets the suffix -pgMAJOR.
#                                                                             (HAPG_TAG, each image's line in the file tags)
#   --registry PREFIX   Image name prefix, such as registry.example.org:5000  (HAPG_REGISTRY, 127.0.0.1:1)
#   --platform PLATFORM linux/amd64 or linux/arm64. A platform other than the engine's requires emulation.
#                                                                             (DOCKER_DEFAULT_PLATFORM, the engine's platform)
#   --network NETWORK   Docker network for the build steps                    (HAPG_BUILD_NETWORK, host)
#   --program DIR       Directory of a published hapg for the cli image. If omitted, the package HAPostgres.Cli is downloaded from
#                       the configured NuGet sources.                         (HAPG_PROGRAM, none)
#   --no-cache          Install the current Debian packages. Requires a new --tag, because hosts reuse a cached image of the same name.
#   --updates           List each image's packages that have security updates, without building. Exits with 1 if there are any.
#   --push              Push the images to the registry. Every host of the swarm must be able to pull from it.
#
# No registry listens at 127.0.0.1:1, so a host can only use its local copy of such an image. Without --registry each image is also
# tagged hapostgres/NAME:TAG, for Dockerfiles and scripts that use that name.
#
# scripts/*.sh run the cli image, which contains hapg and the .NET runtime from NuGet. If dotnet is not installed and you specify no
# images, the cli image is skipped with a message.
#
# Builds in parallel, and prints the name, ID and size of each image. Unchanged steps are reused from Docker's build cache.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
pg=${HAPG_PG_MAJOR:-17}
version=${HAPG_VERSION:-@VERSION@}
tag=${HAPG_TAG:-}
registry=${HAPG_REGISTRY:-}
no_registry=127.0.0.1:1
# The steps only fetch packages. On the host's network they resolve and route as the host does: an engine without a bridge,
# with a resolver on loopback or behind a VPN builds too.
network=${HAPG_BUILD_NETWORK:-host}
program=${HAPG_PROGRAM:-}
platform=${DOCKER_DEFAULT_PLATFORM:-}
push=no
no_cache=false
only_updates=no
names=()

fail() {
  echo "build.sh: $*" >&2
  exit 1
}

suite_of() { # NAME: the Debian release that the image is based on
  local source=debian
  ! grep -qx pgdg "$here/patroni/source/selected" || source=pgdg
  case $1/$source/$pg in
    patroni/debian/15) echo bookworm ;;
    patroni/debian/18) echo forky ;;
    */1[578] | */pgdg/16) echo trixie ;;
    *) fail "there are no packages for PostgreSQL $pg. Use 15, 17 or 18. For 16, set images.packageSource to \"pgdg\" in the manifest." ;;
  esac
}

base_image() { # SUITE
  local image=debian:$1-slim
  [[ $(docker image inspect --format '{{.Os}}/{{.Architecture}}' "$image" 2>/dev/null) != "$platform" ]] || return 0
  docker pull --quiet --platform "$platform" "$image" >/dev/null 2>"$log" ||
    fail "the base image $image for $platform is not available locally and could not be pulled:
$(tail -n 3 "$log")
Give Docker access to a registry that has the image, or create it from Debian packages (requires root and debootstrap):
  debootstrap --arch=${platform#*/} --variant=minbase $1 /tmp/$1 && tar -C /tmp/$1 -c . | docker import --platform $platform - $image"
}

# Docker Hub has no nested repositories, so its names are joined with hyphens.
prefix_of() { # REGISTRY
  local path=$1/
  case ${1%%/*} in
    docker.io | index.docker.io | registry-1.docker.io | registry.hub.docker.com) path=${path#*/} ;;
    localhost | *[.:[:upper:]]*) path= ;;
  esac
  if [[ -z $path ]]; then echo "$1/hapostgres/"; else echo "docker.io/${path%%/*}/$(tr / - <<<"${path#*/}")hapostgres-"; fi
}

image_of() { # NAME
  local image=${registry:-$no_registry}
  image=$(prefix_of "${image%/}")$1:
  if [[ -n $tag ]]; then
    image+=$tag
  elif [[ $1 == cli ]]; then
    image+=$version
  else
    image+=$(awk -v name="$1" '$1 == name { print $2 }' "$here/tags")
  fi
  [[ $1 != patroni ]] || image+=-pg$pg
  echo "$image"
}

# The folder of hapg.dll.
find_program() {
  local found
  if [[ -z $program ]]; then
    dotnet tool install HAPostgres.Cli --version "$version" --tool-path "$work/tool" >"$log" 2>&1 ||
      fail "could not download the package HAPostgres.Cli $version. Last lines of the dotnet output:
$(tail -n 5 "$log")
Add the package's source to NuGet.config, or pass the directory of a published hapg to --program."
    found=$(find "$work/tool" -name hapg.dll -not -path '*/portable/hapg.dll' | head -n 1)
    program=${found%/*}
  fi
  [[ -e $program/hapg.dll ]] || fail "$program does not contain hapg.dll"
}

# Creates the build context of the cli image. NuGet.config is looked up from the current directory, as for the program.
stage_program() {
  local runtime=linux-x64
  [[ $platform != linux/arm64 ]] || runtime=linux-arm64
  find_program
  # A ReadyToRun package runs only on its own platform, and includes a portable build for the others.
  [[ ! -d $program/portable ]] || grep -q "Version=v[0-9.]*/$runtime\"" "$program/hapg.deps.json" || program+=/portable
  mkdir -p "$work/context/program" "$work/runtime"
  cp -R "$program/." "$work/context/program"
  cp -R "$here/shared" "$work/context"
  rm -rf "$work/context/program/portable"
  cp "$here/cli/runtime.csproj.in" "$work/runtime/runtime.csproj"
  echo 'return;' >"$work/runtime/Program.cs"
  RestoreRootConfigDirectory=$PWD dotnet build "$work/runtime" --runtime "$runtime" --disable-build-servers >"$log" 2>&1 ||
    fail "could not get the .NET runtime for $runtime. Last lines of the dotnet output:
$(tail -n 8 "$log")
This requires the .NET 11 SDK and a NuGet source that has Microsoft.NETCore.App.Runtime.$runtime."
}

# BuildKit numbers the lines of each step, and ends its output with an excerpt of the Dockerfile.
failed_step() {
  local step
  step=$(awk '/^#[0-9]+ ERROR/ { print $1; exit }' "$log")
  grep -a "^${step:+$step }" "$log" | cut -c 1-300
}

docker_build() { # SUBJECT NAME ARGUMENT...
  local kept
  if ! docker build --no-cache="$no_cache" --platform "$platform" --network "$network" --file "$here/$2/Dockerfile" \
    --build-arg "DEBIAN=$(suite_of "$2")" ${buildkit:+--load --progress=plain} "${@:3}" >"$log" 2>&1; then
    ! grep -q 'exec format error' "$log" ||
      fail "$1 could not be built, because the Docker Engine cannot run $platform programs." \
        "Install qemu-user-static on its host, or set DOCKER_HOST to a $platform engine."
    kept=$(mktemp "${TMPDIR:-/tmp}/hapg-build.XXXXXX")
    cat "$log" >"$kept"
    fail "$1 could not be built. The full log is in $kept. Last lines of the docker output:
$(failed_step | tail -n 20)"
  fi
}

# Parallel builds share a layer only if it is in the build cache before they start.
build_shared_layers() {
  [[ $no_cache == false && ${#names[@]} -gt 1 ]] || return 0
  docker_build "the shared layers" metrics --target with-perl "$here"
}

build() { # NAME
  local image arguments context=$here log=$work/$1.log
  image=$(image_of "$1")
  arguments=(--tag "$image")
  [[ $1 != patroni ]] || arguments=(--build-arg "PG_MAJOR=$pg" "${arguments[@]}")
  if [[ $1 == cli ]]; then
    stage_program
    context=$work/context
  fi
  docker_build "$image" "$1" "${arguments[@]}" "$context"
  [[ -n $registry ]] || docker tag "$image" "${image#"$no_registry/"}"
  if [[ $push == yes ]]; then
    docker push "$image" >"$log" 2>&1 || fail "$image could not be pushed:
$(tail -n 3 "$log")"
  fi
  docker image inspect --format '{{.Id}} {{.Size}}' "$image" | {
    read -r id size
    printf '%-60s %s %4d MB\n' "$image" "${id:7:12}" $((size / 1000000))
  }
}

# Runs the builds as one pipeline, because background jobs would ignore Ctrl+C. Prints to descriptor 3.
build_in_parallel() { # NAME...
  (($#)) || return 0
  { build "$1" >&3; } | build_in_parallel "${@:2}"
  # Bash 3.2 does not reliably apply `set -e` to a pipeline.
  [[ ${PIPESTATUS[*]} == '0 0' ]] || exit 1
}

updates() { # NAME
  local image found pull=missing
  image=$(image_of "$1")
  docker image inspect "$image" >/dev/null 2>&1 || image=${image#"$no_registry/"}
  [[ -n $registry ]] || pull=never
  found=$(docker run --rm --pull "$pull" --network "$network" --entrypoint bash "$image" -c "$(<"$here/security-updates.sh")" 2>"$log") ||
    fail "could not check $image for updates:
$(tail -n 3 "$log")"
  printf '%-60s %s\n' "$image" "${found:+security updates: ${found//$'\n'/, }}"
  [[ -z $found ]] || status=1
}

while (($#)); do
  case $1 in
    --pg | --tag | --registry | --platform | --network | --program)
      [[ -n ${2-} ]] || fail "$1 requires a value"
      case $1 in
        --pg) pg=$2 ;;
        --tag) tag=$2 ;;
        --registry) registry=$2 ;;
        --platform) platform=$2 ;;
        --network) network=$2 ;;
        --program) program=$2 ;;
      esac
      shift 2
      ;;
    --push)
      push=yes
      shift
      ;;
    --no-cache)
      no_cache=true
      shift
      ;;
    --updates)
      only_updates=yes
      shift
      ;;
    -h | --help)
      sed -n '2,/^set /s/^# \{0,1\}//p' "$0"
      exit 0
      ;;
    etcd | patroni | pgbouncer | haproxy | metrics | prometheus | cli)
      [[ " ${names[*]-} " == *" $1 "* ]] || names+=("$1")
      shift
      ;;
    *) fail "unknown image or option: $1 (see --help)" ;;
  esac
done

suite_of patroni >/dev/null
[[ -n $tag || -s $here/tags ]] || fail "$here/tags is missing. Render the files again, or specify --tag."
[[ $push == no || -n $registry ]] ||
  fail "--push requires --registry, for example --registry registry.example.org:5000. Set images.registry to the same value."
[[ $no_cache == false || -n $tag ]] ||
  fail "--no-cache requires a new --tag, for example --tag $(date +%F), because hosts reuse a cached image of the same name." \
    "Set images.tag to the same value."
if ((${#names[@]} == 0)); then
  names=(etcd patroni pgbouncer haproxy metrics prometheus)
  if command -v dotnet >/dev/null; then
    names+=(cli)
  else
    echo "build.sh: skipping the cli image because dotnet is not installed." \
      "scripts/*.sh need that image: build it where you ran 'dotnet build'." >&2
  fi
fi
[[ " ${names[*]} " != *" cli "* ]] || command -v dotnet >/dev/null || fail "building the cli image requires dotnet, which is not installed"
command -v docker >/dev/null || fail "the docker command was not found"
native=$(docker version --format '{{.Server.Os}}/{{.Server.Arch}}' 2>/dev/null) ||
  fail "could not connect to Docker Engine at ${DOCKER_HOST:-the default address}"
platform=${platform:-$native}
platform=${platform%/v8}
[[ $platform == linux/amd64 || $platform == linux/arm64 ]] ||
  fail "the platform $platform is not supported. Use --platform linux/amd64 or --platform linux/arm64."

work=$(mktemp -d)
log=$work/log
trap 'rm -rf "$work"' EXIT
status=0
for name in "${names[@]}"; do
  if [[ $only_updates == yes ]]; then updates "$name"; else base_image "$(suite_of "$name")"; fi
done
if [[ $only_updates == no ]]; then
  base_image trixie
  # Without --load, another builder than the engine's own keeps the image in its cache. The classic builder rejects the option.
  buildkit=$(docker build --help 2>&1 | grep -e --load) || true
  build_shared_layers
  build_in_parallel "${names[@]}" 3>&1
fi
exit "$status"
