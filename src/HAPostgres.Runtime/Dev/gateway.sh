#!/usr/bin/env bash
# Relays each HOST:PORT argument from the same port of this container.
set -euo pipefail

cat >/tmp/haproxy.cfg <<'END'
global
  maxconn 1500
  nbthread 1
resolvers swarm
  nameserver dns 127.0.0.11:53
  timeout resolve 500ms
  timeout retry 500ms
defaults
  timeout connect 1s
  timeout client 24d
  timeout server 24d
  option srvtcpka
  srvtcpka-idle 5s
  srvtcpka-intvl 2s
  srvtcpka-cnt 3
  default-server resolvers swarm resolve-prefer ipv4 init-addr none
END
for target in "$@"; do
  printf 'listen port-%s\n  bind :%s\n  server target %s\n' "${target#*:}" "${target#*:}" "$target" >>/tmp/haproxy.cfg
done
exec haproxy -W -db -f /tmp/haproxy.cfg
