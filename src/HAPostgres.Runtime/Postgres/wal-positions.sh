#!/usr/bin/env bash
# How far the WAL reaches at each of HAPG_SERVERS, words of the form NAME=HOST:PORT, and by which timelines. One line for each:
# "position|NAME|standby or primary|TIME|SYSTEM|TIMELINE|POSITION|PAST" with the time of the last transaction that it replayed, its system
# identifier, and words TIMELINE@POSITION of the timelines that it left; or "silent|NAME|WHY".
set -uo pipefail

export PGCONNECT_TIMEOUT=5 PGSSLMODE=verify-full PGSSLROOTCERT=/run/secrets/ca.crt
ask() { # HOST:PORT USER PASSWORD-FILE OPTIONS STATEMENT
  PGPASSWORD=$(<"/run/secrets/$3") timeout 15 psql -XqAt -F '|' -v ON_ERROR_STOP=1 -c "$5" \
    "host=${1%:*} port=${1##*:} user=$2 $4" 2>/tmp/error
}
# Only PostgreSQL's replication protocol tells the timeline of a server that replays WAL, and reads the history of a timeline.
replication() { # HOST:PORT COMMAND
  ask "$1" "$HAPG_REPLICATION" replication_password \
    'replication=true sslcert=/run/secrets/internal-client.crt sslkey=/run/secrets/internal-client.key' "$2"
}
look() { # HOST:PORT
  local state system timeline position history='' past
  state=$(ask "$1" "$HAPG_MONITOR" monitor_password "dbname=$HAPG_MONITOR" "
    SELECT CASE WHEN pg_is_in_recovery() THEN 'standby' ELSE 'primary' END,
      to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS')") || return
  history=$(replication "$1" IDENTIFY_SYSTEM) || return
  IFS='|' read -r system timeline position _ <<<"$history"
  history=''
  # The first timeline has none.
  ((timeline == 1)) || history=$(replication "$1" "TIMELINE_HISTORY $timeline") || return
  # The file's name is before its first line.
  past=$(sed -nE 's/^([0-9A-F]+\.history\|)?([0-9]+)\t([0-9A-F]+\/[0-9A-F]+).*/\2@\3/p' <<<"$history" | tr '\n' ' ')
  echo "$state|$system|$timeline|$position|$past"
}
for server in $HAPG_SERVERS; do
  name=${server%%=*}
  if answer=$(look "${server#*=}"); then
    echo "position|$name|$answer"
  else
    # Hints follow the first line.
    why=$(sed -n '1s/^psql: error: //; 1p' /tmp/error | tr '|' ' ')
    echo "silent|$name|${why:-no response within 15 s}"
  fi
done
