#!/usr/bin/env bash
# Says what of a repository, beside which it runs, is not as it should be; on the second line, why nothing is written there.
set -euo pipefail

python3 /usr/local/bin/backup-schedule --facts
[[ ! -r /usr/local/bin/archive-owner ]] || python3 /usr/local/bin/archive-owner check
