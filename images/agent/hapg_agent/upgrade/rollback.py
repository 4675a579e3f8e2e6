"""Returns Patroni to the old version. Each member reverts its own data when it starts in the old image."""
import contextlib

from hapg_agent.common.system import Failure, wait_until
from hapg_agent.upgrade.member import require_checkpoint
from hapg_agent.upgrade.server import old_server
from hapg_agent.upgrade.settings import WORK, Settings
from hapg_agent.upgrade.store import UNCOMMITTED, Phase, Store, WrongPhase


def cancel(settings: Settings) -> dict[str, object]:
    """Does nothing if the new version may have accepted a write. Returns the resulting state."""
    store = Store(settings)
    with contextlib.suppress(WrongPhase):
        store.advance(UNCOMMITTED, Phase.ROLLED_BACK, store.configure({'pause': None}))
    return store.read()


def check_kept(settings: Settings) -> None:
    require_checkpoint(old_server(settings, WORK), 'shut down in recovery', Store(settings).read())


def roll_back(settings: Settings) -> None:
    store = Store(settings)
    state = store.read()
    if state['phase'] == Phase.ROLLED_BACK:
        return
    # Swarm cannot stop a leader on a host that it does not reach.
    if not wait_until(lambda: not store.patroni('leader'), 2 * settings.new_configuration['ttl'], 0.2):
        raise Failure(f"{store.patroni('leader')} still holds the leader lock. Stop its container, or power off its host")
    operations = [store.configure({**settings.old_configuration, 'pause': None}), *store.hand_over(state['system_id'], settings.kept)]
    store.advance((Phase.COMMITTED,), Phase.ROLLED_BACK, *operations)
