using HAPostgres.Faults;
using HAPostgres.Faults.Results;
using HAPostgres.Faults.Running;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>
/// Faults of the matrix that are over within seconds, one run each, with its clients and its judgement: no row lost, none that
/// was never sent, one primary, serializable. build/faults.sh has them all, and also holds their times against the computed worst case:
/// here they are noted, since they depend on what else the machine does.
/// </summary>
[Collection(OnDeployedCluster.Name)]
public sealed class ShortFaultTests(DeployedCluster cluster)
{
    [LongTheory]
    [InlineData("container-kill")]
    [InlineData("switchover")]
    [InlineData("postmaster-kill")]
    [InlineData("patroni-kill")]
    [InlineData("replica-kill")]
    [InlineData("haproxy-kill")]
    public async Task A_fault_loses_nothing(string name)
    {
        Fault fault = FaultCatalogue.All.Single(f => f.Name == name);
        using FaultCluster faults = new(cluster.Swarm, new Arguments([], 1, cluster.Topology.Postgres.Version));
        TimeSpan? worst = WorstCase.Of(fault, RecoveryEstimate.Of(faults.Topology));
        Assert.NotNull(worst);

        RunResult run = await new FaultRun(faults, fault).RunAsync(TestContext.Current.CancellationToken);

        Measured.Note($"{RunLine.Of(fault, 1, run)}; computed worst case {worst.Value.TotalSeconds:0} s");
        Conditions conditions = await Conditions.ReadAsync();
        FaultResult result = FaultResult.Of(fault, faults.Topology.Postgres.Version, worstCase: null, conditions) with { Runs = [run] };
        string[] problems = [.. Verdict.Of(result)];
        Assert.True(problems is [], string.Join('\n', problems));
    }

    /// <summary>Lost together, they would keep Patroni's lock alive for up to another ttl.</summary>
    [LongFact]
    public async Task Etcds_leader_leaves_the_host_of_PostgreSQLs_leader()
    {
        using FaultCluster faults = new(cluster.Swarm, new Arguments([], 1, cluster.Topology.Postgres.Version));
        await faults.UntilWholeAsync(TimeSpan.FromMinutes(4), TestContext.Current.CancellationToken);
        Scene scene = await faults.SceneAsync();

        await scene.MoveEtcdLeader(scene.Leader);

        await LabCluster.Until(
            async () => await faults.SceneAsync() is var now && now.EtcdLeader != now.Leader,
            "both leaders stay on one host"
        );
    }
}
