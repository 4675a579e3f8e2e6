#!/usr/bin/env bash
# Do Prometheus and Alertmanager answer? Never: does a target?
set -euo pipefail

urls=(https://localhost:9090/prometheus/-/healthy https://localhost:9093/alertmanager/-/healthy)
[[ ! -e /tmp/heartbeat.yml ]] || urls+=(https://localhost:9095/alertmanager/-/healthy)

# The certificate is not verified: a restart cannot repair an expired one.
curl --config /tmp/curl --insecure --silent --fail --fail-early --max-time $((4 * ${HAPG_TIME_SCALE-1})) "${urls[@]}" >/dev/null

record-usage prometheus 2>/dev/null || true

# shellcheck source=/dev/null
source /usr/local/bin/own-name
require_own_name
