"""Compares the tables of both servers at the same commit, while clients continue to write."""
from hapg_agent.common.session import Session
from hapg_agent.common.system import Failure, in_parallel
from hapg_agent.copying import checksums
from hapg_agent.copying.catalog import Table
from hapg_agent.importer import publisher, scope, validity
from hapg_agent.importer.context import Context
from hapg_agent.importer.settings import Database, listed

CATCH_UP_SECONDS = 300


def compare(context: Context) -> None:
    origin, destination = context.direction
    context.verified = None
    verified = {}
    for database in context.databases:
        with origin.connect(database) as first, destination.connect(database) as second:
            first.run(f"SET lock_timeout = '{CATCH_UP_SECONDS}s'")
            context.check_schema(origin, database, first)
            tables = scope.whole(scope.tables(first if origin.is_source else second))
            if stream := context.streams.get(database):
                tables = [table for table in tables if table.streamed]
                try:
                    stream.limit = 0
                    with origin.replicate(database) as replication:
                        lsn, snapshot = publisher.create_slot(replication, database, temporary=True)
                        stream.reach(first, lsn, CATCH_UP_SECONDS)
                        first.begin_snapshot(snapshot)
                    second.begin_snapshot()
                    stream.truncated.clear()
                    verified[stream] = stream.connections
                finally:
                    stream.release()
            elif not context.state.frozen:
                # Without a stream, the switch compares and copies every table.
                continue
            different = differences(context, database, tables, first, second)
            if different and stream:
                # TRUNCATE also empties a table for older snapshots. The stream then deletes the rows that could not be compared.
                first.run('COMMIT')
                stream.catch_up(first, CATCH_UP_SECONDS)
                different -= stream.truncated
            if different:
                remedy = (
                    "Run 'deploy --finish' to keep using the cluster"
                    if context.state.is_promoted else "To copy again, run 'deploy --rollback' and then 'deploy'"
                )
                raise Failure(f'the checksums of tables in {database.name} differ: {listed(different)}. The copy is not usable. {remedy}')
    context.verified = verified


def differences(context: Context, database: Database, tables: list[Table], first: Session, second: Session) -> set[str]:
    def equal_values(table: Table, columns: list[str]) -> bool:
        if table.binary:
            return False
        with context.cluster.connect(database) as cluster:
            return checksums.normalized(first, table, columns, cluster) == checksums.normalized(second, table, columns, cluster)

    def is_outdated(table: Table) -> bool:
        with first.savepoint():
            first.adopt(context.source.defaults(database))
            return validity.has_outdated_values(first, table.name)

    different: set[str] = set()
    recomputed: set[str] = set()
    sums = in_parallel(lambda session: [checksums.read(session, table) for table in tables], [first, second])
    for table, one, other in zip(tables, *sums):
        if one.rows != other.rows or (one.copied != other.copied and not equal_values(table, table.columns)):
            different.add(table.name)
        elif one.generated != other.generated and not equal_values(table, table.columns + table.generated):
            # No statement can write a generated column, so a new copy would have the same values.
            (recomputed if context.state.is_promoted or is_outdated(table) else different).add(table.name)
    if recomputed:
        # ImportCutover.cs recognizes this notice by its beginning.
        context.store.save(notices=context.notices(
            f'Generated columns in {database.name} differ between the servers: {listed(recomputed)}. '
            'Their stored values did not match their expressions, and were computed again.'
        ))
    return different
