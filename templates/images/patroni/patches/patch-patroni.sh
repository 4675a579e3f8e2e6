#!/usr/bin/env bash
# Changes in Patroni what no setting changes; for the versions 3.0 to 4.1, which come with PostgreSQL 15 to 18. Fails where a line that it
# changes is not there, or where Python does not understand the result.
#
#   patch-patroni.sh DIRECTORY     the one of Python's packages, which holds Patroni and hapostgres_handover.py
set -euo pipefail
readonly patroni=$1/patroni

# Runs sed, and looks for what it was to write.
change() { # FILE TIMES PATTERN EXPRESSION...
  local file=$patroni/$1 times=$2 pattern=$3 found expressions=()
  shift 3
  for expression in "$@"; do
    expressions+=(--expression "$expression")
  done
  sed --in-place "${expressions[@]}" "$file"
  found=$(grep --count --regexp "$pattern" "$file" || true)
  ((found == times)) || {
    echo "patch-patroni.sh: $file has '$pattern' $found times, not $times: this version of Patroni is another one" >&2
    exit 1
  }
  python3 -m py_compile "$file"
}

# Patroni keeps every address for ten minutes, and a new task of etcd or of a member has another one. A leader would look for etcd where it
# was and give up its role, and refuse a switchover ("no good candidates"); a replica would look in vain for a better one than itself. So
# all are looked up for each connection. hapostgres_addresses.py says why their last address is kept.
change dcs/etcd.py 3 'hapostgres_addresses\|cache_time.*= \?0, ' \
  's/^import json$/import hapostgres_addresses\n&/' \
  's/\(cache_time.*= \?\)600\.0, /\10, /' \
  's/socket\.getaddrinfo(host, port, 0, socket\.SOCK_STREAM, socket\.IPPROTO_TCP)$/hapostgres_addresses.find(host, port)/'
change dcs/__init__.py 2 hapostgres_addresses \
  's/^import json$/import hapostgres_addresses\n&/' \
  's/^\( *\)if auth and isinstance(auth, dict):$/&\n\1    hapostgres_addresses.add_last(self.name, ret)/'
change ha.py 2 hapostgres_addresses \
  's/^import time$/import hapostgres_addresses\n&/' \
  's/^        self\.cluster = cluster$/&\n        hapostgres_addresses.learn(cluster.members)/'
change postgresql/config.py 1 "'host', 'hostaddr', 'port'," "s/'host', 'port',$/'host', 'hostaddr', 'port',/"

# ignore_slots names single slots only; "all but those of members" needs a pattern. The name of a slot means itself as a pattern too.
change postgresql/slots.py 1 're\.fullmatch(matcher\["name"\], name)' \
  's/matcher\["name"\] == name/re.fullmatch(matcher["name"], name)/' \
  's/^import os$/&\nimport re/'

# The leader of a standby cluster goes by its member's name at the other cluster, too. Should a member there have the same one, which is
# usual where hosts are called alike, commits would wait for the wrong one.
own="ret\['application_name'\] = self\._postgresql\.name"
remote="if member.name.startswith('remote_member:'):"
longer="ret['application_name'] = self._postgresql.scope + '-' + self._postgresql.name"
change postgresql/config.py 1 "self\._postgresql\.scope + '-'" "s/^\( *\)$own$/&\n\1$remote\n\1    $longer/"

# A planned handover waits for clocks of one and two seconds: until PostgreSQL is asked again whether it has shut down, until replicas are
# asked for their position, and until a replica that may not take the lock, or the former leader, looks whom to follow. Commits on the new
# leader wait for the first of them. None of it makes the handover safe: a replica that lacks the last record is not handed the lock.
change postgresql/__init__.py 1 '^STOP_POLLING_INTERVAL = 0\.1$' 's/^\(STOP_POLLING_INTERVAL\) = 1$/\1 = 0.1/'
change ha.py 6 hapostgres_handover \
  's/^import time$/import hapostgres_handover\n&/' \
  '/time\.sleep(1)  # give replicas some more time to catch up$/d' \
  's/self\.is_failover_possible(\(.*cluster_lsn=checkpoint_location)\)/hapostgres_handover.prepare(self, \1/' \
  's/time\.sleep(2)  # Give a time to somebody to take the leader lock$/hapostgres_handover.wait(self.dcs)/' \
  's/\(self\.patroni\.request(member, timeout=\)2\(, retries=0)\)/\1hapostgres_handover.patience(self, member)\2/'

# Requests to etcd and answers of the REST API are sent in two parts, and the second waits 40 ms for the delayed ACK of the first
# (Nagle's algorithm). A change of leader takes some ten of them in a row. Both kinds of socket pass through this function.
change utils.py 1 TCP_NODELAY \
  's/^\( *\)for opt in keepalive_socket_options(.*/\1sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)\n&/'

# A former leader whose position is the highest, on a timeline of the past, must not be chosen; hapostgres_timelines.py says why.
change ha.py 2 hapostgres_timelines \
  's/^import time$/import hapostgres_timelines\n&/' \
  's/if my_wal_position < st\.wal_position:$/if hapostgres_timelines.is_ahead(self, st, my_wal_position):/'

# A member that stops, or whose PostgreSQL has crashed, tells so: who has to find out by himself takes seconds.
change __main__.py 2 hapostgres_handover \
  's/^import logging$/import hapostgres_handover\n&/' \
  's/self\.api\.shutdown()$/hapostgres_handover.shut_down(self)/' \
  's/self\.ha\.shutdown()$/self.api.shutdown()/' \
  's/Exception during [A-Za-z]*\.shutdown/Exception during shutdown/'
change api.py 2 hapostgres_handover \
  's/^import logging$/import hapostgres_handover\n&/' \
  "s/^\( *\)state = 'unknown'$/\1state = hapostgres_handover.state_of_silent(self.server.patroni)/"

# All that measures durations; hapostgres_time.py says why. The last module also tells people when it saw etcd, which stays the host's time.
for module in __main__ api ha utils dcs/etcd dcs/etcd3 postgresql/__init__; do
  change "$module.py" 1 '^import hapostgres_time as time$' 's/^import time$/import hapostgres_time as time/'
done
change dcs/__init__.py 2 '_cluster_valid_till.*time\.monotonic()' '/_cluster_valid_till/s/time\.time()/time.monotonic()/'

# A former leader that wrote much since its last checkpoint lacks WAL that pg_rewind reads. Without it, somebody has to copy its data anew.
rewind="cmd = \[self\._postgresql\.pgcommand('pg_rewind')\]"
restore="cmd.extend(['--restore-target-wal', '--config-file=/usr/local/share/hapostgres/rewind.conf'])"
change postgresql/rewind.py 1 'hapostgres/rewind\.conf' "s|^\( *\)$rewind$|&\n\1if not restore_command:\n\1    $restore|"

# Nobody else sees how full a member's disk is.
change api.py 2 hapostgres_metrics \
  's/^import logging$/import hapostgres_metrics\n&/' \
  's|^\( *metrics.* = \)\[\]$|\1hapostgres_metrics.disks(data=patroni.postgresql.data_dir, wal=patroni.postgresql.data_dir + "/pg_wal")|'
