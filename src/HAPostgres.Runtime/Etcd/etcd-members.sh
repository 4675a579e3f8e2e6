#!/usr/bin/env bash
# Makes HAPG_CHANGE, arguments of etcdctl, where there is one; HAPG_VALUE is what a "put" writes. Then writes "list|JSON", once, and for
# each of HAPG_ENDPOINTS "member|ENDPOINT|healthy|STATUS in JSON". Tried on one member after the other. A change that was made already, by
# an earlier try whose answer was lost, is no error. A "get" first writes "value|VALUE".
# With HAPG_STORED also "stored|ENDPOINT|JSON" for each member as the database of that endpoint has it, which need not be what the list says
# (etcd issue 19557), and "read|ENDPOINT" once its database was read to its end.

export ETCDCTL_API=3 ETCDCTL_CACERT=/run/secrets/ca.crt
export ETCDCTL_CERT=/run/secrets/internal-client.crt ETCDCTL_KEY=/run/secrets/internal-client.key
error="no member responded"
anywhere() {
  local endpoint said=
  for endpoint in ${HAPG_AT:-$HAPG_ENDPOINTS}; do
    output=$(printf %s "${HAPG_VALUE-}" | timeout 6 etcdctl --endpoints="$endpoint" --command-timeout=5s "$@" 2>/tmp/error) && return
    # A line for each: the next one may be a lost member, which says nothing about what this one knows.
    said+=$(sed -n 's/^Error: //p' /tmp/error)$'\n'
  done
  said=$(grep . <<<"$said") && error=$said
  return 1
}
# With what each member said: the last one may be lost, and its silence is not the reason.
give_up() {
  sort -u <<<"$error" | paste -s -d ';' >&2
  exit 1
}
# A member that is busy for a moment is not a lost one, and without it no other may be replaced.
ask() { # ENDPOINT ARGUMENT...
  local answer
  for _ in 1 2 3; do
    answer=$(timeout 4 etcdctl --endpoints="$1" --command-timeout=3s "${@:2}" 2>/dev/null) && echo "$answer" && return
  done
  return 1
}
stored() { # ENDPOINT
  local at members
  # On disk: a database may have gigabytes, and /tmp is memory.
  at=$(mktemp -d -p "$ETCD_DATA_DIR")
  mkdir -p "$at/member/snap"
  # Rewritten without the pages that hold what is no longer so.
  timeout 30 etcdctl --endpoints="$1" --command-timeout=25s snapshot save "$at/member/snap/db" >/dev/null 2>&1 &&
    etcdutl defrag --data-dir "$at" >/dev/null 2>&1 &&
    members=$(grep -aoE '\{"id":[0-9]+,"peerURLs":\[[^]]*\][^{}]*\}' "$at/member/snap/db") &&
    sed "s|^|stored\|$1\||" <<<"$members" && echo "read|$1"
  rm -rf "$at"
}
end=$((SECONDS + HAPG_PATIENCE))
while [ -n "$HAPG_CHANGE" ]; do
  # shellcheck disable=SC2086
  anywhere $HAPG_CHANGE && break
  grep -qE 'Peer URLs already exists|member not found|only promote a learner member$' <<<"$error" && break
  ((SECONDS < end)) || give_up
  sleep 1
done
[[ $HAPG_CHANGE != "get "* ]] || echo "value|$output"
HAPG_AT=
until anywhere member list -w json; do
  ((SECONDS < end)) || give_up
  sleep 1
done
echo "list|$output"
for endpoint in $HAPG_ENDPOINTS; do
  (
    health=no
    # A read that needs the quorum. ("endpoint health" also fails while an alarm is on, which the status tells.)
    status=$(ask "$endpoint" endpoint status -w json) && ask "$endpoint" get health >/dev/null && health=yes
    lines="member|$endpoint|$health|$status"
    # One write for one member: they all write to one pipe.
    [ -z "$HAPG_STORED" ] || [ -z "$status" ] || lines+=$'\n'$(stored "$endpoint")
    echo "$lines"
  ) &
done
wait
