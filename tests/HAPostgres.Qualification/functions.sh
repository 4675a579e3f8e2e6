#!/usr/bin/env bash
# The commands that a scenario's script can use. LiveCluster.Bash sets the variables, and "docker" reaches node1.
# shellcheck disable=SC2154,SC2034
set -euo pipefail

hosts='node1 node2 node3'

hapg() { dotnet "$program" "$@" --artifacts "$artifacts"; }

on() { # HOST COMMAND...
  tests/lab/lab.sh exec "$@"
}

engine() { # HOST: prints the address of its Docker Engine
  echo "${DOCKER_HOST/node?/$1}"
}

container() { # HOST: prints the ID of its member's container
  on "$1" docker ps --quiet --filter name=orders_patroni
}

member() { # HOST COMMAND...
  on "$1" docker exec "$(container "$1")" entrypoint "${@:2}"
}

sql() { # HOST STATEMENT
  member "$1" psql --set=ON_ERROR_STOP=1 --command "$2"
}

etcdctl() { # HOST ARGUMENT...
  on "$1" docker exec "$(on "$1" docker ps --quiet --filter name=orders_etcd)" entrypoint etcdctl "${@:2}"
}

# The request must reach the current leader, so it lists all endpoints.
move_etcd_leader() { # HOST
  local members
  members=$(etcdctl node1 member list)
  docker exec --env "ETCDCTL_ENDPOINTS=$(cut -d , -f 5 <<<"$members" | tr -d ' ' | paste -s -d ,)" \
    "$(docker ps --quiet --filter name=orders_etcd)" entrypoint etcdctl move-leader "$(grep ", etcd-$1," <<<"$members" | cut -d , -f 1)"
}

other() { # HOST: prints another host
  tr 123 231 <<<"$1"
}

others() { # HOST: prints the other two hosts
  echo "$(other "$1") $(other "$(other "$1")")"
}

# Holds the directory locks of the other members in the background, until the condition has been true for 20 s.
delay_others() { # HOST CONDITION
  local host
  rm -f "$work/released"
  for host in $(others "$1"); do
    await "[[ -e $work/released ]]" | on "$host" flock "/var/lib/patroni/$host" cat &
  done
  (await "$2" && sleep 20 && touch "$work/released") &
}

directory() { # HOST etcd|patroni
  case $2 in
    etcd) echo "/var/lib/docker/volumes/orders_etcd-$1-data/_data" ;;
    patroni) echo "/var/lib/patroni/$1" ;;
  esac
}

# The container is paused, so that the copy is consistent.
save() { # HOST etcd|patroni
  local id
  id=$(on "$1" docker ps --quiet --filter "name=orders_$2")
  on "$1" docker pause "$id"
  on "$1" cp --archive "$(directory "$@")" "/var/tmp/saved-$2"
  on "$1" docker unpause "$id"
}

restore() { # HOST etcd|patroni
  on "$1" find "$(directory "$@")" -mindepth 1 -delete
  on "$1" cp --archive "/var/tmp/saved-$2/." "$(directory "$@")"
  on "$1" rm -r "/var/tmp/saved-$2"
}

# The spare host reboots too. Otherwise, it can announce the others' previous gossip IDs, and Docker Engine then evicts the current ones
# from the overlay networks: https://github.com/moby/moby/pull/53688
reboot_all() { # [MANAGER...]: if managers are given, the others stay off
  local host
  for host in node{1..4}; do tests/lab/lab.sh kill-engine "$host"; done
  (($#)) || set -- node{1..3}
  tests/lab/lab.sh start-engine "$@"
  # If a worker starts before the managers accept gossip, it joins the overlay networks a minute later.
  tests/lab/lab.sh start-engine node4
}

clock() { # HOST OFFSET
  on "$1" bash -s -- "$2" <tests/lab/clock.sh
}

# Bash ignores "set -e" for a command that is negated with "!".
fails() { # COMMAND...
  if "$@"; then
    echo "should have failed: $*"
    exit 1
  fi
}

await() { # SCRIPT
  local end=$((SECONDS + 240))
  until eval "$1" &>/dev/null; do
    if ((SECONDS > end)); then
      echo "timed out: $1"
      exit 1
    fi
    sleep 1
  done
}

# Afterward, "--host ssh://deploy@ADDRESS" works, because $work is first in PATH.
enable_ssh() {
  [[ -e $work/key ]] || ssh-keygen -q -t ed25519 -N '' -f "$work/key"
  tests/lab/lab.sh ssh "$work/key.pub" >"$work/known_hosts"
  printf '%s\n' "IdentityFile $work/key" "UserKnownHostsFile $work/known_hosts" >"$work/config"
  printf '%s\n' '#!/bin/sh' "exec /usr/bin/ssh -F '$work/config' \"\$@\"" >"$work/ssh"
  chmod +x "$work/ssh"
}
