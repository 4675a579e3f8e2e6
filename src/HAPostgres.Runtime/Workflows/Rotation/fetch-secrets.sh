#!/usr/bin/env bash
# Shows the secrets that it finds, in parts, as "FILE|PART". A service's log is a file on its host: so each part is encrypted for the RSA
# key HAPG_KEY, whose private half never leaves the program that asks.
set -euo pipefail
shopt -s nullglob
printf '%s\n' "$HAPG_KEY" >/tmp/key
for file in /run/secrets/*; do
  split --bytes=256 --suffix-length=4 "$file" "/tmp/${file##*/}."
  for part in "/tmp/${file##*/}".*; do
    sealed=$(openssl pkeyutl -encrypt -pubin -inkey /tmp/key -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256 -in "$part" |
      base64 --wrap=0)
    echo "${file##*/}|$sealed"
  done
done
