#!/usr/bin/env bash
# Reads off Debian's packages which of them has which extension, library or locale, for a cluster's own image.
# Also lists the versions in which each extension can be created, and the schema that its control file requires.
#
#   build/extension-packages.sh [MAJOR...]     writes src/HAPostgres.Compiler/Parameters/packages-MAJOR.tsv; all where none is named
#
# Needs an engine (build/engine.sh up) and Debian's packages, some hundred megabytes for each version.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# shellcheck disable=SC2016 # For the shell in the container.
list='
set -euo pipefail
apt-get update -qq
mkdir /tmp/packages /tmp/root && cd /tmp/packages
apt-cache search --names-only "^postgresql-([a-z0-9]+-$PG_MAJOR\$|$PG_MAJOR-)" | cut -d " " -f 1 |
  grep -v "dbgsym\|^postgresql-[a-z]*-$PG_MAJOR-" >names
apt-get download -qq -o APT::Sandbox::User=root $(<names)
printf "kind\tname\tpackage\n"
for file in *.deb; do
  dpkg-deb --fsys-tarfile "$file" | tar --extract --verbose --exclude="*.bc" --exclude=./usr/share/doc --directory=/tmp/root |
    awk -v package="${file%%_*}" -v OFS="\t" -v major="$PG_MAJOR" "
    { name = \$0; sub(/.*\//, \"\", name) }
    package == \"postgresql-\" major { next } # Every image has it.
    # They cannot be created as Debian has them: without a script, without a version, without the data of ClamAV.
    name ~ /^(decoderbufs|pg_proctab|pg_snakeoil)[.]control\$/ { next }
    # They need several libraries loaded and settings of their own, and one of them Citus.
    name ~ /^documentdb.*[.]control\$/ { next }
    # PostgreSQL 15 refuses their operators.
    major == 15 && name ~ /^(debversion|pg_sphere|rdkit)[.]control\$/ { next }
    # Debian links postgis.control to postgis-3.control; the scripts are of no use without the library.
    { sub(/-scripts\$/, \"\", package) }
    \$0 ~ \"/postgresql/\" major \"/extension/[^/]*[.]control\$\" && name !~ /--/ {
      sub(/(-[0-9]+)?[.]control\$/, \"\", name); print \"extension\", name, package
    }
    \$0 ~ \"/postgresql/\" major \"/lib/[^/]*[.]so\$\" { sub(/[.]so\$/, \"\", name); print \"library\", name, package }"
done | LC_ALL=C sort --reverse | awk "!seen[\$1, \$2]++" | LC_ALL=C sort # Where two packages have one: postgis-3, not address-standardizer.
apt-get download -qq -o APT::Sandbox::User=root locales-all
# Each has a form for UTF-8. Where that is the only one, as of en_IN, its folder does not say so.
dpkg-deb --fsys-tarfile locales-all_*.deb | tar --list |
  sed -nE "s|^[.]/usr/lib/locale/([a-z]+_[A-Z]+)([.]utf8)?/?\$|locale\t\1.utf8\tlocales-all|p" | LC_ALL=C sort --unique
cd "/tmp/root/usr/share/postgresql/$PG_MAJOR"
for file in extension/*.control; do
  name=${file##*/} name=${name%.control} name=${name%-[0-9]}
  [[ $name == *--* || ! -f $file ]] || sed -nE "s/^schema *= *.?\b([a-z_0-9]+).*/schema\t$name\t\1/p" "$file"
done | LC_ALL=C sort --unique
# A version can be created if it has an installation script, or if update scripts lead to it from such a version.
find . -name "*--*.sql" -printf "%f\n" | sed "s/[.]sql\$//" | awk -v FS=-- -v OFS="\t" "
  NF == 2 { known[\$1, \$2] }
  NF == 3 { from[NR] = \$1 SUBSEP \$2; to[NR] = \$1 SUBSEP \$3 }
  END {
    do { added = 0; for (i in from) if (from[i] in known && !(to[i] in known)) { known[to[i]]; added = 1 } } while (added)
    for (key in known) { split(key, part, SUBSEP); print part[1], part[2] }
  }" | LC_ALL=C sort --key=1,1 --key=2,2V | awk "
  \$1 != name { printf \"%sversions\t%s\t%s\", (NR > 1 ? \"\n\" : \"\"), \$1, \$2; name = \$1; next }
  { printf \" %s\", \$2 }
  END { print \"\" }"
'

(($#)) || set -- 15 17 18
for version; do
  case $version in
    15) suite=bookworm ;;
    17) suite=trixie ;;
    18) suite=forky ;;
    *) echo "extension-packages.sh: no image for PostgreSQL $version. Use 15, 17 or 18." >&2 && exit 1 ;;
  esac
  build/base-image.sh "$suite"
  file=src/HAPostgres.Compiler/Parameters/packages-$version.tsv
  docker run --rm --network host --user 0 --env "PG_MAJOR=$version" --entrypoint bash "debian:$suite-slim" -c "$list" >"$file.new"
  mv "$file.new" "$file"
  echo "$file: $(grep -c ^extension "$file") extensions"
done
