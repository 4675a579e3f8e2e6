# Patroni and etcd without what our images add to them, for the hand-written stack of build/faults.sh. No part of the product.
ARG TAG
FROM hapostgres/patroni:${TAG}-pg17 AS patroni
USER root
# Debian 13's package replaces the patched Patroni, and only Patroni monitors PostgreSQL.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends --allow-downgrades --allow-change-held-packages \
      --option Dpkg::Options::=--force-confnew patroni/trixie \
 && rm -rf /var/lib/apt/lists/* /etc/patroni/* \
 && : >/usr/local/bin/watch-postmaster
USER 999:999

FROM hapostgres/etcd:${TAG} AS etcd
USER root
# Its leader stays where it is.
RUN : >/usr/local/bin/yield-leadership
USER 999:999
