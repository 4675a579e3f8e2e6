namespace HAPostgres.Faults.Results;

/// <summary>The faults of one seed, and what each of them cost.</summary>
/// <param name="WorstCase">What one fault may cost a cluster that was healthy before, in seconds.</param>
internal sealed record SeriesResult(int Seed, int Minutes, bool EtcdHostPort, double WorstCase, IReadOnlyList<SeriesGap> Events)
{
    /// <summary>The number of faults, if it ends the series instead of <see cref="Minutes"/>.</summary>
    public int? Faults { get; init; }

    /// <summary>As it is asked for.</summary>
    public string Name() =>
        $"--random {Seed} {(Faults is null ? $"--minutes {Minutes}" : $"--faults {Faults}")}{(EtcdHostPort ? " --etcd-host-port" : "")}";

    public bool IsOver(TimeSpan elapsed, int injected) => Faults is int wanted ? injected >= wanted : elapsed.TotalMinutes >= Minutes;

    /// <summary>In seconds; null where not recorded.</summary>
    public double? SlowestPooler() => Events.Max(static e => e.SlowestPooler?.Seconds);

    /// <summary>The longest gap of all has no limit of its own: it may reach over several faults.</summary>
    public IEnumerable<string> Problems() =>
        Events
            .Where(e => !e.MayWait && e.AfterHealing > WorstCase)
            .Select(e =>
                $"{e.What}: no write for {MatrixTable.Seconds(e.AfterHealing)} s after the repair, "
                + $"but the computed worst case of one fault is {MatrixTable.Seconds(WorstCase)} s"
            );
}

/// <summary>What one fault of a series cost its clients, in seconds.</summary>
/// <param name="What">When, what, and to whom.</param>
/// <param name="Lasted">Until its healing began.</param>
/// <param name="Longest">The longest time without a write until the next fault, or the end of the series.</param>
/// <param name="AfterHealing">The same from the moment in which it was healed.</param>
/// <param name="OfAll">The longest time in which no writer on any host or port had a row acknowledged; null where not recorded.</param>
internal sealed record SeriesGap(string What, double Lasted, double Longest, double AfterHealing, double? OfAll = null)
{
    /// <summary>Null where not recorded.</summary>
    public PoolerGap? SlowestPooler { get; init; }

    /// <summary>Whether another member was impaired too. The cluster may then wait until a member has restarted and caught up.</summary>
    public bool MayWait { get; init; }

    public override string ToString() =>
        FormattableString.Invariant(
            $"{What}, {Lasted:0.0} s: longest downtime {Longest:0.0} s, after repair {AfterHealing:0.0} s, across all writers {OfAll:0.0} s"
        ) + (SlowestPooler is { } pooler ? $"; slowest pooler {MatrixTable.Seconds(pooler.Seconds)} s, on {pooler.Host}" : "");
}

/// <summary>For how long the pooler of one host answered no query although everything was healed.</summary>
internal sealed record PoolerGap(string Host, double Seconds);
