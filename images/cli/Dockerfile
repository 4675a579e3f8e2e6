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

FROM with-perl AS files

# From build.sh: the .NET runtime for the image's platform, and the program. Their modes depend on the builder's umask.
COPY dotnet /files/dotnet
COPY program /files/program
RUN find /files -type d -exec chmod 0755 {} + \
 && find /files -type f -exec chmod 0644 {} + \
 && chmod 0755 /files/program/hapg

FROM with-perl

# OpenSSL signs certificates; psql is what the command of that name starts.
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends ca-certificates libssl3t64 libstdc++6 postgresql-client \
 && rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

COPY --from=files /files/dotnet /usr/share/dotnet
COPY --from=files /files/program /usr/lib/hapg

# For the status page's service: the first image that mounts the volume of the proxy's sockets gives it owner and mode.
RUN install --directory --owner=999 --group=999 --mode=0770 /run/hapg

COPY shared/record-usage.sh /usr/local/bin/record-usage
RUN chmod 0755 /usr/local/bin/record-usage && install --directory --owner=999 --group=999 --mode=0770 /run/hapg-usage

# No program here runs with another's rights: nothing in the container needs them, and its user has none to gain.
RUN find / -xdev -type f -perm /6000 -exec chmod a-s {} +

# The container is read-only: the runtime must not want to write.
ENV LANG=C.UTF-8 DOTNET_EnableDiagnostics=0 DOTNET_ROOT=/usr/share/dotnet

# scripts/hapg.sh gives it the caller's uid, so that files that it writes are the caller's.
USER 999:999

# Fails the build if the copied runtime cannot run in this image.
RUN ["/usr/lib/hapg/hapg", "--version"]

ENTRYPOINT ["/usr/lib/hapg/hapg"]
