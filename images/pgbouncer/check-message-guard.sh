#!/usr/bin/env bash
# Runs during the image build. Removes message-guard.so for a PgBouncer after 1.26.2, and otherwise verifies that it fits the program.
set -euo pipefail
library=/usr/local/lib/hapostgres/message-guard.so

if dpkg --compare-versions "$(dpkg-query --show --showformat='${Version}' pgbouncer)" ge 1.26.3~; then
  exec rm "$library"
fi

# The library checks the layout at the first connection, and exits if it differs.
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
chown pgbouncer "$folder"
printf '[pgbouncer]\nunix_socket_dir = %s\nauth_type = any\n' "$folder" >"$folder/pgbouncer.ini"
LD_PRELOAD=$library pgbouncer --user pgbouncer "$folder/pgbouncer.ini" &
until [[ -S $folder/.s.PGSQL.6432 ]]; do
  kill -0 $!
  sleep 0.1
done
python3 - "$folder/.s.PGSQL.6432" <<'END'
import socket, struct, sys
client = socket.socket(socket.AF_UNIX)
client.connect(sys.argv[1])
client.sendall(struct.pack('!ii', 8, 80877104))
sys.exit(client.recv(1) != b'N')
END
kill -QUIT $!
wait $!
