#!/usr/bin/env bash
# Starts Patroni with the configuration in /etc/patroni; or runs the command given, such as `patronictl list`.
# Passwords come from secret files and reach Patroni by its own variables: it drops them before it starts PostgreSQL.
set -euo pipefail

secrets=/run/secrets
home=/var/lib/postgresql

fail() {
  echo "entrypoint: $*" >&2
  exit 1
}

need() {
  [[ -r $1 && -s $1 ]] || fail "$1 is missing, empty or not readable by uid $(id -u)"
}

for user in superuser replication rewind restapi; do
  file=$secrets/${user}_password
  # A command may need none of them (`psql --version`); Patroni needs all.
  (($#)) && [[ ! -e $file ]] && continue
  need "$file"
  export "PATRONI_${user^^}_PASSWORD=$(<"$file")"
done

(($# == 0)) || exec "$@"

grep --quiet --no-messages '^scope:' /etc/patroni/*.yml || fail "no configuration: no readable /etc/patroni/*.yml sets the scope"
# Which certificates there are is said by the configuration; all that is mounted must be readable.
for file in /etc/patroni/*.yml /etc/hapostgres/post-bootstrap.sql "$secrets"/*; do
  need "$file"
done

[[ -d $home && -O $home && -w $home ]] ||
  fail "$home must be a writable directory owned by uid $(id -u). Run 'setup', or chown the host directory to $(id -u):$(id -g)"

# shellcheck source=/dev/null
source /usr/local/bin/hold-directory
hold_directory "$home" "$home/.hapostgres.lock"
chmod 0700 "$home"
# Nobody else works on the directory now, so a process number in here is of a container that is gone. PostgreSQL would not start where a
# process of this container happens to have the same number.
rm -f "$home/data/postmaster.pid"

# During a major upgrade, convert or revert the data first. This runs in the background so that a stop signal is handled immediately.
# It uses the code that hapg left in the directory. Release aade93c3 left none, and its upgrades use its own images until they end.
if [[ -e $home/upgrade/settings.json && -e $home/upgrade/agent.zip ]]; then
  touch /tmp/upgrading
  trap 'exit 143' TERM INT
  PYTHONPATH=$home/upgrade/agent.zip python3 -m hapg_agent.upgrade.member start &
  wait $!
  rm /tmp/upgrading
fi

# Patroni loads its modules while the election waits. It does nothing else until it has read a line from this pipe.
exec {permission}<> <(:)
HAPG_PERMISSION_DESCRIPTOR=$permission patroni /etc/patroni &
patroni=$!
trap 'kill -KILL "$patroni" 2>/dev/null || true' EXIT

# Patroni must not start with a record that may be older than the data, or with data that the leader lacks. One interpreter waits for that
# decision and then becomes the watcher. Perl restarts the watcher, because Bash exits if it cannot fork.
# shellcheck disable=SC2016 # This is Perl.
supervise='$failed = system @ARGV, "wait", "watch"; open STDOUT, ">&STDERR"; while ($failed) { sleep 1; $failed = system @ARGV, "watch" }'
trap 'exit 143' TERM INT
read -r decision < <(
  exec env -i PATH="$PATH" HAPG_TIME_SCALE="${HAPG_TIME_SCALE-1}" HAPG_ENTRYPOINT=$$ \
    perl -e "$supervise" python3 -m hapg_agent.election {HAPG_LOCK_DESCRIPTOR}<&-
) || true
[[ $decision == 'Patroni may start' ]] || fail "the election failed; see the error above"
stopping=''
trap 'stopping=1; kill -TERM "$patroni"' TERM INT
trap - EXIT
echo >&"$permission"
exec {permission}>&-

# The helpers get neither the passwords in this shell's environment nor the lock. The delay keeps this one from competing with a failover.
env -i PATH="$PATH" HAPG_TIME_SCALE="${HAPG_TIME_SCALE-1}" PGBACKREST_STANZA="${PGBACKREST_STANZA-}" \
  perl -e 'do { sleep 10 } while system @ARGV' python3 -m hapg_agent.member "$home/data" {HAPG_LOCK_DESCRIPTOR}<&- &

if [[ -r /etc/pgbackrest/pgbackrest.conf ]]; then
  env -i PATH="$PATH" pgbackrest-serve {HAPG_LOCK_DESCRIPTOR}<&- &
fi

# If Patroni starts beside a running replica, it takes the parameters from its own session, where some differ or are not visible. It would
# write those to postgresql.conf at the next leader change. A reload makes it use the configured parameters.
reload_patroni() { # PID
  # SIGHUP terminates Patroni until it has a handler, which sets the lowest bit of SigCgt. A reload also needs a complete data directory.
  until grep --quiet --no-messages --null-data --perl-regexp '(?s)^Name:\tpatroni\n.*\nSigCgt:\t\w*[13579bdf]\n' "/proc/$1/status" &&
    grep --quiet --no-messages '^ready' "$home/data/postmaster.pid"; do
    [[ -d /proc/$1 ]] || return 0
    sleep 0.2
  done
  kill -HUP "$1"
}

# If Patroni is killed, for example by the OOM killer, PostgreSQL keeps running. Patroni restarts and still holds its lock, so there is no
# failover. Any other exit stops the container.
while :; do
  while :; do
    status=0
    wait "$patroni" || status=$?
    # A signal ends the wait too.
    kill -0 "$patroni" 2>/dev/null || break
  done
  [[ $status == 137 && -z $stopping ]] || exit "$status"
  echo "entrypoint: Patroni was killed; restarting it" >&2
  patroni /etc/patroni &
  patroni=$!
  reload_patroni "$patroni" &
done
