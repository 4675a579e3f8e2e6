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

FROM with-perl AS preloaded

RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends gcc libc6-dev libc-ares-dev libevent-dev libssl-dev
COPY pgbouncer/*.c /
RUN compile='gcc -O2 -Wall -Wextra -Werror -shared -fPIC' \
 && $compile -o /preloaded.so /hold-clients.c /hosts-file.c /search-path.c /source-limit.c \
 && $compile -o /message-guard.so /message-guard.c

FROM with-perl

# The same uid in every image of the cluster: secrets are mounted for it, and /run/hapg is shared with haproxy.
RUN groupadd --system --gid 999 pgbouncer \
 && useradd --system --uid 999 --gid pgbouncer --home-dir /nonexistent --no-create-home --shell /usr/sbin/nologin pgbouncer

# PgBouncer comes from Debian testing, on the image's own mirror. Another package comes from there only if PgBouncer requires that version.
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && sed '/^$/Q; s/^Suites:.*/Suites: forky/' /etc/apt/sources.list.d/debian.sources >/etc/apt/sources.list.d/pgbouncer.sources \
 && printf 'Package: *\nPin: release n=forky\nPin-Priority: 100\n' >/etc/apt/preferences.d/pgbouncer \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends pgbouncer/forky python3-minimal \
 && rm -rf /etc/pgbouncer/* \
      /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

COPY shared/require-versions.sh /tmp/
RUN bash /tmp/require-versions.sh pgbouncer 1.26.1 2 \
 && rm /tmp/require-versions.sh

COPY --from=preloaded /preloaded.so /message-guard.so /usr/local/lib/hapostgres/
COPY pgbouncer/check-message-guard.sh /tmp/
RUN bash /tmp/check-message-guard.sh && rm /tmp/check-message-guard.sh

COPY pgbouncer/entrypoint.sh /usr/local/bin/entrypoint
COPY pgbouncer/healthcheck.sh /usr/local/bin/healthcheck
COPY shared/own-name.sh /usr/local/bin/own-name
COPY agent/hapg_agent/__init__.py /usr/lib/python3/dist-packages/hapg_agent/
COPY agent/hapg_agent/common/__init__.py agent/hapg_agent/common/service.py agent/hapg_agent/common/tls.py \
     /usr/lib/python3/dist-packages/hapg_agent/common/
COPY agent/hapg_agent/pooler/*.py /usr/lib/python3/dist-packages/hapg_agent/pooler/

# /run/hapg is the volume with haproxy's sockets: the first image that mounts a new volume gives it owner and mode, so both images have it alike.
# A tmpfs that is mounted over /run/pgbouncer belongs to root but takes over its mode: 1777 lets the root file system be read-only.
# COPY keeps the modes of the build context, which depend on the builder's umask.
RUN chmod 0644 /usr/local/bin/* \
 && chmod -R u=rwX,go=rX /usr/lib/python3/dist-packages/hapg_agent \
 && chmod 0755 /usr/local/bin/entrypoint /usr/local/bin/healthcheck \
 && install --directory --owner=999 --group=999 --mode=0770 /run/hapg \
 && install --directory --owner=999 --group=999 --mode=1777 /run/pgbouncer

# Python cannot cache bytecode on a read-only file system. It validates these files by hash, so a derived image can replace a module.
RUN python3 -m compileall -q --invalidation-mode checked-hash /usr/lib/python3/dist-packages/hapg_agent

COPY shared/record-usage.sh /usr/local/bin/record-usage
RUN chmod 0755 /usr/local/bin/record-usage && install --directory --owner=999 --group=999 --mode=0770 /run/hapg-usage

# No program here runs with another's rights: nothing in the container needs them, and its user has none to gain.
RUN find / -xdev -type f -perm /6000 -exec chmod a-s {} +

ENV LANG=C.UTF-8

USER 999:999

# Refuses new clients and ends when running transactions (in session pooling: sessions) are over; the service's stop_grace_period sets the limit.
# SIGTERM would wait for every client to leave, which pooled applications never do; SIGQUIT would cut transactions.
STOPSIGNAL SIGINT

ENTRYPOINT ["/usr/local/bin/entrypoint"]
