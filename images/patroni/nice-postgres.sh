#!/bin/sh
# Patroni starts PostgreSQL through this script. If busy sessions had Patroni's priority, they could starve it and the health check, and
# Swarm would replace a working leader. The priority applies only within the container, so PostgreSQL keeps its share of the host.
exec nice -n 19 "$(command -v postgres)" "$@"
