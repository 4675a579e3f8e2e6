namespace HAPostgres.Generator.Emit;

/// <summary>What an application names to connect: databases, and the roles of applications.</summary>
internal static class DatabasesWriter
{
    /// <param name="cluster">The cluster's class, with its namespace.</param>
    public static void Write(CodeBuilder code, string cluster, string className, ClusterNames names) =>
        code.Class(
            Nested("Databases", className),
            "The declared databases. Each connects as its owner unless you select another role with As.",
            () =>
            {
                EquatableArray<DatabaseTopology> databases = names.Databases;
                string[] identifiers = Identifier.Distinct([.. databases.Select(static d => d.Name)], [Nested("Databases", className)]);
                code.Separated(
                    databases.Select<DatabaseTopology, Action>(
                        (database, i) =>
                            () =>
                                code.Summary($"The database {database.Name}, accessed as {database.Owner}.")
                                    .Line(
                                        $"public static {TypeName.Of(typeof(ClusterDatabase))} {identifiers[i]} {{ get; }} = "
                                            + $"new({cluster}.Topology, {Literal.Of(database.Name)}, new({Literal.Of(database.Owner)}), "
                                            + $"{Literal.Of(names.LongestFailover)});"
                                    )
                    )
                );
            }
        );

    public static void WriteRoles(CodeBuilder code, string className, EquatableArray<string> roles) =>
        code.Class(Nested("Roles", className), "The application roles.", () =>
        {
            string[] identifiers = Identifier.Distinct([.. roles], [Nested("Roles", className)]);
            code.Separated(
                roles.Select<string, Action>(
                    (role, i) =>
                        () =>
                            code.Summary($"The role {role}.")
                                .Line(
                                    $"public static {TypeName.Of(typeof(ClusterRole))} {identifiers[i]} {{ get; }} = "
                                        + $"new({Literal.Of(role)});"
                                )
                )
            );
        });

    /// <summary>A class may not have a member of its own name.</summary>
    private static string Nested(string name, string className) => name == className ? $"{name}_" : name;
}
