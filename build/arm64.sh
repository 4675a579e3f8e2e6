#!/usr/bin/env bash
# Builds the arm64 images under qemu-user-static and starts the programs in each. Requires root, and a built src/HAPostgres.Cli for cli.
#
#   build/arm64.sh NAME...
#
# Uses a separate low-priority engine, because the images and their base have the same names as the native ones.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

if [[ -e /sys/class/net/docker0 ]]; then
  echo "arm64.sh: a second engine would remove the bridge docker0. Use a machine whose engine was started by build/engine.sh." >&2
  exit 1
fi

work=$(mktemp -d)
engine=
registered=no
export DOCKER_HOST=unix://$work/docker.sock
# QEMU's default CPU emulates pointer authentication, which is expensive.
export QEMU_CPU=cortex-a72

clean_up() {
  if [[ -n $engine ]] && kill "$engine"; then wait "$engine" || true; fi
  [[ $registered == no ]] || echo -1 >"$work/binfmt/qemu-aarch64"
  umount "$work/binfmt" "$work/exec/netns/default" 2>/dev/null || true
  rm -rf --one-file-system "$work"
}

# Without systemd, installing the package does not register the emulator.
register_emulator() {
  build/packages.sh --why "to run arm64 images" qemu-user-static
  mkdir "$work/binfmt"
  mount -t binfmt_misc binfmt_misc "$work/binfmt"
  [[ ! -e $work/binfmt/qemu-aarch64 ]] || return 0
  cat /usr/lib/binfmt.d/qemu-aarch64.conf >"$work/binfmt/register"
  registered=yes
}

start_engine() {
  local group=hapostgres-arm64
  # The priority of containers depends on their cgroup. 15 shares correspond to nice 19.
  if [[ -d /sys/fs/cgroup/cpu ]]; then
    mkdir -p "/sys/fs/cgroup/cpu/$group"
    echo 15 >"/sys/fs/cgroup/cpu/$group/cpu.shares"
  fi
  nice -n 19 dockerd --cgroup-parent="/$group" --exec-opt=native.cgroupdriver=cgroupfs \
    --host="$DOCKER_HOST" --data-root=/var/lib/hapostgres/builder-arm64 --exec-root="$work/exec" \
    --pidfile="$work/pid" --containerd-namespace=hapostgres-arm64 --bridge=none --iptables=false --ip6tables=false >"$work/log" 2>&1 &
  engine=$!
  until docker version >/dev/null 2>&1; do
    kill -0 "$engine" || { cat "$work/log" >&2 && exit 1; }
    sleep 1
  done
}

# On Docker Engine 20.10, `docker import` always records the engine's own architecture.
load_base_image() {
  local root hash
  root=$(nice -n 19 build/debian-root.sh trixie arm64)
  hash=$(sha256sum <"$root")
  ln -s "$root" "$work/layer.tar"
  printf '{"os":"linux","architecture":"arm64","config":{"Env":["%s"]},"history":[{}],"rootfs":{"type":"layers","diff_ids":["%s"]}}' \
    "QEMU_CPU=$QEMU_CPU" "sha256:${hash%% *}" >"$work/config.json"
  echo '[{"Config":"config.json","RepoTags":["debian:trixie-slim"],"Layers":["layer.tar"]}]' >"$work/manifest.json"
  tar -C "$work" --dereference -c manifest.json config.json layer.tar | docker load --quiet >&2
}

trap clean_up EXIT
register_emulator
start_engine
load_base_image
for name; do
  built=$(bash images/build.sh --platform linux/arm64 --tag arm64 --program src/HAPostgres.Cli/bin/Debug/net11.0 "$name")
  docker run --rm --network none --entrypoint timeout "${built%% *}" 600 bash -c "$(<tests/lab/start-programs.sh)" start "$name"
done
