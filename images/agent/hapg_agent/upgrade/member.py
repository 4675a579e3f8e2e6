"""Converts or reverts a member's data before Patroni starts. The container holds the directory's lock, and may be killed at any point."""
import dataclasses
import json
import math
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from hapg_agent.common.disk import remove, rename, write
from hapg_agent.common.etcd import Unavailable
from hapg_agent.common.server import CHECKPOINT, STATE, SYSTEM_ID
from hapg_agent.common.session import Error
from hapg_agent.common.system import Failure, run, tail, wait_until
from hapg_agent.storage.directory import DATA, HOME
from hapg_agent.upgrade import relink, slots, sql
from hapg_agent.upgrade.server import Server, new_server, old_server
from hapg_agent.upgrade.settings import SETTINGS, WORK, Settings, log
from hapg_agent.upgrade.store import Phase, Store

NEW = WORK / 'new'
OLD = WORK / 'old'
# Exists from the first change of the member's data.
STARTED = WORK / 'started'
# Exists once DATA belongs to the new version.
DONE = WORK / 'done'


def prepare(settings: Settings, member: str) -> None:
    if member == settings.leader:
        new_server(settings, WORK).create(old_server(settings, WORK).control())
    WORK.mkdir(exist_ok=True)
    run('sync', '--file-system', WORK)
    # This module is in a zip archive, from which the member's entrypoint runs it again.
    write(WORK / 'agent.zip', Path(__file__).parents[2].read_bytes())
    write(SETTINGS, json.dumps({'member': member, 'pooler_console': '', **dataclasses.asdict(settings)}))


def start() -> None:
    os.umask(0o077)
    stored = json.loads(SETTINGS.read_text())
    member = stored.pop('member')
    del stored['pooler_console']
    settings = Settings(**stored)
    configured = Path('/etc/patroni/20-member.yml').read_text()
    is_new = re.search(rf'bin_dir:.*/{settings.new_version}/bin', configured)
    while True:
        try:
            return upgrade(settings, member) if is_new else revert(settings)
        except Unavailable as error:
            log(f'{error}; retrying')
            time.sleep(1)


def upgrade(settings: Settings, member: str) -> None:
    if not DONE.exists():
        if not OLD.exists():
            store = Store(settings)
            if member == settings.leader:
                upgrade_leader(settings, store)
            else:
                upgrade_replica(settings, store, member)
            rename(DATA, OLD)
        if NEW.exists():
            rename(NEW, DATA)
        write(DONE)
    # The hard links would keep the space of dropped tables allocated. A member that must copy the data needs the space first.
    deletion = subprocess.Popen(['nice', 'rm', '-rf', str(OLD)])
    if not DATA.exists():
        deletion.wait()


def upgrade_leader(settings: Settings, store: Store) -> None:
    state = store.read()
    if state['phase'] == Phase.STOPPED:
        try:
            control = convert(settings, state)
            if store.configuration_revision() != state['revision']:
                raise Failure("Patroni's configuration changed during the pause, so the old version may have accepted writes")
        except (Failure, OSError, Error) as error:
            log(f'{error}')
            store.advance((Phase.STOPPED,), Phase.FAILED, error=str(error))
        else:
            commit(settings, store, control)
    wait_for(store, Phase.COMMITTED, Phase.FINISHED)


def convert(settings: Settings, state: dict[str, Any]) -> dict[str, str]:
    old, new = old_server(settings, WORK), new_server(settings, WORK)
    if STARTED.exists():
        log('repeating an interrupted pg_upgrade')
        restore_control_file()
        # pg_upgrade requires a clean shutdown.
        with old.running('-b'):
            new.create(old.control())
    else:
        require_checkpoint(old, 'shut down', state)
        write(STARTED)
    consumed = slots.consumed(old, state) if settings.old_version < 17 else []
    log(f'running pg_upgrade from version {settings.old_version} to {settings.new_version}')
    old.upgrade_to(new)
    slots.create(new, consumed)
    log('packing the catalog for the replicas')
    control = new.control()
    relink.pack(NEW, control["Latest checkpoint's REDO WAL file"], settings.new_configuration['slots'])
    run('sync', '--file-system', NEW)
    return control


def commit(settings: Settings, store: Store, control: dict[str, str]) -> None:
    configuration = {**settings.new_configuration, 'pause': None, 'loop_wait': 1}
    if configuration['synchronous_mode']:
        # The leader is promoted before its replicas have started, and must not acknowledge commits alone.
        configuration['synchronous_mode_strict'] = True
    operations = [store.configure(configuration), *store.hand_over(control[SYSTEM_ID], settings.leader)]
    store.advance((Phase.STOPPED,), Phase.COMMITTED, *operations, segment=control["Latest checkpoint's REDO WAL file"])
    log(f'the cluster now uses version {settings.new_version}')


def upgrade_replica(settings: Settings, store: Store, member: str) -> None:
    wait_for(store, Phase.FINISHED if member == settings.kept else Phase.COMMITTED, Phase.FINISHED)
    write(STARTED)
    try:
        state = store.read()
        if state['phase'] == Phase.FINISHED:
            raise Failure('the upgrade is finished')
        require_checkpoint(old_server(settings, WORK), 'shut down in recovery', state)
        fetch(settings, store, state['segment'])
        relink.unpack(NEW)
        log('relinked the data')
    except Unavailable:
        raise
    except (Failure, OSError) as error:
        log(f'this member will copy the data instead of relinking it: {error}')
        remove(NEW)
        DATA.mkdir(exist_ok=True)


def fetch(settings: Settings, store: Store, segment: str) -> None:
    reported = ''
    while store.patroni('leader') in ('', settings.leader):
        try:
            with sql.remote(settings, settings.new_version, settings.leader).connect() as leader:
                return relink.fetch(leader, segment)
        except Error as error:
            if reported != str(error):
                reported = str(error)
                log(f'waiting for {settings.leader}: {tail(reported)}')
            time.sleep(0.2)
    raise Failure('the leader has changed')


def require_checkpoint(server: Server, expected_state: str, state: dict[str, Any]) -> None:
    control = server.control()
    found, expected = (control[SYSTEM_ID], control[STATE], control[CHECKPOINT]), (state['system_id'], expected_state, state['checkpoint'])
    if found != expected:
        raise Failure(f'the system identifier, state and checkpoint of the data are {found}, but {expected} were expected')


def wait_for(store: Store, *phases: Phase) -> None:
    if store.phase() not in phases:
        log(f"waiting for the phase '{phases[0]}'. Run 'status' to see how to continue an interrupted upgrade")
        wait_until(lambda: store.phase() in phases, math.inf, 0.25)


def restore_control_file() -> None:
    """pg_upgrade disables the old cluster when it starts to link. The data is intact until the new version accepts writes."""
    if (disabled := DATA / 'global/pg_control.old').exists():
        rename(disabled, disabled.with_suffix(''))


def revert(settings: Settings) -> None:
    if not STARTED.exists():
        return
    wait_for(Store(settings), Phase.ROLLED_BACK)
    if not DONE.exists() and not OLD.exists():
        restore_control_file()
    elif DATA.exists():
        rename(DATA, HOME / f'data.before-{settings.id}')
    discard()
    log(f'returned to version {settings.old_version}')


def discard() -> None:
    # The settings go first, because an incomplete set of the other files would describe a different state.
    if SETTINGS.exists():
        rename(SETTINGS, WORK / 'discarded')
    remove(WORK)


def clean(settings: Settings) -> None:
    """Deletes the upgrade's files, unless the member still needs them at its next start."""
    if DONE.exists() if Store(settings).phase() == Phase.FINISHED else not STARTED.exists():
        discard()


if __name__ == '__main__':
    try:
        start()
    except (Failure, OSError, Error) as failure:
        sys.exit(tail(str(failure)))
