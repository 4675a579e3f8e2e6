"""The parts of a major upgrade that run in the cluster. docs/contributing/design.md describes the protocol.

  start                      Run by the entrypoint of a member before Patroni
  export VERSION DIRECTORY   Copies this image's PostgreSQL installation
  activate DIRECTORY         Prepares such a copy for use in this image
  COMMAND MEMBER             A job on the member's host, with the settings in HAPG_UPGRADE. Prints its result as JSON.
"""
import fcntl
import json
import os
import sys
from collections.abc import Callable
from pathlib import Path

import completion
import installation
import member
import rehearsal
import rollback
import shutdown
import sql
from settings import HOME, WORK, Settings
from store import Phase, Store
from system import Failure, remove, tail

TRIAL = HOME / 'upgrade-trial'


def lock_trial() -> Path:
    """'plan' does not lock the cluster. This lock lasts until the process exits."""
    TRIAL.mkdir(exist_ok=True)
    try:
        fcntl.flock(os.open(TRIAL, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise Failure('another command is running the trial upgrade') from None
    return TRIAL


def stage(settings: Settings) -> None:
    member.discard()
    remove(TRIAL)
    installation.export(settings.old_version, WORK / 'programs')


def job(command: str, name: str) -> object:
    commands: dict[str, Callable[[Settings], object]] = {
        'space': lambda _: {'bytes': installation.usable_space(HOME)},
        'stage-trial': lambda s: installation.export(s.old_version, lock_trial() / 'programs'),
        'trial': lambda s: rehearsal.check(s, lock_trial()),
        'stage': stage,
        'prepare': lambda s: member.prepare(s, name),
        'pause': shutdown.pause_patroni,
        'stop': shutdown.stop,
        'wait': completion.wait,
        'analyze': completion.analyze,
        'extensions': completion.update_catalogs,
        'state': lambda s: Store(s).read(),
        'cancel': rollback.cancel,
        'check-kept': rollback.check_kept,
        'roll-back': rollback.roll_back,
        # An etcd that was recreated reports the initial phase.
        'finish': lambda s: Store(s).advance((Phase.COMMITTED, Phase.PREPARED), Phase.FINISHED),
        'clean': member.clean,
    }
    return commands[command](Settings(**json.loads(os.environ['HAPG_UPGRADE'])))


def main() -> None:
    os.umask(0o077)
    match sys.argv[1:]:
        case ['start']:
            member.start()
        case ['export', version, directory]:
            installation.export(int(version), Path(directory))
        case ['activate', directory]:
            installation.activate(Path(directory))
        case [command, name]:
            print(json.dumps(job(command, name) or {}))
        case _:
            sys.exit(__doc__)


try:
    main()
except (Failure, OSError, sql.Error) as error:
    sys.exit(str(error) if isinstance(error, Failure) else tail(str(error)))
