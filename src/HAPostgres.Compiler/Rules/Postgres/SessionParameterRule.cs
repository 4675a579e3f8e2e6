using HAPostgres.Parameters;

namespace HAPostgres.Rules;

/// <summary>
/// Applies the rules for <c>postgres.parameters</c> to the settings of each role and database. What is an error for the whole server is
/// reported as this warning, because the cluster itself still works.
/// </summary>
internal sealed class SessionParameterRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3093", "Risky setting of a role or database", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        if (context.Sessions.Count == 0 || ParameterCatalog.Of(postgres.Version) is not { } catalog)
            return;
        // Rules look up known parameters only, so the others need not be copied for each scope.
        PostgresParameter[] inherited =
        [
            .. postgres.Parameters.Where(p =>
                (catalog.Find(p.Name) ?? ModuleCatalog.Of(postgres.Version)!.Find(p.Name) ?? OtherModules.Find(p.Name)?.Facts) is not null
            ),
        ];
        foreach (SessionScope scope in context.Sessions)
        {
            RuleContext session = context.For(scope, inherited, Severity);
            foreach (Rule rule in s_rules)
                rule.Check(session);
        }

        RuleDescriptor Severity(RuleDescriptor rule) =>
            rule.Severity == RuleSeverity.Warning
            // PostgreSQL rejects ALTER ROLE and ALTER DATABASE with a time zone or locale that it does not have.
            || rule == s_notInImage.Descriptor
            || (rule == s_losingNothing.Descriptor && context.States("objectives.dataLoss"))
                ? rule
                : Descriptor;
    }

    private static readonly Rule s_notInImage = new NotInImageRule(),
        s_losingNothing = new LosingNothingRule();

    private static readonly Rule[] s_rules =
    [
        new UnknownParameterRule(),
        new ParameterValueRule(),
        new IneffectiveSessionSettingRule(),
        s_notInImage,
        s_losingNothing,
        new CommitThatDoesNotWaitRule(),
        new MemoryWithoutUnitRule(),
        new MemoryBudgetRule(),
        new TimeWithoutUnitRule(),
        new TimeoutRangeRule(),
        new TimeoutOrderRule(),
        new IdleSessionTimeoutRule(),
        new KeepaliveTooLateRule(),
        new UndeclaredObjectRule(),
        new DeveloperOptionRule(),
        new ParallelWorkersRule(),
        new SilentLimitRule(),
        new PlannerRule(),
        new UnsafeParameterRule(),
        new Md5PasswordsRule(),
        new SecretInParameterRule(),
        new ReadOnlyByDefaultRule(),
        new SerializableReplicasRule(),
        new AutovacuumOffRule(),
        new EveryStatementLoggedRule(),
        new DefeatedLoggingRule(),
        new LibraryNotLoadedRule(),
        new LibraryLoadedLateRule(),
        new LibraryNotInImageRule(),
        new CommitModuleRule(),
        new QueryIdentifiersOffRule(),
        new IdleParameterRule(),
    ];
}
