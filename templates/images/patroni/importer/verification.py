"""Compares the tables of both servers at the same commit, while clients continue to write."""
import catalog
import publisher
from context import Context
from settings import Failure, in_parallel, listed

CATCH_UP_SECONDS = 300


def compare(context: Context) -> None:
    origin, destination = context.direction
    context.verified = None
    verified = {}
    for database in context.databases:
        with origin.connect(database) as first, destination.connect(database) as second:
            context.check_schema(origin, database, first)
            tables = catalog.tables(first if origin.is_source else second)
            if stream := context.streams.get(database):
                tables = [table for table in tables if table.streamed]
                try:
                    stream.limit = 0
                    with origin.replicate(database) as replication:
                        lsn, snapshot = publisher.create_slot(replication, database, temporary=True)
                        stream.reach(first, lsn, CATCH_UP_SECONDS)
                        first.begin_snapshot(snapshot)
                    second.begin_snapshot()
                    verified[stream] = stream.connections
                finally:
                    stream.release()
            elif not context.state.frozen:
                # Without a stream, the switch compares and copies every table.
                continue
            sums = in_parallel(lambda session: [catalog.checksum(session, table) for table in tables], [first, second])
            if different := [table.name for table, one, other in zip(tables, *sums) if one != other]:
                remedy = (
                    "Run 'deploy --finish' to keep using the cluster"
                    if context.state.is_promoted else "To copy again, run 'deploy --rollback' and then 'deploy'"
                )
                raise Failure(
                    f'the checksums of tables in {database.name} differ: {listed(different)}. '
                    f'Unless these tables were truncated during the comparison, the copy is not usable. {remedy}'
                )
    context.verified = verified
