"""Decides in an election whether another member may have later commits than the candidate.

Patroni compares only WAL positions. An isolated former leader continues to write after its successor has started a new timeline. It can
therefore have the highest position although it lacks the successor's commits.
"""


def is_ahead(ha, other, position):
    """Returns whether the other member may have WAL that the candidate, which is at the given position, lacks."""
    if not other.timeline:
        return position < other.wal_position
    postgresql = ha.state_handler
    # The current timeline needs a new replication connection, which can fail. The other two values are lower bounds.
    mine = postgresql.replica_cached_timeline(other.timeline) or ha._last_timeline or postgresql.pg_control_timeline()
    # A member that does not know its own timeline cannot tell what it lacks.
    return not mine or (mine, position) < (other.timeline, other.wal_position)
