namespace HAPostgres.InMemory;

/// <summary>Models hapg_agent/election/member.py for one container. Each method runs without interruption, and needs a quorum.</summary>
internal sealed class MemberElection(InMemoryRecord record, string name)
{
    private static readonly TimeSpan s_continuity = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    private DateTimeOffset _confirmedUntil;
    private bool? _reported;
    private (string?, int)? _compared;

    private RecordKeys Keys
    {
        get => record.Keys;
        set => record.Keys = value;
    }

    private MemberDisk Disk => record.DiskOf(name);

    private Witness? Stored => Keys.Witnesses.GetValueOrDefault(name);

    private bool HasWon => Keys.Verdict(record.Members).Selects(name);

    private bool IsConfirmed => record.Now < _confirmedUntil || Keys.IsConfirmed(name, record.Term, record.Members);

    private bool FollowsLeader => Keys.Leader is { } leader && leader != name && Keys.Members.Contains(leader) && record.Primary == leader;

    private bool IsLeading => record.Primary == name;

    public bool MayPromote() => Keys.Exists ? MayRewind() && IsConfirmed : Keys.IsWaived || HasWon;

    public bool MayRewind() => !Disk.Witness.Unverified && !Disk.Witness.IsForgotten(Stored);

    public bool MayStart()
    {
        Witness witness = Observe();
        bool restored = witness.IsRestored(Stored),
            // The real member keeps using the keys that it read before its own write.
            confirmed = IsConfirmed;
        if (restored && Keys.Exists && witness.Count > 0)
            witness = Save(witness.Doubt(Math.Max(1, Disk.Wal.Timeline)));
        if (!restored || witness.Diverged.Length > 0)
            witness = Attest(witness);
        if (!Keys.Exists)
        {
            if (!Elect(witness))
                return false;
        }
        else if (!Disk.IsUsable)
            witness = witness.Trust();
        else if (witness.Unverified || restored || !confirmed)
        {
            if (!FollowsLeader)
            {
                AwaitLeader();
                return false;
            }
            if ((witness.Unverified || restored) && (witness = Verify(witness)).Unverified)
                return false;
        }
        if (Keys.Exists)
            Keys = Keys with { Reports = Keys.Reports.Remove(name) };
        if (restored || witness != Disk.Witness)
            Attest(witness);
        return true;
    }

    /// <returns>False if the member has diverged and must stop.</returns>
    public bool Watch()
    {
        Witness witness = Observe();
        if (Keys.Exists && Keys.Leader == name && IsLeading)
            (witness, _confirmedUntil, Keys) = (witness.Trust(), record.Now + s_continuity, Keys.WithoutElection());
        else if (Keys.Exists && witness.Unverified && !Disk.Primary && FollowsLeader)
            witness = Verify(witness);
        else if (Keys.Exists && !IsConfirmed && FollowsLeader)
            _confirmedUntil = record.Now + s_continuity;
        return Attest(witness).Diverged.Length == 0;
    }

    /// <summary>The simulator skips the iterations of a period in which nothing has changed.</summary>
    public void Continue(DateTimeOffset since)
    {
        if (since < _confirmedUntil)
            _confirmedUntil = record.Now + s_continuity;
        if (record.Now - since < s_interval || Stored is not { } stored || stored.Count != Disk.Witness.Count)
            return;
        int count = stored.Count + (int)((record.Now - since) / s_interval);
        Keys = Keys with { Witnesses = Keys.Witnesses.SetItem(name, stored with { Count = count }) };
        Save(Disk.Witness with { Count = count });
    }

    private Witness Observe()
    {
        Witness witness = Disk.Witness;
        bool forgotten = witness.IsForgotten(Stored);
        if (!Keys.Exists && (HasWon || (Keys.IsWaived && witness.Diverged.Length == 0)))
            witness = witness.Trust();
        else if (forgotten || !Keys.Exists)
        {
            _confirmedUntil = default;
            witness = Save(witness.Doubt(Math.Max(1, Disk.Wal.Timeline)));
        }
        if (!forgotten || !Keys.Exists || (Keys.Leader == name ? Stored is null && IsLeading : FollowsLeader))
            return witness;
        Keys = Keys.Discard().WithoutElection();
        return Observe();
    }

    private bool Elect(Witness witness)
    {
        if (Keys.IsWaived)
            return !witness.Unverified;
        if (Report())
            Keys = Keys.Leader is null || Keys.Leader == name ? Keys with { Leader = null, Outdated = [] } : Keys;
        else if (Keys.Verdict(record.Members).Selects(null))
            Keys = Keys with { Decision = "" };
        else
            return HasWon;
        return false;
    }

    private void AwaitLeader()
    {
        if (!Report() && HasWon && Keys.Reports.Values.All(static r => r.Waiting) && (Keys.Leader ?? name) == name)
            Keys = Keys.Discard() with { Decision = null };
    }

    private bool Report()
    {
        if (_reported == Keys.Exists && Keys.Reports.GetValueOrDefault(name) is { Waiting: true })
            return false;
        record.Report(name, waiting: true);
        _reported = Keys.Exists;
        return true;
    }

    private Witness Verify(Witness witness)
    {
        Wal leader = record.DiskOf(Keys.Leader!).Wal;
        if (witness.Diverged.Length > 0 && _compared == (Keys.Leader, leader.Timeline))
            return witness;
        int known = witness.TimelineKnownTo(name, Keys.Witnesses.GetValueOrDefault(Keys.Leader!));
        if (Disk.IsUsable && witness.Unverified && Disk.Wal.Divergence(leader, known) is { Length: > 0 } reason)
        {
            _compared = (Keys.Leader, leader.Timeline);
            return Save(witness with { Diverged = reason });
        }
        // An earlier copy of a running primary is replaced.
        if (
            Disk.Primary
            && Disk.Wal.IsPrefixOf(leader)
            && leader.Entries.ElementAtOrDefault(Disk.Wal.Entries.Count)?.Timeline == Disk.Wal.Timeline
        )
            record.Disks[name] = Disk with { Incomplete = true };
        return witness.Trust();
    }

    private Witness Attest(Witness witness)
    {
        if (Disk.IsEmpty)
            return witness;
        bool confirmed = Keys.Exists && !witness.Unverified && IsConfirmed;
        if (confirmed)
        {
            _confirmedUntil = record.Now + s_continuity;
            var counts = Keys
                .Witnesses.Where(static w => !w.Value.Unverified)
                .Select(static w => KeyValuePair.Create(w.Key, w.Value.Count));
            witness = witness with { Seen = witness.Seen.SetItems(counts) };
        }
        witness = witness.Advance(Stored);
        Keys = Keys with { Witnesses = Keys.Witnesses.SetItem(name, witness with { Term = record.Term, Confirmed = confirmed }) };
        return Save(witness);
    }

    private Witness Save(Witness witness)
    {
        if (!Disk.IsEmpty)
            record.Disks[name] = Disk with { Witness = witness };
        return witness;
    }
}
