using HAPostgres.Manifests;

namespace HAPostgres.Resolving;

/// <summary>The roles and databases of a manifest, with what it leaves out.</summary>
internal static class RolesAndDatabases
{
    public static EquatableArray<RoleTopology> Roles(Manifest manifest) =>
        (manifest.Postgres.Roles ?? [new RoleSettings { Name = "app", Login = true }])
            .Select(r => new RoleTopology
            {
                Name = r.Name!,
                CreateDatabase = r.CreateDatabase,
                CreateRole = r.CreateRole,
                Replication = r.Replication,
                ConnectionLimit = r.ConnectionLimit,
                IsGroup = !r.Login,
                DisablePassword = r.DisablePassword,
                MemberOf = r.MemberOf.Distinct().ToEquatableArray(),
                Settings = SessionSettings.Of(manifest.Postgres.Version, r.Settings),
                ValidUntil = r.ValidUntil,
                PoolMode = r.PoolMode == manifest.PgBouncer.PoolMode ? null : r.PoolMode,
            })
            .ToEquatableArray();

    public static EquatableArray<DatabaseTopology> Databases(PostgresSettings postgres, EquatableArray<RoleTopology> roles)
    {
        string owner = roles.Count > 0 ? roles[0].Name : postgres.Superuser;
        return postgres.Databases is null
            ? EquatableArray.Of(
                new DatabaseTopology
                {
                    Name = "app",
                    Owner = owner,
                    Extensions = EquatableArray.Of<string>(),
                }
            )
            : postgres
                .Databases.Select(d => new DatabaseTopology
                {
                    Name = d.Name!,
                    Owner = d.Owner ?? owner,
                    Extensions = d.Extensions.Select(static e => e.Name!).ToEquatableArray(),
                    ExtensionOptions = d
                        .Extensions.Where(static e => e.Version is not null || e.Schema is not null)
                        .Select(static e => new ExtensionOptions(e.Name!, e.Version, e.Schema))
                        .ToEquatableArray(),
                    ConnectionLimit = d.ConnectionLimit,
                    Encoding = d.Encoding,
                    // ICU has no locale that it takes by itself: a rule asks for one.
                    LocaleProvider = d.Locale is null && d.LocaleProvider == LocaleProvider.Libc ? null : d.LocaleProvider,
                    Locale = d.Locale,
                    Template = d.Template,
                    Settings = SessionSettings.Of(postgres.Version, d.Settings),
                    Schemas = d.Schemas.Select(s => new SchemaTopology(s.Name!, s.Owner ?? d.Owner ?? owner)).ToEquatableArray(),
                    Grants = d.Grants.Select(Grant).ToEquatableArray(),
                    SqlFiles = d.SqlFiles.ToEquatableArray(),
                })
                .ToEquatableArray();
    }

    private static GrantTopology Grant(GrantSettings grant) =>
        new(grant.Role!, grant.Schema)
        {
            Privileges = (grant.Privileges ?? ["read"])
                .SelectMany(static p =>
                    p switch
                    {
                        "read" => s_read,
                        "write" => s_write,
                        _ => [p],
                    }
                )
                .Distinct()
                .ToEquatableArray(),
        };

    private static readonly string[] s_read = ["SELECT"];
    private static readonly string[] s_write = ["SELECT", "INSERT", "UPDATE", "DELETE"];
}
