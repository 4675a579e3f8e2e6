#!/usr/bin/env bash
# Keeps etcd's leadership off the host on which PostgreSQL's leader runs.
#
# A new leader of etcd starts every lease again. Where one host held both leaders, Patroni's lock outlives it by up to another ttl.
# HAPG_LEADER_KEY is where Patroni keeps its leader's name; HAPG_MEMBERS_HERE has the members of Patroni on this host.
set -uo pipefail

leads_etcd() {
  # Bash connects by itself, because starting curl takes several times as much CPU time as this whole check.
  { printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3 && timeout 2 grep --quiet --line-regexp 'etcd_server_is_leader 1' <&3; } \
    2>/dev/null 3<>/dev/tcp/127.0.0.1/2381
}

leader_is_here() {
  local leader
  leader=$(etcdctl get --print-value-only "$HAPG_LEADER_KEY" 2>/dev/null) || return
  [[ -n $leader && " $HAPG_MEMBERS_HERE " == *" $leader "* ]]
}

# Whoever is away or lags does not take it: etcd says so, and the next one is asked.
hand_over() {
  local id state name learner
  while IFS=, read -r id state name _ _ learner; do
    [[ $name != " $ETCD_NAME" && $state == " started" && $learner == " false" ]] || continue
    if etcdctl move-leader "$id" >/dev/null 2>&1; then
      echo "yield-leadership: moved the etcd leadership to$name because the PostgreSQL leader is on this host" >&2
      return
    fi
  done < <(etcdctl member list 2>/dev/null)
}

# If all hosts have restarted, a change of etcd's leader would delay the first promotion.
sleep 10
while sleep 5; do
  if leads_etcd && leader_is_here; then
    hand_over
  fi
done
