#!/usr/bin/env bash
# Creates a Debian system with some packages unless it is cached, and prints its directory.
#
#   system.sh SUITE PACKAGE...
set -euo pipefail

suite=$1 packages=("${@:2}") cache=/var/cache/hapostgres
root=$cache/host-$suite-$(printf '%s ' "${packages[@]}" | sha256sum | cut -c 1-12)

create() { # TARBALL
  local new
  echo "lab: creating a Debian system (first run only) with: ${packages[*]}" >&2
  new=$(mktemp -d "$cache/host.XXXXXX")
  tar -C "$new" --numeric-owner -xf "$1"
  chmod 755 "$new"
  cp /etc/resolv.conf "$new/etc/resolv.conf"
  # shellcheck disable=SC2016 # expanded by the inner shell
  if ! unshare --mount --propagation private bash -euc '
    mount -t proc proc "$1/proc"; mount --rbind /dev "$1/dev"; root=$1; shift
    export DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin:/sbin:/bin
    chroot "$root" apt-get update
    chroot "$root" apt-get install --yes --no-install-recommends "$@"' bash "$new" "${packages[@]}" >"$cache/host-root.log" 2>&1; then
    rm -rf --one-file-system "$new"
    tail -n 10 "$cache/host-root.log" >&2
    echo "system.sh: could not create the Debian system. The full log is in $cache/host-root.log" >&2
    exit 1
  fi
  rm -rf "$new"/var/lib/apt/lists/* "$new/etc/resolv.conf" "$new"/etc/ssh/ssh_host_*
  if [[ $suite == forky ]]; then
    mkdir -p "$new/etc/docker"
    echo '{ "features": { "containerd-snapshotter": true } }' >"$new/etc/docker/daemon.json"
  fi
  mv "$new" "$root"
}

if [[ ! -e $root ]]; then
  tarball=$("$(dirname "${BASH_SOURCE[0]}")/../../build/debian-root.sh" "$suite")
  exec 8>"$cache/host-root.lock"
  flock 8
  [[ -e $root ]] || create "$tarball"
fi
echo "$root"
