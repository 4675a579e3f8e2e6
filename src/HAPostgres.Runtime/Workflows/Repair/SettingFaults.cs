using System.Text.Json.Nodes;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Finds manual changes of settings that impair a member. The repairs need neither a leader nor a running PostgreSQL.</summary>
internal sealed class SettingFaults(CommandContext context, Evidence evidence)
{
    public IEnumerable<Fault> Find()
    {
        DeployedMember[] members = [.. evidence.Members(MemberKind.Patroni)];
        if (evidence.View is { Paused: true } view)
        {
            if (view.ServingLeader is null || view.Members.Any(static m => m.State == "stopped"))
                yield return new("patroni", "maintenance mode is on, so Patroni does not start PostgreSQL or elect a leader")
                {
                    Command = "resume",
                };
            yield break;
        }

        DeployedMember[] altered = [.. members.Where(m => AlteredOn(m).Any())];
        if (altered.Length > 0)
        {
            string? symptom = altered.Select(SymptomOf).FirstOrDefault(static s => s is not null);
            yield return new(
                string.Join(", ", altered.Select(static m => m.Name)),
                $"ALTER SYSTEM has set {string.Join(", ", altered.SelectMany(AlteredOn).Distinct())}, and "
                    + (symptom ?? "the next start may fail")
            )
            {
                HasConsequences = symptom is not null,
                Steps = [new("reset-altered", "members", "reset the ALTER SYSTEM settings", Effect.Reload, c => ResetAsync(altered, c))],
            };
        }

        if (
            members.Select(SymptomOf).FirstOrDefault(static s => s is not null) is { } effect
            && evidence.Configuration.IsSeen(out string? stored, out _)
            && stored.Length > 0
            && Drift(evidence, Parse(stored)) is { Count: > 0 } patch
        )
            yield return new("patroni", $"{Describe(patch)}, and {effect}")
            {
                Steps =
                [
                    new(
                        "configure",
                        "settings",
                        "restore the deployed settings",
                        Effect.Reload,
                        c =>
                            new EtcdAdministration(context).UpdateAsync(
                                evidence.ConfigurationKey,
                                now => DynamicConfiguration.Patched(Parse(now), patch).ToJsonString(),
                                c
                            )
                    ),
                ],
            };
    }

    /// <returns>The patch that reverts manual changes; empty while an operation may have changed the configuration on purpose.</returns>
    public static JsonObject Drift(Evidence evidence, JsonObject current)
    {
        if (
            evidence.State.Deployed is not { } deployed
            || evidence.Unfinished.Any(static o => o.Kind is OperationKind.Rotation or OperationKind.Upgrade)
            || CertificateLogins.AreOpen(current, evidence.Deployed)
        )
            return [];
        JsonObject patch = DynamicConfiguration.Difference(deployed.Dynamic, current);
        // A slot must also be dropped, which needs a running server.
        patch.Remove(DynamicConfiguration.Slots);
        return patch;
    }

    public static string Describe(JsonObject patch) =>
        "the dynamic configuration was changed manually "
        + $"({string.Join(", ", DynamicConfiguration.Leaves(patch).Select(SettingChanges.NameOf))})";

    private static JsonObject Parse(string configuration) => JsonNode.Parse(configuration) as JsonObject ?? [];

    private ServerAccess? ServerOf(DeployedMember member) => evidence.Servers.FirstOrDefault(s => s.Name == member.Name);

    private string? SymptomOf(DeployedMember member) =>
        ServerOf(member) switch
        {
            { } server when evidence.IsReadOnly(server) => "PostgreSQL rejects writes",
            { CommitsWait: true } => "commits wait for a replica that is not connected",
            { Error: { } error, WrongPasswords: [] } when evidence.Serves(member.Name) => $"connections fail: {error}",
            null or { Error: not null } when evidence.Errors.TryGetValue(member.Name, out string? error) =>
                $"PostgreSQL does not start: {error}",
            _ => null,
        };

    /// <summary>pgBackRest writes recovery settings to the same file while it creates a replica.</summary>
    private IEnumerable<string> AlteredOn(DeployedMember member) =>
        (SymptomOf(member) is null ? [] : evidence.DirectoryOf(member)?.Altered ?? [])
            .Union(ServerOf(member)?.Unapplied ?? [])
            .Where(static name => name != "restore_command" && !name.StartsWith("recovery_target", StringComparison.Ordinal));

    private async Task ResetAsync(DeployedMember[] members, CancellationToken cancel)
    {
        await Task.WhenAll(members.Select(EditAsync));
        // Patroni retries a failed start in every loop. A running server needs a reload.
        if (members.Select(static m => m.Name).Where(evidence.Serves).ToList() is { Count: > 0 } running)
            await PatroniApi.AskEachAsync(context, "POST", "/reload", "", running, cancel);

        async Task EditAsync(DeployedMember member)
        {
            SwarmJob job = await new MemberData(context).JobAsync(member.Name, cancel);
            var result = await new AgentClient(context).RunAsync(new Disable([.. AlteredOn(member)]), job with { Secrets = [] }, cancel);
            result.Need($"Could not edit postgresql.auto.conf of {member.Name}", "Run 'doctor' to find the cause.");
        }
    }

    [AgentJob("auto-conf", "member.directory.disable_settings")]
    internal sealed record Disable(string[] Names) : IAgentRequest<Done>;
}
