using System.Text;

namespace HAPostgres.Objects;

/// <summary>Steps as a script for psql: the same at the first start of a cluster and in every later deployment.</summary>
/// <param name="isFirstStart">Whether there is no replica yet that could confirm a commit.</param>
internal sealed class ObjectScript(bool isFirstStart)
{
    /// <summary>The psql variable with the statements that create the table hapostgres.outcome. The client runs the same ones.</summary>
    internal const string Outcomes = "create_outcomes";

    /// <summary>
    /// No log may show a statement with a password, not even a failed one. The other settings override those of the manifest at the first
    /// start, where the connection has no options. In a deployment, the agent also overrides those of a database's owner.
    /// </summary>
    private const string Settings = """
        SET log_statement = 'none';
        SET log_min_duration_statement = -1;
        SET log_min_duration_sample = -1;
        SET log_min_error_statement = 'panic';
        SET pg_stat_statements.track_utility = off;
        SET password_encryption = 'scram-sha-256';
        SET standard_conforming_strings = on;
        SET search_path = pg_catalog, pg_temp;
        SET client_min_messages = 'warning';
        SET default_transaction_read_only = off;
        SET statement_timeout = 0;

        """;

    private readonly string _session = isFirstStart ? Settings + "SET synchronous_commit = 'local';\n" : Settings;

    /// <summary>Comes before the first statement.</summary>
    public string Begin =>
        Lines(
            $"""
            \set ON_ERROR_STOP 1
            \set VERBOSITY terse
            \set SHOW_CONTEXT never
            {_session}
            """
        );

    /// <summary>Makes all that the manifest has, in a server that has none of it.</summary>
    public string All(ClusterTopology topology) => Of(ObjectSteps.Of(topology, [], new Dictionary<ItemKey, string>()));

    internal string Of(IReadOnlyList<ObjectStep> steps)
    {
        var text = new StringBuilder();
        // Repeated statements are psql variables: the script must fit into a Swarm config or an environment variable.
        Define("session_settings", _session);
        Define(Outcomes, SqlText.Embedded("outcomes.sql"));
        if (!isFirstStart)
            Define("prepare_extension", ExtensionCheck);
        string? database = null;
        foreach (ObjectStep step in steps)
        {
            if (step.Database is not null && step.Database != database)
            {
                database = step.Database;
                text.Append($"\\connect -reuse-previous=on {SqlText.Name(database)}\n:session_settings\n");
            }
            text.Append(step.Extension is { } extension ? WithExtension(extension, step.Sql) : step.Sql).Append('\n');
        }
        return Lines(text.ToString());

        void Define(string name, string sql) => text.Append($"SELECT $sql$\n{sql}$sql$ AS {name} \\gset\n");
    }

    /// <summary>Rejects a script that could call code of another role. The file describes its parameters.</summary>
    internal static string OverloadCheck => SqlText.Embedded("overloads.sql");

    /// <summary>Precedes the creation or update of an extension in the same transaction.</summary>
    internal static string ExtensionCheck => SqlText.Embedded("extension.sql") + OverloadCheck;

    /// <summary>
    /// The search path only selects the default schema: the statement resolves no function or operator, and PostgreSQL sets another path
    /// for the extension's script. At the first start, no other role has created anything yet.
    /// </summary>
    private string WithExtension(ExtensionOptions extension, string statement)
    {
        string prepare = $"""
            SET LOCAL new_extension.name = {SqlText.Literal(extension.Name)};
            SET LOCAL new_extension.schema = {SqlText.Literal(extension.Schema ?? "public")};
            SET LOCAL new_extension.version = {SqlText.Literal(extension.Version ?? "")};
            :prepare_extension

            """;
        return $"BEGIN;\n{(isFirstStart ? "" : prepare)}SET LOCAL search_path = public;\n{statement}\nCOMMIT;";
    }

    private static string Lines(string text) => text.Replace("\r\n", "\n");
}
