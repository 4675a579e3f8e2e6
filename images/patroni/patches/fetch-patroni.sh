#!/usr/bin/env bash
# Downloads the pinned Debian package of Patroni, verifies its checksum, and unpacks it. Run "apt-get update" first.
#
#   fetch-patroni.sh DIRECTORY
set -euo pipefail
readonly file=patroni_4.1.5-2_all.deb
readonly sha256=eeef341d5a4f92d96973934bc49c18a93ba5bc143796468e2d0475c543db9032
# Mirrors remove a superseded package. Debian's snapshot archive keeps it under its SHA-1. apt knows the archive from Debian 13 on.
readonly sha1=fdad3b3d2e07379281ca0cac7a7a85928b7e0f4a
archive=$(apt-config dump --format '%v%n' Acquire::Snapshots::URI::Origin::Debian | cut -d / -f 3)

mirrors=$(apt-get indextargets --format "\$(REPO_URI)pool/main/p/patroni/$file" 'Label: Debian' | sort --unique)
for url in $mirrors "http://$archive/file/$sha1"; do
  rm -f "$1.deb"
  if /usr/lib/apt/apt-helper download-file "$url" "$1.deb" "SHA256:$sha256"; then
    exec dpkg-deb --raw-extract "$1.deb" "$1"
  fi
done
echo "fetch-patroni.sh: could not download $file. Update HAPostgres, or allow access to $archive." >&2
exit 1
