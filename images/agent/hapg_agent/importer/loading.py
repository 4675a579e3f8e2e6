"""Fills the cluster's databases from the source, replacing any earlier copy."""
import subprocess
import time

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import Failure, describe
from hapg_agent.importer import bulk, fence, fingerprint, ownership, parameters, publisher, roles, scope
from hapg_agent.importer.context import Context
from hapg_agent.importer.publisher import Position
from hapg_agent.importer.settings import NAME, Database
from hapg_agent.importer.state import Phase

MAX_RESTARTS = 3


def clean_source(context: Context) -> None:
    if context.state.online:
        publisher.drop_slots(context.source, context.databases)
        for database in context.databases:
            publisher.uninstall(context.source, database)


def fail(context: Context, reason: str) -> None:
    context.store.save(phase=Phase.FAILED, error=reason, streams=False, frozen=False, unsettled=True)


def restart(context: Context, reason: str) -> None:
    context.stop_streams()
    if (count := context.state.restarts + 1) > MAX_RESTARTS:
        return fail(context, f'{reason} (the copy was restarted {MAX_RESTARTS} times)')
    notices = context.notices(f'The copy was restarted ({count}): {reason}.')
    context.store.save(phase=Phase.COPYING, streams=False, restarts=count, error=None, notices=notices)


def copy_roles(context: Context) -> None:
    with context.source.connect() as source, context.cluster.connect() as cluster:
        copy = roles.Copy(source, cluster, context.settings, context.state.shared_roles)
        copy.roles()
        for database in context.databases:
            copy.access(database, context.state.access.get(database.name) or fence.read_access(source, database))
            copy.inherit(database, context.replaced_owners(database))
        copy.revert_removed(context.state.reversals)
        context.store.save(reversals=copy.reversals, notices=context.notices(*copy.warnings))


def load(context: Context) -> None:
    # An error in this phase means that the previous attempt did not end.
    if context.state.error:
        return restart(context, context.state.error)
    with context.source.connect() as witness:
        context.store.save(error='the import service, the source or the leader was restarted or unreachable')
        try:
            copy_all(context, witness)
        except (Failure, Error, OSError, subprocess.CalledProcessError) as error:
            # The next two statements raise an error if a lost connection explains the failure.
            witness.run('SELECT 1')
            fail(context, describe(error))
        finally:
            context.activity = None


def copy_all(context: Context, source: Session) -> None:
    def check(database: Database) -> None:
        if context.cancel.is_set():
            raise Failure('the copy was canceled')
        context.store.session.run('SELECT 1')
        slot = source.column('SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = %s', publisher.slot_of(database))
        if context.state.online and not any(slot):
            raise Failure("the source has discarded the replication slot. Raise its max_slot_wal_keep_size, or set Patroni's ignore_slots")

    started = time.monotonic()
    clean_source(context)
    publisher.drop_slots(context.cluster, context.databases)
    for database in context.databases:
        bulk.recreate(context.store.session, database)
    copy_roles(context)
    values = {d.name: parameters.copy(context.source, context.cluster, context.settings, d)[0] for d in context.databases}
    context.store.save(parameters=values)
    copies = {database: bulk.Copy(context.source, context.cluster, database, check) for database in context.databases}
    schemas = {database.name: copy_database(context, database, copy) for database, copy in copies.items()}
    context.store.save(copy_seconds=round(time.monotonic() - started, 1))
    context.activity = 'collecting statistics'
    for copy in copies.values():
        copy.analyze()
    context.store.save(phase=Phase.READY, error=None, streams=context.state.online, source_schemas=schemas)


def copy_database(context: Context, database: Database, copy: bulk.Copy) -> dict[str, str]:
    """Returns the fingerprint of the schema that was copied."""
    def report(activity: str) -> None:
        context.activity = f'{database.name}: {activity}'

    with context.source.connect(database) as reader, context.cluster.connect(database) as writer:
        if context.state.online:
            report('creating the publication and the replication slot')
            publisher.install(reader)
            publisher.publish(reader, scope.tables(reader))
            with context.source.replicate(database) as replication:
                lsn, snapshot = publisher.create_slot(replication, database)
                reader.begin_snapshot(snapshot)
        else:
            reader.begin_snapshot()
        tables = scope.tables(reader)
        published = reader.column('SELECT prrelid FROM pg_publication_rel, pg_publication p WHERE p.oid = prpubid AND pubname = %s', NAME)
        if context.state.online and {table.oid for table in tables if table.streamed} - set(published):
            raise Failure(f'a table was created in {database.name} while the copy started')
        if warnings := copy.run(reader, tables, report):
            context.store.save(notices=context.notices(*warnings))
        ownership.transfer(reader, writer, context.settings, context.replaced_owners(database), database)
        if context.state.online:
            publisher.restore_identities(reader, writer)
            publisher.install(writer)
            publisher.set_position(writer, Position(lsn, 0))
        return fingerprint.read(reader)
