#!/usr/bin/env bash
# Says what each of HAPG_FILES belongs to, in the first of HAPG_HOSTS that answers: "table public.orders", or nothing where it is not known.
# A line of HAPG_FILES is a file below the data directory and its database, with "|" between them. (A database's name may have one, a file
# not.)
set -euo pipefail

relation() { # FILE DATABASE
  local tablespace=0 number=${1##*/}
  case $1 in
    pg_tblspc/*) tablespace=$(cut -d/ -f2 <<<"$1") ;;
    global/*) tablespace=1664 ;;
  esac
  PGDATABASE=${2:-postgres} psql -XqAt -v ON_ERROR_STOP=1 -v tablespace="$tablespace" -v number="${number%%[!0-9]*}" \
    "host=$HAPG_HOSTS port=$HAPG_PORT user=$HAPG_SUPERUSER sslmode=verify-full" <<'SQL'
SELECT CASE r.relkind WHEN 'i' THEN 'index' WHEN 'S' THEN 'sequence' WHEN 'm' THEN 'materialized view' ELSE 'table' END
  || format(' %I.%I', n.nspname, r.relname)
FROM pg_class c
LEFT JOIN pg_index i ON i.indexrelid = c.oid AND c.relnamespace = 'pg_toast'::regnamespace
-- What a table keeps elsewhere is named by the table.
JOIN pg_class r ON r.oid = coalesce((SELECT oid FROM pg_class WHERE reltoastrelid = coalesce(i.indrelid, c.oid)), c.oid)
JOIN pg_namespace n ON n.oid = r.relnamespace
WHERE c.oid = pg_filenode_relation(:'tablespace', :'number');
SQL
}

while IFS='|' read -r file database; do
  found=$(relation "$file" "$database") || found=
  printf '%s|%s\n' "$file" "$found"
done <<<"$HAPG_FILES"
