namespace HAPostgres.Rules;

internal sealed class SerializableReplicasRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3021", "Serializable isolation by default fails on hot standbys", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        // Without read pools, nothing shows that a role or database is used on the replicas.
        if (context.Session is not null && !topology.PgBouncer.ReadPools)
            return;
        if (topology.Patroni.Members.Count > 1 && topology.Postgres.Setting("default_transaction_isolation") == "serializable")
            context.Report(
                Descriptor,
                "default_transaction_isolation is \"serializable\", which a replica cannot do: every query there fails"
                    + (context.Session is null ? ", Patroni's own among them" : ", including those of the read pools")
                    + ". Set it for roles or databases that only the leader serves, or write \"repeatable read\"",
                "postgres.parameters.default_transaction_isolation"
            );
    }
}
