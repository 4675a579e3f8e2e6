# No Grafana: Debian has none. See serve.py.
ARG BASE
FROM ${BASE}
USER root
RUN install --directory --mode=0777 /var/lib/grafana
COPY serve.py /serve.py
USER 472
STOPSIGNAL SIGINT
ENTRYPOINT ["python3", "/serve.py"]
