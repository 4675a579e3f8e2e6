#!/usr/bin/env bash
# Runs HAPG_SCRIPT in a member's container with a private temporary directory, and prints HAPG_END if it succeeds.
set -e
# If the container runs out of memory, the kernel kills the script instead of the member.
echo 1000 >/proc/self/oom_score_adj
TMPDIR=$(mktemp -d -p /tmp)
trap 'rm -rf "$TMPDIR"' EXIT
export TMPDIR HOME=$TMPDIR
cd "$TMPDIR"
# Scripts have shorter timeouts of their own. This one ends a script that hangs after its caller has disconnected.
timeout 60 bash -c "eval \"\$HAPG_SCRIPT\""
printf %s "$HAPG_END"
