#!/usr/bin/env bash
# Verifies the repository of this container.
set -euo pipefail

# shellcheck source=/dev/null
source /usr/local/bin/repository-secrets
exec /usr/bin/python3 -P -m hapostgres_verification
