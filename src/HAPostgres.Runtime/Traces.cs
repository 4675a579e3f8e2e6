using System.Diagnostics;

namespace HAPostgres.Runtime;

/// <summary>What the program does as spans. They cost nothing while nobody listens.</summary>
internal static class Traces
{
    public const string Name = "HAPostgres";

    public static ActivitySource Source { get; } = new(Name);

    /// <param name="failure">What a person is told; null where that is not known.</param>
    public static void Result(this Activity span, bool passed, string? failure) =>
        span.SetStatus(passed ? ActivityStatusCode.Ok : ActivityStatusCode.Error, failure);
}
