#!/usr/bin/env bash
# Prints what this image lacks, and the versions of its programs, as an agent's response. Most images have no Python.
#
# HAPG_PROGRAMS are paths, or names in PATH. The PostgreSQL in HAPG_BIN must have HAPG_EXTENSIONS, HAPG_LIBRARIES and HAPG_LOCALES.
set -euo pipefail

missing='' versions='' lacks_module=false
lacks() { missing+="${missing:+,}\"${1//[\"\\]/?}\""; }

for program in $HAPG_PROGRAMS; do
  if ! path=$(type -P "$program") || [[ ! -x $path ]]; then
    lacks "$program"
  elif [[ ${program##*/} =~ ^(postgres|patroni|pgbackrest|etcd|pgbouncer|haproxy)$ ]]; then
    case $program in
      haproxy) said=$(haproxy -v) ;;
      pgbackrest) said=$(pgbackrest version) ;;
      *) said=$("$path" --version) ;;
    esac
    [[ ! $said =~ [0-9]+(\.[0-9]+)+ ]] || versions+="${versions:+,}{\"program\":\"${program##*/}\",\"version\":\"${BASH_REMATCH[0]}\"}"
  fi
done

if [[ -x $HAPG_BIN/postgres ]]; then
  python3 -s -c 'import psycopg2.extras, sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null ||
    lacks 'python3 (3.10 or later) with psycopg2'
  id --user --name >/dev/null 2>&1 || lacks "a user with UID $EUID"
  for locale in $HAPG_LOCALES; do
    [[ -z $(exec 2>&1; LC_ALL=$locale) ]] || lacks "the locale $locale"
  done
  extensions=$("$HAPG_BIN/pg_config" --sharedir)/extension
  for extension in $HAPG_EXTENSIONS; do
    [[ -e $extensions/$extension.control ]] || lacks "the extension $extension"
  done
  libraries=$("$HAPG_BIN/pg_config" --pkglibdir)
  for library in $HAPG_LIBRARIES; do
    [[ -e $libraries/$library.so ]] || lacks "the library $library"
  done
  [[ -e $libraries/plugins/hapostgres_commit.so ]] || lacks_module=true
fi
printf '{"version":1,"result":{"lacks":[%s],"versions":[%s],"lacks_commit_module":%s}}\n' "$missing" "$versions" "$lacks_module"
