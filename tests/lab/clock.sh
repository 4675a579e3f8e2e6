#!/usr/bin/env bash
# Runs inside a lab host: clock.sh OFFSET, such as +1d, shifts the clock of every container that starts from then on.
# The offset +0 also corrects the containers that are running.
#
# All hosts share the kernel's clock, so a wrapper around runc mounts libfaketime into each container. Go programs, such as etcd and
# Docker Engine, keep the real time. So do the proxy and metrics services, because HAProxy does not start with libfaketime.
set -euo pipefail
directory=/var/lib/lab-clock
runc=$(command -v runc)
if [[ ! -d $directory ]]; then
  mkdir "$directory"
  cp "$runc" /usr/lib/*/faketime/libfaketimeMT.so.1 "$directory"
  echo /etc/libfaketimeMT.so.1 >"$directory/ld.so.preload"
  cat >"$runc.new" <<'END'
#!/bin/bash
directory=/var/lib/lab-clock
if [[ $* =~ create\ --bundle\ ([^ ]+) && $(<$directory/faketimerc) != +0 ]] &&
  ! grep --quiet -e haproxy.cfg -e metrics.cfg "${BASH_REMATCH[1]}/config.json"; then
  for file in ld.so.preload faketimerc libfaketimeMT.so.1; do
    mount="{\"destination\":\"/etc/$file\",\"type\":\"bind\",\"source\":\"$directory/$file\",\"options\":[\"bind\",\"ro\"]}"
    sed --in-place "s|\"mounts\":\[|&$mount,|" "${BASH_REMATCH[1]}/config.json"
  done
  sed --in-place 's|"env":\[|&"FAKETIME_DONT_FAKE_MONOTONIC=1",|' "${BASH_REMATCH[1]}/config.json"
fi
exec $directory/runc "$@"
END
  chmod +x "$runc.new"
  mv "$runc.new" "$runc"
fi
echo "$1" >"$directory/faketimerc"
