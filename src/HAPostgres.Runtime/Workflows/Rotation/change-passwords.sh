#!/usr/bin/env bash
# Gives roles new passwords, on the leader among HAPG_MEMBERS. HAPG_ROLES has a word role=file for each, with a file of /run/secrets.
#
# Where HAPG_WAIT is 1, it waits before until every member lets the superuser in without a password. HAPG_SECOND is made where it is not there
# yet, and may do what HAPG_LOOKUP may, which looks up passwords for the poolers; HAPG_DROP is dropped.
set -euo pipefail

readonly patience=60 # Seconds.

fail() {
  echo "$*" >&2
  exit 1
}

server() { # HOSTS
  echo "host=$1 port=$HAPG_PORT dbname=postgres user=$HAPG_SUPERUSER sslmode=verify-full"
}

# No log has a statement, nor pg_stat_statements.
PGOPTIONS+=' -c log_statement=none -c log_min_duration_statement=-1 -c log_min_duration_sample=-1 -c log_min_error_statement=panic'
PGOPTIONS+=' -c pg_stat_statements.track_utility=off'
ask() { # HOSTS ARGUMENT...
  psql --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 "${@:2}" "$(server "$1")" 2>&1
}

change_second() {
  ask "$leader" --set=second="$HAPG_SECOND" --set=lookup="$HAPG_LOOKUP" --set=drop="$HAPG_DROP" <<'SQL'
SELECT format('CREATE ROLE %I LOGIN IN ROLE %I', :'second', :'lookup')
WHERE :'second' <> '' AND NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname = :'second') \gexec
SELECT format('DROP ROLE %I', rolname) FROM pg_catalog.pg_roles WHERE rolname = :'drop' \gexec
SQL
}

# The server sees no more than a verifier: the given one, or the one that psql makes of a password.
change_password() { # ROLE PASSWORD
  if [[ $2 == SCRAM-SHA-256\$* ]]; then
    HAPG_VERIFIER=$2 ask "$leader" --set=role="$1" <<'SQL'
\getenv verifier HAPG_VERIFIER
ALTER ROLE :"role" PASSWORD :'verifier';
SQL
  else
    printf '%s\n%s\n' "$2" "$2" | ask "$leader" --command="\\password \"$1\""
  fi
}

hosts=
for member in $HAPG_MEMBERS; do
  hosts+=${hosts:+,}$member.$HAPG_DOMAIN
  [[ $HAPG_WAIT == 1 ]] || continue
  until error=$(PGPASSFILE=/dev/null ask "$member.$HAPG_DOMAIN" --no-password --command='SELECT 1'); do
    ((SECONDS < patience)) || fail "$member does not accept certificate authentication for the superuser: $error"
    sleep 0.5
  done
done
leader=$(ask "$hosts target_session_attrs=read-write" --command='\echo :HOST') || fail "$leader"

error=$(change_second) || fail "$error"
for word in $HAPG_ROLES; do
  password=$(<"/run/secrets/${word#*=}")
  error=$(change_password "${word%%=*}" "$password") || fail "could not change the password of ${word%%=*}: ${error##*$'\n'}"
done
