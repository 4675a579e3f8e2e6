using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using HAPostgres.Manifests;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Runtime.Dev;

/// <summary>Derives a development cluster from a manifest's topology. Nothing in the result refers to production.</summary>
internal static class DevTopology
{
    public const string Host = "localhost";

    /// <summary>The prefix differs from that of a deployment, whose images this machine may build for another platform.</summary>
    private static readonly string s_cliImage = $"{OwnImages.NoRegistry}/dev/hapostgres/cli:{ProductVersion.Full}";

    /// <summary>They depend on the size of a production host, or they reach its archive or its other servers.</summary>
    private static readonly string[] s_droppedParameters =
    [
        "archive_cleanup_command",
        "archive_command",
        "archive_library",
        "archive_mode",
        "archive_timeout",
        "autovacuum_work_mem",
        "logical_decoding_work_mem",
        "min_dynamic_shared_memory",
        "recovery_end_command",
        "recovery_min_apply_delay",
        "restore_command",
        "synchronized_standby_slots",
        "synchronous_standby_names",
        "wal_keep_size",
    ];

    private static readonly PostgresParameter[] s_parameters =
    [
        new("huge_pages", "off"),
        new("maintenance_work_mem", "32MB"),
        new("max_slot_wal_keep_size", "1GB"),
        new("max_wal_size", "256MB"),
        new("min_wal_size", "32MB"),
        new("shared_buffers", "32MB"),
        new("work_mem", "4MB"),
    ];

    public static string NameOf(string cluster) => $"{Shortened(cluster, 36)}-dev";

    /// <summary>The first of four ports. It differs between clusters, and is below the range of ephemeral ports.</summary>
    public static int DefaultPort(string cluster) => 20000 + (10 * (BinaryPrimitives.ReadUInt16BigEndian(Sha256(cluster)) % 1000));

    public static string ShortHash(string text) => Convert.ToHexStringLower(Sha256(text))[..8];

    /// <param name="port">The pooler's port. The leader, replicas and status ports follow it.</param>
    public static ClusterTopology Of(ClusterTopology source, int port)
    {
        string name = NameOf(source.Name);
        PostgresTopology postgres = Postgres(source.Postgres);
        int clients = Math.Min(source.PgBouncer.MaxClientConnections, 1000);
        return new()
        {
            IsDevelopment = true,
            Name = name,
            Swarm = Host,
            LabelPrefix = $"hapostgres.dev.{name}.",
            Hosts = EquatableArray.Of(new HostTopology { Name = Host }),
            Postgres = postgres,
            Patroni = Patroni(source, name),
            Etcd = source.Etcd with
            {
                Image = Image(source, source.Etcd.Image),
                Members = EquatableArray.Of(
                    new EtcdMember
                    {
                        Name = "etcd-1",
                        Host = Host,
                        Volume = ServiceNames.DevelopmentVolume("etcd-1"),
                    }
                ),
                Token = name,
                HostPort = null,
                Resources = Limit(128),
            },
            // All clients have the gateway's address, so the limits for one address equal the totals.
            PgBouncer = source.PgBouncer with
            {
                Image = Image(source, source.PgBouncer.Image),
                Hosts = EquatableArray.Of(Host),
                Port = port,
                Unpublished = true,
                MaxClientConnections = clients,
                MaxConnectionsPerSource = clients,
                Resources = Limit(128),
            },
            HAProxy = source.HAProxy with
            {
                Image = Image(source, source.HAProxy.Image),
                Hosts = EquatableArray.Of(Host),
                PrimaryPort = port + 1,
                ReplicasPort = port + 2,
                StatsPort = port + 3,
                Unpublished = true,
                MaxConnections = 1000,
                MaxConnectionsPerSource = 250,
                MaxReplicaConnectionsPerSource = 250,
                MaxReplicaConnections = source.HAProxy.MaxReplicaConnections * source.HAProxy.Hosts.Count,
                MaxDirectConnections = source.HAProxy.MaxDirectConnections * source.HAProxy.Hosts.Count,
                Resources = Limit(128),
            },
            Networks = Networks.Resolve(new NetworkSettings(), name),
            CliImage = s_cliImage,
            Logging = source.Logging,
            Secrets = SecretFiles
                .Of(name, new SecretSettings(), postgres.Roles, backup: null, upstream: null, monitoring: null)
                .Select(static s => s with { Name = Shortened(s.Name, 64) })
                .ToEquatableArray(),
            Objectives = source.Objectives with { RecoveryTime = null, RestoreTime = null },
        };
    }

    private static PostgresTopology Postgres(PostgresTopology source) =>
        source with
        {
            // The manifest's rules name production networks and authentication servers.
            Hba = [],
            Roles = source.Roles.Select(static r => r with { DisablePassword = false }).ToEquatableArray(),
            Parameters = s_parameters
                .UnionBy(source.Parameters.Where(IsKept), static p => p.Name, StringComparer.OrdinalIgnoreCase)
                .OrderBy(static p => p.Name, StringComparer.Ordinal)
                .ToEquatableArray(),
        };

    private static bool IsKept(PostgresParameter parameter) =>
        !parameter.Name.EndsWith("_buffers", StringComparison.OrdinalIgnoreCase)
        && !s_droppedParameters.Contains(parameter.Name, StringComparer.OrdinalIgnoreCase);

    private static PatroniTopology Patroni(ClusterTopology source, string name)
    {
        // A single member has no replication mode to copy.
        PatroniTopology patroni =
            source.Patroni.Members.Count > 1
                ? source.Patroni
                : source.Patroni with
                {
                    SynchronousMode = SynchronousMode.On,
                    MaximumLagOnFailover = null,
                };
        return patroni with
        {
            Image = Image(source, patroni.Image),
            Members = Enumerable
                .Range(1, 3)
                .Select(static i => new PatroniMember
                {
                    Name = $"patroni-{i}",
                    Host = Host,
                    DataDirectory = "",
                    NoFailover = false,
                })
                .ToEquatableArray(),
            Scope = name,
            SynchronousNodeCount = 1,
            Slots = patroni.Slots.Where(static s => s.Database is not null).ToEquatableArray(),
            SharedMemory = ByteSize.FromMegabytes(128),
            Resources = Limit(512),
        };
    }

    /// <summary>A default image gets its local name, so that no build is pushed to the manifest's registry.</summary>
    private static string Image(ClusterTopology source, string image)
    {
        if (!ImageBuild.Produces(source, image))
            return image;
        string kind = ImageBuild.KindOf(image);
        return ImageBuild.NameOf(source with { CliImage = s_cliImage }, kind, OwnImages.DefaultTag(source, kind));
    }

    private static ResourceTopology Limit(int megabytes) =>
        new()
        {
            CpuLimit = 1,
            MemoryLimit = ByteSize.FromMegabytes(megabytes),
            CpuReservation = 0.01m,
            MemoryReservation = ByteSize.FromMegabytes(16),
        };

    private static string Shortened(string name, int length) => name.Length <= length ? name : name[..(length - 8)] + ShortHash(name);

    private static byte[] Sha256(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
