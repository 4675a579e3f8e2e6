using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The members must run with the deployed settings. The repairs need neither a leader nor a running PostgreSQL.</summary>
internal sealed class SettingRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public override IEnumerable<Finding> Find() => [.. Altered(), .. Edited(), .. Parameters()];

    private IEnumerable<Finding> Altered()
    {
        // pgBackRest writes recovery settings to the same file while it creates a replica.
        var settings =
            from member in State.IsPaused ? [] : State.Active(Deployed)
            let written = SymptomOf(member.Name) is null ? null : State.Directory(member.Host, member.Data)?.Altered
            from name in (written ?? []).Union(State.Server(member.Name)?.Unapplied ?? [])
            where name != "restore_command" && !name.StartsWith("recovery_target", StringComparison.Ordinal)
            select (Member: member.Name, Name: name);
        if (settings.ToLookup(static s => s.Member, static s => s.Name) is not { Count: > 0 } altered)
            yield break;
        string? symptom = altered.Select(m => SymptomOf(m.Key)).FirstOrDefault(static s => s is not null);
        string what =
            $"ALTER SYSTEM has set {List(altered.SelectMany(static m => m).Distinct())}, and {symptom ?? "the next start may fail"}";
        Finding finding = Problem("alter-system", List(altered.Select(static m => m.Key)), what);
        yield return Repair(symptom is null ? finding : finding.As(FindingRole.Cause), new RepairStep.ResetAltered(altered));
    }

    private IEnumerable<Finding> Edited()
    {
        if ((State.Dynamic.Known ?? State.Record.Known?.ParseConfiguration()) is not { } current || State.Deployed is not { } deployed)
            yield break;
        // These operations change the configuration on purpose.
        if (During(OperationKind.Rotation, OperationKind.Upgrade, OperationKind.Repair) || CertificateLogins.AreOpen(current, Deployed))
            yield break;
        JsonObject patch = DynamicConfiguration.Difference(deployed.Dynamic, current);
        // A slot must also be dropped, which needs a running server.
        patch.Remove(DynamicConfiguration.Slots);
        string names = List(DynamicConfiguration.Leaves(patch).Select(SettingChanges.NameOf)),
            what = $"the dynamic configuration was changed manually ({names})";
        string? symptom = State.Active(Deployed).Select(m => SymptomOf(m.Name)).FirstOrDefault(static s => s is not null);
        // A changed pg_hba can lock out roles that no probe logs in with.
        Severity severity = patch["postgresql"]?["pg_hba"] is null ? Severity.Warning : Severity.Problem;
        if (patch.Count > 0 && symptom is not null && !State.IsPaused)
            yield return Repair(Outage("edit-config", "patroni", $"{what}, and {symptom}"), new RepairStep.Configure(patch));
        else if (patch.Count > 0)
            yield return new Finding("edit-config", severity, "patroni", what)
                .Run(Hapg("deploy"), "to apply the manifest")
                .Advise("To keep the change, add it to the manifest first.");
    }

    private IEnumerable<Finding> Parameters() =>
        from member in Manifest.Patroni.Members
        where State.Settings.Known is not null
        let settings = State.Settings.Known!
        from text in settings.Members.TryGetValue(member.Name, out var values)
            ? Manifest.Postgres.Parameters.Select(p => Difference(p, values.GetValueOrDefault(p.Name))).OfType<string>()
        : settings.Inactive.Contains(member.Name) ? ["not read, because the member is stopped or not deployed"]
        : [settings.Unseen.GetValueOrDefault(member.Name, "no response")]
        select Problem("parameter", $"parameters of {member.Name}", text).Fails($"parameters of {member.Name}");

    private string? Difference(PostgresParameter wanted, ServerSetting? actual) =>
        actual is null ? $"{wanted.Name} is unknown to the server"
        : ParameterValue.Same(wanted.Value, actual.Type, actual.Unit, actual.Value) ? null
        : View is { IsStandby: true } && PrimaryLimits.IsInherited(wanted.Name, actual.Value, wanted.Value) ? null
        : $"{wanted.Name} is {actual.Value}{actual.Unit?.Insert(0, " x ")}, but the manifest specifies {wanted.Value}"
            + (actual.PendingRestart ? " (restart pending)" : "");

    private string? SymptomOf(string member) =>
        (State.Server(member), State.Errors.Known?.GetValueOrDefault(member)) switch
        {
            ({ } server, _) when server.Blocks(Deployed) is { } setting => $"PostgreSQL rejects {AccessBarrier.Rejected(setting)}",
            (_, { Kind: LogErrorKind.Replication } error) when View?.Leader is not null && !State.Serves(Deployed, member) =>
                $"replication fails: {error.Text}",
            ({ CommitsWait: true }, _) => "commits wait for a replica that is not connected",
            ({ Error: { } error, WrongPasswords: [] }, _) when State.Serves(Deployed, member) => $"connections fail: {error}",
            (null or { Error: not null, WrongPasswords: [] }, { Kind: LogErrorKind.Startup } error) when !State.Serves(Deployed, member) =>
                $"PostgreSQL does not start: {error.Text}",
            _ => null,
        };
}
