"""What backup repositories hold, as `pgbackrest info` says it. Whatever decides about backups reads them here.

Where a repository cannot be read, pgBackRest ends with 0 and lists no backup. Here that is an exception: a repository is empty only where
pgBackRest has seen that it is.
"""
import ctypes
import json
from typing import NamedTuple, Optional

from hapg_agent.common import pgbackrest, wal
from hapg_agent.common.pgbackrest import PATIENCE, Unreadable, ask
from hapg_agent.common.wal import SEGMENT, position

# States of a repository in `pgbackrest info`: it has backups, no directory of the stanza, no backup yet, or no file that describes them.
# All others say that it could not be read.
OK, MISSING, NO_BACKUP, NO_DATA = 0, 1, 2, 3

WITHOUT_STANZA = (MISSING, NO_DATA)

# Annotations with which a verification marks a backup as bad; the value is the reason. A file of the backup is corrupt or missing; WAL that
# makes it consistent is; it could not be restored; it was restored, but the data failed a check.
BAD_FILES, BAD_WAL, BAD_RESTORE, BAD_DATA = FAULTS = ('bad-files', 'bad-wal', 'bad-restore', 'bad-data')


class Backup(NamedTuple):
    repository: int
    """Its number in pgBackRest's options."""
    label: str
    kind: str
    """full, diff or incr."""
    start: float
    stop: float
    """When it ended, in whole seconds: from the next one on the cluster can be restored to any time."""
    database: int
    """The number of the database cluster in the stanza: an upgrade begins another one."""
    timeline: int
    """On which it ended."""
    begin: int
    """Where a restore begins to replay, in bytes since the begin of all WAL."""
    end: int
    damaged: bool
    """Whether pages with a wrong checksum were met: no backup to restore from, unless it is asked for by its label."""
    size: int
    """Bytes that a restore writes."""
    stored: int
    """Bytes that it takes in the repository, without what it shares with earlier ones."""
    annotations: dict
    references: tuple = ()
    """The labels of the backups whose files it needs."""
    wal: tuple = ()
    """The names of the first and the last WAL file that make it consistent."""
    faults: tuple = ()
    """Pairs of a key of FAULTS and a reason: its own, then those that it inherits from its references."""

    @property
    def bad(self) -> str:
        """Why the backup is known to be bad; empty if it is not."""
        return self.faults[0][1] if self.faults else ''

    @property
    def broken(self) -> bool:
        """Whether the fault is in the repository. A new backup corrects that, but would copy a fault of the data."""
        return any(key != BAD_DATA for key, _ in self.faults)

    @property
    def full(self) -> str:
        """The label of the full backup that it needs; its own where it is one."""
        return self.label[:16]


class Archive(NamedTuple):
    repository: int
    id: str
    """The name of its directory, such as 17-1."""
    database: int
    first: str
    last: str
    """The name of the newest WAL file."""


class Database(NamedTuple):
    repository: int
    id: int
    system_id: int
    version: str


class Switch(NamedTuple):
    """The end of a timeline, in the history of a later one."""
    timeline: int
    end: int
    reason: str


class DamagedFile(NamedTuple):
    """A file in which a backup met pages with a wrong checksum."""
    database: str
    """Its name; empty for what all databases share."""
    file: str
    """Below the data directory."""
    pages: str
    """Such as 3-4, 9; empty where its length is no whole number of pages."""


class Holdings(NamedTuple):
    """Of one repository, or of several that were read at once."""
    states: dict
    """By the number of each repository: one of the states above."""
    databases: list
    backups: list
    """Oldest first, damaged ones too."""
    archives: list
    """Those that have WAL."""
    absent: tuple = ()
    """The labels that `existing` has removed from the backups."""

    @property
    def current(self) -> Optional[int]:
        """The number of the newest database cluster; those before it were upgraded. None where there is no stanza."""
        return max((d.id for d in self.databases), default=None)

    @property
    def restorable(self) -> list:
        """The backups of the newest database cluster that have no damaged pages and are not known to be bad."""
        current = self.current
        return [b for b in self.backups if b.database == current and not b.damaged and not b.faults]

    @property
    def newest_full_is_absent(self) -> bool:
        """If so, pgBackRest can take only a full backup. The label of any other backup would sort before the deleted one."""
        newest = max((b.full for b in self.backups), default='')
        return any(label[:16] > newest for label in self.absent)

    def annotated(self, changes: dict) -> 'Holdings':
        """A copy with further annotations, by label. An empty value removes an annotation."""
        changed = [b._replace(annotations={**b.annotations, **changes.get(b.label, {})}) for b in self.backups]
        return self._replace(backups=with_faults(changed))

    @property
    def archive(self) -> Optional[Archive]:
        """That of the newest database cluster, with the newest file; None where no WAL of it is archived."""
        return max((a for a in self.archives if a.database == self.current), key=lambda a: a.last, default=None)


def decompressed(content: bytes) -> bytes:
    """pgBackRest hands a file on as it was compressed. Its own library is in every image, and Python has none."""
    library = ctypes.CDLL('libzstd.so.1')
    library.ZSTD_decompress.restype = ctypes.c_size_t
    segment = ctypes.create_string_buffer(SEGMENT)
    size = library.ZSTD_decompress(segment, ctypes.c_size_t(SEGMENT), content, ctypes.c_size_t(len(content)))
    if size != SEGMENT:
        raise Unreadable('a WAL file is corrupt')
    return segment.raw


def read(repository: Optional[int] = None, patience: float = PATIENCE) -> Holdings:
    """Asks a repository by its number, or all that are configured. It fails where one of them could not be read.

    pgBackRest 2.55.1 reads all repositories but the first that it is given as if they were not encrypted: several are read one by one.
    """
    chosen = [] if repository is None else [f'--repo={repository}']
    return parse(ask(*chosen, '--output=json', 'info', patience=patience))


def existing(held: Holdings) -> Holdings:
    """Omits the backups whose directory was deleted, and those that depend on them. pgBackRest lists them until the next backup."""
    if not held.backups:
        return held
    directories = set(json.loads(ask('--output=json', 'repo-ls', f"backup/{pgbackrest.stanza()}")))
    absent = tuple(b.label for b in held.backups if not directories.issuperset((b.label, *b.references)))
    return held._replace(backups=[b for b in held.backups if b.label not in absent], absent=absent)


def parse(text: str) -> Holdings:
    """What `pgbackrest --output=json info` says of one stanza."""
    try:
        # What it shows of a file that it cannot decrypt has control characters.
        stanzas = json.loads(text, strict=False)
        if len(stanzas) != 1:
            raise Unreadable(f'expected one stanza, but pgBackRest listed {len(stanzas)}')
        return holdings(stanzas[0])
    except (AttributeError, KeyError, TypeError, ValueError) as fault:
        raise Unreadable(f'could not parse the output of pgbackrest info: {fault!r}') from fault


def holdings(stanza: dict) -> Holdings:
    states = {r['key']: r['status'] for r in stanza['repo']}
    faults = [reason(key, status['message']) for key, status in states.items() if status['code'] not in (OK, *WITHOUT_STANZA, NO_BACKUP)]
    if faults or not states:
        raise Unreadable('; '.join(faults) or 'pgBackRest listed no repository')
    return Holdings(
        {key: status['code'] for key, status in states.items()},
        [Database(d['repo-key'], d['id'], d['system-id'], d['version']) for d in stanza['db']],
        with_faults(sorted((backup(b) for b in stanza['backup']), key=lambda b: b.stop)),
        [
            Archive(a['database']['repo-key'], a['id'], a['database']['id'], a['min'], a['max'])
            for a in stanza['archive']
            if a['max']
        ],
    )


def reason(key: int, message: str) -> str:
    if ('FormatError' in message or 'CryptoError' in message) and 'certificate' not in message and 'TLS' not in message:
        return f'repository {key} could not be decrypted: backup_passphrase is wrong, or backup.info is corrupt'
    return f'repository {key}: {message.splitlines()[0]}'


def backup(item: dict) -> Backup:
    return Backup(
        repository=item['database']['repo-key'],
        label=item['label'],
        kind=item['type'],
        start=item['timestamp']['start'],
        stop=item['timestamp']['stop'],
        database=item['database']['id'],
        timeline=wal.timeline_of(item['archive']['stop']),
        begin=position(item['lsn']['start']),
        end=position(item['lsn']['stop']),
        # Backups of pgBackRest before 2.36 do not say it.
        damaged=bool(item.get('error')),
        size=item['info']['size'],
        stored=item['info']['repository']['delta'],
        annotations=item.get('annotation') or {},
        references=tuple(item['reference'] or ()),
        wal=(item['archive']['start'], item['archive']['stop']),
    )


def with_faults(backups: list) -> list:
    """Derives the faults of backups from their annotations. A backup needs the files of its references, but not their WAL."""
    own = {(b.repository, b.label): [(key, b.annotations[key]) for key in FAULTS if b.annotations.get(key)] for b in backups}

    def inherited(backup: Backup) -> list:
        return [
            (key, f'it depends on the bad backup {label}')
            for label in backup.references
            for key, _ in own.get((backup.repository, label), [])
            if key != BAD_WAL
        ]

    return [b._replace(faults=(*own[b.repository, b.label], *inherited(b))) for b in backups]


def switches(text: str) -> list:
    """What a timeline's history file says, oldest first."""
    rows = (line.split('\t', 2) for line in text.splitlines() if line.strip() and not line.startswith('#'))
    return [Switch(int(timeline), position(end), reason) for timeline, end, reason in rows]


def leads_to(backup: Backup, timeline: int, history: list) -> bool:
    """Whether a backup is of a timeline, or of the part of an earlier one that it goes on from."""
    return backup.timeline == timeline or backup.end <= wal.shared_parts([s[:2] for s in history]).get(backup.timeline, -1)


def histories(archive: Archive) -> dict:
    """Of each timeline that another one precedes: the ends of those before it, oldest first."""
    path = f"archive/{pgbackrest.stanza()}/{archive.id}"
    found = {}
    # Each file has the timelines before it, too.
    for name in sorted(json.loads(ask('--output=json', 'repo-ls', path)), reverse=True):
        if name.endswith('.history') and wal.timeline_of(name) not in found:
            past = switches(ask('repo-get', f'{path}/{name}'))
            for index, timeline in enumerate([*(s.timeline for s in past[1:]), wal.timeline_of(name)]):
                found[timeline] = past[:index + 1]
    return found


def archive_path(held: Holdings) -> str:
    return f"archive/{pgbackrest.stanza()}/{held.archive.id}"


def archived_files(held: Holdings) -> dict:
    """The files of the database cluster's archive, by their paths below it."""
    if not held.archive:
        return {}
    files = json.loads(ask('--output=json', '--recurse', 'repo-ls', archive_path(held)))
    return {f'/{name}': file for name, file in files.items()}


def manifest_path(label: str) -> str:
    return f"backup/{pgbackrest.stanza()}/{label}/backup.manifest"


def damaged_files(backup: Backup) -> list:
    """Where a backup met pages with a wrong checksum."""
    return damage(ask('repo-get', manifest_path(backup.label)))


def damage(manifest: str) -> list:
    """What a backup's manifest says of pages with a wrong checksum. `pgbackrest info` names the files alone."""
    databases, files, section = {}, [], ''
    for line in manifest.splitlines():
        if line.startswith('['):
            section = line
        elif section == '[db]' and '={' in line:
            name, _, facts = line.rpartition('={')
            databases[str(json.loads('{' + facts)['db-id'])] = name
        elif section == '[target:file]' and '"checksum-page":false' in line:
            file, _, facts = line.partition('={')
            file = file.removeprefix('pg_data/')
            # base/DATABASE/FILE, pg_tblspc/TABLESPACE/VERSION/DATABASE/FILE, global/FILE
            folder = file.split('/')[-2]
            files.append(DamagedFile(databases.get(folder, ''), file, ranges(json.loads('{' + facts).get('checksum-page-error', []))))
    return files


def ranges(pages: list) -> str:
    """Of pages as a manifest lists them: each alone, or the first and the last of several."""
    return ', '.join('-'.join(map(str, page)) if isinstance(page, list) else str(page) for page in pages)
