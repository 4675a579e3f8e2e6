ARG DEBIAN=trixie

# All images begin with the same steps, so that they share these layers through the build cache.
FROM debian:${DEBIAN}-slim AS updated
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

FROM updated

# The same uid in every image of the cluster, made before Debian's package would choose one: secrets are mounted for it.
RUN groupadd --system --gid 999 etcd \
 && useradd --system --uid 999 --gid etcd --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends curl etcd-client etcd-server \
 && rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

COPY shared/require-versions.sh /tmp/
RUN bash /tmp/require-versions.sh etcd-server 3.5 3.6 \
 && rm /tmp/require-versions.sh

COPY shared/hold-directory.sh /usr/local/bin/hold-directory
COPY etcd/entrypoint.sh /usr/local/bin/entrypoint
COPY etcd/membership.sh /usr/local/bin/etcd-membership
COPY etcd/restored.sh /usr/local/bin/etcd-restored
COPY etcd/healthcheck.sh /usr/local/bin/healthcheck
COPY shared/own-name.sh /usr/local/bin/own-name
COPY etcd/yield-leadership.sh /usr/local/bin/yield-leadership

# A new volume takes over owner and mode of this directory; etcd wants it for itself.
RUN chmod 0755 /usr/local/bin/entrypoint /usr/local/bin/healthcheck /usr/local/bin/yield-leadership \
 && chmod 0644 /usr/local/bin/hold-directory /usr/local/bin/own-name /usr/local/bin/etcd-membership /usr/local/bin/etcd-restored \
 && install --directory --owner=etcd --group=etcd --mode=0700 /var/lib/etcd

COPY shared/record-usage.sh /usr/local/bin/record-usage
RUN chmod 0755 /usr/local/bin/record-usage && install --directory --owner=999 --group=999 --mode=0770 /run/hapg-usage

# No program here runs with another's rights: nothing in the container needs them, and its user has none to gain.
RUN find / -xdev -type f -perm /6000 -exec chmod a-s {} +

ENV LANG=C.UTF-8 \
    ETCD_DATA_DIR=/var/lib/etcd \
    ETCD_LISTEN_METRICS_URLS=http://127.0.0.1:2381

USER 999:999

# etcd hands its leadership over and closes its log on SIGTERM (and on SIGINT).
STOPSIGNAL SIGTERM

ENTRYPOINT ["/usr/local/bin/entrypoint"]
