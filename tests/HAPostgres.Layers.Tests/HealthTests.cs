using Mono.Cecil;
using Xunit;

namespace HAPostgres.Layers;

/// <summary>Only the rules judge health. All other code queries their findings through a gate.</summary>
public class HealthTests
{
    private const string Declares = "It declares the fact.";
    private const string Reads = "It reads the state, or selects what else to read.";
    private const string Displays = "It prints the fact.";
    private const string Orders = "It orders members, and decides no gate.";

    /// <summary>The types outside of Diagnosis that may read such a fact, with the reason.</summary>
    private static readonly Dictionary<string, string> s_readers = new()
    {
        ["MemberView"] = Declares,
        ["ClusterView"] = Declares,
        ["EtcdView"] = Declares,
        ["ServiceState"] = Declares,
        ["PortResult"] = Declares,
        ["ClusterState"] = Declares,
        ["StateReader"] = Reads,
        ["Examination"] = Reads,
        ["PublishedPorts"] = Reads,
        ["ClientChecks"] = Reads,
        ["StatusReport"] = Displays,
        ["StatusCommand"] = Displays,
        ["PageDrawing"] = Displays,
        ["Leadership"] = Displays,
        ["CandidateChoice"] = Orders,
        ["Failover"] = Orders,
        ["RolloutState"] = Orders,
        ["RolloutSteps"] = Orders,
        ["PauseCommand"] = "It tells whether 'resume' starts a server that was stopped during the maintenance.",
    };

    [Fact]
    public void Only_the_rules_read_the_facts_that_decide_health()
    {
        var rules = System
            .Reflection.Assembly.Load("HAPostgres.Runtime")
            .GetTypes()
            .Where(static t => t.Namespace == "HAPostgres.Runtime.Diagnosis")
            .Select(static t => t.Name);
        string[] readers = [.. RuntimeCalls.Callers(IsHealthFact).Except(rules)];

        Assert.Empty(readers.Except(s_readers.Keys));
        Assert.Empty(s_readers.Keys.Except(readers));
    }

    private static bool IsHealthFact(MethodReference method) =>
        (method.DeclaringType.Name, method.Name)
            is
                ("MemberView", "get_State" or "get_Timeline" or "get_Lag" or "get_ReceiveLag" or "Streams")
                or
                ("EtcdView", "get_Healthy" or "get_Alarms")
                or
                ("ServiceState", "get_Converged")
                or
                ("PortResult", "get_State")
                or
                ("ClusterState", "Serves" or "get_Incomplete");
}
