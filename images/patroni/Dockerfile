# With Debian's packages, the release depends on the PostgreSQL version: 15 bookworm, 17 trixie, 18 forky. With PGDG, it is always trixie.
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

# Debian 12 does not know the archive of superseded packages, so every PostgreSQL version downloads Patroni with Debian 13.
FROM debian:trixie-slim AS patroni-package
COPY patroni/patches/fetch-patroni.sh /tmp/
RUN apt-get update && bash /tmp/fetch-patroni.sh /tmp/patroni

FROM with-perl AS base
ARG PG_MAJOR=17

COPY patroni/source /tmp/source
RUN bash /tmp/source/configure.sh "${PG_MAJOR}" && rm -r /tmp/source

FROM base AS modules
ARG PG_MAJOR=17

# The package with the server's headers is only unpacked: installing it would also install LLVM.
WORKDIR /build
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends gcc libc6-dev \
 && apt-get download "postgresql-server-dev-${PG_MAJOR}" \
 && dpkg --extract ./*.deb .
COPY patroni/commit/*.c patroni/commit/*.h commit/
COPY patroni/pooling/*.c patroni/pooling/*.h pooling/
RUN for module in commit pooling; do \
      gcc -O2 -Wall -Werror -D_GNU_SOURCE -fno-strict-aliasing -fwrapv -shared -fPIC -Wl,-Bsymbolic \
        -I "usr/include/postgresql/${PG_MAJOR}/server" -o "hapostgres_$module.so" "$module"/*.c || exit; \
    done

FROM base
ARG PG_MAJOR=17

# The same uid in every image of the cluster, made before Debian's package would choose one: secrets are mounted for it.
RUN groupadd --system --gid 999 postgres \
 && useradd --system --uid 999 --gid postgres --home-dir /var/lib/postgresql --shell /bin/bash postgres

# Patroni makes the cluster, so Debian's package must not.
# Clients name time zones such as Asia/Calcutta and US/Eastern, which are a package of their own after bookworm.
# pgBackRest verifies cloud storage services with ca-certificates.
RUN install --directory /etc/postgresql-common/createcluster.d \
 && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/hapostgres.conf \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      ca-certificates \
      curl \
      pgbackrest \
      "postgresql-${PG_MAJOR}" \
      python3-croniter \
      python3-etcd \
      python3-psycopg2 \
      '?exact-name(tzdata-legacy)' \
 && rm -rf /etc/ssl/private/ssl-cert-snakeoil.key /etc/ssl/certs/ssl-cert-snakeoil.pem \
      /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

COPY shared/require-versions.sh /tmp/
RUN . /etc/os-release \
 && case "${VERSION_CODENAME}-${PG_MAJOR}" in \
      bookworm-*) bash /tmp/require-versions.sh pgbackrest 2.45 2.46 ;; \
      *-18) bash /tmp/require-versions.sh pgbackrest 2.60 3 ;; \
      *) bash /tmp/require-versions.sh pgbackrest 2.55 2.56 ;; \
    esac \
 && rm /tmp/require-versions.sh

# Debian 12 has no python3-ydiff, and patronictl also works with python3-cdiff. The sample files would be read as configuration.
COPY patroni/patches/patch-patroni.sh patroni/patches/*.patch /tmp/patches/
COPY --from=patroni-package /tmp/patroni.deb /tmp/
RUN apt-get update \
 && dpkg-deb --raw-extract /tmp/patroni.deb /tmp/patroni \
 && sed --in-place '/^Depends:/s/ python3-ydiff,//' /tmp/patroni/DEBIAN/control \
 && dpkg-deb --build /tmp/patroni \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends patch /tmp/patroni.deb \
 && apt-mark hold patroni \
 && bash /tmp/patches/patch-patroni.sh /usr/lib/python3/dist-packages \
 && dpkg --purge patch \
 && rm -rf /etc/patroni/* /tmp/patches /tmp/patroni* \
      /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

# For the extensions and locales of one cluster that PostgreSQL's own package lacks.
COPY patroni/packages /usr/local/share/hapostgres/packages
RUN chmod 0644 /usr/local/share/hapostgres/packages \
 && if grep --invert-match '^#' /usr/local/share/hapostgres/packages >/tmp/packages; then \
      apt-get update \
      && xargs env DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends </tmp/packages \
      && rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log; \
    fi \
 && rm /tmp/packages

# No program here runs with another's rights: nothing in the container needs them, and its user has none to gain.
RUN find / -xdev -type f -perm /6000 -exec chmod a-s {} +

# Each script is installed without its extension. COPY keeps the modes of the build context, which depend on the builder's umask.
# A tmpfs that is mounted over a directory belongs to root but takes over its mode: 1777 lets the root file system be read-only.
COPY shared/hold-directory.sh shared/own-name.sh shared/record-usage.sh patroni/*.sh patroni/backups/*.sh patroni/replicas/*.sh /tmp/bin/
COPY patroni/replicas/rewind.conf /usr/local/share/hapostgres/
COPY patroni/commit/patroni.yml /etc/patroni/05-commit-module.yml
COPY patroni/election.yml /etc/patroni/06-election.yml
COPY --from=modules /build/hapostgres_*.so /usr/lib/postgresql/${PG_MAJOR}/lib/plugins/
RUN for script in /tmp/bin/*.sh; do install --mode=0755 "$script" "/usr/local/bin/$(basename "$script" .sh)"; done \
 && rm -r /tmp/bin \
 && chmod 0644 /usr/local/share/hapostgres/rewind.conf /etc/patroni/* \
 && install --directory --owner=postgres --group=postgres --mode=0700 /var/lib/postgresql \
 && install --directory --owner=postgres --group=postgres --mode=1777 /run/postgresql \
 && install --directory --owner=postgres --group=postgres --mode=0770 /run/hapg-usage \
 && chmod 1777 /var/log/pgbackrest /var/spool/pgbackrest

# These parts of the package run without hapg. Jobs bring their own code.
WORKDIR /usr/lib/python3/dist-packages
COPY agent/hapg_agent/__init__.py hapg_agent/
COPY agent/hapg_agent/common/*.py hapg_agent/common/
COPY agent/hapg_agent/election/*.py hapg_agent/election/
COPY agent/hapg_agent/member/*.py hapg_agent/member/
COPY agent/hapg_agent/patches/*.py hapg_agent/patches/
COPY agent/hapg_agent/repository/*.py hapg_agent/repository/

# Python cannot cache bytecode on a read-only file system. It validates these files by hash, so a derived image can replace a module.
RUN chmod -R u=rwX,go=rX hapg_agent \
 && ln --symbolic hapg_agent/patches/hapostgres_keep_lock.py . \
 && echo 'import hapostgres_keep_lock' >hapostgres_keep_lock.pth \
 && python3 -m compileall -q -f --invalidation-mode checked-hash "$PWD/hapostgres_keep_lock.py" "$PWD/hapg_agent"

# The build fails if the lock's descriptor does not reach a process that is started like PostgreSQL.
RUN program="from hapg_agent.patches import hapostgres_start; hapostgres_start.detach(['readlink', '/proc/self/fd/9'], {})" \
 && test "$(HAPG_LOCK_DESCRIPTOR=9 python3 -B -c "$program" 9</var/lib/postgresql)" = /var/lib/postgresql

# The OOM killer prefers the postmaster's children to the postmaster and Patroni. commit/oom_score.c puts client sessions first.
ENV PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj \
    PG_OOM_ADJUST_VALUE=200

ENV LANG=C.UTF-8 \
    PATH=/usr/lib/postgresql/${PG_MAJOR}/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    PATRONICTL_CONFIG_FILE=/etc/patroni \
    PATRONI_POSTGRESQL_BIN_PG_ISREADY=/usr/local/bin/replay-isready \
    PYTHONDONTWRITEBYTECODE=1

USER 999:999
WORKDIR /var/lib/postgresql

# Patroni stops PostgreSQL (fast, with a checkpoint), then gives up the leader key, so a replica takes over at once.
STOPSIGNAL SIGTERM

ENTRYPOINT ["/usr/local/bin/entrypoint"]
