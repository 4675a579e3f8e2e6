// Load on a cluster of the lab, or on two servers. build/load.sh runs it, and ends what it leaves.
using HAPostgres.Cluster;
using HAPostgres.Load;

if (args is ["commands", var program, .. var benchmarks])
{
    await Commands.RunAsync(program, benchmarks);
    return;
}
Task? withOwnServers = args switch
{
    ["client", .. var filter] => ClientCosts.OnLoopbackAsync(filter),
    ["client-ports", .. var filter] => ClientCosts.OnClusterAsync(filter),
    ["lost-host"] => LostHost.RunAsync(),
    ["tenants"] => Tenants.RunAsync(),
    ["tenant-restore"] => TenantRestore.RunAsync(),
    ["import"] => ImportSize.RunAsync(),
    ["large-upgrades"] => UpgradeSize.RunAsync(),
    ["migrations"] => Migrations.RunAsync(),
    ["switchover"] => BlockedSwitchover.RunAsync(),
    _ => null,
};
if (withOwnServers is not null)
{
    await withOwnServers;
    return;
}
(string Text, string Instead) transactions = ("\"poolMode\": \"session\"", "\"poolMode\": \"transaction\"");
(string Text, string Instead) certain = ("\"namespace\": \"/service\",", "\"namespace\": \"/service\", \"synchronousMode\": \"on\",");
(string Name, (string Text, string Instead)[] Edits)[] clusters = args switch
{
    ["hops"] => [("session pooling", []), ("transaction pooling", [transactions])],
    ["commits"] => [("quorum", []), ("on", [certain])],
    ["archiving" or "ways"] => [("session pooling", [])],
    ["monitoring"] => [("session pooling", [("\"haproxy\": {", "\"monitoring\": { \"prometheus\": \"node3\" }, \"haproxy\": {")])],
    ["backups"] => [("1 GB", []), ("10 GB", [])],
    // A crowd that shares some server connections needs a pool that gives them back after each transaction.
    ["crowd" or "logins"] => [("transaction pooling", [transactions])],
    _ => throw new ArgumentException("build/load.sh lists the benchmarks"),
};

ExampleSwarm swarm = new();
await swarm.Boot();
foreach ((string name, (string Text, string Instead)[] edits) in clusters)
{
    using ArtifactsVariant variant = ExampleSwarm.Variant([
        .. edits,
        // All clients come from one address.
        ("\"maxClientConnections\": 2000,", "\"maxClientConnections\": 10500, \"maxConnectionsPerSource\": 10400,"),
        ("\"limits\": { \"cpus\": 1, \"memory\": \"256MB\" }", "\"limits\": { \"cpus\": 2, \"memory\": \"1GB\" }"),
        // What TLS costs is measured on the way to PostgreSQL itself.
        (
            "\"superuser\": \"postgres\",",
            "\"superuser\": \"postgres\", \"hba\": [\"hostnossl all odoo,pgbouncer samenet scram-sha-256\"],"
        ),
    ]);
    if (variant.Topology.Monitoring is { Prometheus: { } prometheus } monitoring)
        await swarm.Lab.Load(monitoring.Image, prometheus.Image);
    (await swarm.Run(variant, "up", "--yes")).Succeeded();

    LabCluster cluster = new(swarm.Lab, variant.Topology);
    string leader = await cluster.LeaderHost();
    // The crowd outlives the leader's host.
    string host = args is ["crowd" or "logins"] ? variant.Topology.Hosts.Select(static h => h.Name).First(h => h != leader) : leader;
    await using PgBench bench = await PgBench.StartAsync(swarm.Lab, cluster, host);
    Console.WriteLine($"\n### {name}");
    await (
        args switch
        {
            ["hops"] => Hops.RunAsync(bench),
            ["ways"] => new Ways(swarm.Lab, variant, bench).RunAsync(),
            ["commits"] => Commits.RunAsync(bench),
            ["archiving"] => Archiving.RunAsync(bench, swarm.Lab, variant.Topology),
            ["monitoring"] => Exporters.RunAsync(bench, swarm.Lab, variant.Topology),
            ["backups"] => new Backups(swarm, variant, bench).RunAsync(scale: name == "1 GB" ? 68 : 680),
            ["logins"] => Logins.RunAsync(bench, swarm.Lab),
            _ => Crowd.RunAsync(bench, swarm.Lab, leader),
        }
    );
}
