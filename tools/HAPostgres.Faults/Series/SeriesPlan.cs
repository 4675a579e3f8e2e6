namespace HAPostgres.Faults.Series;

/// <summary>What breaks next.</summary>
/// <param name="Host">0 for the leader's, 1 and 2 for the others in the order of their names.</param>
/// <param name="Hold">Until it is healed, where it does not pass by itself.</param>
/// <param name="Pause">From then until the next one.</param>
internal sealed record SeriesStep(SeriesFault Fault, int Host, TimeSpan Hold, TimeSpan Pause);

/// <summary>An order of faults without an end; the same for the same seed.</summary>
internal static class SeriesPlan
{
    public static IEnumerable<SeriesStep> Of(int seed)
    {
#pragma warning disable CA5394 // To be repeated is what it is for.
        Random random = new(seed);
        while (true)
        {
            SeriesFault fault = SeriesFault.All[random.Next(SeriesFault.All.Count)];
            // Half of them where it hurts most.
            int host = random.Next(2) == 0 ? 0 : 1 + random.Next(2);
            yield return new(fault, host, Between(3, 40), Between(3, 120));
        }

        // As many below the middle of their orders of magnitude as above it: short ones find what long ones give time for.
        TimeSpan Between(double least, double most) => TimeSpan.FromSeconds(least * Math.Pow(most / least, random.NextDouble()));
#pragma warning restore CA5394
    }
}
