using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.InMemory;

/// <summary>The roles, databases and other objects of the server, and the SQL files that have run.</summary>
internal sealed class InMemoryCatalog(Func<ClusterTopology> topology, Func<ClusterTopology> bootstrapped, InMemoryImport import)
{
    /// <summary>Whose roles and databases the server has.</summary>
    private ClusterTopology? _objects;

    /// <summary>The undeclared roles that have lost their access.</summary>
    private readonly HashSet<string> _disabled = [];

    /// <summary>Objects of the bootstrap that the server has lost.</summary>
    public HashSet<ItemKey> LostObjects { get; } = [];

    /// <summary>Roles and databases that the server has, such as "role shop".</summary>
    public SortedSet<string> RolesAndDatabases { get; } = new(StringComparer.Ordinal);

    /// <summary>Undeclared databases to which every role can connect.</summary>
    public List<string> OpenDatabases { get; } = [];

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

    /// <summary>The last change of roles and databases.</summary>
    public DeclaredObjects.ChangeObjects? LastChange { get; private set; }

    public JobAnswer Change(DeclaredObjects.ChangeObjects request)
    {
        LastChange = request;
        if (!IgnoresObjectChanges)
        {
            _objects = topology();
            LostObjects.RemoveWhere(k =>
                k.What == "" && request.Script.Contains($"CREATE DATABASE \"{k.Name}\"", StringComparison.Ordinal)
            );
            _disabled.UnionWith(request.Outdated.RevokedRoles);
            _disabled.ExceptWith(_objects.Postgres.Roles.Select(static r => r.Name));
        }
        return JobAnswer.Of(new DeclaredObjects.Changed([.. All()], []));
    }

    public JobAnswer Read() => JobAnswer.Of(All());

    private IEnumerable<DeclaredObjects.Item> All()
    {
        // The bootstrap creates the objects of the manifest at that time.
        _objects ??= bootstrapped();
        RolesAndDatabases.UnionWith(_objects.Postgres.Roles.Select(static r => $"role {r.Name}"));
        RolesAndDatabases.UnionWith(_objects.Postgres.Databases.Select(static d => $"database {d.Name}"));
        var undeclared = RolesAndDatabases
            .Where(static o => o.StartsWith("role ", StringComparison.Ordinal))
            .Select(static o => o["role ".Length..])
            .Except([.. topology().Postgres.Roles.Select(static r => r.Name), .. _disabled]);
        return Items(DeclaredItems.Of(_objects))
            .Concat(undeclared.Select(static r => new DeclaredObjects.Item(ItemKey.Role, r, ItemKey.Access, "", "login and memberships")))
            .Concat(OpenDatabases.Select(static name => new DeclaredObjects.Item(ItemKey.Database, name, "other", "", "open")))
            .Concat(SqlFiles.Select(static f => new DeclaredObjects.Item(ItemKey.Database, f.Database, $"file {f.File}", "", f.Sum)));
    }

    /// <summary>A backup has the roles and databases that the bootstrap has omitted.</summary>
    public JobAnswer Recover(JobAnswer restored)
    {
        if (_objects?.Postgres.Roles.Count is null or 0)
            _objects = topology();
        return restored;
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
