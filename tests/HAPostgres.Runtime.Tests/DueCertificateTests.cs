using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Commands.Setup;
using HAPostgres.Runtime.Planning;
using HAPostgres.Testing;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A deployment for a cluster of which one certificate ends soon.</summary>
public class DueCertificateTests
{
    [Theory, InlineData("pgbouncer", Effect.Restart, 1), InlineData("patroni", Effect.Switchover, 2)]
    public void It_is_renewed_by_the_last_step_as_the_plan_says(string pair, Effect effect, int timeline) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            string tls = await UpAsync(cluster, pair, days: 29);
            string other = await File.ReadAllTextAsync($"{tls}/etcd.crt");
            Change change = Assert.Single((await PlanAsync(cluster)).Changes);
            Assert.Equal((Subject.Secret, $"{pair}.crt", effect), (change.Subject, change.Name, change.Effect));
            using TrustWatch watch = new(cluster);

            (string planned, string done) = await cluster.PlanAndDeployAsync(InMemoryRun.Reloads, new());

            Assert.Equal(planned, done);
            Assert.StartsWith($"certificates are renewed: {pair}.crt ends on ", done.Split('\n')[^1], StringComparison.Ordinal);
            watch.AssertNobodyDistrusted();
            Assert.Equal(timeline, cluster.Patroni.Timeline);
            Assert.Equal(other, await File.ReadAllTextAsync($"{tls}/etcd.crt"));
            Assert.All(
                (await cluster.RunAsync(CertsCommand.Definition)).Json.EnumerateArray(),
                static c => Assert.False(c.GetProperty("due").GetBoolean())
            );
        });

    [Theory]
    [InlineData(31, "", false)]
    [InlineData(29, "without the authority's key", true)]
    [InlineData(29, "with another authority", true)]
    public void It_stays_where_there_is_time_or_this_machine_cannot_sign(int days, string machine, bool warns) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            string tls = await UpAsync(cluster, "pgbouncer", days);
            if (machine == "without the authority's key")
                File.Delete($"{tls}/ca.key");
            if (machine == "with another authority")
            {
                Directory.Delete(tls, recursive: true);
                new Certificates(tls, RenderedManifest.Of(cluster.Manifest).Topology).Complete([], []);
            }

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Empty(answer.Json.GetProperty("steps").EnumerateArray());
            Assert.Equal(warns, answer.Said.Contains("'certs renew' replaces it", StringComparison.Ordinal));
        });

    [Fact]
    public void One_that_another_operator_has_renewed_stays_and_one_that_was_not_read_is_named() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            string file = $"{await UpAsync(cluster, "pgbouncer", days: 29)}/pgbouncer.crt";
            string earlier = await File.ReadAllTextAsync(file);
            await cluster.RunAsync(CertsCommand.Definition, "renew", "pgbouncer", "--yes");
            await File.WriteAllTextAsync(file, earlier);
            Assert.Empty((await PlanAsync(cluster)).Steps);
            cluster.Refuse("certificates");
            Assert.StartsWith(
                "whether a certificate ends soon",
                Assert.Single((await PlanAsync(cluster)).Unseen),
                StringComparison.Ordinal
            );
        });

    private static async Task<Plan> PlanAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return await PlanCommand.MakeAsync(context, CancellationToken.None);
    }

    /// <returns>The directory of the certificates.</returns>
    private static async Task<string> UpAsync(InMemoryCluster cluster, string pair, int days)
    {
        using CommandContext context = cluster.Open(InMemoryRun.Manifest);
        string tls = context.Secrets.TlsDirectory;
        new Certificates(tls, context.Topology).Complete([pair], []);
        using X509Certificate2 issuer = X509Certificate2.CreateFromPemFile($"{tls}/ca.crt", $"{tls}/ca.key"),
            usual = X509CertificateLoader.LoadCertificateFromFile($"{tls}/{pair}.crt");
        CertificateRequest request = new(usual.SubjectName, usual.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in usual.Extensions)
            request.CertificateExtensions.Add(extension);
        using X509Certificate2 shorter = request.Create(issuer, usual.NotBefore, DateTimeOffset.UtcNow.AddDays(days), [1]);
        await File.WriteAllTextAsync($"{tls}/{pair}.crt", shorter.ExportCertificatePem());
        await cluster.SetupAsync(InMemoryRun.Manifest);
        await cluster.DeployAsync(InMemoryRun.Manifest);
        return tls;
    }
}
