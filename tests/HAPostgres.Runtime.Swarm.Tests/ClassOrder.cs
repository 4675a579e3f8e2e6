using Xunit.Sdk;
using Xunit.v3;

[assembly: Xunit.TestClassOrderer(typeof(HAPostgres.Cluster.ClassOrder))]

namespace HAPostgres.Cluster;

/// <summary>
/// By name, so that classes which share a cluster run in one order on every machine. Those after which its swarm secrets have other names
/// come last: <c>docker stack deploy</c> knows only those of the stack file. So does the one that leaves its cluster broken.
/// </summary>
public sealed class ClassOrder : ITestClassOrderer
{
    private static readonly string?[] s_last =
    [
        typeof(AlertTests).FullName,
        typeof(CertificateTests).FullName,
        typeof(PasswordTests).FullName,
        typeof(PrivilegeTests).FullName,
        typeof(RotationTests).FullName,
    ];

    public IReadOnlyCollection<TTestClass?> OrderTestClasses<TTestClass>(IReadOnlyCollection<TTestClass?> testClasses)
        where TTestClass : ITestClass =>
        [
            .. testClasses
                .OrderBy(static c => s_last.Contains(c?.TestClassName))
                .ThenBy(static c => c?.TestClassName, StringComparer.Ordinal),
        ];
}
