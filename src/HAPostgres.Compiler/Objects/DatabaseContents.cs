using HAPostgres.Parameters;

namespace HAPostgres.Objects;

/// <summary>What a new database contains before its grants and SQL files are applied, including what it copies from templates.</summary>
internal sealed class DatabaseContents(PostgresTopology postgres, DatabaseTopology database)
{
    public IEnumerable<string> Extensions => WithTemplates().SelectMany(static d => d.Extensions);

    /// <summary>The schemas that exist before any extension is created.</summary>
    public IEnumerable<string> DeclaredSchemas =>
        WithTemplates().SelectMany(static d => d.Schemas.Select(static s => s.Name)).Prepend("public");

    public IEnumerable<string> Schemas => DeclaredSchemas.Concat(Extensions.SelectMany(e => ExtensionSchemas.Of(e, postgres.Version)));

    /// <summary>An extension that may create schemas other than <see cref="Schemas"/>, if there is one.</summary>
    public string? UnknownExtension => Extensions.FirstOrDefault(e => !ExtensionSchemas.AreKnown(e, postgres.Version));

    /// <summary>An undeclared schema comes from an extension, and the superuser creates extensions.</summary>
    public string OwnerOf(string schema) =>
        schema == "public"
            ? database.OwnerOf(schema)
            : WithTemplates().SelectMany(static d => d.Schemas).FirstOrDefault(s => s.Name == schema)?.Owner ?? postgres.Superuser;

    /// <summary>Whether the role owns both the database and the schema, so that the grant adds nothing.</summary>
    public bool IsRedundant(GrantTopology grant) => grant.Role == database.Owner && grant.Role == OwnerOf(grant.Schema);

    /// <summary>A template precedes its copies in the list.</summary>
    private IEnumerable<DatabaseTopology> WithTemplates()
    {
        yield return database;
        string? template = database.Template;
        for (int i = postgres.Databases.Count - 1; i >= 0 && template is not null; i--)
        {
            if (postgres.Databases[i].Name != template)
                continue;
            yield return postgres.Databases[i];
            template = postgres.Databases[i].Template;
        }
    }
}
