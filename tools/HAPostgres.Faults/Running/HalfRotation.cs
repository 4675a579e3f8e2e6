using System.Diagnostics;
using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>
/// A change of passwords that stands at its worst moment: PostgreSQL has the new ones, and every member still the old ones.
/// </summary>
internal static class HalfRotation
{
    /// <summary>In the poolers' specification from right after the roles have changed, before any member has, until the end.</summary>
    public const string Mark = "HAPG_LOOKUP_ROLE";

    /// <summary>All of the cluster's own but the two with which the clients and the watch of a run log in.</summary>
    public static string[] Command { get; } =
    [
        "secrets",
        "rotate",
        "superuser_password",
        "replication_password",
        "rewind_password",
        "restapi_password",
        "pgbouncer_password",
        "--yes",
    ];

    /// <summary>A rotation blocks <c>deploy</c> and <c>restart</c>, and some faults start their own rotation.</summary>
    public static bool Allows(string fault) =>
        fault != "restart"
        && !fault.StartsWith("deploy", StringComparison.Ordinal)
        && !fault.StartsWith("rotation", StringComparison.Ordinal);

    public static async Task BeginAsync(FaultCluster cluster)
    {
        using Process rotation = cluster.Start(Command);
        Task<string> said = rotation.StandardOutput.ReadToEndAsync();
        await LabCluster.Until(
            async () => rotation.HasExited || await PoolersHaveAsync(".Spec.TaskTemplate.ContainerSpec.Env", Mark),
            "the poolers did not get the temporary lookup role"
        );
        if (rotation.HasExited)
            throw new InvalidOperationException($"the password rotation exited too early: {await said}");
        // Not SIGKILL: it gives its lock back, which faults that are commands need.
        (await Shell.Run("bash", ["-c", $"kill -TERM {rotation.Id}"], TimeSpan.FromSeconds(10))).Succeeded();
        await rotation.WaitForExitAsync();
        await LabCluster.Until(() => PoolersHaveAsync(".UpdateStatus", "update completed"), "the poolers are still restarting");

        async Task<bool> PoolersHaveAsync(string field, string text) =>
            (await cluster.Lab.Docker("node1", "service", "inspect", "--format", $"{{{{{field}}}}}", $"{cluster.Topology.Name}_pgbouncer"))
                .Succeeded()
                .Output.Contains(text, StringComparison.Ordinal);
    }

    public static async Task EndAsync(FaultCluster cluster)
    {
        (await cluster.ProgramAsync(Command)).Succeeded();
        (await cluster.ProgramAsync("verify")).Succeeded();
    }
}
