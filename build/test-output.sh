#!/usr/bin/env bash
# Copies the output of `dotnet test` without its skipped tests, and appends the reason of each to a file.
#
#   build/test-output.sh REASONS
#
# Debian's awk buffers its input, so it would hide the progress of a long run.
set -euo pipefail

state=copy
while IFS= read -r line; do
  case $state,$line in
    *,'skipped '*) state=reason ;;
    reason,'  '*) state=rest && printf '%s\n' "${line#  }" >>"$1" ;;
    rest,'  '*) ;;
    *) state=copy && printf '%s\n' "$line" ;;
  esac
done
