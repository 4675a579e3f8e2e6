# shellcheck shell=bash
# A former leader that wrote much since its last checkpoint lacks WAL that pg_rewind reads. Without it, somebody has to copy its data anew.
rewind="cmd = \[self\._postgresql\.pgcommand('pg_rewind')\]"
restore="cmd.extend(['--restore-target-wal', '--config-file=/usr/local/share/hapostgres/rewind.conf'])"
change postgresql/rewind.py 1 'hapostgres/rewind\.conf' "s|^\( *\)$rewind$|&\n\1if not restore_command:\n\1    $restore|"
