using System.Reflection;
using System.Runtime.CompilerServices;
using Xunit.Sdk;
using Xunit.v3;

namespace HAPostgres;

/// <summary>Tests that take too long for every run: build/test.sh long runs them.</summary>
internal static class LongTests
{
    public const string Why = "takes too long for every run; HAPOSTGRES_LONG_TESTS=1 runs it";

    public static bool Wanted { get; } = Environment.GetEnvironmentVariable("HAPOSTGRES_LONG_TESTS") == "1";

    /// <summary>For a test's <c>Skip</c>: null where it runs.</summary>
    public static string? Skip => Wanted ? null : Why;

    /// <summary>All steps in the long tests; otherwise a few, spread over them, of which the first is not at the very begin.</summary>
    public static IEnumerable<int> Sample(IEnumerable<int> steps, int few)
    {
        int[] all = [.. steps];
        return Wanted || all.Length <= few ? all : Enumerable.Range(0, few).Select(i => all[((2 * i) + 1) * all.Length / (2 * few)]);
    }
}

internal sealed class LongFactAttribute : Xunit.FactAttribute
{
    public LongFactAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Skip = LongTests.Skip;
}

internal sealed class LongTheoryAttribute : Xunit.TheoryAttribute
{
    public LongTheoryAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Skip = LongTests.Skip;
}

/// <summary>A row of a theory that only the long tests run.</summary>
internal sealed class LongDataAttribute(params object?[] data) : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<Xunit.ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([new Xunit.TheoryDataRow(data) { Skip = LongTests.Skip }]);

    public override bool SupportsDiscoveryEnumeration() => true;
}
