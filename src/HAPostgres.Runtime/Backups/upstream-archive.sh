#!/usr/bin/env bash
# Where the archive of PGBACKREST_STANZA ends, beside whose repository this runs: "archive|SYSTEM|NEWEST FILE OF WAL|TIMELINE|PAST", with
# the system identifier, the newest timeline and words TIMELINE@POSITION of those that it left.
set -euo pipefail

ask() { pgbackrest --log-level-console=error "$@"; }
# pgBackRest ends with 0 also where it could read nothing, and then lists nothing.
known=$(ask --output=json info | python3 -c '
import json, sys
sys.stdin.reconfigure(errors="replace")
# What it shows of a file that it cannot decrypt is no text.
stanza = next(iter(json.loads(sys.stdin.read(), strict=False)), None) or sys.exit("the repository has no stanza")
archives = [a for a in stanza["archive"] if a["max"]]
if not archives:
    faults = [r["status"]["message"] for r in stanza["repo"]]
    if any(f.startswith(("[FormatError]", "[CryptoError]")) and "certificate" not in f and "TLS" not in f for f in faults):
        sys.exit("backup_passphrase does not match the repository passphrase, or archive.info is corrupt")
    sys.exit("; ".join(f.splitlines()[0] for f in faults))
newest = max(archives, key=lambda a: a["database"]["id"])
system = next(d["system-id"] for d in stanza["db"] if d["id"] == newest["database"]["id"])
print(system, newest["id"], newest["max"])')
read -r system id newest <<<"$known"
files=$(ask repo-ls "archive/$PGBACKREST_STANZA/$id")
# A restore archives the history of its timeline first, and WAL files later.
history=$(sed -nE 's/^([0-9A-F]{8})\.history$/\1/p' <<<"$files" | sort | tail -n 1)
timeline=${newest:0:8} past=
[[ ! $history > $timeline ]] || timeline=$history
if ((16#$timeline > 1)); then
  text=$(ask repo-get "archive/$PGBACKREST_STANZA/$id/$timeline.history")
  past=$(sed -nE 's/^([0-9]+)\t([0-9A-F]+\/[0-9A-F]+).*/\1@\2/p' <<<"$text" | tr '\n' ' ')
fi
echo "archive|$system|$newest|$((16#$timeline))|$past"
