# shellcheck shell=bash
# A former leader whose position is the highest, on a timeline of the past, must not be chosen; hapostgres_timelines.py says why.
change ha.py 2 hapostgres_timelines \
  's/^import time$/import hapostgres_timelines\n&/' \
  's/if my_wal_position < st\.wal_position:$/if hapostgres_timelines.is_ahead(self, st, my_wal_position):/'
