"""Applies statements that hapg has derived from the manifest to a server that may lack some of their objects."""
import dataclasses

from hapg_agent.common.session import Error, Session

# A role, database or schema does not exist, or a role exists already.
NOT_APPLICABLE = {'42704', '3D000', '3F000', '42710'}


@dataclasses.dataclass(frozen=True)
class Change:
    # The database in which the SQL runs, or None for any.
    database: str | None
    # As in psql, a query that ends with \gexec returns statements.
    sql: str


def apply(session: Session, changes: list[Change], database: str | None = None) -> list[str]:
    """Runs the changes of one database. Returns the statements that their queries have generated."""
    generated: list[str] = []
    for change in changes:
        if change.database != database:
            continue
        *queries, rest = change.sql.split(r'\gexec')
        try:
            for query in queries:
                for statement in session.column(query):
                    session.run(statement)
                    generated.append(statement)
            if rest.strip():
                session.run(rest)
        except Error as error:
            if error.pgcode not in NOT_APPLICABLE:
                raise
    return generated
