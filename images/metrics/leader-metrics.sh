#!/usr/bin/env bash
# Prints whether a switchover had been requested when the current leader took its lock.
# Prints nothing if that is unknown, for example because etcd has compacted the revision.
#
# HAPG_ETCD lists etcd's addresses, and HAPG_KEYS is the prefix of Patroni's keys.
set -euo pipefail

# Prints the key's creation revision and value, or nothing if the key does not exist.
get() { # ADDRESS KEY REVISION
  curl --silent --fail --max-time $((2 * ${HAPG_TIME_SCALE-1})) --cacert /run/secrets/ca.crt --cert /tmp/client.pem \
    --data "{\"key\": \"$(printf %s "$HAPG_KEYS/$2" | base64 --wrap=0)\", \"revision\": $3}" "https://$1/v3/kv/range" |
    perl -MJSON::PP -MMIME::Base64 -ne 'print "$_->{create_revision} ", decode_base64($_->{value}) for @{decode_json($_)->{kvs} // []}'
}

for address in ${HAPG_ETCD-}; do
  lock=$(get "$address" leader 0) || continue
  [[ -n $lock ]] && request=$(get "$address" failover "${lock%% *}") || exit 0
  echo '# HELP hapostgres_leader_requested 1 if the leader took its lock in a switchover.'
  echo '# TYPE hapostgres_leader_requested gauge'
  # The request for a manual failover names no leader.
  echo "hapostgres_leader_requested{leader=\"${lock#* }\"} $(grep --count '"leader":' <<<"$request")"
  break
done
