ARG DEBIAN=trixie

# All images begin with the same steps, so that they share these layers through the build cache.
FROM debian:${DEBIAN}-slim AS updated
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

# Debian's PostgreSQL packages depend on Perl.
FROM updated AS with-perl
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends perl \
 && rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

FROM with-perl

# The same uid in every image of the cluster: secrets are mounted for it, and /run/hapg is shared with haproxy.
RUN groupadd --system --gid 999 metrics \
 && useradd --system --uid 999 --gid metrics --home-dir /nonexistent --no-create-home --shell /usr/sbin/nologin metrics

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      curl \
      haproxy \
      openssl \
      prometheus-pgbouncer-exporter \
      prometheus-postgres-exporter \
 && rm -rf /etc/haproxy/* \
      /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

COPY shared/require-versions.sh /tmp/
RUN bash /tmp/require-versions.sh haproxy 3.0.11 3.1 prometheus-pgbouncer-exporter 0.10 0.11 prometheus-postgres-exporter 0.17 0.18 \
 && rm /tmp/require-versions.sh

COPY metrics/entrypoint.sh /usr/local/bin/entrypoint
COPY metrics/leader-metrics.sh /usr/local/bin/leader-metrics
COPY metrics/healthcheck.sh /usr/local/bin/healthcheck
COPY shared/own-name.sh /usr/local/bin/own-name
COPY metrics/host-metrics.sh /usr/local/bin/host-metrics
COPY metrics/host-metrics.lua /usr/local/share/hapostgres/host-metrics.lua

# /run/hapg is the volume with haproxy's sockets: the first image that mounts a new volume gives it owner and mode, so all images have it alike.
RUN chmod 0755 /usr/local/bin/entrypoint /usr/local/bin/leader-metrics /usr/local/bin/healthcheck /usr/local/bin/host-metrics \
 && chmod 0644 /usr/local/bin/own-name /usr/local/share/hapostgres/host-metrics.lua \
 && install --directory --owner=999 --group=999 --mode=0770 /run/hapg

COPY shared/record-usage.sh /usr/local/bin/record-usage
RUN chmod 0755 /usr/local/bin/record-usage && install --directory --owner=999 --group=999 --mode=0770 /run/hapg-usage

# No program here runs with another's rights: nothing in the container needs them, and its user has none to gain.
RUN find / -xdev -type f -perm /6000 -exec chmod a-s {} +

ENV LANG=C.UTF-8

USER 999:999

ENTRYPOINT ["/usr/local/bin/entrypoint"]
