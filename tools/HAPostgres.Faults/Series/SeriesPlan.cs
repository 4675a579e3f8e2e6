namespace HAPostgres.Faults.Series;

/// <summary>One fault of a step.</summary>
/// <param name="Host">0 for the leader's, 1 and 2 for the others in the order of their names.</param>
/// <param name="Hold">The time until the step's next fault, or until the step is healed.</param>
internal sealed record PlannedFault(SeriesFault Fault, int Host, TimeSpan Hold);

/// <summary>Faults that are injected in order, and then healed together.</summary>
/// <param name="Pause">The longest time from the healing to the next step.</param>
internal sealed record SeriesStep(EquatableArray<PlannedFault> Faults, TimeSpan Pause);

/// <summary>An endless sequence of steps, which the seed determines.</summary>
internal static class SeriesPlan
{
    /// <summary>Each round has ten faults: five single ones, two that overlap, and three that overlap.</summary>
    private const int StepsPerRound = 7;

    public static IEnumerable<SeriesStep> Of(int seed)
    {
#pragma warning disable CA5394 // A series must be repeatable.
        Random random = new(seed);
        while (true)
        {
            int lagging = random.Next(StepsPerRound),
                brief = (lagging + 1 + random.Next(StepsPerRound - 1)) % StepsPerRound;
            for (int i = 0; i < StepsPerRound; i++)
            {
                yield return new(
                    i == lagging ? LeaveLaggingReplica()
                        : i == brief ? CutLeaderBriefly()
                        : Single(),
                    Between(3, 120)
                );
            }
        }

        // Half of the faults affect the leader's host.
        EquatableArray<PlannedFault> Single() =>
            EquatableArray.Of(Plan(OneOf(SeriesFault.All), random.Next(2) == 0 ? 0 : 1 + random.Next(2)));

        EquatableArray<PlannedFault> CutLeaderBriefly() =>
            EquatableArray.Of(new(SeriesFault.Slowed, 1 + random.Next(2), Between(3, 8)), Plan(SeriesFault.ShortCut, 0));

        PlannedFault Plan(SeriesFault fault, int host) => new(fault, host, fault == SeriesFault.ShortCut ? Between(1, 6) : Between(3, 40));

        // The leader has time to stop counting on the stopped replica. Its own failure lasts long enough for a promotion.
        EquatableArray<PlannedFault> LeaveLaggingReplica()
        {
            int slow = 1 + random.Next(2);
            return EquatableArray.Of<PlannedFault>(
                new(SeriesFault.Slowed, slow, TimeSpan.Zero),
                new(SeriesFault.StoppedDuringLoad, 3 - slow, Between(12, 20)),
                new(OneOf(SeriesFault.OfHosts), 0, Between(30, 35))
            );
        }

        SeriesFault OneOf(IReadOnlyList<SeriesFault> faults) => faults[random.Next(faults.Count)];

        // The logarithm is uniform, because short and long times find different defects.
        TimeSpan Between(double least, double most) => TimeSpan.FromSeconds(least * Math.Pow(most / least, random.NextDouble()));
#pragma warning restore CA5394
    }
}
