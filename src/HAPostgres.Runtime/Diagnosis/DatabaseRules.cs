using System.Text;
using HAPostgres.Parameters;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The poolers must serve clients, and the leader's databases must be sound.</summary>
internal sealed class DatabaseRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public override IEnumerable<Finding> Find() => [.. Poolers(), .. State.Database.Known is { } facts ? Of(facts) : [], .. Objects()];

    private IEnumerable<Finding> Poolers()
    {
        foreach ((string node, string error) in State.PoolerLogins.Known ?? [])
            yield return (
                Symptom("pooler-login", $"pooler on {node}", $"logins from this machine fail: {error}") with
                {
                    Subject = node,
                    WaitsOn = View?.Leader?.Name,
                }
            ).Advise($"Check that this machine can reach port {Deployed.PgBouncer.Port}, and run 'logs pgbouncer' for details.");
        foreach ((string address, string status, _) in (State.Poolers.Known ?? []).Where(static p => p.State != "active"))
        {
            string where = $"pooler at {address}";
            yield return status switch
            {
                "resumed" => Warning("pooler-resumed", where, "the pooler was left paused by a switchover and has been resumed")
                    .Advise("No action is needed."),
                "paused" or "suspended" => Symptom("pooler-paused", where, $"the pooler is {status}, so queries are waiting")
                    .Advise("To resume a paused pooler, run 'doctor' while no other command is changing the cluster."),
                _ => Symptom("unread", where, $"could not read the pooler state: {status}").Advise("Run 'logs pgbouncer' for details."),
            };
        }
    }

    private IEnumerable<Finding> Objects()
    {
        if (State.Objects.Known is not { } objects)
            yield break;
        if (objects.Drift(Manifest) is { Length: > 0 } text)
        {
            Finding drift = Warning("object-drift", DeclaredObjects.Name, $"drift from the manifest: {text}").Fails(DeclaredObjects.Name);
            yield return objects.Follows
                ? drift.Advise("Deploy the change to the primary cluster, from which this standby cluster replicates.")
                : drift.Run(Hapg("deploy"), "to apply the manifest");
        }
        foreach (string name in objects.Follows ? [] : objects.OpenDatabases)
        {
            // The name becomes part of a shell command, and whoever creates a database chooses it.
            string escaped = string.Concat(
                name.EnumerateRunes()
                    .Select(static r => r.IsAscii && (Rune.IsLetterOrDigit(r) || r.Value is '_' or '-') ? $"{r}" : $"\\+{r.Value:X6}")
            );
            string sql = $"REVOKE ALL ON DATABASE {(escaped == name ? "" : "U&")}\"{escaped}\" FROM PUBLIC";
            yield return Warning("database-open", $"database {PlainText.Escape(name)}", "every role can connect to it")
                .First("If a role other than the owner uses it, grant that role the CONNECT privilege.")
                .Run(new($"psql --user {Deployed.Postgres.Superuser}", Sql: sql));
        }
        foreach ((string what, string remedy) in objects.Fixed(Manifest))
            yield return Warning("object-immutable", DeclaredObjects.Name, what).Advise($"{remedy}.").Fails(DeclaredObjects.Name);
    }

    private IEnumerable<Finding> Of(DatabaseFacts database)
    {
        foreach (string name in database.CollationMismatches)
            yield return Problem("collation", $"database {name}", "collation version mismatch, so text indexes may be corrupt")
                .Advise($"REINDEX the text indexes, then run ALTER DATABASE {name} REFRESH COLLATION VERSION.");
        (string library, string parameter) = (CommitModule.Library, CommitModule.Parameter);
        if (CommitModule.IsNeeded(Manifest) && !CommitModule.IsIn(database.Libraries, Manifest.Postgres.Version))
            yield return Warning("commit-module", "the leader", $"does not load the module {library}: {CommitModule.Risk}")
                .Advise(Manifest.Postgres.FindParameter(parameter) is null ? "" : $"Add {library} to postgres.parameters.{parameter}.")
                .Advise("Deploy a Patroni image that was built from this release.");
    }
}
