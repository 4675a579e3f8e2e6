#!/usr/bin/env bash
# Writes where a restore point is (HAPG_NOTE, KEY=VALUE) beside the newest full backup of a repository without damaged pages, which stays
# longer than those that build on it: only the WAL knows the name itself. pgBackRest 2.45 to 2.55 loses the repository's list of backups
# where KEY has a quote.
set -euo pipefail

[[ ! -e /var/lib/pgbackrest/lock/$PGBACKREST_STANZA.stop ]] || { echo "the archive belongs to another cluster" >&2 && exit 1; }
full=$(pgbackrest --log-level-console=error --output=json info | python3 -c '
import json, sys
# What it shows of a file that it cannot decrypt is no text.
sys.stdin.reconfigure(errors="replace")
(stanza,) = json.loads(sys.stdin.read(), strict=False)
# pgBackRest lists no backup where it could read none: only 1 to 3 say that there is none.
for repository in stanza["repo"]:
    if repository["status"]["code"] > 3:
        sys.exit("the repository could not be read: " + repository["status"]["message"].splitlines()[0])
print(max((b["label"] for b in stanza["backup"] if b["type"] == "full" and not b.get("error")), default=""))')
[[ -n $full ]] || { echo "the first full backup has not finished yet" >&2 && exit 1; }

# Nothing can be written while a backup runs. A short one is waited for.
until pgbackrest --log-level-console=error --set="$full" --annotation="$HAPG_NOTE" annotate >/tmp/error 2>&1; do
  grep -q '\[050\]' /tmp/error || { cat /tmp/error >&2 && exit 1; }
  ((SECONDS < 60)) || { echo "a backup is in progress" >&2 && exit 1; }
  sleep 1
done
