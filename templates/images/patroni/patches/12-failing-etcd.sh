# shellcheck shell=bash
# A leader whose request meets a member of etcd at its end keeps its role; hapostgres_etcd.py says why it would not.
change dcs/etcd.py 2 hapostgres_etcd \
  's/^import json$/import hapostgres_etcd\n&/' \
  "s/^\( *\)response\.data\.decode('utf-8')$/&\n\1hapostgres_etcd.raise_for_failure(response)/"
