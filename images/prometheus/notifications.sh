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
messages=/etc/prometheus/messages

port='(:[0-9]+)?'
slack="^https?://hooks\.slack(-gov)?\.com$port/services/"
discord="^https?://([a-z]+\.)?discord(app)?\.com$port/api/(v[0-9]+/)?webhooks/"
# Power Platform has other domains in the government clouds, but the same path.
workflow="^https?://[^/?#]+(\.powerplatform\.com$port|/powerautomate/automations/direct)/"
# Older workflows share their hosts with Azure Logic Apps. A Logic App has a named trigger or a later API version.
azure="^https?://[^/?#]+\.logic\.azure\.(com|us|cn)$port/"
logic_app='/triggers/[^/]*_[^/]*/|[?&]api-version=(2016-10-01|201[7-9]|20[2-9])'
connector="^https?://([^/?#]+\.webhook\.office(365)?\.(com|us)$port/|outlook\.office(365)?\.com$port/webhook)"

plain=${url#slack+}
if [[ $url == webhook+* ]]; then
  format=webhook plain=${url#webhook+}
elif [[ ${plain,,} =~ $discord ]]; then
  format=discord
  # Without wait=true, Discord reports success even if it discards the message.
  plain=$(sed -E 's/#.*//; s,(/slack)?/?(\?|$),?,; s/([?&])wait=[^&]*&?/\1/; s/\?/?wait=true\&/; s/&$//' <<<"$plain")
elif [[ $url == slack+* || $url == */slack || ${url,,} =~ $slack ]]; then
  format=slack
elif [[ ${url,,} =~ $workflow || (${url,,} =~ $azure && ! $url =~ $logic_app) ]]; then
  format=msteamsv2
elif [[ ${url,,} =~ $connector ]]; then
  format=msteams
else
  format=webhook
fi
printf %s "$plain" >/tmp/alert_url

echo "    ${format}_configs:"
case $format in
  webhook) echo '      - url_file: /tmp/alert_url' ;;
  slack)
    # Slack cannot escape its formatting characters, so the text is not formatted. The default link leads to Alertmanager's missing UI.
    cat <<END
      - api_url_file: /tmp/alert_url
        send_resolved: true
        title: '{{ template "title" . }}'
        title_link: ''
        text: '{{ template "text" . }}'
        fallback: '{{ template "title" . }}'
        mrkdwn_in: [pretext]
templates: [$messages/message.tmpl, $messages/slack.tmpl]
END
    ;;
  *)
    # A redirect would replace the POST request with a GET request, which succeeds and posts nothing.
    cat <<END
      - webhook_url_file: /tmp/alert_url
        http_config: { follow_redirects: false }
        title: '{{ template "title" . }}'
        $([[ $format == discord ]] && echo message || echo text): '{{ template "text" . }}'
END
    [[ $format != msteams ]] || echo "        summary: '{{ template \"title\" . }}'"
    echo "templates: [$messages/message.tmpl, $messages/markdown.tmpl]"
    ;;
esac
