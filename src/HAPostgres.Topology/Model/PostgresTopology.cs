namespace HAPostgres;

/// <summary>PostgreSQL itself: version, roles, databases and parameters.</summary>
public sealed record PostgresTopology
{
    /// <summary>Major version: 15, 16, 17 or 18.</summary>
    public required int Version { get; init; }

    /// <summary>The port inside the cluster's networks; never published.</summary>
    public required int Port { get; init; }

    public required string Superuser { get; init; }

    public required string ReplicationUser { get; init; }

    public required string RewindUser { get; init; }

    /// <summary>The role, and the database that belongs to it, with which <c>verify</c> and <c>status</c> look at the cluster.</summary>
    public required string MonitorUser { get; init; }

    /// <summary>Ordered by name (ordinal).</summary>
    public required EquatableArray<PostgresParameter> Parameters
    {
        get;
        init
        {
            field = value;
            _byName = default;
        }
    }

    /// <summary>From which time on a query is logged with its plan; null where none is.</summary>
    public Duration? SlowQueries { get; init; }

    /// <summary>The classes of statements that pgaudit logs, as pgaudit.log has them; null where there is no audit.</summary>
    public string? Audit { get; init; }

    /// <summary>
    /// The manifest's own lines of pg_hba.conf, behind those for the cluster's own roles and before the one for everybody.
    /// </summary>
    public required EquatableArray<string> Hba { get; init; }

    /// <summary>Roles for applications, made where they are missing.</summary>
    public required EquatableArray<RoleTopology> Roles { get; init; }

    /// <summary>Databases, made where they are missing.</summary>
    public required EquatableArray<DatabaseTopology> Databases { get; init; }

    /// <summary>
    /// Whether <c>synchronous_commit</c> acknowledges a commit before any replica has it. What PostgreSQL reads as "off" does that too.
    /// </summary>
    public bool CommitsLocally =>
        FindParameter("synchronous_commit")?.Value.ToLowerInvariant() is "off" or "local" or "false" or "no" or "0";

    /// <summary>Rules ask some hundred times for each manifest.</summary>
    private ParametersByName _byName;

    public PostgresParameter? FindParameter(string name) =>
        (_byName.Index ??= ParametersByName.Of(Parameters)).TryGetValue(name, out PostgresParameter? found) ? found : null;

    /// <summary>Follows from the parameters, so that two topologies do not differ by it.</summary>
    private struct ParametersByName : IEquatable<ParametersByName>
    {
        public Dictionary<string, PostgresParameter>? Index;

        public static Dictionary<string, PostgresParameter> Of(EquatableArray<PostgresParameter> parameters)
        {
            var index = new Dictionary<string, PostgresParameter>(parameters.Count, StringComparer.OrdinalIgnoreCase);
            // Of names that differ in case alone the first counts.
            for (int i = parameters.Count - 1; i >= 0; i--)
                index[parameters[i].Name] = parameters[i];
            return index;
        }

        public readonly bool Equals(ParametersByName other) => true;

        public override readonly bool Equals(object? obj) => obj is ParametersByName;

        public override readonly int GetHashCode() => 0;
    }
}

/// <summary>A PostgreSQL parameter with its value as postgresql.conf would spell it.</summary>
public sealed record PostgresParameter(string Name, string Value);

/// <summary>A role that an application logs in with, or a group of such roles. Never a superuser.</summary>
public sealed record RoleTopology
{
    public required string Name { get; init; }

    public required bool CreateDatabase { get; init; }

    /// <summary>Whether it has CREATEROLE.</summary>
    public bool CreateRole { get; init; }

    /// <summary>Whether it has REPLICATION.</summary>
    public bool Replication { get; init; }

    /// <summary>
    /// How many connections the manifest lets it have at once; null where it says nothing.
    /// </summary>
    public required int? ConnectionLimit { get; init; }

    /// <summary>Whether it only has rights for its members: it cannot log in, and has no password.</summary>
    public bool IsGroup { get; init; }

    /// <summary>Whether it logs in without a password, as a line of pg_hba.conf allows.</summary>
    public bool DisablePassword { get; init; }

    /// <summary>Whether the cluster has a secret for it.</summary>
    public bool HasPassword => !IsGroup && !DisablePassword;

    /// <summary>The roles whose rights it has, too.</summary>
    public EquatableArray<string> MemberOf { get; init; }

    /// <summary>What its sessions begin with.</summary>
    public EquatableArray<PostgresParameter> Settings { get; init; }

    /// <summary>The day, in UTC, from which its password is not valid any more; null where it stays valid.</summary>
    public string? ValidUntil { get; init; }

    /// <summary>How long it keeps a server connection of the pool; null where it does as the others.</summary>
    public PoolMode? PoolMode { get; init; }

    /// <summary>The file below /run/secrets that holds the role's password.</summary>
    public string PasswordTarget => $"role_{Name}_password";
}

public sealed record DatabaseTopology
{
    public required string Name { get; init; }

    /// <summary>The role that owns the database.</summary>
    public required string Owner { get; init; }

    /// <summary>Extensions created in it, in this order.</summary>
    public required EquatableArray<string> Extensions { get; init; }

    /// <summary>Of those of its extensions that have a stated version or schema.</summary>
    public EquatableArray<ExtensionOptions> ExtensionOptions { get; init; }

    /// <summary>How many connections it takes at once, from all roles; null where the manifest says nothing.</summary>
    public int? ConnectionLimit { get; init; }

    /// <summary>The encoding that it is made with, as PostgreSQL names it; null for the cluster's, which is UTF8.</summary>
    public string? Encoding { get; init; }

    /// <summary>Whose locale it is; null where the manifest states none.</summary>
    public LocaleProvider? LocaleProvider { get; init; }

    /// <summary>What it is made to sort and compare text by; null for the cluster's locale.</summary>
    public string? Locale { get; init; }

    /// <summary>The database that it is made as a copy of; null for an empty one.</summary>
    public string? Template { get; init; }

    /// <summary>What sessions in it begin with.</summary>
    public EquatableArray<PostgresParameter> Settings { get; init; }

    public EquatableArray<SchemaTopology> Schemas { get; init; }

    /// <summary>What other roles than its owner may do in it.</summary>
    public EquatableArray<GrantTopology> Grants { get; init; }

    /// <summary>SQL files that run in it once each, in this order; their paths from the manifest.</summary>
    public EquatableArray<string> SqlFiles { get; init; }

    /// <summary>The role to which a schema belongs. That of the schema "public" may do all that the database's owner may.</summary>
    public string OwnerOf(string schema) => Schemas.FirstOrDefault(s => s.Name == schema)?.Owner ?? Owner;
}

/// <summary>PostgreSQL's <c>LOCALE_PROVIDER</c>.</summary>
public enum LocaleProvider
{
    /// <summary>The system's C library, with the locales that the image has.</summary>
    Libc,

    /// <summary>The library ICU, which knows all languages.</summary>
    Icu,
}

/// <summary>Version and schema of an extension; null where the manifest states none.</summary>
public sealed record ExtensionOptions(string Name, string? Version, string? Schema);

public sealed record SchemaTopology(string Name, string Owner);

/// <summary>Rights of a role on all tables of a schema, those of later included.</summary>
public sealed record GrantTopology(string Role, string Schema)
{
    /// <summary>As PostgreSQL calls them: SELECT, INSERT …</summary>
    public required EquatableArray<string> Privileges { get; init; }
}
