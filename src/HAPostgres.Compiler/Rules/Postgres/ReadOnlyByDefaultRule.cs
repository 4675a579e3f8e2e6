namespace HAPostgres.Rules;

internal sealed class ReadOnlyByDefaultRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3020", "default_transaction_read_only makes every session read-only", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        if (context.Topology.Postgres.Setting("default_transaction_read_only") != "on")
            return;
        if (context.Session is { } session)
            CheckSession(context, session);
        else
            context.Report(
                Descriptor,
                fix =>
                    "default_transaction_read_only is on for all sessions, so the leader rejects writes. "
                    + $"{fix.RemoveParameter("default_transaction_read_only")}, or move it to the settings of a read-only role",
                "postgres.parameters.default_transaction_read_only"
            );
    }

    /// <summary>A read-only role or an archived database is common. It is a mistake only if the manifest also expects writes.</summary>
    private void CheckSession(RuleContext context, SessionScope session)
    {
        IEnumerable<GrantTopology> grants = session.Database?.Grants
            ?? context.Roles.GrantsOf(session.Role!.Name).Select(static g => g.Grant);
        if (session is { Role: not null, IsBroad: true } || grants.Any(static g => g.Privileges.Any(static p => p != "SELECT")))
            context.Report(
                Descriptor,
                fix =>
                    "default_transaction_read_only is on, so writes fail although ownership or a grant allows them. "
                    + $"{fix.RemoveParameter("default_transaction_read_only", "Remove the setting")}, or move it to a role that only reads",
                "postgres.parameters.default_transaction_read_only"
            );
    }
}
