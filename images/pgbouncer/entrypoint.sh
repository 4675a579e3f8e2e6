#!/usr/bin/env bash
# Starts PgBouncer with /etc/pgbouncer/pgbouncer.ini; or runs the command given.
#
# HAPG_LOOKUP_ROLE is the role that looks up the others while the password of "pgbouncer" changes; otherwise it is not set.
# HAPG_MAX_SERVER_CONNECTIONS limits the server connections of all roles together. Without it, only the configured limits apply.
set -euo pipefail

config=/etc/pgbouncer/pgbouncer.ini
password=/run/secrets/pgbouncer_password
users=/run/pgbouncer/userlist.txt

fail() {
  echo "entrypoint: $*" >&2
  exit 1
}

(($# == 0)) || exec "$@"

# Which certificates there are is said by the configuration; all that is mounted must be readable.
for file in "$config" "$password" /run/secrets/*; do
  [[ -r $file && -s $file ]] || fail "$file is missing, empty or not readable by uid $(id -u)"
done

# SCRAM towards the server needs the password itself. Only the role that looks up the others is listed, so no other secret is here.
umask 077
secret=$(<"$password")
for role in pgbouncer ${HAPG_LOOKUP_ROLE-}; do
  printf '"%s" "%s"\n' "$role" "${secret//\"/\"\"}"
done >"$users" || fail "could not write $users: /run/pgbouncer must be writable by uid $(id -u)"
unset secret

python3 -m hapg_agent.pooler.cancel_peers "$config" >/run/pgbouncer/pgbouncer.ini || fail "could not list the other poolers"
config=/run/pgbouncer/pgbouncer.ini
if [[ -n ${HAPG_LOOKUP_ROLE-} ]]; then
  sed --in-place "s/^auth_user = .*/auth_user = $HAPG_LOOKUP_ROLE/" "$config"
fi

# Every client and server connection is a file; newer engines start containers with a low soft limit.
ulimit -Sn "$(ulimit -Hn)"

# The name by which the configuration knows the leader, and where PgBouncer looks for it.
leader=$(sed -n 's/^\* = host=\([^ ]*\).*/\1/p' "$config")
mapfile -t imports < <(sed -n 's/^[^ ]* = host=\(import\.[^ ]*\).*/\1/p' "$config" | sort -u)
printf '127.0.0.1 %s\n' "$leader" "${imports[@]}" >/run/pgbouncer/hosts
# Clients are asked for their passwords; follow-leader, which comes by the socket of this container, is not.
printf '%s\n' 'local all pg_unknown reject' 'local all all trust' 'hostssl all all all scram-sha-256' >/run/pgbouncer/hba.conf
# PgBouncer replaces this shell, so a subshell restarts the process.
keep_running() {
  while :; do
    python3 -m hapg_agent.pooler "$config" "$leader" "${imports[@]}" || true
    sleep 1
  done
}
# PgBouncer must never run without limits. The process prints the name of the file that contains them.
rm -f /run/pgbouncer/limited.ini
read -r -t 60 config < <(keep_running) || fail "hapg_agent.pooler could not write the initial connection limits"

# The configuration tracks search_path only if the server reports it. See search-path.c.
grep --quiet --extended-regexp '^(track_extra|ignore_startup)_parameters = .*\bsearch_path\b' "$config" || export HAPG_REJECT_SEARCH_PATH=1

# PgBouncer has no limit for the connections of one address; the library counts them by HAPG_MAX_PER_SOURCE, which the stack sets.
libraries=(/usr/local/lib/hapostgres/*.so)
exec env LD_PRELOAD="${libraries[*]}" pgbouncer "$config"
