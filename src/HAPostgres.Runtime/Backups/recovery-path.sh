#!/usr/bin/env bash
# Asks how a member would be restored, on its host and with its configuration. The programs come with the question: the image may have
# earlier ones, or none. HAPG_CORRUPT lists the backups that this restore has found to be corrupt.
set -euo pipefail

read -ra corrupt <<<"${HAPG_CORRUPT-}"
exec python3 -B /tmp/recovery-path.py --plan "$HAPG_TYPE" "$HAPG_TARGET" "$HAPG_SET" "${corrupt[@]/#/--exclude=}"
