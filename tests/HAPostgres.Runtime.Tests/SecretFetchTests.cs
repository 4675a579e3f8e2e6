using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Secrets;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A second operator, whose machine has no secret of the running cluster, or those of before a change.</summary>
public class SecretFetchTests
{
    private const string Monitor = "HAPOSTGRES_MONITOR_PASSWORD";

    [LongFact]
    public void With_what_is_fetched_an_operator_deploys_and_replaces_passwords_and_the_authority() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            SecretsDirectory secrets = Of(cluster);
            (string? monitor, string authority) = (secrets.ReadEnv()[Monitor], File.ReadAllText(secrets.CaPath));
            Directory.Delete(secrets.FullPath, recursive: true);
            DeployException lacking = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Reloads));
            Assert.Contains("'secrets fetch'", lacking.Remedy, StringComparison.Ordinal);

            CommandAnswer answer = await cluster.RunAsync(SecretsCommand.Definition, "fetch");

            Assert.Equal(["monitor_password", "haproxy_stats_password", "ca.crt"], answer.Strings("changed"));
            Assert.Equal([Monitor, "HAPROXY_STATS_PASSWORD"], EnvFile.Load(secrets.EnvPath).Values().Keys);
            Assert.Equal((monitor, authority), (secrets.ReadEnv()[Monitor], File.ReadAllText(secrets.CaPath)));
            Assert.DoesNotContain(monitor!, answer.Said, StringComparison.Ordinal);
            Assert.Empty(SecretsUpkeep.Exposed(secrets.FullPath));
            Assert.True(secrets.IsIgnored);
            await cluster.DeployAsync(InMemoryRun.Reloads);
            await cluster.RotateUntilAsync([], CancellationToken.None);
            await cluster.RotateAuthorityUntilAsync(CancellationToken.None);
            await cluster.RotateAuthorityUntilAsync(CancellationToken.None);
            Assert.NotEqual(monitor, secrets.ReadEnv()[Monitor]);
            Assert.DoesNotContain(authority, File.ReadAllText(secrets.CaPath), StringComparison.Ordinal);
        });

    [Fact]
    public void Nothing_is_fetched_while_another_command_may_change_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext other = cluster.Open(cluster.Manifest);
            await using ClusterLock held = await ClusterLock.TakeAsync(other, "secrets", false, CancellationToken.None);

            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(SecretsCommand.Definition, "fetch"));

            Assert.Contains("--break-lock", refused.Remedy, StringComparison.Ordinal);
        });

    [LongFact]
    public void What_is_named_is_fetched_and_what_it_replaces_stays() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            SecretsDirectory secrets = Of(cluster);
            string earlier = File.ReadAllText(secrets.EnvPath),
                key = secrets.TlsFile("internal-client.key"),
                present = File.ReadAllText(key);
            string? before = secrets.ReadEnv()["ROLE_APP_PASSWORD"];
            await cluster.RotateUntilAsync(["app"], CancellationToken.None);
            string? after = secrets.ReadEnv()["ROLE_APP_PASSWORD"];
            File.WriteAllText(secrets.EnvPath, earlier);
            File.WriteAllText(key, "another");
            string[] fetch = ["fetch", "app", "internal-client.key", "superuser_password"];

            Assert.Equal(
                ["role_app_password", "internal-client.key"],
                (await cluster.RunAsync(SecretsCommand.Definition, fetch)).Strings("changed")
            );
            Assert.Empty((await cluster.RunAsync(SecretsCommand.Definition, fetch)).Strings("changed"));

            Assert.Equal((after, before), (secrets.ReadEnv()["ROLE_APP_PASSWORD"], secrets.ReadEnv()["ROLE_APP_PASSWORD_REPLACED"]));
            Assert.Equal((present, "another"), (File.ReadAllText(key), File.ReadAllText($"{key}.replaced")));
        });

    [Theory]
    [InlineData("shop", "no Swarm secret 'shop'", "superuser_password, ")]
    [InlineData("ca.key", "no Swarm secret 'ca.key'", "'certs rotate-ca'")]
    [InlineData("--rollback", "'secrets fetch'", "--rollback")]
    public void What_cannot_be_fetched_is_refused(string argument, string words, string remedy) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            DeployException refused = await cluster.RefusesAsync(ExitCode.BadUsage, words, SecretsCommand.Definition, "fetch", argument);
            Assert.Contains(remedy, refused.Remedy, StringComparison.Ordinal);
        });

    [Fact]
    public void Nothing_is_written_where_the_secrets_were_not_read_or_this_machine_is_changing_them() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string env = Of(cluster).EnvPath;
            File.WriteAllText(env, "");
            cluster.Swarm.RunJob = static _ => new JobAnswer("");
            await cluster.RefusesAsync(ExitCode.Failed, "response is invalid", SecretsCommand.Definition, "fetch");
            cluster.Refuse("fetch");
            await cluster.RefusesAsync(ExitCode.Failed, "No such image", SecretsCommand.Definition, "fetch");
            Assert.Empty(File.ReadAllText(env));
            File.WriteAllText(env, $"{Monitor}_NEXT_SECRET=next");
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "rotation of monitor_password", SecretsCommand.Definition, "fetch");
        });

    private static SecretsDirectory Of(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return context.Secrets;
    }
}
