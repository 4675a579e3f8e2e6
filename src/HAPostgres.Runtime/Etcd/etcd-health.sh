#!/usr/bin/env bash
# Waits up to HAPG_PATIENCE seconds until every member of HAPG_AWAITED is healthy, then writes "etcd|ENDPOINT|yes or no|STATUS in JSON" for
# each of HAPG_ENDPOINTS.

export ETCDCTL_API=3 ETCDCTL_CACERT=/run/secrets/ca.crt
identity=/run/secrets/internal-client
# A member's container has only its own certificate.
[[ -r $identity.key ]] || identity=/run/secrets/etcd
export ETCDCTL_CERT=$identity.crt ETCDCTL_KEY=$identity.key
# A read that needs the quorum. ("endpoint health" also fails while an alarm is on, which the status tells.)
healthy() {
  timeout 4 etcdctl --endpoints="$1" --command-timeout=3s get health >/dev/null 2>&1
}
end=$((SECONDS + HAPG_PATIENCE))
while :; do
  away=0
  for endpoint in $HAPG_AWAITED; do
    healthy "$endpoint" || away=$((away + 1))
  done
  ((away == 0 || SECONDS >= end)) && break
  sleep 0.5
done
for endpoint in $HAPG_ENDPOINTS; do
  (
    status=$(timeout 4 etcdctl --endpoints="$endpoint" --command-timeout=3s endpoint status -w json 2>/dev/null) || status=
    health=no
    healthy "$endpoint" && health=yes
    echo "etcd|$endpoint|$health|$status"
  ) &
done
wait
