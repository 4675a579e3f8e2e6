#!/usr/bin/env bash
# What a container sees of its host and of the cluster's certificates, as Prometheus reads it. Written again every 15 s, for as long as the
# container runs.
#
#   host-metrics FILE
set -euo pipefail

# A mounted secret never changes.
certificates=$(
  echo '# HELP hapostgres_certificate_end_time_seconds Unix time at which the certificate expires.'
  echo '# TYPE hapostgres_certificate_end_time_seconds gauge'
  for file in /run/secrets/*.crt; do
    name=${file##*/}
    if end=$(openssl x509 -noout -enddate -in "$file"); then
      echo "hapostgres_certificate_end_time_seconds{certificate=\"${name%.crt}\"} $(date --date="${end#*=}" +%s)"
    fi
  done
)

while :; do
  {
    cat /etc/hapostgres/cluster.prom
    echo "$certificates"
    leader-metrics
    # The status collector writes this file, if the host has one.
    [[ ! -d /run/hapg-status ]] || find /run/hapg-status -maxdepth 1 -name deployment.prom -mmin -3 -exec cat {} +
    # This volume is where etcd's is.
    if read -r free size block < <(stat --file-system --format='%a %b %S' /run/hapg); then
      printf '# HELP hapostgres_disk_%s\n# TYPE hapostgres_disk_%s gauge\nhapostgres_disk_%s{disk="docker"} %s\n' \
        'free_bytes Available disk space in bytes.' free_bytes free_bytes $((free * block)) \
        'size_bytes Total disk size in bytes.' size_bytes size_bytes $((size * block))
    fi
    echo '# HELP hapostgres_host_read_time_seconds Unix time at which the host metrics were collected.'
    echo '# TYPE hapostgres_host_read_time_seconds gauge'
    echo "hapostgres_host_read_time_seconds $(date +%s)"
  } >"$1.new"
  mv "$1.new" "$1"
  sleep 15
done
