using Xunit.Sdk;
using Xunit.v3;

[assembly: Xunit.TestClassOrderer(typeof(HAPostgres.Cluster.ClassOrder))]

namespace HAPostgres.Cluster;

/// <summary>Sorts by name, so that a failure in CI can be reproduced. The default order differs between checkouts.</summary>
public sealed class ClassOrder : ITestClassOrderer
{
    public IReadOnlyCollection<TTestClass?> OrderTestClasses<TTestClass>(IReadOnlyCollection<TTestClass?> testClasses)
        where TTestClass : ITestClass => [.. testClasses.OrderBy(static c => c?.TestClassName, StringComparer.Ordinal)];
}
