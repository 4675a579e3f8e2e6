"""The steps that hapg runs on the members' hosts."""
import fcntl
import os
from collections.abc import Callable
from pathlib import Path

from hapg_agent.cluster import Cluster
from hapg_agent.common.disk import remove
from hapg_agent.common.system import Failure, Json
from hapg_agent.storage import installation
from hapg_agent.storage.directory import HOME
from hapg_agent.upgrade import completion, member, rehearsal, rollback, shutdown
from hapg_agent.upgrade.settings import WORK, Settings
from hapg_agent.upgrade.store import Phase, Store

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


def progress(state: Json) -> Json:
    """The state has a segment from the moment at which the new version can accept writes."""
    return {'phase': state['phase'], 'paused': state.get('paused', 0), 'segment': state.get('segment')}


def run(cluster: Cluster, command: str, name: str, settings: Settings) -> object:
    # A member converts its data only if the entrypoint looks for this file.
    if 'upgrade/settings.json' not in Path('/usr/local/bin/entrypoint').read_text(errors='replace'):
        raise Failure("the Patroni image does not support major upgrades. Deploy this release's images with the old postgres.version first")
    os.umask(0o077)
    commands: dict[str, Callable[[Settings], object]] = {
        'space': lambda _: installation.usable_space(HOME),
        'stage-trial': lambda s: installation.export(s.old_version, lock_trial() / 'programs'),
        'trial': lambda s: rehearsal.check(s, lock_trial()),
        'stage': stage,
        'prepare': lambda s: member.prepare(s, name),
        'pause': lambda s: shutdown.pause_patroni(cluster, s),
        'stop': lambda s: shutdown.stop(cluster, s),
        'wait': completion.wait,
        'analyze': completion.analyze,
        'extensions': completion.update_catalogs,
        'state': lambda s: progress(Store(s).read()),
        'cancel': lambda s: progress(rollback.cancel(s)),
        'check-kept': rollback.check_kept,
        'roll-back': rollback.roll_back,
        # An etcd that was recreated reports the initial phase.
        'finish': lambda s: Store(s).advance((Phase.COMMITTED, Phase.PREPARED), Phase.FINISHED),
        'clean': member.clean,
    }
    return commands[command](settings)
