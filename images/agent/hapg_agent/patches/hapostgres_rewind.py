"""A data directory in which pg_rewind ended half way is never started, and is copied anew.

pg_rewind changes files in place. When its source is lost meanwhile, or its own host, what is left is neither the old data nor the new.
Patroni starts it all the same: it stays "starting" for ever, or serves what is damaged.
"""
import contextlib
import os
import sys

from hapg_agent.common import disk, history


def mark_of(postgresql):
    """In the data directory, so that it goes with it. A named pipe, since pg_rewind deletes every file that its source lacks."""
    return os.path.join(postgresql.data_dir, history.UNUSABLE)


def unmark(postgresql):
    with contextlib.suppress(FileNotFoundError):
        os.unlink(mark_of(postgresql))
    disk.fsync(postgresql.data_dir)


def run(postgresql, command, env, communicate):
    """Runs pg_rewind if the election permits it. The mark remains unless pg_rewind has finished or has changed nothing."""
    if postgresql.cancellable.call([sys.executable, '-m', 'hapg_agent.election', 'rewind']) != 0:
        return None
    whole = not os.path.exists(mark_of(postgresql))
    if whole:
        os.mkfifo(mark_of(postgresql), 0o600)
        disk.fsync(postgresql.data_dir)
    code = postgresql.cancellable.call([*command, '--progress'], env=env, communicate=communicate)
    # Its last words before the first change.
    if code == 0 or (whole and code is not None and b'need to copy' not in communicate['stderr']):
        unmark(postgresql)
    return code


def recover(ha):
    """In place of Ha.recover, which starts a PostgreSQL that does not run."""
    if not os.path.exists(mark_of(ha.state_handler)):
        return ha.recover()
    # Whoever has the lock and was rewound leads a standby cluster.
    if ha.has_lock():
        ha.release_leader_key_voluntarily()
        return 'pg_rewind was interrupted: released the leader key'
    leader = ha.cluster.leader
    if ha.cluster.is_unlocked() or leader.member.state != 'running':
        return 'pg_rewind was interrupted: waiting for a leader to copy the data from'

    def copy(cluster):
        copied = ha._do_reinitialize(cluster)
        if copied:
            unmark(ha.state_handler)
        return copied

    message = 'pg_rewind was interrupted or is not possible: reinitializing the member'
    return ha._async_executor.try_run_async(message, copy, args=(ha.cluster,)) or message
