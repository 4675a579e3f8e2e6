namespace HAPostgres.Qualification.Scenarios;

internal sealed class BadAlterSystem() : Outage("`ALTER SYSTEM` keeps all members from starting")
{
    public const string Change = "for host in $hosts; do sql $host 'ALTER SYSTEM SET shared_preload_libraries = timescaledb'; done";

    public const string KillMembers = """
        for host in $hosts; do on $host docker kill "$(container $host)"; done
        for host in $hosts; do await '[[ $(on $host docker logs "$(container $host)" 2>&1) == *"could not access file"* ]]'; done
        """;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash($"{Change}\n{KillMembers}");
        await Repair(cluster, "ALTER SYSTEM has set shared_preload_libraries.*could not access file \"timescaledb\"");
    }
}

internal sealed class PendingAlterSystem() : Outage("`ALTER SYSTEM` would keep the members from restarting")
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(BadAlterSystem.Change);
        await Repair(cluster, "ALTER SYSTEM has set shared_preload_libraries");
        string settings = await cluster.Bash("on $leader cat /var/lib/patroni/$leader/data/postgresql.auto.conf");
        Assert.DoesNotMatch("(?m)^shared_preload_libraries", settings);
    }
}

internal sealed class ReadOnlyLeader() : Outage("`ALTER SYSTEM` has made the leader read-only")
{
    public override Clients MayInterrupt => Clients.Pgbench;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("postgres", "ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()");
        await Repair(cluster, "default_transaction_read_only.*rejects writes");
    }
}

internal sealed class ReadOnlyDatabase() : Outage("`ALTER DATABASE` has made a database read-only", "hapg psql …")
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("postgres", "ALTER DATABASE shop SET default_transaction_read_only = on");
        await Repair(cluster, "database shop: .*writes fail");
        await Sql.Execute(cluster.Login("shop", cluster.Topology.HAProxy.PrimaryPort), "CREATE TABLE written (); DROP TABLE written");
    }
}

internal sealed class BadEditConfig() : Outage("`patronictl edit-config` keeps all members from starting")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash("member $leader patronictl edit-config --force --quiet --pg shared_preload_libraries=timescaledb");
        await cluster.Bash(BadAlterSystem.KillMembers);
        await Repair(cluster, @"changed manually \(shared_preload_libraries.*could not access file");
    }
}

internal sealed class MaintenanceAcrossReboot() : Outage("Maintenance mode was left on across a reboot", "hapg resume")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            hapg pause --yes
            reboot_all
            await '[[ $(member node1 patronictl list | grep --count stopped) == 3 ]]'
            """
        );
        await Repair(cluster, "maintenance mode is on");
    }
}

internal sealed class StackRemoved() : Outage("`docker stack rm` has removed the services")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            docker stack rm orders
            for host in $hosts; do await '[[ -z $(on $host docker network ls --quiet --filter name=orders) ]]'; done
            """
        );
        await Repair(cluster, "no services");
    }
}

internal sealed class LabelRemoved() : Outage("A node label was removed")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash("docker node update --label-rm orders.patroni $leader; await '[[ -z $(container $leader) ]]'");
        await Repair(cluster, "missing the labels orders.patroni=");
    }
}

internal sealed class TinyTimeout() : Outage("`ALTER ROLE ALL` has set a timeout of 1 ms", "hapg psql …")
{
    public override Clients MayInterrupt => Clients.Pgbench;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("postgres", "ALTER ROLE ALL SET statement_timeout = 1");
        Assert.DoesNotContain("could not read", await cluster.Bash("fails hapg doctor"), StringComparison.Ordinal);
        await Repair(cluster, "all roles: statement_timeout makes statements fail", shell: "COMMAND; hapg restart --poolers --yes");
    }
}
