#!/usr/bin/env bash
# Runs in Debian 13 with the rendered images/ at /images. Replaces PGDG with a local signed repository of empty packages, and prints what apt
# does with it. See PackageSourceTests.
set -euo pipefail
exec 3>&1 >/tmp/log 2>&1
trap '(($? == 0)) || tail -n 30 /tmp/log >&3' EXIT

apt-get update
apt-get install --yes --no-install-recommends apt-utils gpg gpg-agent
mkdir -p /tmp/package/DEBIAN /repository
cd /repository
# PostgreSQL 17 is older than Debian's package, and pgBackRest is newer, so only the pins give the expected result.
for package in postgresql-{15=15.1,16=16.1,16=16.2,17=17.0,18=18.1} pgbackrest={2.99,3.0}; do
  printf 'Package: %s\nVersion: %s-1.pgdg13\nArchitecture: all\nMaintainer: test\nDescription: test\n' "${package%=*}" "${package#*=}" \
    >/tmp/package/DEBIAN/control
  dpkg-deb --build /tmp/package .
done
suite=dists/trixie-pgdg
index=$suite/main/binary-$(dpkg --print-architecture)
mkdir -p "$index"
apt-ftparchive packages . >"$index/Packages"
apt-ftparchive -oAPT::FTPArchive::Release::{Origin=apt.postgresql.org,Label=PostgreSQL,Suite=trixie-pgdg} release $suite >/tmp/Release
gpg --batch --passphrase '' --quick-generate-key test ed25519
gpg --clearsign --output $suite/InRelease /tmp/Release

cp -R /images/patroni/source /tmp/source
sed -i 's|^URIs: .*|URIs: file:/repository|' /tmp/source/pgdg.sources
key=$(sed -n 's/^Signed-By: //p' /tmp/source/pgdg.sources)

candidates() { # PACKAGE...
  apt-get update
  for package; do
    echo "$package $(apt-cache policy "$package" | sed -n '/Candidate: [0-9]/{s/.* //; /pgdg/!s/.*/Debian/; p}')" >&3
  done
}

bash /tmp/source/configure.sh 17
echo "key $(gpg --show-keys --with-colons "$key" | grep -m 1 ^fpr | cut -d : -f 10)" >&3
apt-get update 2>/tmp/error || echo "another key: $(grep -o 'is not signed' /tmp/error)" >&3
gpg --export >"$key"
candidates postgresql-{15,16,17} pgbackrest
bash /tmp/source/configure.sh 18
candidates postgresql-18 pgbackrest

apt-get install --yes postgresql-16=16.1-1.pgdg13
echo "update: $(bash /images/security-updates.sh | grep -x postgresql-16)" >&3

sed -i 's|^URIs: .*|URIs: http://127.0.0.1:1|' /etc/apt/sources.list.d/pgdg.sources
apt-get -o Acquire::Retries=0 update || echo 'unreachable: error' >&3
