namespace HAPostgres.SqlScripts;

/// <summary>Checks each database's SQL files in the order in which they run.</summary>
internal static class SqlFileCheck
{
    /// <param name="scripts">The readable files, by their paths in the manifest.</param>
    public static IEnumerable<ManifestDiagnostic> Run(PostgresTopology postgres, IReadOnlyDictionary<string, SqlScript> scripts)
    {
        foreach (var databases in postgres.Databases.Where(static d => d.SqlFiles.Count > 0).GroupBy(static d => d.SqlFiles))
        {
            SqlScript.Step[] steps = [.. databases.Key.Where(scripts.ContainsKey).SelectMany(f => scripts[f].Steps)];
            var tables = new TableOrder();
            string?[] order = [.. steps.Select(s => tables.Warning(s.Statement))];
            foreach (ManifestDiagnostic finding in databases.SelectMany(d => Check(steps, order, new(postgres, d), new(postgres, d))))
                yield return finding;
        }
    }

    private static IEnumerable<ManifestDiagnostic> Check(
        SqlScript.Step[] steps,
        string?[] order,
        OwnerStatements owner,
        MissingObjects objects
    )
    {
        for (int i = 0; i < steps.Length; i++)
        {
            // This check must see every statement.
            string? missing = objects.Warning(steps[i].Statement, steps[i].Candidates);
            if (steps[i].Finding is { } finding)
                yield return finding;
            else if ((owner.Warning(steps[i].Statement) ?? missing ?? order[i]) is { } warning)
                yield return new(BuildRules.SqlPrivilege, warning, steps[i].Span.ToLocation());
        }
    }
}
