#!/usr/bin/env bash
# The heartbeat table: a leader writes a row every 10 s, and the verification of a backup is compared with it.
#
#   heartbeat write DATA_DIRECTORY              writes while the member of this container leads, for as long as the container runs
#   heartbeat read                              the last row of a restored server: NUMBER|CHAIN
#   heartbeat compare TIME NUMBER CHAIN         what the table says of that time, when that was the last row: ROWS|FAULT
#
# Each row has a number, a time, and the SHA-256 of both and of the row before: a row that is missing, changed or too many breaks the chain.
# All of it is done as the monitor role in its own database, where no name is looked up but those of pg_catalog.
set -uo pipefail

readonly interval=10 # Seconds.
readonly kept=60480  # Rows: a week of them, some 7 MB with their index.

# The role is the same in every cluster, and so is its database.
export PGUSER=hapostgres PGDATABASE=hapostgres PGAPPNAME=heartbeat PGCONNECT_TIMEOUT=5
# A row waits for no replica and no disk. What a crash or a failover takes away of them is missing in the archive, too.
PGOPTIONS="${PGOPTIONS-} -c search_path=pg_catalog -c TimeZone=UTC -c synchronous_commit=off -c client_min_messages=warning"
# Whatever is set for the sessions of users.
export PGOPTIONS+=' -c default_transaction_read_only=off'

hash_of() { # PREVIOUS NUMBER TIME
  echo "sha256($1 || convert_to($2 || ' ' || extract(epoch FROM $3), 'UTF8'))"
}

ask() { # OPTION...
  psql --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 "$@"
}

# One session for all rows. It ends with the server, or with the first error.
write() {
  ask <<SQL
SET statement_timeout = '5s';
CREATE TABLE IF NOT EXISTS public.heartbeat (number bigint PRIMARY KEY, at timestamptz NOT NULL, chain bytea NOT NULL);
INSERT INTO public.heartbeat SELECT 0, now(), '' WHERE NOT EXISTS (SELECT FROM public.heartbeat);
WITH last AS (SELECT number, chain FROM public.heartbeat ORDER BY number DESC LIMIT 1),
  expired AS (DELETE FROM public.heartbeat WHERE number <= (SELECT number FROM last) - $kept)
INSERT INTO public.heartbeat SELECT number + 1, now(), $(hash_of chain '(number + 1)' 'now()') FROM last
\watch $interval
SQL
}

# The last line of the server's own file says whether it takes connections. A replica has nothing to write.
leads() { # DATA_DIRECTORY
  [[ ! -e $1/standby.signal && $(sed -n 8p "$1/postmaster.pid" 2>/dev/null) == ready* ]]
}

write_always() { # DATA_DIRECTORY
  local error said=
  PGPASSWORD=$(</run/secrets/monitor_password)
  export PGPASSWORD PGHOST=/run/postgresql PGPORT
  while :; do
    if leads "$1"; then
      PGPORT=$(sed -n 4p "$1/postmaster.pid")
      error=$(write 2>&1 >/dev/null)
      # Every stop ends the session. Other trouble is said once.
      if leads "$1" && [[ $error != "$said" && $error != *'terminating connection'* ]]; then
        echo "heartbeat: ${error%%$'\n'*}; retrying in $interval s" >&2
        said=$error
      fi
    fi
    sleep "$interval"
  done
}

# A row is committed a little after its time: one of the last seconds before a target may be there or not.
compare() { # TIME NUMBER CHAIN
  ask --field-separator='|' --set=target="$1" --set=number="$2" --set=chain="$3" <<SQL
WITH beat AS (
  SELECT number, at, chain, lag(number) OVER before + 1 AS next, $(hash_of 'lag(chain) OVER before' number at) AS computed
  FROM public.heartbeat WINDOW before AS (ORDER BY number)
), found AS (
  SELECT min(at) FILTER (WHERE number <> next OR chain <> computed) AS broken,
    max(number) FILTER (WHERE at <= :'target'::timestamptz - interval '5 s') AS least,
    max(number) FILTER (WHERE at <= :'target'::timestamptz) AS most,
    count(*) FILTER (WHERE number <= :number) AS rows,
    count(*) FILTER (WHERE number = :number AND encode(chain, 'hex') = :'chain') AS same,
    max(at) AS last
  FROM beat
)
SELECT rows, CASE
  WHEN broken IS NOT NULL THEN format('the heartbeat at %s was modified, or an earlier heartbeat is missing', broken)
  WHEN :number < least THEN format('%s heartbeats are missing', least - :number)
  WHEN :number > coalesce(most, -1) THEN format('found %s more heartbeats than expected', :number - coalesce(most, -1))
  WHEN same = 0 AND :number >= 0 THEN 'the last heartbeat does not match'
  WHEN last < pg_last_xact_replay_timestamp() - interval '5 min' THEN format('the leader wrote no heartbeat after %s', last)
END FROM found
SQL
}

case $1 in
  write)
    # Bash exits with status 254 if it cannot fork. Perl waits and restarts this script without a fork.
    data=$2
    trap '(($? != 254)) || exec perl -e "sleep $interval; exec @ARGV" bash "$0" write "$data"' EXIT
    write_always "$data"
    ;;
  read) ask --field-separator='|' --command="SELECT number, encode(chain, 'hex') FROM public.heartbeat ORDER BY number DESC LIMIT 1" ;;
  compare) compare "$2" "$3" "$4" ;;
esac
