#!/usr/bin/env bash
# Frees what the history of etcd's keys and the gaps in its files take, and ends the alarm with which a full etcd refuses all writes.
# Members are defragmented one after the other, the leader last: each answers nobody meanwhile.
set -euo pipefail

export ETCDCTL_API=3 ETCDCTL_CACERT=/run/secrets/ca.crt
export ETCDCTL_CERT=/run/secrets/internal-client.crt ETCDCTL_KEY=/run/secrets/internal-client.key
number() { # JSON FIELD
  grep -oE "\"$2\":[0-9]+" <<<"$1" | head -n 1 | cut -d: -f2
}
followers=() leader=''
for endpoint in $HAPG_ENDPOINTS; do
  status=$(timeout 6 etcdctl --endpoints="$endpoint" --command-timeout=5s endpoint status -w json 2>/dev/null) ||
    { echo "$endpoint does not respond, so defragmenting another member would risk the quorum" >&2; exit 1; }
  if [[ $(number "$status" member_id) == "$(number "$status" leader)" ]]; then leader=$endpoint; else followers+=("$endpoint"); fi
done
[[ -n $leader ]] || { echo "etcd has no leader" >&2; exit 1; }
revision=$(number "$status" revision)
said=$(etcdctl --endpoints="$leader" --command-timeout=60s compact --physical "$revision" 2>&1) ||
  grep -q 'has been compacted' <<<"$said" || { echo "$said" >&2; exit 1; }
for endpoint in "${followers[@]}" "$leader"; do
  etcdctl --endpoints="$endpoint" --command-timeout=60s defrag >/dev/null
done
etcdctl --endpoints="$leader" --command-timeout=5s alarm disarm >/dev/null
