using Mono.Cecil;
using Xunit;
using static HAPostgres.Layers.RuntimeCalls;

namespace HAPostgres.Layers;

/// <summary>The runtime's time limits grow on slow hosts. These tests check the compiled calls of each outermost type.</summary>
public class TimeLimitTests
{
    /// <summary>The types whose limits must not be scaled, with the reason.</summary>
    private static readonly Dictionary<string, string> s_unscaled = new()
    {
        ["Observation"] = "The caller passes the limit.",
        ["PageFiles"] = "It waits for a browser without a limit.",
        ["RegistryCredentials"] = "The credential helper runs on the operator's machine.",
        ["SwarmPorts"] = "A correctly filtered port never responds, so every check takes the whole limit.",
        ["Reinitialization"] = "A fast rebuild may finish unobserved, so the wait for its start can take the whole limit.",
        ["DrillWriter"] = "A longer attempt on a dead host would add to the measured downtime.",
    };

    [Fact]
    public void Only_the_scale_and_the_agents_environment_read_the_factor() =>
        Assert.Equal(["ClusterFacts", "ScaledLimit"], Callers(static m => m.DeclaringType.Name == "TimeScale").Order());

    [Fact]
    public void A_type_that_limits_a_wait_uses_the_scale_the_timeout_option_or_a_duration_of_the_manifest()
    {
        string[] unscaled = [.. Callers(StartsTimer).Except(Callers(ReadsAdjustableLimit))];

        Assert.Empty(unscaled.Except(s_unscaled.Keys));
        Assert.Empty(s_unscaled.Keys.Except(unscaled));
    }

    private static bool StartsTimer(MethodReference method) =>
        (method.DeclaringType.Name, method.Name) switch
        {
            ("Wait", "UntilAsync") or ("CancellationTokenSource", "CancelAfter") => true,
            ("CancellationTokenSource", ".ctor") => method.HasParameters,
            (_, "WaitAsync") when method.DeclaringType.Namespace.StartsWith("System.", StringComparison.Ordinal) => method.Parameters.Any(
                static p => p.ParameterType.Name == nameof(TimeSpan)
            ),
            _ => false,
        };

    private static bool ReadsAdjustableLimit(MethodReference method) =>
        (method.DeclaringType.Name, method.Name) is ("Scale", "Of") or ("ClusterOptions", "get_Timeout") or ("Duration", "get_TimeSpan");
}
