#!/usr/bin/env bash
# Functions for the faults of a backup repository, behind those of BackupContainer. The first backup runs when a fault begins:
#
#   begin; (the fault); during; (its end); after
# shellcheck disable=SC2034 # The script of the fault uses $service.

milliseconds() { echo $(($(date +%s%N) / 1000000)); }

# The service of the repository, as the stack runs it: the server, and the schedule, which takes a full backup at once.
serve() {
  HAPG_FULL='0 1 * * 0' HAPG_DIFFERENTIAL='' HAPG_INCREMENTAL='' HAPG_VERIFY='' HAPG_KEEP_FULL=4 HAPG_KEEP_DAYS='' HAPG_OTHERS=0 \
    PGBACKREST_CONFIG=/etc/repository.conf setsid backup-repository >>/tmp/service.log 2>&1 &
  service=$!
}

# As a container ends: with all its processes. A server that still serves a member is in a session of its own, and would keep the lock.
end_service() {
  kill -- -"$service"
  wait "$service"
  local process own=PGBACKREST_CONFIG=/etc/repository.conf
  while IFS=/ read -r _ _ process _; do
    kill -KILL "$process"
  done < <(grep --files-with-matches --null-data --line-regexp "$own" /proc/[0-9]*/environ 2>/dev/null)
}

backed_up() { grep -q 'backup command end: completed' /tmp/service.log; }

# One row after the other, and a new WAL file with every tenth. What was acknowledged is in /tmp/acknowledged, with the time.
writes() {
  local id=1
  while :; do
    if sql "INSERT INTO kept VALUES ($id)" 2>>/tmp/writes.log; then
      echo "$((id++)) $(milliseconds)" >>/tmp/acknowledged
      ((id % 10)) || sql 'SELECT pg_switch_wal()' >/dev/null
    fi
    sleep 0.2
  done
}

begin() {
  # What the shell says of processes that were killed belongs before the last line.
  exec 2>&1
  sql 'CREATE TABLE kept (id int)'
  touch /tmp/acknowledged
  serve
  writes &
  writer=$!
  # Since when writes are to go on.
  since=$(milliseconds)
  within 90 grep -q 'backup start archive' /tmp/service.log || die "no backup begins"
}

# The fault lasts for as long as a repository needs to be missed.
during() {
  local gap from rows
  rows=$(wc -l </tmp/acknowledged)
  sleep 12
  # These rows span two WAL switches.
  within 60 grep -q "^$((rows + 21)) " /tmp/acknowledged || die "writes wait for the repository"
  kill "$writer"
  wait "$writer"
  gap=$(awk -v last="$since" '$2 > last { if ($2 - last > gap) gap = $2 - last; last = $2 } END { print gap }' /tmp/acknowledged)
  ! backed_up || die "the backup ended: it is no fault"
  from=$(milliseconds)
  stop
  without=$(($(milliseconds) - from))
  up
  longest=$gap
}

after() {
  local rows lost files last from
  within 120 archived || die "$(waiting) WAL files wait"
  within 120 backed_up || die "no backup after the fault"
  rows=$(tail -n 1 /tmp/acknowledged | cut -d' ' -f1)
  lost=$(sql "SELECT count(*) FROM generate_series(1, $rows) AS id WHERE id NOT IN (SELECT id FROM kept)")
  [[ $lost == 0 ]] || die "$lost of $rows rows are lost"
  files=$(repo --recurse --log-level-console=error repo-ls archive/orders/17-1 | grep -oE '/0{7}1[0-9A-F]{16}-[0-9a-f]{40}' | cut -c2-25 | sort -u)
  last=$((16#$(tail -n 1 <<<"$files" | cut -c17-)))
  [[ $(wc -l <<<"$files") == "$last" ]] || die "the archive has a gap: $files"
  from=$(milliseconds)
  stop
  echo "$rows rows, longest gap $longest ms, stop $(($(milliseconds) - from)) ms with the repository and $without ms without"
  echo "done"
}
