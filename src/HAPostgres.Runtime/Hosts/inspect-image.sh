#!/usr/bin/env bash
# Says what the image in which it runs lacks ("lacks|what"), and the versions of its programs ("version|program|number").
#
# HAPG_PROGRAMS are paths, or names on the PATH. Of PostgreSQL in HAPG_BIN it wants HAPG_EXTENSIONS, HAPG_LIBRARIES and HAPG_LOCALES.
# It prints "no-commit-module" if that PostgreSQL does not have the commit module.
set -euo pipefail

for program in $HAPG_PROGRAMS; do
  if ! path=$(type -P "$program") || [[ ! -x $path ]]; then
    echo "lacks|$program"
  elif [[ ${program##*/} =~ ^(postgres|patroni|pgbackrest|etcd|pgbouncer|haproxy)$ ]]; then
    case $program in
      haproxy) said=$(haproxy -v) ;;
      pgbackrest) said=$(pgbackrest version) ;;
      *) said=$("$path" --version) ;;
    esac
    [[ ! $said =~ [0-9]+(\.[0-9]+)+ ]] || echo "version|${program##*/}|${BASH_REMATCH[0]}"
  fi
done

[[ -x $HAPG_BIN/postgres ]] || exit 0
id --user --name >/dev/null 2>&1 || echo "lacks|a user with UID $EUID"
for locale in $HAPG_LOCALES; do
  [[ -z $(exec 2>&1; LC_ALL=$locale) ]] || echo "lacks|the locale $locale"
done
extensions=$("$HAPG_BIN/pg_config" --sharedir)/extension
for extension in $HAPG_EXTENSIONS; do
  [[ -e $extensions/$extension.control ]] || echo "lacks|the extension $extension"
done
libraries=$("$HAPG_BIN/pg_config" --pkglibdir)
for library in $HAPG_LIBRARIES; do
  [[ -e $libraries/$library.so ]] || echo "lacks|the library $library"
done
[[ -e $libraries/plugins/hapostgres_commit.so ]] || echo no-commit-module
