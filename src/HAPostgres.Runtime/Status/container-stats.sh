#!/usr/bin/env bash
# For each container of HAPG_STACK on this host, prints "stats|[NAME,SAMPLE,SAMPLE]" in the engine's JSON format, or "silent|NAME".
# shellcheck disable=SC2154 # find-socket.sh, which is put before this, sets socket.

[ -n "$socket" ] || { echo "no Docker socket at /run/docker.sock" >&2; exit 1; }
api() { curl -s --fail --max-time 20 --unix-socket "$socket" "$@"; }
work=$(mktemp -d)
list=$(api -G --data-urlencode 'filters={"label":["com.docker.stack.namespace='"$HAPG_STACK"'"]}' http://docker/containers/json) || { echo "Docker Engine does not respond" >&2; exit 1; }
names=$(grep -o '"Names":\["/[^"]*' <<<"$list" | cut -d/ -f2)
[ -n "$names" ] || exit 0
# Without one-shot, the engine takes up to two seconds for its own pair of samples.
sample() {
  api --no-progress-meter --parallel --parallel-immediate --output "$work/#1.$1" \
    "http://docker/containers/{${names//$'\n'/,}}/stats?stream=false&one-shot=true"
}
sample first
sleep 0.25
sample second
for name in $names; do
  if [[ -s $work/$name.first && -s $work/$name.second ]]; then
    echo "stats|[\"$name\",$(<"$work/$name.first"),$(<"$work/$name.second")]"
  else
    echo "silent|$name"
  fi
done
