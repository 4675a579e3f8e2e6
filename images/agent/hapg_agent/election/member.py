"""A member's decisions: whether its Patroni may start, promote or rewind."""
import contextlib
import json
import sys
import time
import urllib.parse
from collections.abc import Callable
from pathlib import Path

from hapg_agent.common import etcd, history, patroni, tls
from hapg_agent.common.system import TIME_SCALE, Failure, Json, describe
from hapg_agent.election.comparison import Verdict
from hapg_agent.election.record import DECISION, ELECTION, MEMBERS, REPORTS, UNVERIFIED, Record
from hapg_agent.election.witness import FILE, Witness

# If a member has read a confirmed record within this many seconds, it confirms the record in a new Raft term.
CONTINUITY = 30 * TIME_SCALE


class Member:
    def __init__(self, settings: Json) -> None:
        self.settings, self.name, self.data = settings, settings['name'], Path(settings['postgresql']['data_dir'])
        self.prefix = f"{settings['namespace']}/{settings['scope']}"
        self.priority = 0 if settings['tags'].get('nofailover') else settings['tags'].get('failover_priority', 1)
        self.connection = self.connect()
        self.confirmed_until = 0.0
        # The record for which this process has reported, and the leader with which it has compared its data.
        self.reported: bool | None = None
        self.compared: tuple[str, int | None] | None = None
        self.logged = ''
        self.on_record: Callable[[Record], object] = lambda record: None

    @property
    def members(self) -> list[str]:
        configurations = (self.settings['bootstrap']['dcs'], history.saved_configuration(self.data) or {})
        return sorted({name for configuration in configurations for name in configuration.get(MEMBERS, [])})

    def connect(self) -> etcd.Connection:
        settings = self.settings['etcd3']
        host, port = settings['hosts'][0].split(':')
        return etcd.Connection(host, int(port), tls.client(settings['cert'], settings['key'], settings['cacert']))

    def log(self, text: str) -> None:
        if text != self.logged:
            print(f'election: {text}', file=sys.stderr, flush=True)
        self.logged = text

    def may_promote(self) -> bool:
        """Changes nothing and has its own connection, so it can run beside watch."""
        witness = self.load()
        record = Record(self.connect().call, self.prefix)
        if not record.exists:
            return record.is_waived or self.has_won(record)
        return self.is_trusted(record, witness) and self.is_confirmed(record)

    def may_rewind(self) -> bool:
        witness = self.load()
        return self.is_trusted(Record(self.connection.call, self.prefix), witness)

    def is_trusted(self, record: Record, witness: Witness) -> bool:
        stored = self.stored(record)
        return not (witness.unverified or witness.is_forgotten(stored) or witness.has_lost_mark(stored) or self.is_doubted(record))

    def is_doubted(self, record: Record) -> bool:
        """A promotion can fail before it creates its timeline. Data from before the doubted timeline needs no comparison."""
        return 0 < record.first_doubted_timeline(self.name) <= history.latest_timeline(self.data)

    def trust(self, record: Record, witness: Witness) -> None:
        record.delete(UNVERIFIED + self.name)
        witness.trust()

    def may_start(self) -> bool:
        """Runs before Patroni, repeatedly until it returns True."""
        record, witness = self.observe()
        restored = witness.is_restored(self.stored(record))
        # A snapshot can be from an abandoned history. Data without any count is new, for example after an upgrade.
        if restored and record.exists and witness.count:
            witness.doubt(history.latest_timeline(self.data))
            self.save(witness)
        # Restored data must not count as a confirmation of the record, or replace etcd's count while it waits.
        if not restored or witness.diverged:
            self.attest(record, witness)
        if not record.exists:
            allowed = self.elect(record, witness)
        elif history.is_empty(self.data) or history.is_incomplete(self.data):
            self.trust(record, witness)
            allowed = True
        elif not (witness.unverified or restored) and self.is_confirmed(record):
            allowed = True
        elif self.follows_leader(record):
            if witness.unverified or restored:
                self.verify(record, witness)
            # Restored data can lack commits that this member has confirmed.
            allowed = not witness.unverified and (not restored or record.remove_voter(self.name))
        else:
            self.await_leader(record, witness)
            allowed = False
        if allowed and record.exists:
            record.delete(REPORTS + self.name)
        if allowed and (restored or witness != self.load()):
            self.attest(record, witness)
        return allowed

    def watch(self) -> bool:
        """Runs beside Patroni, repeatedly. Returns False if the member has diverged and must stop."""
        record, witness = self.observe()
        is_superseded = record.first_doubted_timeline(self.name) and record.sync.get('leader') != self.name
        if record.exists and record.leader == self.name and self.is_leading(record) and not is_superseded:
            self.trust(record, witness)
            self.confirmed_until = time.monotonic() + CONTINUITY
            record.delete(ELECTION)
        elif record.exists and witness.unverified and history.is_standby(self.data) and self.follows_leader(record):
            self.verify(record, witness)
        elif record.exists and not self.is_confirmed(record) and self.follows_leader(record):
            self.confirmed_until = time.monotonic() + CONTINUITY
        self.attest(record, witness)
        return not witness.diverged

    def observe(self) -> tuple[Record, Witness]:
        """Reads both, and discards a record that is older than this member's data."""
        witness = self.load()
        record = Record(self.connection.call, self.prefix)
        self.on_record(record)
        forgotten = witness.is_forgotten(self.stored(record))
        if not record.exists and (self.has_won(record) or record.is_waived and not witness.diverged):
            self.trust(record, witness)
        elif forgotten or not record.exists:
            self.confirmed_until = 0
            witness.doubt(history.latest_timeline(self.data))
            self.save(witness)
        elif not witness.unverified and not self.is_trusted(record, witness):
            witness.doubt(history.latest_timeline(self.data))
            self.save(witness)
        if forgotten and record.exists and not self.is_rewritten(record):
            self.log("etcd's record of the cluster is older than the data of this member. Discarding the record")
            record.discard(ELECTION)
            return self.observe()
        return record, witness

    def is_rewritten(self, record: Record) -> bool:
        """Whether a running leader maintains the record. A leader that finds its own earlier count has met a restored record."""
        if record.leader == self.name:
            return not self.stored(record) and self.is_leading(record)
        return self.follows_leader(record)

    def elect(self, record: Record, witness: Witness) -> bool:
        if record.is_waived:
            return not witness.unverified
        if self.report(record):
            record.withdraw(self.name)
            return False
        verdict = record.verdict(self.members)
        if verdict == Verdict(None, {}):
            self.log('no member has any data, so a new cluster is created')
            record.put(DECISION, '')
        elif verdict == Verdict(self.name, {}):
            self.log('etcd has no record of the cluster. This member was selected as the leader')
            # In maintenance mode, Patroni does not write the key that 'resume' must change.
            if 'config' not in record.values and (saved := history.saved_configuration(self.data) or {}).get('pause'):
                record.put('config', json.dumps(saved))
            return True
        else:
            reasons = [f'{name} {reason}' for name, reason in verdict.obstacles.items()] or [f'{verdict.candidate} must lead first']
            self.log(f"etcd has no record of the cluster. Waiting, because {'; '.join(reasons)}")
        return False

    def await_leader(self, record: Record, witness: Witness) -> None:
        """If all members wait, none of them can use the record, and they compare their data instead."""
        if self.report(record):
            return
        if self.has_won(record) and all(report['waiting'] for report in record.reports.values()) and record.leader in (None, self.name):
            self.log("no member can rely on etcd's record of the cluster. Discarding the record")
            record.discard(DECISION)
        elif witness.is_restored(self.stored(record)):
            self.log('waiting for a leader, because the data of this member is older than when it last ran')
        elif witness.unverified:
            self.log("waiting for a leader, because the data of this member must be compared with the leader's")
        else:
            self.log('waiting for another member, because etcd has restarted and its record of the cluster may be outdated')

    def report(self, record: Record) -> bool:
        """Returns whether a new report was needed."""
        if self.reported == record.exists and record.reports.get(self.name, {}).get('waiting'):
            return False
        record.report(self.name, self.data, self.priority, self.members, waiting=True)
        self.reported = record.exists
        return True

    def verify(self, record: Record, witness: Witness) -> None:
        """A diverged member is compared again only after the leader or its timeline has changed."""
        # The import of psycopg2 would delay every start.
        from hapg_agent.election import divergence

        name = record.leader or ''
        leader = record.members[name]
        if witness.diverged and self.compared == (name, leader.get('timeline')):
            return
        # The members of a standby cluster accept no commits.
        if leader.get('role') != 'standby_leader' and not history.is_empty(self.data) and not history.is_incomplete(self.data):
            source = divergence.conninfo(leader, self.settings['postgresql']['authentication']['replication'])
            theirs = record.witnesses.get(name, {})
            known_timeline = record.first_doubted_timeline(self.name) or witness.timeline_known_to(self.name, theirs)
            if witness.unverified and (reason := divergence.find(self.data, source, known_timeline)):
                witness.diverged, self.compared = reason, (name, leader.get('timeline'))
                self.save(witness)
                self.log(f"this member has diverged from {name}: {reason}. It stays stopped to keep its data. Run 'doctor'")
                return
            if divergence.is_snapshot_of_primary(self.data, source):
                self.log(f'the data is an earlier copy of a running primary, and {name} has all of it. Patroni replaces it')
                history.mark_unusable(self.data)
        self.trust(record, witness)

    def attest(self, record: Record, witness: Witness) -> None:
        """A failed write does not keep the member from starting. etcd rejects all writes while it is full."""
        if not (self.data / FILE).parent.is_dir():
            return
        confirmed = record.exists and not witness.unverified and self.is_confirmed(record)
        if confirmed:
            self.confirmed_until = time.monotonic() + CONTINUITY
            witness.seen |= {name: other['count'] for name, other in record.witnesses.items() if not other['unverified']}
            # Even if etcd loses its record, a member whose commits were given up must not count as left behind by an ordinary failover.
            witness.seen = {name: count for name, count in witness.seen.items() if not record.first_doubted_timeline(name)}
        count = witness.count
        witness.advance(self.stored(record))
        facts = {name: getattr(witness, name) for name in ('count', 'before', 'unverified', 'diverged')}
        try:
            record.attest(self.name, facts | {'confirmed': confirmed})
        except OSError as error:
            self.log(f'could not update the witness in etcd: {describe(error)}')
            witness.count = count
        self.save(witness)

    def load(self) -> Witness:
        """A data directory that was copied from another member contains that member's witness."""
        witness = Witness.load(self.data)
        return witness if witness.member in (self.name, '') else Witness()

    def save(self, witness: Witness) -> None:
        """The directory can be empty or read-only, or Patroni can be replacing it."""
        witness.member = self.name
        with contextlib.suppress(OSError):
            witness.save(self.data)

    def stored(self, record: Record) -> Json:
        return record.witnesses.get(self.name, {})

    def has_won(self, record: Record) -> bool:
        return record.verdict(self.members) == Verdict(self.name, {})

    def is_confirmed(self, record: Record) -> bool:
        return time.monotonic() < self.confirmed_until or record.is_confirmed(self.name)

    def is_leading(self, record: Record) -> bool:
        is_standby_leader = record.members.get(self.name, {}).get('role') == 'standby_leader'
        return (self.data / 'postmaster.pid').exists() and (is_standby_leader or not history.is_standby(self.data))

    def follows_leader(self, record: Record) -> bool:
        """Whether another member responds as the running leader. Its keys can come from a restored volume.

        A leader that does not respond cannot vouch for the record. If the record is discarded, a running leader writes it again.
        """
        url = urllib.parse.urlsplit(record.members.get(record.leader or '', {}).get('api_url', ''))
        if record.leader != self.name and url.hostname and url.port:
            with contextlib.suppress(OSError, Failure):
                return patroni.is_leading(patroni.Api(url.hostname, url.port, context=self.connection.context).get(url.path, 3))
        return False
