"""Compares the data of etcd's members while clients write. Raft does not notice if the members apply its log to different databases."""
import time

from hapg_agent.common.etcd import Client, Unavailable, encode
from hapg_agent.common.system import read_each

ATTEMPTS = 3


def read_revisions(members: dict[str, Client]) -> tuple[dict[str, int], set[str]]:
    """Returns each member's revision, and the members that have returned a lower revision than an earlier read.

    The reads are linearizable, so their revisions cannot decrease if the members have the same data.
    """
    revisions: dict[str, int] = {}
    behind, unread = set(), set()
    for name in [*members, *members]:
        if name in unread:
            continue
        try:
            revision = int(members[name].call('kv/range', 3, key=encode('health'))['header']['revision'])
        except Unavailable:
            unread.add(name)
            continue
        if revision < max(revisions.values(), default=0):
            behind.add(name)
        revisions[name] = revision
    return {name: revision for name, revision in revisions.items() if name not in unread}, behind


def read_hashes(members: dict[str, Client], revision: int) -> dict[str, int] | None:
    """A hash covers the history since the last compaction. Returns None if a compaction has made the hashes incomparable."""
    read = read_each(lambda name: members[name].call('maintenance/hashkv', 3, revision=revision), members)
    compactions = {response.get('compact_revision') for response in read['values'].values()}
    if len(compactions) > 1 or any('compacted' in error for error in read['errors'].values()):
        return None
    return {name: response.get('hash', 0) for name, response in read['values'].items()}


def compare(members: dict[str, Client]) -> dict[str, int]:
    """Gives members with the same data the same number. Omits the members that could not be compared."""
    for attempt in range(ATTEMPTS):
        time.sleep(0.2 * attempt)
        revisions, behind = read_revisions(members)
        members = {name: members[name] for name in revisions}
        hashes = read_hashes(members, min(revisions.values(), default=0))
        if hashes is not None:
            break
    marks = hashes or {}
    # Revisions also show a difference that is after the common revision, or before a compaction.
    if behind and len(set(marks.values())) < 2:
        marks = {name: int(name in behind) for name in {*revisions, *behind}}
    distinct = list(dict.fromkeys(mark for _, mark in sorted(marks.items())))
    return {name: distinct.index(mark) for name, mark in marks.items() if len(marks) > 1}
