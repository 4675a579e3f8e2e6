namespace HAPostgres.Qualification.Scenarios;

internal sealed class ReplicationPasswordChanged() : Outage("The replication password was changed manually")
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        string role = cluster.Topology.Postgres.ReplicationUser;
        await cluster.Psql("postgres", $"ALTER ROLE {role} PASSWORD 'other'; SELECT pg_terminate_backend(pid) FROM pg_stat_replication");
        await Repair(cluster, $"role {role}: the password differs");
    }
}

internal sealed class SuperuserPasswordChanged() : Outage("The superuser password was changed manually")
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("postgres", "ALTER ROLE postgres PASSWORD 'other'");
        await Repair(cluster, "role postgres: the password differs");
        await cluster.Hapg("doctor");
    }
}

internal sealed class ApplicationPasswordChanged() : Outage("An application's password was changed manually", "hapg secrets rotate …")
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("postgres", "ALTER ROLE shop PASSWORD 'other'");
        await Repair(cluster, "role shop: the password differs");
        await Sql.Execute(cluster.Login("shop", cluster.Topology.HAProxy.PrimaryPort), "SELECT 1");
    }
}

internal sealed class LoginsDisabled() : Outage("A role or database was closed to logins", "hapg psql …")
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        string[] changes =
        [
            "DATABASE shop ALLOW_CONNECTIONS false",
            "DATABASE shop CONNECTION LIMIT 0",
            "ROLE shop VALID UNTIL '2020-01-01'",
        ];
        foreach (string change in changes)
        {
            await cluster.Psql("postgres", $"ALTER {change}");
            await Repair(cluster, $"^{change.Split(' ')[0].ToLowerInvariant()} shop: ");
            await Sql.Execute(cluster.Login("shop", cluster.Topology.HAProxy.PrimaryPort), "SELECT 1");
        }

        // The manifest declares these attributes, so the repair is a deployment.
        await cluster.Psql("postgres", "ALTER ROLE shop NOLOGIN CONNECTION LIMIT 0");
        await cluster.Bash((await FirstFinding(cluster)).GetProperty("command").ToString());
        await Sql.Execute(cluster.Login("shop", cluster.Topology.HAProxy.PrimaryPort), "SELECT 1");
    }
}

internal sealed class SecretsLost() : Outage("The secrets directory is lost", "hapg secrets fetch …")
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        string[] variables = [.. cluster.Topology.Secrets.Where(static s => s.Kind == SecretKind.Password).Select(static s => s.Variable)];
        string[] before = [.. variables.Select(LabCluster.Variable)];
        await cluster.Bash("mv $HAPOSTGRES_SECRETS $work/lost");

        await Repair(cluster, "secrets are missing on this machine");

        Assert.True(before.SequenceEqual(variables.Select(LabCluster.Variable)), "a fetched password differs");
        // The swarm has no copy of ca.key, which later scenarios need.
        await cluster.Bash("cmp {$work/lost,$HAPOSTGRES_SECRETS}/tls/ca.crt; cp $work/lost/tls/*.* $HAPOSTGRES_SECRETS/tls");
    }
}

internal sealed class OwnObjectsDropped() : Outage("Internal roles, schemas or databases were dropped or changed")
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("postgres", "DROP SCHEMA pgbouncer CASCADE");
        Assert.Matches("pooler on .*schema \"pgbouncer\" does not exist", await cluster.Bash("fails hapg doctor"));

        await cluster.Psql(
            "postgres",
            """
            DROP DATABASE hapostgres WITH (FORCE);
            DROP OWNED BY rewind;
            DROP ROLE hapostgres, rewind;
            ALTER ROLE replicator NOREPLICATION;
            SELECT pg_terminate_backend(pid) FROM pg_stat_replication;
            """
        );
        await Repair(cluster, "own objects are missing.*role replicator attributes.*role rewind.*database hapostgres.*user_lookup");
    }
}
