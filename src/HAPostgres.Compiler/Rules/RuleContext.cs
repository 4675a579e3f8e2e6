using HAPostgres.Manifests;

namespace HAPostgres.Rules;

/// <summary>What a rule looks at, and where it says what it found.</summary>
internal sealed class RuleContext(
    ClusterTopology topology,
    Manifest manifest,
    ManifestPaths paths,
    List<string> failed,
    DiagnosticSink sink
)
{
    private FailedPaths _failed = new(failed);

    private DroppedItems _dropped = new(failed);

    private Func<RuleDescriptor, RuleDescriptor>? _reportedAs;

    private RoleGraph? _roles;

    private IReadOnlyList<SessionScope>? _sessions;

    private RecoveryEstimate? _recovery;

    private ILookup<string, PlacedService>? _placedByHost;

    private MemberMemory? _memory;

    private Dictionary<string, string>? _domains;

    private IReadOnlyList<MemoryTerm>? _sharedMemory;

    private IReadOnlyList<(string Parameter, string Library)>? _libraries;

    public ClusterTopology Topology { get; } = topology;

    /// <summary>For what the topology no longer says: how the user spelt it.</summary>
    public Manifest Manifest { get; } = manifest;

    /// <summary>The role or database whose settings are being checked; null while <c>postgres.parameters</c> are.</summary>
    public SessionScope? Session { get; private set; }

    /// <summary>The parameters that are being checked, as the manifest has them.</summary>
    public IReadOnlyDictionary<string, string> Parameters => Session?.Settings ?? Manifest.Postgres.Parameters;

    /// <inheritdoc cref="SessionScope.IsBroad"/>
    public bool IsBroad => Session?.IsBroad ?? true;

    public IReadOnlyList<SessionScope> Sessions => _sessions ??= [.. SessionScope.All(this)];

    public RoleGraph Roles => _roles ??= new(Topology, Manifest.Postgres.Roles is null);

    /// <summary>Worked out once for all rules that ask.</summary>
    public RecoveryEstimate Recovery => _recovery ??= RecoveryEstimate.Of(Topology);

    /// <summary>Worked out once for all rules that ask.</summary>
    public ILookup<string, PlacedService> PlacedByHost => _placedByHost ??= Topology.PlacedByHost();

    /// <summary>The failure domain of each host that states one; worked out once for all rules that ask.</summary>
    public Dictionary<string, string> DomainByHost => _domains ??= FailureDomains.ByHost(Topology);

    /// <summary>Whether the manifest itself says it: what is derived is no mistake of its author.</summary>
    public bool States(string path) => Session?.PathOf(path) is not null || paths.Holds(path);

    /// <summary>Worked out once for all rules that ask.</summary>
    public MemberMemory Memory => _memory ??= MemberMemory.Of(Topology, Manifest);

    /// <summary>What PostgreSQL allocates when it starts; worked out once for all rules that ask.</summary>
    public IReadOnlyList<MemoryTerm> SharedMemory => _sharedMemory ??= Rules.SharedMemory.Parts(Topology.Postgres);

    /// <summary>The libraries that parameters load; worked out once for all rules that ask.</summary>
    public IReadOnlyList<(string Parameter, string Library)> Libraries =>
        _libraries ??= [.. HAPostgres.Parameters.PreloadedLibraries.Of(Topology.Postgres)];

    /// <summary>
    /// The cluster as a session of one role or database sees it. A finding counts only if its first path is a parameter that the scope
    /// sets, and is reported at that setting.
    /// </summary>
    /// <param name="inherited">The server's parameters.</param>
    /// <param name="reportedAs">The rule under which a rule's findings are reported.</param>
    public RuleContext For(SessionScope scope, IEnumerable<PostgresParameter> inherited, Func<RuleDescriptor, RuleDescriptor> reportedAs)
    {
        // Of two parameters with the same name, the first counts.
        var parameters = (scope.Role?.Settings ?? scope.Database!.Settings).Concat(inherited).ToEquatableArray();
        return new(Topology with { Postgres = Topology.Postgres with { Parameters = parameters } }, Manifest, paths, [], sink)
        {
            Session = scope,
            _reportedAs = reportedAs,
            _failed = _failed,
            _dropped = _dropped,
            _roles = Roles,
            _memory = Memory,
        };
    }

    /// <param name="rule">The rule that is broken.</param>
    /// <param name="message">What is wrong, why, and what to write instead.</param>
    /// <param name="at">Paths of the values at fault, the likeliest first. The first that is written is the place, the others are related
    /// to it.</param>
    /// <remarks>Says nothing about a value that could not be read: one mistake, one report.</remarks>
    public void Report(RuleDescriptor rule, string message, params string[] at) => Report(rule, _ => message, at);

    /// <summary>Reports a message that recommends a value or a removal.</summary>
    public void Report(RuleDescriptor rule, Func<Advice, string> message, params string[] at)
    {
        if (Session is not null && Session.PathOf(at[0]) is null)
            return;
        string[] written = [.. at.Select(Written)];
        if (written.Any(_failed.Overlaps))
            return;
        var advice = new Advice(Written);
        string text = Session is null ? message(advice) : $"{Session.Subject}: {message(advice)}";
        ManifestDiagnostic diagnostic = paths.Diagnose(_reportedAs?.Invoke(rule) ?? rule, text, written);
        sink.Report(diagnostic with { Options = advice.Options, Choice = advice.Choice, Advice = advice.Alternatives });
    }

    /// <summary>Reports a value of which no later rule can make sense, so that they say nothing about it.</summary>
    public void ReportUnusable(RuleDescriptor rule, string message, params string[] at) => ReportUnusable(rule, _ => message, at);

    public void ReportUnusable(RuleDescriptor rule, Func<Advice, string> message, params string[] at)
    {
        Report(rule, message, at);
        foreach (string path in at)
            _failed.Add(Written(path));
    }

    private string Written(string path) => _dropped.Written(Session?.PathOf(path) ?? path);
}
