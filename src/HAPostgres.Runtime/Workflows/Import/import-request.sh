#!/usr/bin/env bash
# Sends HAPG_REQUEST to the import service at HAPG_URL, and prints the response. Waits up to HAPG_PATIENCE seconds for the service to start.
set -euo pipefail

send() {
  curl --silent --show-error --fail --request POST --connect-timeout 5 --keepalive-time 5 --cacert /run/secrets/ca.crt \
    --cert /run/secrets/internal-client.crt --key /run/secrets/internal-client.key "$HAPG_URL/$1"
}

while ((SECONDS < HAPG_PATIENCE)) && ! send status &>/dev/null; do
  sleep 1
done
send "$HAPG_REQUEST"
