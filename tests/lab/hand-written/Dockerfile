# The baseline of build/faults.sh: the same releases of all programs, without the patches, libraries and helpers of the product.
# The images keep what the deployment needs: the first start of the cluster, and the backups.
ARG TAG
FROM debian:trixie-slim AS patroni-package
COPY fetch-patroni.sh /tmp/
RUN apt-get update && bash /tmp/fetch-patroni.sh /tmp/patroni

FROM hapostgres/patroni:${TAG}-pg17 AS patroni
USER root
RUN cd /usr/lib/python3/dist-packages && rm -r patroni hapostgres_keep_lock.pth /etc/patroni/*
COPY --from=patroni-package /tmp/patroni/usr/lib/python3/dist-packages/patroni /usr/lib/python3/dist-packages/patroni
COPY patroni.sh /usr/local/bin/entrypoint
RUN python3 -m compileall -q /usr/lib/python3/dist-packages/patroni \
 && sed --in-place /hapg_agent.election/d /usr/local/bin/post-bootstrap \
 && chmod 0755 /usr/local/bin/entrypoint
USER 999:999

FROM hapostgres/etcd:${TAG} AS etcd
USER root
RUN : >/usr/local/bin/yield-leadership
USER 999:999

FROM hapostgres/pgbouncer:${TAG} AS pgbouncer
USER root
COPY pgbouncer.sh /usr/local/bin/entrypoint
RUN printf '#!/bin/bash\n: </dev/tcp/127.0.0.1/6432\n' >/usr/local/bin/healthcheck \
 && chmod 0755 /usr/local/bin/entrypoint
USER 999:999

FROM hapostgres/haproxy:${TAG} AS haproxy
USER root
RUN mv /usr/local/bin/entrypoint /usr/local/bin/product-entrypoint
COPY haproxy.sh /usr/local/bin/entrypoint
RUN chmod 0755 /usr/local/bin/entrypoint
USER 999:999
