using HAPostgres.Runtime;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Images.Tests;

/// <summary>What the script that <c>setup</c> runs in an image finds in real ones.</summary>
public class ImageContentsTests
{
    private static readonly string s_patroni = BackupContainer.Image(17);

    [LongFact]
    public async Task The_own_images_lack_nothing_and_name_their_versions()
    {
        ClusterTopology topology = Topology(
            """ "databases": [{ "name": "shop", "locale": "C.UTF-8", "extensions": ["pg_stat_statements"] }] """
        );
        List<string> programs = [];
        foreach ((ServiceKind kind, string image) in ImageContents.Named(topology))
        {
            ImageContents found = await Look(
                kind == ServiceKind.Patroni
                    ? s_patroni
                    : $"{image[image.IndexOf("hapostgres/", StringComparison.Ordinal)..image.LastIndexOf(':')]}:{ProductVersion.Text}",
                topology,
                kind
            );
            Assert.Empty(found.Lacks);
            Assert.False(found.LacksCommitModule);
            programs.AddRange(found.Versions.Select(static v => v.Program == "postgres" ? $"postgres {v.Version[..3]}" : v.Program));
        }
        Assert.Equal(["postgres 17.", "patroni", "pgbackrest", "etcd", "pgbouncer", "haproxy"], programs);
    }

    [LongTheory]
    [InlineData(""" "version": 18 """, "/usr/lib/postgresql/18/bin/postgres")]
    [InlineData(
        """
            "databases": [{ "name": "shop", "locale": "de_DE.UTF-8", "extensions": ["hstore", "pg_cron"] }],
            "parameters": { "cron.database_name": "shop" }
            """,
        "the locale de_DE.UTF-8, the extension pg_cron, the library pg_cron"
    )]
    public async Task An_image_of_PostgreSQL_is_held_against_the_manifest(string postgres, string lacks) =>
        Assert.Equal(lacks, string.Join(", ", (await Look(s_patroni, Topology(postgres), ServiceKind.Patroni)).Lacks));

    [Fact]
    public async Task An_image_for_another_service_lacks_its_programs() =>
        Assert.Equal(["etcd", "etcdctl"], (await Look(s_patroni, Topology(""), ServiceKind.Etcd)).Lacks);

    [Fact]
    public async Task An_image_without_the_commit_module_is_recognized()
    {
        ImageContents found = await Look(s_patroni, Topology(""), ServiceKind.Patroni, "--tmpfs=/usr/lib/postgresql/17/lib/plugins");

        Assert.True(found.LacksCommitModule);
        Assert.Empty(found.Lacks);
    }

    [Fact]
    public async Task Transaction_pooling_needs_the_pooling_module()
    {
        ClusterTopology topology = Topology(""" "roles": [{ "name": "app", "poolMode": "transaction" }] """);

        ImageContents found = await Look(s_patroni, topology, ServiceKind.Patroni, "--tmpfs=/usr/lib/postgresql/17/lib/plugins");

        Assert.Equal(["the library plugins/hapostgres_pooling"], found.Lacks);
        Assert.Empty((await Look(s_patroni, topology, ServiceKind.Patroni)).Lacks);
    }

    [Fact]
    public async Task An_image_of_PostgreSQL_needs_psycopg2()
    {
        // Patroni itself also works with psycopg 3, which this image lacks.
        string[] options = ["--tmpfs=/usr/lib/python3/dist-packages/psycopg2", "--volume=/bin/true:/usr/bin/patroni:ro"];

        ImageContents found = await Look(s_patroni, Topology(""), ServiceKind.Patroni, options);

        Assert.Equal(["python3 (3.10 or later) with psycopg2"], found.Lacks);
    }

    private static async Task<ImageContents> Look(string image, ClusterTopology topology, ServiceKind kind, params string[] options)
    {
        (int code, string output) = await ToolImage.Run(
            image,
            EmbeddedFile.Read("inspect-image.sh"),
            new Dictionary<string, string>(),
            [
                "--entrypoint=",
                "--read-only",
                .. options,
                .. ImageContents.Needs(topology, kind).Select(static v => $"--env={v.Key}={v.Value}"),
            ]
        );
        return AgentProtocol.Read<ImageContents>(new(true, code, output, output)).Need("The image", "");
    }

    private static ClusterTopology Topology(string postgres) =>
        Example.Compile(
            $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "b" }] }, "postgres": { {{postgres}} } }
            """
        );
}
