using Xunit;

namespace HAPostgres.Cluster.Work.Web;

/// <summary>The tenants of <see cref="OrdinaryWorkTests"/> in the other pool mode.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class TransactionPoolingTests(DeployedCluster cluster)
{
    [LongFact]
    public async Task A_tenant_for_the_session_is_rejected_and_a_tenant_for_the_transaction_gets_its_own_rows()
    {
        Target pool = Target.PortsOf(cluster).Single(p => p.Port == cluster.Topology.PgBouncer.Port);
        string connection = $"{WebKinds.ConnectionString(pool)};No Reset On Close=true";
        using ArtifactsVariant variant = ExampleSwarm.Variant(("\"poolMode\": \"session\"", "\"poolMode\": \"transaction\""));
        await pool.Run(NotesApplication.Schema);
        try
        {
            (await cluster.Swarm.Run(variant, "deploy", "--yes")).Succeeded();
            await using Visitors plain = await NotesApplication.StartPlain(connection),
                session = await NotesApplication.StartWithClient(variant.Topology, connection, TenantScope.Session),
                transaction = await NotesApplication.StartWithClient(variant.Topology, connection, TenantScope.Transaction);

            string rejected = await plain.Read(50);
            TestContext.Current.TestOutputHelper!.WriteLine(rejected);
            Assert.Matches(@"^50 0A000: the setting ""app\.tenant"" .* set_config\(name, value, true\) in a transaction", rejected);
            Assert.Equal(rejected, await session.Read(50));

            Assert.Equal("50 own rows", await transaction.Read(50));
            Assert.Equal("50 own rows", await transaction.Write(50, () => WebKinds.Terminate(pool)));
            Assert.Equal("50 no tenant", await transaction.ReadWithoutTenant(50));
            Assert.Equal("50 no tenant", await transaction.ReadThrough(Endpoints.SingleStatements, 50));
        }
        finally
        {
            await pool.Run("DROP TABLE notes");
            (await cluster.Swarm.Deploy("deploy", "--yes")).Succeeded();
        }
    }
}
