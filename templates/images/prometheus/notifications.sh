#!/usr/bin/env bash
# Prints Alertmanager's configuration for the secrets alert_url and heartbeat_url. Either may be absent.
set -euo pipefail

cat <<'END'
route:
  receiver: alerts
  group_by: [cluster, alertname, test]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 12h
  routes:
    - { matchers: ['alertname="Heartbeat"'], receiver: heartbeat, group_wait: 0s, repeat_interval: 50s }
    - { matchers: ['severity="critical"'], repeat_interval: 1h }
inhibit_rules:
  - { source_matchers: ['alertname="ProxyNotSeen"'], target_matchers: ['severity="warning"'], equal: [cluster, host] }
receivers:
  - name: heartbeat
END
if [[ -e /run/secrets/heartbeat_url ]]; then
  echo '    webhook_configs: [{ url_file: /run/secrets/heartbeat_url, send_resolved: false }]'
  # This rule is not in rules.yml, because any other configuration would send it to a person.
  mkdir -p /tmp/rules.d
  echo 'groups: [{ name: heartbeat, rules: [{ alert: Heartbeat, expr: vector(1) }] }]' >/tmp/rules.d/heartbeat.yml
fi

echo '  - name: alerts'
[[ -e /run/secrets/alert_url ]] || exit 0
url=$(</run/secrets/alert_url)
printf %s "${url#slack+}" >/tmp/alert_url
case $url in
  slack+* | https://hooks.slack.com/services/* | */slack)
    cat <<'END'
    slack_configs:
      - api_url_file: /tmp/alert_url
        send_resolved: true
        text: "{{ range .Alerts }}{{ .Annotations.summary }}. {{ .Annotations.description }}\n{{ end }}"
END
    ;;
  *) echo '    webhook_configs: [{ url_file: /tmp/alert_url }]' ;;
esac
