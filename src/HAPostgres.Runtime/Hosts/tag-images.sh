#!/usr/bin/env bash
# Tags each image of HAPG_IMAGES with the registry HAPG_REGISTRY, and prints "tagged|IMAGE" for it.
# An image with a registry digest may have been pulled from Docker Hub, so it is skipped.
# shellcheck disable=SC2154 # find-socket.sh, which is put before this, sets socket.

engine() { # PATH [CURL-OPTION]...
  curl --silent --show-error --max-time 20 --unix-socket "$socket" "${@:2}" "http://docker/$1"
}

for image in $HAPG_IMAGES; do
  code=$(engine "images/$image/json" --output /tmp/image.json --write-out '%{http_code}') || exit 1
  [ "$code" != 404 ] || continue
  [ "$code" = 200 ] || { echo "the engine returned status $code for $image" >&2 && exit 1; }
  ! grep -q '"RepoDigests": *\[ *"' /tmp/image.json || continue
  engine "images/$image/tag?repo=$HAPG_REGISTRY/${image%:*}&tag=${image##*:}" --fail --request POST || exit 1
  echo "tagged|$image"
done
