#!/usr/bin/env bash
# A method of Patroni's create_replica_methods.
exec python3 -m hapg_agent.repository.replica upstream "$@"
