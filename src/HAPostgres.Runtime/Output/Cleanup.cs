namespace HAPostgres.Runtime.Output;

/// <summary>
/// What a command that failed still has to do. If that fails too, it is a warning: the failure that came first is thrown on.
/// </summary>
internal static class Cleanup
{
    /// <param name="otherwise">What is the case where it fails.</param>
    public static async Task TryAsync(Reporter report, string otherwise, Func<Task> work)
    {
        Observation<bool> done = await Observation.OfAsync(
            async () =>
            {
                await work();
                return true;
            },
            CancellationToken.None
        );
        if (!done.IsSeen(out _, out string? reason))
            report.Warn("cleanup", $"{otherwise}: {reason}");
    }
}
