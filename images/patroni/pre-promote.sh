#!/usr/bin/env bash
# Patroni's pre_promote hook. The election's watcher is already running, so it answers faster than a new interpreter. If it does not
# permit the promotion, the interpreter decides. exec keeps Patroni as the parent, which the election must be able to stop.
curl --silent --fail --max-time 1 --unix-socket /run/postgresql/election http://election || exec python3 -m hapg_agent.election promote
