using System.Diagnostics;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Secrets that change under writers on every way in: the pool in session and in transaction pooling, and port 5000.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class RotationTests(DeployedCluster cluster)
{
    private const int Kills = 10;

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(4);

    private static readonly string s_tls = Path.Combine(ExampleSwarm.Secrets, "tls");

    /// <summary>As docs/passwords.md has them, and in both pool modes.</summary>
    private static ArtifactsVariant TwoRoles() =>
        ExampleSwarm.Variant(
            (
                "\"roles\": [",
                """
                "roles": [
                  { "name": "shop", "login": false },
                  { "name": "shop_a", "memberOf": ["shop"], "settings": { "role": "shop" }, "poolSize": 5 },
                  { "name": "shop_b", "memberOf": ["shop"], "settings": { "role": "shop" }, "poolSize": 5, "poolMode": "transaction" },
                """
            ),
            ("\"databases\": [", """ "databases": [{ "name": "shop", "owner": "shop" }, """)
        );

    [LongFact]
    public Task An_application_with_two_roles_in_turn_has_no_failed_statement() =>
        WithTwoRoles(async variant =>
        {
            int pool = cluster.Topology.PgBouncer.Port,
                direct = cluster.Topology.HAProxy.PrimaryPort;
            foreach ((string used, string idle) in new[] { ("shop_a", "shop_b"), ("shop_b", "shop_a"), ("shop_a", "shop_b") })
            {
                string earlier = As(idle, pool);
                // Each empties the tables that the other role has made.
                await using MeasuringWriter pooled = await Start(used, pool, "pooled"),
                    straight = await Start(used, direct, "straight"),
                    // One that has not moved yet keeps its connection.
                    late = await Start(idle, direct, "late");
                (await cluster.Swarm.Run(variant, "secrets", "rotate", idle, "--yes")).Succeeded();
                foreach (MeasuringWriter writer in new[] { pooled, straight, late })
                {
                    await writer.WaitForRows(10, s_bound);
                    await writer.Stop();
                    Assert.Empty(writer.Ledger.Failures);
                    Assert.Empty(await writer.LostRows(As(idle, pool)));
                }
                await Assert.ThrowsAsync<PostgresException>(() => pooled.LostRows(earlier));
            }
        });

    [LongFact]
    public Task A_rotation_of_passwords_that_is_killed_again_and_again_ends_and_loses_no_row() =>
        WithTwoRoles(async variant =>
        {
            string before = LabCluster.Variable("POSTGRES_SUPERUSER_PASSWORD");
            await KillAndEnd(
                variant,
                ["secrets", "rotate"],
                static () => !File.ReadAllText($"{ExampleSwarm.Secrets}/.env").Contains("_NEXT")
            );
            Assert.NotEqual(before, LabCluster.Variable("POSTGRES_SUPERUSER_PASSWORD"));
        });

    /// <summary>With it every certificate and every key.</summary>
    [LongFact]
    public Task A_replacement_of_the_authority_that_is_killed_again_and_again_ends_loses_no_row_and_shows_no_key() =>
        WithTwoRoles(async variant =>
        {
            string[] before = Keys();
            string shown = await SecretScan.ProcessListsDuring(
                KillAndEnd(
                    variant,
                    ["certs", "rotate-ca"],
                    () => !Keys().Intersect(before).Any() && File.ReadAllText($"{s_tls}/ca.crt").Split("BEGIN").Length == 2
                )
            );
            string[] all = [.. before, .. Keys()];
            SecretScan.AssertNotIn(shown, "pgbouncer.ini", all);
            await new SecretScan(cluster).AssertNotAtEngines(all);
            await new SecretScan(cluster).AssertNotOnDisks(all);
        });

    /// <summary>Of each key a line that has a part of its secret. The first ones of all keys begin alike.</summary>
    private static string[] Keys() => [.. Directory.EnumerateFiles(s_tls, "*.key").Select(static f => File.ReadLines(f).ElementAt(2))];

    /// <param name="ended">Whether the command has nothing left to do after a run of it. That of the authority takes two.</param>
    private async Task KillAndEnd(ArtifactsVariant variant, string[] command, Func<bool> ended)
    {
        int pool = cluster.Topology.PgBouncer.Port;
        await using MeasuringWriter session = await Start("shop_a", pool, "session_pooling"),
            transaction = await Start("shop_b", pool, "transaction_pooling"),
            straight = await Start("shop_a", cluster.Topology.HAProxy.PrimaryPort, "straight");
        for (int kill = 0; kill < Kills; kill++)
            await RunAndKill(variant, command, TimeSpan.FromSeconds(Random.Shared.Next(0, 25)));

        for (int run = 0; run == 0 || (run < 3 && !ended()); run++)
            (await cluster.Swarm.Run(variant, [.. command, "--yes", "--break-lock"])).Succeeded();

        foreach (MeasuringWriter writer in new[] { session, transaction, straight })
        {
            await writer.WaitForRows(10, s_bound);
            await writer.Stop();
            Measured.Note(
                FormattableString.Invariant(
                    $"{command[1]} killed {Kills} times, {writer.Table}: longest gap {writer.LongestGap.TotalSeconds:0.0} s, "
                ) + $"{writer.Failed} statements failed, {writer.AcknowledgedIds.Count} rows acknowledged"
            );
            Assert.Empty(await writer.LostRows(As("shop_a", pool)));
        }
        Assert.True(ended());
        (await cluster.Swarm.Run(variant, "plan")).Succeeded();
        (await cluster.Swarm.Run(variant, "verify")).Succeeded();
    }

    /// <param name="after">From when it says that it has begun, or goes on.</param>
    private async Task RunAndKill(ArtifactsVariant variant, string[] command, TimeSpan after)
    {
        using Process process = cluster.Swarm.Start(variant, [.. command, "--yes", "--break-lock", "--verbose"]);
        string said = "";
        while (await process.StandardOutput.ReadLineAsync() is { } line && !line.Contains("] step 1 of ", StringComparison.Ordinal))
            said += line + "\n";
        Task<string> rest = process.StandardOutput.ReadToEndAsync();
        if (await Task.WhenAny(rest, Task.Delay(after)) != rest)
            process.Kill();
        await process.WaitForExitAsync();
        said += await rest;
        TestContext.Current.TestOutputHelper!.WriteLine($"after {after}: {said.TrimEnd().Split('\n')[^1]}");
        Assert.True(process.ExitCode is 0 or 128 + 9, said);
    }

    private async Task WithTwoRoles(Func<ArtifactsVariant, Task> test)
    {
        using ArtifactsVariant variant = TwoRoles();
        (await cluster.Swarm.Run(variant, "setup", "--yes")).Succeeded();
        try
        {
            (await cluster.Swarm.Run(variant, "deploy", "--yes")).Succeeded();
            await test(variant);
        }
        finally
        {
            (await cluster.Swarm.Deploy("deploy", "--yes")).Succeeded();
        }
    }

    private Task<MeasuringWriter> Start(string role, int port, string table) =>
        MeasuringWriter.Start(As(role, port), table, new ClientOptions(TimeSpan.FromMilliseconds(100)));

    private string As(string role, int port) =>
        new NpgsqlConnectionStringBuilder(cluster.ConnectionString(port))
        {
            Username = role,
            Password = LabCluster.Variable($"ROLE_{role.ToUpperInvariant()}_PASSWORD"),
            Database = "shop",
        }.ConnectionString;
}
