using System.Text.Json;
using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Postgres;

/// <summary>What the server has of the roles and databases of the manifest.</summary>
/// <param name="Follows">Whether the cluster gets them from another one, which it follows.</param>
internal sealed record DeclaredObjects(IReadOnlyDictionary<ItemKey, string> Found, bool Follows)
{
    public const string Name = "roles and databases";

    private const int Listed = 20;

    /// <summary>The hashes of the rendered SQL files, by their paths from the manifest.</summary>
    public IReadOnlyDictionary<string, string> Sums { get; init; } = new Dictionary<string, string>();

    /// <summary>Selects the items that wait for the end of an import.</summary>
    public Predicate<ItemKey>? Deferred { get; init; }

    public static bool IsImported(ClusterTopology topology, ItemKey key) =>
        key.Kind == ItemKey.Database && topology.ImportFrom?.Includes(key.Name) == true;

    /// <exception cref="DeployException">Nobody could be asked.</exception>
    public static async Task<DeclaredObjects> ReadAsync(CommandContext context, CancellationToken cancel)
    {
        bool follows =
            context.Topology.StandbyOf is not null
            && (await context.Observer.LookAsync(cancel))
                .Need("The cluster's standby status", "Run 'status' to check the members.")
                .IsStandby;
        ReadObjects request = new(Roles(context), Databases(context), follows);
        var result = await InternalJob.AsSuperuser(context).RunAsync(request, cancel, acceptLocal: static _ => true);
        return new(ByKey(result.Value), follows) { Sums = DatabaseFiles.Sums(context), Deferred = await DeferredAsync(context, cancel) };
    }

    /// <summary>An imported database must be empty before the import, and must not be changed during it.</summary>
    private static async Task<Predicate<ItemKey>?> DeferredAsync(CommandContext context, CancellationToken cancel)
    {
        if (!await new ImportHistory(context).IsPendingAsync(cancel))
            return null;
        bool started = await UnfinishedOperation.FindAsync(context, OperationKind.Import, cancel) is not null;
        return key => IsImported(context.Topology, key) && (started || DatabaseFiles.IsFile(key));
    }

    /// <summary>Runs SQL on the leader, ends the outdated sessions, and reads the objects again.</summary>
    /// <param name="secrets">The files with the passwords that it reads.</param>
    /// <exception cref="DeployException">It came to no end.</exception>
    public static async Task<DeclaredObjects> ChangeAsync(
        CommandContext context,
        string sql,
        IEnumerable<string> secrets,
        OutdatedSessions outdated,
        CancellationToken cancel
    )
    {
        ChangeObjects request = new(Roles(context), Databases(context), sql, secrets.ToDictionary(SqlText.PasswordVariable), outdated);
        var result = await InternalJob.AsSuperuser(context, request.Passwords.Values).RunAsync(request, cancel);
        foreach (string warning in result.Value.Warnings)
            context.Report.Warn(Name, PlainText.Escape(warning));
        return new(ByKey(result.Value.Items), Follows: false);
    }

    private static string[] Roles(CommandContext context) => [.. context.Topology.Postgres.Roles.Select(static r => r.Name)];

    private static string[] Databases(CommandContext context) =>
        [.. context.Topology.Postgres.Databases.Select(static d => d.Name), context.Topology.Postgres.MonitorUser];

    /// <summary>Names and rows that a database's owner chooses can repeat a key.</summary>
    internal static Dictionary<ItemKey, string> ByKey(Item[] items) =>
        items
            .GroupBy(static i => new ItemKey(i.Kind, i.Name, i.What, i.Detail))
            .ToDictionary(static g => g.Key, static g => g.First().Value);

    /// <param name="deployed">What was deployed last.</param>
    public IReadOnlyList<ObjectStep> Steps(ClusterTopology wanted, IEnumerable<ClusterTopology> deployed) =>
        [.. ObjectSteps.Of(wanted, deployed, Found).Concat(DatabaseFiles.Due(wanted, Found)).Where(s => Deferred?.Invoke(s.Key) != true)];

    /// <summary>Only the previous manifest shows what was removed, so a removal cannot be deferred to a later deployment.</summary>
    /// <returns>Null if no removal would be deferred.</returns>
    public DeployException? DeferredRemoval(ClusterTopology wanted, IEnumerable<ClusterTopology> deployed)
    {
        if (Deferred is null)
            return null;
        var declared = DeclaredItems.Of(wanted).Select(static i => i.Key);
        ObjectStep[] removals =
        [
            .. ObjectSteps.Of(wanted, deployed, Found).ExceptBy(declared, static s => s.Key).Where(s => Deferred(s.Key)),
        ];
        return removals.Length == 0
            ? null
            : DeployException.Failed(
                $"Grants and settings cannot be removed from a database during its import: {ObjectStep.Summary(removals)}.",
                "Keep them in the manifest until you run 'deploy --finish'."
            );
    }

    /// <summary>On a standby cluster, only a missing role or database counts, because the primary cluster owns their properties.</summary>
    /// <returns>A summary of the differences; empty if there are none.</returns>
    public string Drift(ClusterTopology wanted) => ObjectStep.Summary(Steps(wanted, []).Where(s => !Follows || s.Key == s.Key.Whole));

    /// <summary>Databases that are not as the manifest says, and never can be.</summary>
    public IEnumerable<(string What, string Remedy)> Fixed(ClusterTopology wanted) =>
        ObjectSteps
            .Fixed(wanted, Found)
            .Where(_ => !Follows)
            .Select(static s =>
                (
                    $"the {s.Key.What} of database {s.Key.Name} is {s.From} and cannot be changed to {s.To}",
                    $"Set it to {s.From} in the manifest, or add a database with a different name and move the data with pg_dump and "
                        + "pg_restore"
                )
            );

    /// <summary>The undeclared databases to which every role can connect.</summary>
    public IEnumerable<string> OpenDatabases =>
        Found.Where(static f => f is { Key.What: "other", Value: "open" }).Select(static f => f.Key.Name).Order(StringComparer.Ordinal);

    /// <summary>Roles and databases that are neither the manifest's nor the cluster's own: a sentence for each of the two kinds.</summary>
    public IEnumerable<string> Others(ClusterTopology wanted)
    {
        HashSet<(string, string)> own =
        [
            .. RolePassword.Own(wanted).Select(static r => (ItemKey.Role, r.Role)),
            (ItemKey.Database, wanted.Postgres.MonitorUser),
        ];
        return from key in Found.Keys.OrderBy(static k => k.Name, StringComparer.Ordinal)
            where key.What == "other" && !own.Contains((key.Kind, key.Name))
            // Whoever may create one chooses its name.
            group JsonSerializer.Serialize(key.Name) by key.Kind into names
            orderby names.Key descending
            select $"the server has {names.Key}s that the manifest does not manage: {string.Join(", ", names.Take(Listed))}"
                + (names.Count() > Listed ? $" and {names.Count() - Listed} more" : "");
    }

    [AgentJob("catalogue", "postgres.objects.read", Reads = true)]
    internal sealed record ReadObjects(string[] Roles, string[] Databases, bool Standby) : IAgentRequest<Item[]>;

    [AgentJob("objects", "postgres.objects.change")]
    internal sealed record ChangeObjects(
        string[] Roles,
        string[] Databases,
        string Script,
        Dictionary<string, string> Passwords,
        OutdatedSessions Outdated
    ) : IAgentRequest<Changed>;

    internal sealed record Changed(Item[] Items, string[] Warnings);

    internal sealed record Item(string Kind, string Name, string What, string Detail, string Value);
}
