"""Which of two members has what was committed last.

Patroni compares positions in the WAL alone. A leader that was cut off writes on beyond the place where its successor began a timeline, and be it
the rest of a file when it stops. Then its position is the higher one, and it lacks all that was committed since: chosen as the next leader, it
would lose that, and the others would not even stand against it.
"""


def is_ahead(ha, other, position):
    """Whether another member has WAL that this one, at a position, lacks."""
    if not other.timeline:
        return position < other.wal_position
    mine = ha.state_handler.replica_cached_timeline(other.timeline)
    # A member that does not know its own timeline cannot tell what it lacks.
    return not mine or (mine, position) < (other.timeline, other.wal_position)
