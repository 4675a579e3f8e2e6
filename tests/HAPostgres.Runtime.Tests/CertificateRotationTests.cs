using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>New certificates, and a new authority, for a running cluster whose members trust each other all the time.</summary>
public class CertificateRotationTests
{
    private const string Manifest = InMemoryRun.Monitored;

    private static readonly string[] s_pairs = ["etcd", "internal-client", "patroni", "postgresql", "pgbouncer", "haproxy"];

    private static readonly string[] s_actions = ["renew", "rotate-ca"];

    [Fact]
    public void Every_certificate_is_shown_with_its_holders_and_its_end() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            JsonElement[] shown = [.. (await cluster.RunAsync(CertsCommand.Definition)).Json.EnumerateArray()];
            Assert.Equal(
                ["ca.crt", .. s_pairs.Select(static p => $"{p}.crt")],
                shown.Select(static c => c.GetProperty("file").GetString())
            );
            Assert.Equal(["pgbouncer"], Strings(shown[5], "holders"));
            Assert.Equal(["metrics", .. CommandRun.Members], Strings(shown[2], "holders"));
            Assert.Contains("b", Strings(shown[5], "names"));
            Assert.All(shown, static c => Assert.False(c.GetProperty("due").GetBoolean()));
            Assert.All(shown[1..], static c =>
                Assert.Equal(7305, (c.GetProperty("ends").GetDateTimeOffset() - DateTimeOffset.UtcNow).TotalDays, 1.0)
            );
        });

    [Fact]
    public void All_certificates_are_renewed_with_one_switchover() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            Dictionary<string, string> before = Files(cluster);
            using TrustWatch watch = new(cluster);
            CommandAnswer answer = await cluster.RunAsync(CertsCommand.Definition, "renew", "--yes");
            watch.AssertNobodyDistrusted();
            Assert.Equal(s_pairs.Length * 2, answer.Strings("changed").Count());
            Assert.Equal(2, cluster.Patroni.Timeline);
            Assert.Equal(Enumerable.Range(1, 13).Select(static n => $"step {n} of 13"), answer.StepNumbers);
            AssertSettled(cluster);
            Dictionary<string, string> after = Files(cluster);
            Assert.Equal(before.Keys, after.Keys);
            Assert.Equal(["ca.crt", "ca.key"], before.Where(f => after[f.Key] == f.Value).Select(static f => f.Key));
            // The next deployment finds nothing to do.
            List<string> changes = cluster.Record();
            await cluster.DeployAsync(Manifest);
            Assert.DoesNotContain(changes, static c => c.StartsWith("update orders_", StringComparison.Ordinal));
        });

    [Fact]
    public void One_certificate_gets_the_names_of_a_new_host_and_restarts_only_what_holds_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            cluster.Swarm.Join("later");
            List<string> changes = cluster.Record();
            await cluster.RunAsync(CertsCommand.Definition, "renew", "pgbouncer", "--yes");
            // The metrics tell when it ends.
            Assert.Equal(
                ["update orders_metrics", "update orders_pgbouncer"],
                changes.Where(static c => c.StartsWith("update orders_", StringComparison.Ordinal))
            );
            AssertSettled(cluster);
            JsonElement shown = (await cluster.RunAsync(CertsCommand.Definition)).Json;
            Assert.Equal(
                ["pgbouncer.crt"],
                shown
                    .EnumerateArray()
                    .Where(static c => Strings(c, "names").Contains("later"))
                    .Select(static c => c.GetProperty("file").GetString())
            );
        });

    [Fact]
    public void The_authority_is_replaced_in_two_runs_between_which_clients_get_both() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            Dictionary<string, string> before = Files(cluster);
            using TrustWatch watch = new(cluster);
            CommandAnswer first = await cluster.RunAsync(CertsCommand.Definition, "rotate-ca", "--yes");
            Assert.False(first.Json.GetProperty("ended").GetBoolean());
            Assert.Contains("to Prometheus", first.Said, StringComparison.Ordinal);
            Dictionary<string, string> both = Files(cluster);
            Assert.EndsWith(before["ca.crt"], both["ca.crt"], StringComparison.Ordinal);
            Assert.Equal(before["etcd.crt"], both["etcd.crt"]);
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "may not trust the new CA", CertsCommand.Definition, "renew", "--yes");

            CommandAnswer second = await cluster.RunAsync(CertsCommand.Definition, "rotate-ca", "--yes");
            Assert.True(second.Json.GetProperty("ended").GetBoolean());
            watch.AssertNobodyDistrusted();
            AssertSettled(cluster);
            Dictionary<string, string> after = Files(cluster);
            Assert.StartsWith(after["ca.crt"], both["ca.crt"], StringComparison.Ordinal);
            Assert.DoesNotContain(after, f => before[f.Key] == f.Value);
            // What it signs from now on is trusted.
            await cluster.RunAsync(CertsCommand.Definition, "renew", "haproxy", "--yes");
            watch.AssertNobodyDistrusted();
        });

    [Fact]
    public void A_service_that_mounts_the_earlier_authority_alone_is_named_before_it_is_shut_out() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            using SwarmClient other = cluster.Swarm.Connect();
            SwarmSecrets there = await SwarmSecrets.ReadAsync(other, CancellationToken.None);
            await other.CreateServiceAsync(
                new()
                {
                    Name = "shop_api",
                    Mode = new() { Replicated = new() { Replicas = 1 } },
                    TaskTemplate = new()
                    {
                        ContainerSpec = new()
                        {
                            Image = "shop",
                            Secrets = [InternalJob.Reference("ca.crt", there.Find("orders_ca.crt_v1")!.ID!, "orders_ca.crt_v1")],
                        },
                    },
                },
                CancellationToken.None
            );
            CommandAnswer first = await cluster.RunAsync(CertsCommand.Definition, "rotate-ca", "--yes");
            Assert.Equal(["shop_api"], first.Strings("services"));
            string before = cluster.Picture();
            DeployException refused = await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                "shop_api",
                CertsCommand.Definition,
                "rotate-ca",
                "--yes"
            );
            Assert.Equal(
                "docker service update --secret-rm orders_ca.crt_v1 "
                    + "--secret-add source=orders_ca.crt_v1.2,target=ca.crt,uid=999,gid=999,mode=0400 shop_api",
                refused.Remedy
            );
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void The_authority_stays_while_another_cluster_follows() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            cluster.Followers.AddRange(["patroni-b", "patroni-b", "patroni-c"]);
            string before = cluster.Picture();
            await cluster.RefusesAsync(ExitCode.Failed, "not members: patroni-b", CertsCommand.Definition, "rotate-ca", "--yes");
            Assert.Equal(before, cluster.Picture());
        });

    [LongFact]
    public void A_machine_that_missed_the_new_authority_signs_nothing() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            string tls = Tls(cluster);
            (string certificate, string key) = (File.ReadAllText($"{tls}/ca.crt"), File.ReadAllText($"{tls}/ca.key"));
            await cluster.RotateAuthorityUntilAsync(CancellationToken.None);
            await cluster.RotateAuthorityUntilAsync(CancellationToken.None);
            File.WriteAllText($"{tls}/ca.crt", certificate);
            File.WriteAllText($"{tls}/ca.key", key);
            foreach (string action in s_actions)
                await cluster.RefusesAsync(ExitCode.PreconditionMissing, "another machine", CertsCommand.Definition, action, "--yes");
        });

    [Theory]
    [InlineData("shop", "The cluster has no certificate 'shop'", "etcd, ")]
    [InlineData("superuser_password", "The cluster has no certificate 'superuser_password'", "etcd, ")]
    [InlineData("ca.crt", "CA certificate", "'certs rotate-ca'")]
    public void What_is_no_certificate_of_the_cluster_is_refused(string name, string words, string remedy) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            DeployException refused = await cluster.RefusesAsync(ExitCode.BadUsage, words, CertsCommand.Definition, "renew", name, "--yes");
            Assert.Contains(remedy, refused.Remedy, StringComparison.Ordinal);
        });

    [Fact]
    public void Without_the_authority_s_key_nothing_is_changed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            File.Delete($"{Tls(cluster)}/ca.key");
            string before = cluster.Picture();
            DeployException refused = await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                "Cannot sign",
                CertsCommand.Definition,
                "renew",
                "--yes"
            );
            Assert.Contains("Copy ca.key", refused.Remedy, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void A_certificate_counts_once_its_key_is_there()
    {
        SwarmSecrets one = new([Secret("x.crt_v1"), Secret("x.key_v1")]);
        Docker.DotNet.Models.Secret key = Secret("x.key_v1.2", one.NextLabels("x.key_v1", "x.crt_v1.2")),
            certificate = Secret("x.crt_v1.2", one.NextLabels("x.crt_v1", "x.key_v1.2"));
        SwarmSecrets half = new([Secret("x.crt_v1"), Secret("x.key_v1"), key]);
        Assert.Equal("x.key_v1", half.Find("x.key_v1")!.Spec!.Name);
        Assert.Equal(["x.key_v1.2"], half.Earlier("x.key_v1").Select(static s => s.Spec!.Name));
        SwarmSecrets whole = new([Secret("x.crt_v1"), Secret("x.key_v1"), key, certificate]);
        Assert.Equal("x.key_v1.2", whole.Find("x.key_v1")!.Spec!.Name);
        Assert.Equal("x.crt_v1.2", whole.Find("x.crt_v1")!.Spec!.Name);
    }

    private static Docker.DotNet.Models.Secret Secret(string name, IDictionary<string, string>? labels = null) =>
        new()
        {
            ID = name,
            Spec = new() { Name = name, Labels = labels ?? new Dictionary<string, string>() },
        };

    [LongTheory, InlineData(false), InlineData(true)]
    public void After_an_interruption_the_next_run_finishes_a_renewal(bool killed) => InterruptAndResume(killed, authority: false);

    internal static void InterruptAndResume(bool killed, bool authority)
    {
        List<string> changes = [];
        bool interrupted = false;
        Run(null);
        int[] steps = Interruption.Points(changes);
        Assert.True(steps.Length > 20, string.Join('\n', changes));
        foreach (int step in Interruption.Select(steps, killed))
            Run(new Interruption(step, killed));
        Assert.True(interrupted, "no run was interrupted");

        void Run(Interruption? interruption) =>
            VirtualTime.Run(async clock =>
            {
                using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
                cluster.Swarm.StartTime = TimeSpan.FromSeconds(5);
                string before = Files(cluster)["ca.crt"];
                using TrustWatch watch = new(cluster);
                using ServiceWatch service = new(cluster);
                if (interruption is null)
                {
                    List<string> made = cluster.Record();
                    await ChangeAsync(CancellationToken.None);
                    changes.AddRange(made);
                }
                else
                {
                    interrupted |= await interruption.RunAsync(cluster, ChangeAsync);
                    if (!authority || Files(cluster)["ca.crt"] == before || Authorities() == 2)
                        await ChangeAsync(CancellationToken.None);
                }
                watch.AssertNobodyDistrusted();
                service.AssertServed(leastMembers: 2);
                AssertSettled(cluster);
                Assert.Equal(authority, Files(cluster)["ca.crt"] != before);

                async Task ChangeAsync(CancellationToken cancel)
                {
                    if (!authority)
                    {
                        await cluster.RenewUntilAsync(cancel);
                        return;
                    }
                    do await cluster.RotateAuthorityUntilAsync(cancel);
                    while (Authorities() == 2);
                }

                int Authorities() => Files(cluster)["ca.crt"].Split("BEGIN CERTIFICATE").Length - 1;
            });
    }

    /// <summary>Containers have what this machine has, and nothing is left of the way there.</summary>
    private static void AssertSettled(InMemoryCluster cluster)
    {
        cluster.Settle();
        Dictionary<string, string> files = Files(cluster);
        ClusterTopology topology = RenderedManifest.Of(cluster.Manifest).Topology;
        foreach ((string service, IReadOnlyDictionary<string, string> mounted) in TrustWatch.Mounted(cluster))
            Assert.All(topology.Secrets.Where(s => s.Variable.Length == 0 && mounted.ContainsKey(s.Target)), s =>
                Assert.True(files[s.Key] == mounted[s.Target], $"{service} has another {s.Key}")
            );
        Assert.False(Directory.Exists($"{Tls(cluster)}/next"));
        using CommandContext context = cluster.Open(cluster.Manifest);
        Assert.DoesNotContain("_NEXT", File.ReadAllText(context.Secrets.EnvPath), StringComparison.Ordinal);
        Assert.Equal(topology.Secrets.Count, cluster.Swarm.Names.Count(static n => n.StartsWith("secret ", StringComparison.Ordinal)));
    }

    private static Dictionary<string, string> Files(InMemoryCluster cluster) =>
        Directory
            .EnumerateFiles(Tls(cluster))
            .Order(StringComparer.Ordinal)
            .ToDictionary(static f => Path.GetFileName(f), static f => File.ReadAllText(f));

    private static string Tls(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return context.Secrets.TlsDirectory;
    }

    private static string?[] Strings(JsonElement element, string property) =>
        [.. element.GetProperty(property).EnumerateArray().Select(static e => e.GetString())];
}
