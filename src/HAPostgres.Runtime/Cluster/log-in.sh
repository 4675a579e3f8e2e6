#!/usr/bin/env bash
# Begins a script that asks PostgreSQL as HAPG_SUPERUSER. The password reaches psql by a file: no command line ever shows it.
umask 077
PGPASSFILE=${TMPDIR:-/tmp}/pgpass
printf '*:*:*:%s:%s\n' "$HAPG_SUPERUSER" "$(sed 's/[\\:]/\\&/g' /run/secrets/superuser_password)" >"$PGPASSFILE"
export PGPASSFILE PGSSLROOTCERT=/run/secrets/ca.crt PGCONNECT_TIMEOUT=5
export PGSSLCERT=/run/secrets/internal-client.crt PGSSLKEY=/run/secrets/internal-client.key

# The owner of a database chooses the settings of every session in it (ALTER DATABASE ... SET), including the superuser's. Options of the
# connection take precedence and apply before the first statement. A script may append to PGOPTIONS, but must not replace it.
# Names resolve only to built-in objects, and statements run as the superuser, for whom no row security policy is evaluated.
PGOPTIONS='-c search_path=pg_catalog,pg_temp -c role=none'
# The server reads quoted text as it was written. SQL_ASCII means no conversion, so it works with every database encoding.
PGOPTIONS+=' -c standard_conforming_strings=on -c client_encoding=SQL_ASCII -c lc_messages=C -c client_min_messages=warning'
PGOPTIONS+=' -c default_transaction_read_only=off -c default_transaction_isolation=read\ committed -c local_preload_libraries='
PGOPTIONS+=' -c statement_timeout=0 -c idle_session_timeout=0 -c idle_in_transaction_session_timeout=0'
# Jobs run in the members' image. Servers before version 17 reject a connection that sets this parameter.
compgen -G '/usr/lib/postgresql/1[0-6]/bin/postgres' >/dev/null || PGOPTIONS+=' -c transaction_timeout=0'
# DDL that waits for a lock blocks all later queries on the same object.
HAPG_LOCK_TIMEOUT=5s
export PGOPTIONS+=" -c lock_timeout=$HAPG_LOCK_TIMEOUT"
