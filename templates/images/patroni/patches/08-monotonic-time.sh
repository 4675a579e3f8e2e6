# shellcheck shell=bash
# All that measures durations; hapostgres_time.py says why. The last module also tells people when it saw etcd, which stays the host's time.
for module in __main__ api ha utils dcs/etcd dcs/etcd3 postgresql/__init__; do
  change "$module.py" 1 '^import hapostgres_time as time$' 's/^import time$/import hapostgres_time as time/'
done
change dcs/__init__.py 2 '_cluster_valid_till.*time\.monotonic()' '/_cluster_valid_till/s/time\.time()/time.monotonic()/'
