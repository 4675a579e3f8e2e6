#!/usr/bin/env bash
# Sends the heartbeat if the user has a custom alertmanager.yml.
#
# That configuration could route the Heartbeat alert to a person, so a second Alertmanager receives the alert. This script renews the alert
# while Prometheus evaluates its rules and the first Alertmanager responds.
set -euo pipefail

cat >/tmp/heartbeat.yml <<'END'
global: { resolve_timeout: 1m }
route: { receiver: heartbeat, group_by: [alertname, test], group_wait: 0s, group_interval: 1m, repeat_interval: 50s }
receivers: [{ name: heartbeat, webhook_configs: [{ url_file: /run/secrets/heartbeat_url, send_resolved: false }] }]
END
prometheus-alertmanager --config.file=/tmp/heartbeat.yml --storage.path=/tmp/heartbeat --cluster.listen-address= \
  --enable-feature=receiver-name-in-metrics \
  --web.listen-address=:9095 --web.config.file=/tmp/web.yml --web.external-url="$HAPG_URL/alertmanager" --log.level=warn &
trap 'kill $!' EXIT

# Prometheus uses the same login and CA, so an expired certificate stops both the alerts and the heartbeat.
request() {
  curl --config /tmp/curl --silent --fail --max-time 10 "$@"
}

evaluates_rules() {
  request https://localhost:9090/prometheus/metrics |
    awk -v now="$EPOCHSECONDS" '/^prometheus_rule_group_last_evaluation_timestamp_seconds/ && now - $NF < 60 { n++ } END { exit !n }'
}

while sleep 10; do
  if evaluates_rules && request --output /dev/null https://localhost:9093/alertmanager/api/v2/status; then
    request --json '[{"labels": {"alertname": "Heartbeat"}}]' https://localhost:9095/alertmanager/api/v2/alerts || true
  fi
done
