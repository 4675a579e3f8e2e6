#!/usr/bin/env bash
# Serves https://example.blob.test:10000/backups on loopback. Writes the self-signed certificate and the credentials to /tmp, and then
# creates /tmp/ready.
set -euo pipefail

cd /tmp
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=azurite \
  -addext subjectAltName=DNS:example.blob.test -keyout server.key -out server.crt 2>/dev/null
openssl rand -base64 32 >account-key
AZURITE_ACCOUNTS="example:$(<account-key)" node /opt/azurite/node_modules/.bin/azurite-blob --disableTelemetry --silent \
  --inMemoryPersistence --blobHost 127.0.0.1 --blobPort 10000 --cert server.crt --key server.key &
until (: <>/dev/tcp/127.0.0.1/10000) 2>/dev/null; do
  kill -0 $!
  sleep 0.2
done
NODE_EXTRA_CA_CERTS=server.crt node /opt/azurite/prepare.js
touch ready
wait
