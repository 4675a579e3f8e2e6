namespace HAPostgres;

/// <summary>The server from which databases are imported.</summary>
/// <param name="User">The role at the source.</param>
public sealed record ImportTopology(string Host, int Port, string User)
{
    public required EquatableArray<ImportedDatabase> Databases { get; init; }

    /// <summary>Whether the source may lack TLS. If true, its certificate is not verified either.</summary>
    public bool AllowUnencrypted { get; init; }

    /// <summary>The IDs of the differences from the source that need no confirmation.</summary>
    public EquatableArray<string> AcceptedDifferences { get; init; }

    /// <summary>Whether a database of the cluster is imported.</summary>
    public bool Includes(string database) => Databases.Any(d => d.Name == database);
}

/// <summary>A database of the cluster, and its name at the source.</summary>
public sealed record ImportedDatabase(string Name, string SourceName);
