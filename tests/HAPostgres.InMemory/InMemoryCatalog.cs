using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.InMemory;

/// <summary>The roles, databases and other objects of the server, and the SQL files that have run.</summary>
internal sealed class InMemoryCatalog(Func<ClusterTopology> topology, InMemoryImport import)
{
    /// <summary>Whose roles and databases the server has.</summary>
    private ClusterTopology? _objects;

    /// <summary>Objects of the bootstrap that the server has lost.</summary>
    public HashSet<ItemKey> LostObjects { get; } = [];

    /// <summary>Roles and databases that the server has, such as "role shop".</summary>
    public SortedSet<string> RolesAndDatabases { get; } = new(StringComparer.Ordinal);

    /// <summary>SQL files that ran, in this order.</summary>
    public List<(string Database, string File, string Sum)> SqlFiles { get; } = [];

    /// <summary>An SQL file that fails, and the error code of its job.</summary>
    public (string File, string Code)? BrokenFile { get; set; }

    /// <summary>An SQL file whose COMMIT takes place and gets no answer.</summary>
    public string? UnansweredFile { get; set; }

    /// <summary>Whether statements on roles and databases succeed without an effect.</summary>
    public bool IgnoresObjectChanges { get; set; }

    /// <summary>Who uses what is to be dropped; empty for nobody.</summary>
    public string Use { get; set; } = "";

    public JobAnswer Change()
    {
        if (!IgnoresObjectChanges)
            _objects = topology();
        return Read();
    }

    public JobAnswer Read()
    {
        // The bootstrap creates the objects of the manifest at that time.
        _objects ??= topology();
        RolesAndDatabases.UnionWith(_objects.Postgres.Roles.Select(static r => $"role {r.Name}"));
        RolesAndDatabases.UnionWith(_objects.Postgres.Databases.Select(static d => $"database {d.Name}"));
        return JobAnswer.Of(
            Items(DeclaredItems.Of(_objects))
                .Concat(SqlFiles.Select(static f => new DeclaredObjects.Item(ItemKey.Database, f.Database, $"file {f.File}", "", f.Sum)))
        );
    }

    public IEnumerable<DeclaredObjects.Item> Items(IEnumerable<DeclaredItem> declared) =>
        from item in declared
        where !LostObjects.Contains(item.Key)
        select new DeclaredObjects.Item(
            item.Key.Kind,
            item.Key.Name,
            item.Key.What,
            item.Key.Detail,
            import.Closes(item.Key) ? "0" : item.Value
        );

    public JobAnswer Restore(AccessRepair.Request request)
    {
        LostObjects.ExceptWith(
            InternalObjects.Of(topology()).Where(i => request.Script.Contains(i.Set, StringComparison.Ordinal)).Select(static i => i.Key)
        );
        return JobAnswer.Done;
    }

    public JobAnswer RunFile(SqlFileRun.Request request)
    {
        if (BrokenFile is { } broken && request.File == broken.File)
            return JobAnswer.Failure("it failed", broken.Code);
        SqlFiles.Add((request.Database, request.File, request.Sum));
        return request.File == UnansweredFile ? JobAnswer.Failure("connection to server was lost") : JobAnswer.Done;
    }

    public JobAnswer Drop(ObjectRemoval.Request request)
    {
        ObjectRemoval.Found[] chosen =
        [
            .. request.Roles.Select(static r => new ObjectRemoval.Found("role", r, null)),
            .. request.Databases.Select(static d => new ObjectRemoval.Found("database", d, "12 MB")),
        ];
        if (request.Drop)
        {
            if (Use.Length > 0)
                return JobAnswer.Failure(Use);
            _objects = topology();
            RolesAndDatabases.ExceptWith(chosen.Select(static c => $"{c.Kind} {c.Name}"));
        }
        return JobAnswer.Of(chosen.Where(c => RolesAndDatabases.Contains($"{c.Kind} {c.Name}")));
    }
}
