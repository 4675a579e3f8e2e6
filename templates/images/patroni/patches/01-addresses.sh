# shellcheck shell=bash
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
