ARG DEBIAN=trixie

# All images begin with the same steps, so that they share these layers through the build cache.
FROM debian:${DEBIAN}-slim AS updated
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

FROM updated

# The same uid in every image of the cluster: secrets are mounted for it, and setup gives it the directory on the host.
RUN groupadd --system --gid 999 prometheus \
 && useradd --system --uid 999 --gid prometheus --home-dir /nonexistent --no-create-home --shell /usr/sbin/nologin prometheus

# Alertmanager verifies HTTPS and STARTTLS receivers with ca-certificates.
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade --yes \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      ca-certificates \
      curl \
      prometheus \
      prometheus-alertmanager \
 && rm -rf /etc/prometheus/* \
      /var/lib/apt/lists/* /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/log/apt /var/log/*.log

COPY shared/require-versions.sh /tmp/
RUN bash /tmp/require-versions.sh prometheus 2.53 3 prometheus-alertmanager 0.28 0.29 \
 && rm /tmp/require-versions.sh

COPY prometheus/entrypoint.sh /usr/local/bin/entrypoint
COPY prometheus/healthcheck.sh /usr/local/bin/healthcheck
COPY prometheus/notifications.sh /usr/local/bin/notifications
COPY prometheus/heartbeat.sh /usr/local/bin/heartbeat
COPY prometheus/redact-urls.pl /usr/local/bin/redact-urls
COPY prometheus/messages/ /etc/prometheus/messages
COPY shared/own-name.sh /usr/local/bin/own-name

# prometheus.yml names the two files beside it, as it does for a Prometheus elsewhere.
RUN chmod 0755 /usr/local/bin/entrypoint /usr/local/bin/healthcheck /usr/local/bin/notifications /usr/local/bin/heartbeat \
      /usr/local/bin/redact-urls /etc/prometheus/messages \
 && chmod 0644 /usr/local/bin/own-name /etc/prometheus/messages/* \
 && ln -s /run/secrets/ca.crt /etc/prometheus/ca.crt \
 && ln -s /run/secrets/metrics_password /etc/prometheus/password \
 && ln -s /tmp/rules.d /etc/prometheus/rules.d \
 && printf 'alertmanager.url: https://localhost:9093/alertmanager\nhttp.config.file: /tmp/login.yml\n' >/etc/prometheus/amtool.yml \
 && install --directory --owner=999 --group=999 --mode=0700 /var/lib/prometheus

COPY shared/record-usage.sh /usr/local/bin/record-usage
RUN chmod 0755 /usr/local/bin/record-usage && install --directory --owner=999 --group=999 --mode=0770 /run/hapg-usage

# No program here runs with another's rights: nothing in the container needs them, and its user has none to gain.
RUN find / -xdev -type f -perm /6000 -exec chmod a-s {} +

ENV LANG=C.UTF-8

USER 999:999

ENTRYPOINT ["/usr/local/bin/entrypoint"]
