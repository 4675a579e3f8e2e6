#!/usr/bin/env bash
# Starts Prometheus, and Alertmanager beside it; or runs the command given.
#
# Both require the login HAPG_USER with the secret prometheus_password. HAPG_URL is the address at which the proxies show them, below
# /prometheus and /alertmanager. HAPG_RETENTION and HAPG_MAX_SIZE say how much Prometheus keeps.
set -euo pipefail

(($# == 0)) || exec "$@"

config=/etc/prometheus
secrets=/run/secrets
data=/var/lib/prometheus/data

fail() {
  echo "entrypoint: $*" >&2
  exit 1
}

for file in "$config"/{prometheus.yml,rules.yml,alertmanager.yml} "$secrets"/{metrics_password,prometheus_password,ca.crt,prometheus.crt,prometheus.key}; do
  [[ -r $file && -s $file ]] || fail "$file is missing, empty or not readable by uid $(id -u)"
done

umask 077
alerts=$config/alertmanager.yml
if [[ -e $secrets/alertmanager.yml ]]; then
  alerts=$secrets/alertmanager.yml
elif [[ -e $secrets/alert_url || -e $secrets/heartbeat_url ]]; then
  alerts=/tmp/alertmanager.yml
  notifications >"$alerts"
fi

mkdir -p "$data"
password=$(<"$secrets/prometheus_password")
# Both take the password as bcrypt alone. By standard input, since a process list shows arguments.
hash=$(perl -e '
  open my $random, "<", "/dev/urandom" or die;
  read $random, my $bytes, 21;
  my @letters = (".", "/", "A" .. "Z", "a" .. "z", 0 .. 9);
  chomp(my $password = <STDIN>);
  print crypt($password, "\$2b\$10\$" . join("", map { $letters[ord($_) % 64] } split //, $bytes) . "u")' <<<"$password")
cat >/tmp/web.yml <<END
tls_server_config:
  cert_file: $secrets/prometheus.crt
  key_file: $secrets/prometheus.key
basic_auth_users:
  $HAPG_USER: $hash
END
password=${password//\\/\\\\}
printf 'tls_config: { ca_file: %s }\nbasic_auth: { username: %s, password_file: %s }\n' \
  "$secrets/ca.crt" "$HAPG_USER" "$secrets/prometheus_password" >/tmp/login.yml
printf 'cacert = "%s"\nuser = "%s:%s"\n' "$secrets/ca.crt" "$HAPG_USER" "${password//\"/\\\"}" >/tmp/curl
unset password hash
problem=$(amtool check-config "$alerts" 2>&1) || fail "invalid Alertmanager configuration in $alerts: $problem"

# No peers: a single one has nobody to gossip with.
prometheus-alertmanager --config.file="$alerts" --storage.path="$data/alerts" --cluster.listen-address= \
  --enable-feature=receiver-name-in-metrics \
  --web.listen-address=:9093 --web.config.file=/tmp/web.yml --web.external-url="$HAPG_URL/alertmanager" --log.level=warn \
  2> >(redact-urls >&2) &
others=($!)
if [[ -e $secrets/alertmanager.yml && -e $secrets/heartbeat_url ]]; then
  heartbeat 2> >(redact-urls >&2) &
  others+=($!)
fi
prometheus --config.file="$config/prometheus.yml" --storage.tsdb.path="$data/metrics" \
  --storage.tsdb.retention.time="$HAPG_RETENTION" --storage.tsdb.retention.size="$HAPG_MAX_SIZE" \
  --web.listen-address=:9090 --web.config.file=/tmp/web.yml --web.external-url="$HAPG_URL/prometheus" --log.level=warn &
prometheus=$!

# Each writes down what it knows when it is told to end. The health check notices where Alertmanager ends by itself.
trap 'kill "$prometheus"' TERM INT
status=0
wait "$prometheus" || status=$?
# A signal ends the first wait, and not yet Prometheus.
wait "$prometheus" || status=$?
kill "${others[@]}" || true
wait
exit "$status"
