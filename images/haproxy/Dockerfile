# This version of HAProxy requires the filter in the TCP backends of haproxy.cfg. See the comment there.
ARG DEBIAN=trixie

# All images begin with the same steps, so that they share these layers through the build cache.
FROM debian:${DEBIAN}-slim AS updated
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

FROM updated

# The same uid in every image of the cluster: secrets are mounted for it, and /run/hapg is shared with pgbouncer.
RUN groupadd --system --gid 999 haproxy \
 && useradd --system --uid 999 --gid haproxy --home-dir /nonexistent --no-create-home --shell /usr/sbin/nologin haproxy

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends haproxy \
 && rm -rf /etc/haproxy/* \
      /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

COPY shared/require-versions.sh /tmp/
RUN bash /tmp/require-versions.sh haproxy 3.0.11 3.1 \
 && rm /tmp/require-versions.sh

COPY haproxy/entrypoint.sh /usr/local/bin/entrypoint
COPY haproxy/healthcheck.sh /usr/local/bin/healthcheck
COPY shared/own-name.sh /usr/local/bin/own-name
COPY haproxy/scripts.cfg haproxy/*.lua /usr/local/share/hapostgres/

# /run/hapg is the volume with the sockets for pgbouncer: the first image that mounts a new volume gives it owner and mode, so both images have it alike.
RUN chmod 0755 /usr/local/bin/entrypoint /usr/local/bin/healthcheck \
 && chmod 0644 /usr/local/bin/own-name /usr/local/share/hapostgres/* \
 && install --directory --owner=999 --group=999 --mode=0770 /run/hapg

COPY shared/record-usage.sh /usr/local/bin/record-usage
RUN chmod 0755 /usr/local/bin/record-usage && install --directory --owner=999 --group=999 --mode=0770 /run/hapg-usage

# No program here runs with another's rights: nothing in the container needs them, and its user has none to gain.
RUN find / -xdev -type f -perm /6000 -exec chmod a-s {} +

ENV LANG=C.UTF-8

USER 999:999

# Closes the listeners and lets connections end by themselves, up to hard-stop-after in haproxy.cfg. SIGTERM would cut them at once.
STOPSIGNAL SIGUSR1

ENTRYPOINT ["/usr/local/bin/entrypoint"]
