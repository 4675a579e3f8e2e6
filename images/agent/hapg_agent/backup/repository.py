"""Jobs that run with the image, storage and secrets of a repository's service. The image may be from an earlier release."""
import json
import os
import re
import time
from pathlib import Path

from hapg_agent.common.system import Failure, Json, execute, retry, tail, wait_until

CREDENTIALS = Path('/usr/local/bin/repository-secrets')
OWNER = Path('/usr/local/bin/archive-owner')
SCHEDULE = ('python3', '/usr/local/bin/backup-schedule')
OUTDATED = "the repository runs an image from an older release: run 'deploy' first"
# The exit statuses of pgBackRest and backup-verify if a lock is held, of archive-owner if another cluster's WAL arrives, and of
# backup-schedule if a leader change or a restart has interrupted the backup.
CODES = {50: 'locked', 3: 'foreign-wal', 4: 'interrupted'}


def pgbackrest_error(log: str) -> str:
    """The last error, with its indented hints. Empty if the log has none."""
    errors = re.findall(r'ERROR: \[\d+\]: .*(?:\n +.*)*', log)
    return ' '.join(errors[-1].split())[:1500] if errors else ''


def explain(code: str, output: str, error: str) -> str:
    if code == 'interrupted':
        return f"{tail(error, 1)} (pgBackRest: {pgbackrest_error(output + error) or 'no message'})"
    return pgbackrest_error(error or output) or tail(error or output, 3)


def call(*command: str | Path, reports_failure: bool = False, **environment: str) -> str:
    if not CREDENTIALS.exists():
        raise Failure(OUTDATED)
    status, output, error = execute('bash', '-c', 'source "$0"; exec "$@"', CREDENTIALS, *command, environment=environment)
    if status and not (reports_failure and output.rstrip().endswith('}')):
        code = CODES.get(status, 'failed')
        raise Failure(explain(code, output, error) or f'{command[0]} exited with code {status}', code)
    return output


def pgbackrest(*arguments: str) -> str:
    return call('pgbackrest', '--log-level-console=off', '--log-level-stderr=error', *arguments)


def stanza() -> str:
    return os.environ['PGBACKREST_STANZA']


def refusal() -> str | None:
    """Returns why the repository rejects this cluster's WAL."""
    return call('python3', OWNER, 'check').strip() or None if OWNER.exists() else None


def facts() -> Json:
    return {'facts': json.loads(call(*SCHEDULE, '--facts')), 'refusal': refusal()}


def ownership(action: list[str], swarm: str) -> str:
    """Runs an action of archive-owner. Returns the owner for the action 'show'."""
    if not OWNER.exists():
        raise Failure(OUTDATED)
    output = call('python3', OWNER, *action, HAPG_SWARM=swarm)
    return json.loads(output)['owner'] if action == ['show'] else ''


def check() -> None:
    def has_stanza() -> bool:
        try:
            return 'archive.info' in pgbackrest('repo-ls', f'archive/{stanza()}')
        except Failure:
            return False

    if reason := refusal():
        raise Failure(reason)
    # The service creates the stanza when the cluster first starts. The archiver then waits a minute, because its first attempts failed.
    wait_until(has_stanza, 90, 1)
    pgbackrest('--archive-timeout=90', 'check')


def back_up(kind: str) -> None:
    if reason := refusal():
        raise Failure(reason)
    # The schedule of an older image has no command for this, and does not check the free space.
    if Path('/usr/lib/python3/dist-packages/hapostgres_retention.py').exists():
        call(*SCHEDULE, '--backup', kind, PGBACKREST_LOG_LEVEL_CONSOLE='warn')
    else:
        pgbackrest(f'--type={kind}', '--no-expire-auto', 'backup')


def back_up_if_due() -> None:
    """The repository's schedule may already be taking the backup."""
    while json.loads(call(*SCHEDULE, '--facts'))['due'] == 'full':
        try:
            return back_up('full')
        except Failure as failure:
            if failure.code != 'locked':
                raise
        time.sleep(5)


def verify() -> Json:
    return json.loads(call('backup-verify', reports_failure=True).splitlines()[-1])


def update_stanza() -> None:
    """Makes the repository accept the WAL of the current database cluster. A running backup holds pgBackRest's lock."""
    def attempt() -> None:
        try:
            pgbackrest('stanza-create')
        except Failure:
            pgbackrest('stanza-upgrade')

    retry(attempt, 120, 5)
