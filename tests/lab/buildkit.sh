#!/usr/bin/env bash
# Debian testing's Docker Engine as a build machine, with BuildKit, buildx and the containerd image store.
#
#   buildkit.sh DIRECTORY up     starts it with Debian 13's base image, and creates its client DIRECTORY/docker
#   buildkit.sh DIRECTORY down   stops it
#
# It uses this machine's network without changing it. The client sees this machine's /tmp, which must contain DIRECTORY.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
directory=${1-}

# The first process of new mount and PID namespaces.
init() { # SYSTEM
  local pid shared
  read -r pid _ </proc/self/stat
  echo "$pid" >"$directory/engine.pid"
  mkdir "$directory"/{upper,work,root}
  mount -t overlay overlay -o "lowerdir=$1,upperdir=$directory/upper,workdir=$directory/work" "$directory/root"
  cd "$directory/root"
  cp /etc/{resolv.conf,hosts} etc
  for shared in sys dev; do mount --rbind /$shared $shared; done
  mount --bind /tmp tmp
  mount -t proc proc proc
  mount -t tmpfs tmpfs run
  pivot_root . mnt
  umount -l /mnt
  PATH=/usr/sbin:/usr/bin exec dockerd --data-root="$directory/data" --bridge=none --iptables=false --ip6tables=false --ip-forward=false
}

up() {
  local system base
  system=$("$here/system.sh" forky docker.io docker-cli docker-buildx ca-certificates)
  base=$("$here/../../build/debian-root.sh" trixie)
  setsid unshare --mount --pid --fork --propagation private "$0" "$directory" init "$system" </dev/null &>"$directory/engine.log" &
  printf '%s\n' '#!/bin/sh' \
    "exec nsenter --target \$(cat '$directory/engine.pid') --mount --pid env -u DOCKER_HOST /usr/bin/docker \"\$@\"" >"$directory/docker"
  chmod +x "$directory/docker"
  SECONDS=0
  until grep -qs 'API listen' "$directory/engine.log"; do
    ((SECONDS < 120)) || { tail "$directory/engine.log" >&2 && exit 1; }
    sleep 1
  done
  "$directory/docker" import - debian:trixie-slim <"$base"
}

down() {
  local pid
  [[ -e $directory/engine.pid ]] || return 0
  pid=$(<"$directory/engine.pid")
  while grep -qsF "$directory/data" "/proc/$pid/cmdline"; do
    kill -KILL "$pid"
    sleep 2
  done
}

case ${2-} in
  init | up | down) "${@:2}" ;;
  *) echo "usage: buildkit.sh DIRECTORY up|down" >&2 && exit 1 ;;
esac
