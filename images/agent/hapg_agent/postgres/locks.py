"""Finds the lock queues in one reading of pg_locks.

pg_blocking_pids would take time quadratic in the number of waiters. It also omits the waits of WAL replay, and does not identify prepared
transactions.
"""
import collections
import dataclasses

from hapg_agent.common.system import Json

# Seconds after which a queue is reported.
STALLED = 10
MODES = ['AccessShare', 'RowShare', 'RowExclusive', 'ShareUpdateExclusive', 'Share', 'ShareRowExclusive', 'Exclusive', 'AccessExclusive']
# The table "Conflicting Lock Modes" of the PostgreSQL manual, with rows and columns in the order of MODES.
CONFLICTS = ['.......X', '......XX', '....XXXX', '...XXXXX', '..XX.XXX', '..XXXXXX', '.XXXXXXX', 'XXXXXXXX']
# The modes with which queries and row changes lock a table.
ORDINARY = MODES[:3]
# The first OID that is not a system object's.
USER_OIDS = 16384
# pg_stat_activity omits a login that waits for a catalog.
STARTING: Json = {
    'state': 'starting', 'statement': '', 'role': None, 'database': None, 'database_oid': None, 'prepared': None,
    'transaction_seconds': None, 'state_seconds': None,
}

# Some waits are normal, and do not count: for an advisory lock, for a snapshot (CREATE INDEX CONCURRENTLY), and of one maintenance command
# for another. A prepared transaction has no process, so it is identified by its negated transaction ID.
LOCKS = '''
WITH locks AS MATERIALIZED (
  SELECT *, concat_ws('/', locktype, database, relation, page, tuple, transactionid, classid, objid, objsubid) AS object
  FROM pg_locks WHERE locktype IN ('relation', 'tuple', 'transactionid', 'object') AND mode <> 'SIReadLock'
    AND (granted OR mode <> 'ShareUpdateExclusiveLock')
), prepared AS (
  SELECT virtualtransaction, -transaction::text::bigint AS id FROM locks JOIN pg_prepared_xacts ON transaction = transactionid
  WHERE pid IS NULL
)
SELECT coalesce(leader_pid, pid, id) AS session, object, locktype AS kind, left(mode, -4) AS mode, granted,
  database::bigint, relation::bigint, coalesce(extract(epoch FROM clock_timestamp() - waitstart), 0) AS seconds
FROM locks LEFT JOIN pg_stat_activity USING (pid) LEFT JOIN prepared USING (virtualtransaction)
WHERE object IN (SELECT object FROM locks WHERE NOT granted OR (locktype = 'relation' AND mode = 'AccessExclusiveLock'))
  OR locktype = 'tuple'
'''


@dataclasses.dataclass(frozen=True)
class Lock:
    session: int
    object: str
    kind: str
    mode: str
    granted: bool
    database: int | None
    relation: int | None
    seconds: float

    def blocks(self, waiter: 'Lock') -> bool:
        return self.session != waiter.session and CONFLICTS[MODES.index(self.mode)][MODES.index(waiter.mode)] == 'X'

    @property
    def is_ddl(self) -> bool:
        return self.kind == 'relation' and self.mode not in ORDINARY


@dataclasses.dataclass
class Queue:
    """The holders wait for no lock themselves, and the oldest transaction is first. The head has waited longest for that holder."""
    holders: list[Json]
    head: Lock
    waits: list[Lock]

    @property
    def is_stalled(self) -> bool:
        holder = self.holders[0]
        # A commit that waits for a synchronous replica has another cause, and cannot be rolled back.
        if holder['state'] == 'committing':
            return False
        if max(wait.seconds for wait in self.waits) >= STALLED:
            return True
        # DDL with a short lock_timeout blocks the others only briefly, however old the holder is.
        if self.head.is_ddl:
            return False
        # If the clients time out and retry, no wait is long.
        if self.head.kind == 'relation':
            return (holder['transaction_seconds'] or 0) >= STALLED
        return len(self.waits) > 1 and (holder['state_seconds'] or 0) >= STALLED


class Server:
    """The sessions and locks of one member."""

    def __init__(self, member: str, sessions: list[Json], locks: list[Json]) -> None:
        self.locks = [Lock(**lock) for lock in locks if lock['session'] is not None]
        starting = [STARTING | {'pid': lock.session} for lock in self.locks]
        self.sessions: dict[int, Json] = {session['pid']: session | {'member': member} for session in starting + sessions}
        self.waits = {lock.session: lock for lock in self.locks if not lock.granted}
        self.granted: dict[str, list[Lock]] = collections.defaultdict(list)
        self.waiting: dict[str, list[Lock]] = collections.defaultdict(list)
        for lock in sorted(self.locks, key=lambda lock: -lock.seconds):
            (self.granted if lock.granted else self.waiting)[lock.object].append(lock)
        self.blockers = {name: self.conflicting(name) for name in self.waiting}

    def conflicting(self, name: str) -> set[int]:
        """Returns the sessions whose granted lock on an object conflicts with any request."""
        return {held.session for held in self.granted[name] if any(held.blocks(wait) for wait in self.waiting[name])}

    def roots(self, name: str) -> set[int]:
        """Follows the blockers that wait themselves. A deadlock has no root, and PostgreSQL resolves it."""
        objects, pending = {name}, [name]
        found: set[int] = set()
        while pending:
            blockers = self.blockers[pending.pop()]
            found |= blockers - self.waits.keys()
            further = {self.waits[session].object for session in blockers & self.waits.keys()} - objects
            objects |= further
            pending += further
        return found

    def queues(self, primary: 'Server | None') -> list[Queue]:
        """WAL replay holds the exclusive locks of the primary's transactions, so those transactions replace it as holders."""
        by_holder: dict[int, list[Lock]] = collections.defaultdict(list)
        roots = {name: self.oldest_first(self.roots(name)) for name in self.waiting}
        for name, sessions in roots.items():
            if sessions:
                by_holder[sessions[0]['pid']] += self.waiting[name]
        found = []
        for holder, waits in by_holder.items():
            head = max((wait for wait in waits if holder in self.blockers[wait.object]), key=lambda wait: wait.seconds, default=waits[0])
            holders = roots[head.object]
            if holders[0]['state'] == 'startup' and primary:
                origins = {lock.session for lock in primary.granted.get(head.object, []) if lock.mode == 'AccessExclusive'}
                holders = primary.oldest_first(origins) or holders
            found.append(Queue(holders, head, waits))
        return sorted((queue for queue in found if queue.is_stalled), key=lambda queue: -len(queue.waits))

    def oldest_first(self, sessions: set[int]) -> list[Json]:
        return sorted((self.sessions[pid] for pid in sorted(sessions)), key=lambda session: -(session['transaction_seconds'] or 0))

    def relation_lock(self, wait: Lock) -> Lock | None:
        """A session that waits for a row holds a lock on its tuple, which names the table."""
        if wait.relation:
            return wait
        return next((lock for lock in self.locks if lock.session == wait.session and lock.kind == 'tuple'), None)

    def has_locked_catalog(self, database: int | None) -> bool:
        return any(
            lock.kind == 'relation' and lock.mode == 'AccessExclusive' and lock.database == database and (lock.relation or 0) < USER_OIDS
            for lock in self.locks
        )
