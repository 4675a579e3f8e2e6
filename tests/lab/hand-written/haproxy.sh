#!/usr/bin/env bash
# The entrypoint of the baseline's proxies. It adds the socket through which the pooler of the same host reaches the leader.
set -euo pipefail
(($# == 0)) || exec product-entrypoint "$@"

config=/etc/haproxy/haproxy.cfg
primary=$(sed -n '/^backend primary$/,/^$/p' "$config")
connections=$(sed -n '/^defaults$/,/^$/s/^  maxconn //p' "$config")

cat "$config" - >/tmp/haproxy.cfg <<END

frontend pool-clients
  bind /run/hapg/.s.PGSQL.5000 mode 660
  maxconn $((connections - 2 * (connections / 4)))
  option dontlog-normal
  tcp-request inspect-delay 200ms
$(grep '^  tcp-request content ' <<<"$primary")
  default_backend pool

backend pool
  filter trace quiet
  retries 0
$(grep '^  use-server ' <<<"$primary")
$(sed -En 's|^(  server (\S+) \S+) .* check-ssl (.*) maxconn .*|\1 track primary/\2 ssl \3 alpn postgresql|p' <<<"$primary")
END
exec product-entrypoint haproxy -W -db -f /tmp/haproxy.cfg
