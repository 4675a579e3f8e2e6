#!/usr/bin/env bash
# Prints the commit to which a test result or a measurement belongs. If the code has uncommitted changes, it appends "-dirty".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

commit=$(git rev-parse --short=9 HEAD)
# Runs write their results to these directories.
changes=$(git --no-optional-locks status --porcelain -- . ':!docs' ':!benchmarks/results')
echo "$commit${changes:+-dirty}"
