#!/usr/bin/env bash
# PostgreSQL's archive_command: hands a WAL file to pgBackRest, from the data directory. pgBackRest looks for its own name in that
# setting.
#
# Each repository has a pgBackRest of its own, which remembers what it has sent there: one pgBackRest for all of them sends nothing while
# one is away, and drops WAL for all. So a repository that is away misses WAL alone.
#
# A repository that is gone must hold up nothing. While PostgreSQL stops it makes six more attempts, each as long as pgBackRest waits
# (measured: 229 s for a stop). So whatever has not been taken shortly after the stop began is left: an exit code above 128 ends
# PostgreSQL's archiver at once, and the file is archived after the next start, or by a replica.
set -euo pipefail

readonly segment=$1
# Seconds. A repository that answers takes a file in less.
readonly patience=0.2
# The leader sends every file first. A replica that did so at the same time would send it once more, and finds it there a little later.
readonly head_start=15
# Another member sends what waits there, which takes seconds.
readonly turn=60

# Bytes of a WAL file, as PostgreSQL makes them by default.
readonly file_size=$((16 << 20))

readonly config=${PGBACKREST_CONFIG:-/etc/pgbackrest/pgbackrest.conf}
readonly spool=${PGBACKREST_SPOOL_PATH:-/var/spool/pgbackrest}

# The last line that a postmaster writes into its file. Read by the shell itself: this is asked several times a second while WAL is written,
# and processes for it would take a tenth of a processor.
stopping() {
  local lines=()
  { mapfile -t lines <postmaster.pid; } 2>/dev/null || true
  [[ ${lines[7]-} == stopping* ]]
}

exec {never}<> <(:)
pause() { # SECONDS
  read -rt "$1" -u "$never" || true
}

written=$(stat --format=%Y "$segment")
while [[ -e standby.signal ]] && ((EPOCHSECONDS - written < head_start)); do
  ! stopping || exit 255
  pause 0.2
done

# Runs a command, and kills it when it is still at work shortly after a stop of PostgreSQL began.
bounded() { # COMMAND...
  "$@" &
  local command=$! status=0
  {
    until stopping; do pause 0.1; done
    pause "$patience"
    kill -KILL "$command"
  } &
  local watch=$!
  # Killed, it is 137. Not "wait -n": bash misses a process that ends at that moment, and would wait for the watch, which is for ever.
  wait "$command" 2>/dev/null || status=$?
  kill "$watch" 2>/dev/null || true
  return "$status"
}

# A repository lets one member archive at a time, and pgBackRest refuses the others at once. PostgreSQL would wait for a minute after
# three refusals.
in_turn() { # COMMAND...
  local said status end=$((SECONDS + turn))
  local -r answer=$PGBACKREST_SPOOL_PATH/answer
  while :; do
    status=0
    bounded "$@" >"$answer" 2>&1 || status=$?
    said=$(<"$answer")
    if ((status == 0 || SECONDS >= end)) || [[ $said != *LockAcquireError* ]]; then break; fi
    ! stopping || exit 255
    # Not all at the same moment again.
    pause "1.$((RANDOM % 10))"
  done
  [[ ! $said ]] || printf '%s\n' "$said" >&2
  return "$status"
}

# pgBackRest's notes of what a repository has.
sent() { # REPOSITORY FILE
  [[ -e $spool/$1/archive/$PGBACKREST_STANZA/out/$2.ok ]]
}

# Names in $waiting what PostgreSQL keeps: every file from the oldest that it was not told of.
look() {
  waiting=(pg_wal/archive_status/*.ready)
  waiting=("${waiting[@]##*/}")
  waiting=("${waiting[@]%.ready}")
}

still_tried() {
  local repository
  for repository in "${!repositories[@]}"; do
    [[ -e $spool/$repository/tried ]] || return 0
  done
  return 1
}

# Sends the file to a repository, and what becomes ready while another one holds up PostgreSQL.
deliver() { # REPOSITORY
  local status=0
  local -r own=$spool/$1
  export PGBACKREST_CONFIG=$own/pgbackrest.conf PGBACKREST_SPOOL_PATH=$own PGBACKREST_LOCK_PATH=$own/lock
  if [[ ! $PGBACKREST_CONFIG -nt $config ]]; then
    mkdir --parents "$own"
    # The limit is kept here: pgBackRest 2.60 holds it against what waits for any repository, those before miss what waits behind an error.
    sed "/^archive-push-queue-max=/d; /^repo[0-9]*-/{/^repo$1-/!d}" "$config" >"$PGBACKREST_CONFIG"
  fi
  in_turn pgbackrest archive-push "$segment" || status=$?
  # pgBackRest's code for "already exists in the archive with a different checksum".
  if ((status == 45)); then
    status=0
    in_turn pgbackrest-compare "$segment" || status=$?
  fi
  : >"$own/tried"
  while ((status == 0)) && still_tried && ! stopping; do
    look
    sent "$1" "${waiting[-1]}" || in_turn pgbackrest archive-push "pg_wal/${waiting[-1]}" || break
    pause 0.05
  done
  return "$status"
}

# How many of the files that wait a repository does not have.
lacking() { # REPOSITORY
  local file count=0
  for file in "${waiting[@]}"; do
    sent "$1" "$file" || ((++count))
  done
  echo "$count"
}

# By their numbers, each with the process that sends there. No process is made to read them: this runs for each file.
repositories=()
limit=0
while IFS='=' read -r option value; do
  [[ ! $option =~ ^repo([0-9]+)- ]] || repositories[BASH_REMATCH[1]]=
  [[ $option != archive-push-queue-max ]] || limit=$value
done <"$config"
((${#repositories[@]} == 1)) || rm -f "$spool"/*/tried
for repository in "${!repositories[@]}"; do
  deliver "$repository" &
  repositories[repository]=$!
done
failure=0
refused=' '
for repository in "${!repositories[@]}"; do
  status=0
  wait "${repositories[repository]}" || status=$?
  ((status == 0)) || refused+="$repository "
  ((status <= failure)) || failure=$status
done
((failure < 128)) || exit "$failure"

# What waits for one repository is not to fill the disk. It is given up as a whole: one gap is healed by one backup.
look
((limit > 0 && ${#waiting[@]} * file_size > limit)) || exit "$failure"

# One that refused a single file may take it the next time, once the one that holds up most is out of the way.
lacks=()
most=0
for repository in "${!repositories[@]}"; do
  lacks[repository]=$(lacking "$repository")
  [[ $refused != *" $repository "* ]] || ((lacks[repository] <= most)) || most=${lacks[repository]}
done
left=0
for repository in "${!repositories[@]}"; do
  if [[ $refused == *" $repository "* ]]; then
    ((lacks[repository] == most)) || { left=$failure && continue; }
  else
    ((lacks[repository] * file_size > limit)) || continue
  fi
  out=$spool/$repository/archive/$PGBACKREST_STANZA/out
  mkdir --parents "$out"
  for file in "${waiting[@]}"; do
    sent "$repository" "$file" || : >"$out/$file.ok"
  done
  echo "pgbackrest-push: the WAL archive queue exceeds $limit bytes; dropped ${lacks[repository]} files for repository $repository, up to" \
    "${waiting[-1]}" >&2
done
exit "$left"
