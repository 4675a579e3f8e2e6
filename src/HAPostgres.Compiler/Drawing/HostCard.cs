namespace HAPostgres;

/// <summary>A host in a drawing of the cluster: its name, and a box for each service on it.</summary>
internal sealed record HostCard(DrawnBlock Header, IReadOnlyList<DrawnService> Services)
{
    public const double Width = 236;
    public const double Padding = 12;

    /// <summary>Between two boxes of one host.</summary>
    public const double Gap = 12;

    private const double BoxWidth = Width - (2 * Padding);

    public static HostCard Of(ClusterTopology topology, DrawnState state, HostTopology host, IEnumerable<PlacedService> placed)
    {
        DrawnPart? itself = state.Parts.TryGetValue(("", host.Name), out DrawnPart? known) ? known : null;
        return new(
            new DrawnBlock(
                host.Name,
                [host.FailureDomain is { } domain ? $"failure domain: {domain}" : "", itself?.Text ?? ""],
                BoxWidth,
                itself?.Look
            ),
            [
                .. placed
                    // A repository that is away from the swarm has no host.
                    .Where(s =>
                        s.Role != ServiceRole.Backup
                        || topology.Backup?.Repositories.Any(r => r.Name == s.Name && r.Host == host.Name) == true
                    )
                    .Select(s =>
                    {
                        DrawnPart? part = state.Parts.TryGetValue((s.Name, host.Name), out DrawnPart? seen) ? seen : null;
                        DrawnLook? look = part?.Look ?? (s.Name == state.Leader ? DrawnLook.Leads : null);
                        return new DrawnService(
                            s.Role,
                            s.Name,
                            new DrawnBlock(s.Name, [Purpose(topology, s.Role), part?.Text ?? ""], BoxWidth, look)
                        );
                    }),
            ]
        );
    }

    public IEnumerable<DrawnService> Of(ServiceRole role) => Services.Where(s => s.Role == role);

    private static string Purpose(ClusterTopology topology, ServiceRole role) =>
        role switch
        {
            ServiceRole.PgBouncer => topology.PgBouncer.Unpublished ? "pool, not published" : $"pool on port {topology.PgBouncer.Port}",
            ServiceRole.HAProxy when topology.HAProxy.Unpublished => "leader and replicas, not published",
            ServiceRole.HAProxy => $"ports: {topology.HAProxy.PrimaryPort} leader, {topology.HAProxy.ReplicasPort} replicas",
            ServiceRole.Patroni => $"PostgreSQL {topology.Postgres.Version}",
            ServiceRole.Etcd => "etcd",
            _ => "backups",
        };
}

/// <summary>A service's box.</summary>
internal sealed record DrawnService(ServiceRole Role, string Name, DrawnBlock Block);

/// <summary>A title and what is below it, broken into lines.</summary>
internal sealed record DrawnBlock
{
    public const double LineHeight = 17;
    public const double Inset = 10;

    public DrawnBlock(string title, IEnumerable<string> texts, double width, DrawnLook? look)
    {
        Title = DrawnText.Wrap(title, width - (2 * Inset), bold: true);
        Lines = [.. texts.Where(static t => t.Length > 0).SelectMany(t => DrawnText.Wrap(t, width - (2 * Inset), bold: false))];
        Look = look;
    }

    public IReadOnlyList<string> Title { get; }

    public IReadOnlyList<string> Lines { get; }

    /// <summary>Null where nothing is known but the manifest.</summary>
    public DrawnLook? Look { get; }

    public bool Works => Look is not (DrawnLook.Fault or DrawnLook.Unseen);

    public double Height => ((Title.Count + Lines.Count) * LineHeight) + 12;
}
