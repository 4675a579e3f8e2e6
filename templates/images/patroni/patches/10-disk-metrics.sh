# shellcheck shell=bash
# Nobody else sees how full a member's disk is.
change api.py 2 hapostgres_metrics \
  's/^import logging$/import hapostgres_metrics\n&/' \
  's|^\( *metrics.* = \)\[\]$|\1hapostgres_metrics.disks(data=patroni.postgresql.data_dir, wal=patroni.postgresql.data_dir + "/pg_wal")|'
