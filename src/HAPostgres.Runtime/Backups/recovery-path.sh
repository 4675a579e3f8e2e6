#!/usr/bin/env bash
# Asks how a member would be restored, on its host and with its configuration. The programs come with the question: the image may have
# earlier ones, or none.
set -euo pipefail

exec python3 -B /tmp/recovery-path.py --plan "$HAPG_TYPE" "$HAPG_TARGET" "$HAPG_SET"
