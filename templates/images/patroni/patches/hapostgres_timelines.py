"""Decides in an election whether another member may have later commits than the candidate.

Patroni compares only WAL positions. An isolated former leader continues to write after its successor has started a new timeline. It can
therefore have the highest position although it lacks the successor's commits.
"""


def is_ahead(ha, other, position):
    """Returns whether the other member may have WAL that the candidate, which is at the given position, lacks."""
    # The position of a starting member is only a lower bound (see replay-isready.sh), so it must not count as a quorum vote.
    # The former leader has every acknowledged commit and needs no votes.
    if ha.quorum_commit_mode_is_active() and other.data['state'] != 'running' and not ha.cluster.sync.leader_matches(ha.state_handler.name):
        return True
    if not other.timeline:
        return position < other.wal_position
    mine = ha.state_handler.replica_cached_timeline(other.timeline)
    # A member that does not know its own timeline cannot tell what it lacks.
    return not mine or (mine, position) < (other.timeline, other.wal_position)
