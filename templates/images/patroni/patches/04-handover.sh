# shellcheck shell=bash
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
