#!/usr/bin/env bash
# Runs `election wait` or `election check`, unless etcd confirms that there is nothing to do. Clients wait for both commands during a
# failover, and Python takes more than a second to start on a busy host. After any error or timeout here, election.py decides.
set -uo pipefail

key() { # NAME
  printf '/%s/%s/%s' "$namespace" "$scope" "$1" | tr --squeeze-repeats / | base64 --wrap=0
}

# Asks all members concurrently, so that a failed one causes no delay.
ask_etcd() { # wait|check
  local settings scope namespace endpoint record conditions address
  settings=$'\n'$(cat /etc/patroni/*.yml)
  [[ $settings =~ .*$'\n''scope: "'([^\"]+) ]] && scope=${BASH_REMATCH[1]} &&
    [[ $settings =~ .*$'\n''namespace: "'([^\"]+) ]] && namespace=${BASH_REMATCH[1]} &&
    [[ $settings =~ .*$'\netcd3:\n  hosts:\n    - "'([^\"]+) ]] && endpoint=${BASH_REMATCH[1]} || return
  record=$(key status)
  conditions='{"key":"'$record'","target":"CREATE","result":"GREATER"}'
  # `wait` also deletes the keys of a finished election.
  [[ $1 == check ]] || conditions+=',{"key":"'$(key election/)'","range_end":"'$(key election0)'","target":"CREATE","result":"EQUAL"}'
  while read -r address _; do
    # Without the range request, a member would answer from its own data, which can be outdated.
    curl --silent --fail --max-time 1 --noproxy '*' --connect-to "::$address:" --write-out '\n' \
      --cacert /run/secrets/ca.crt --cert /run/secrets/internal-client.crt --key /run/secrets/internal-client.key \
      --data '{"compare":['"$conditions"'],"success":[{"request_range":{"key":"'"$record"'","count_only":true}}]}' \
      "https://$endpoint/v3/kv/txn" &
  done < <(timeout 1 getent hosts "${endpoint%:*}")
}

# exec keeps Patroni as the parent, which election.py must be able to stop.
grep --quiet '"succeeded":true' <(ask_etcd "$1") || exec python3 /usr/local/bin/election "$1"
