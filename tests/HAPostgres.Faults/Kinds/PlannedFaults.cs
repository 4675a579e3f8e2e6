namespace HAPostgres.Faults.Kinds;

/// <summary>What an operator asks for.</summary>
internal static class PlannedFaults
{
    public const string Estimate = "a switchover is requested";

    public static Fault Switchover { get; } =
        new()
        {
            Name = "switchover",
            What = "planned switchover",
            Explanation =
                "`switchover` lets the poolers hold their clients' statements (`PAUSE`), hands the role to a synchronous replica, "
                + "and lets them go on. With session pooling a session that is open ends with its server; PostgreSQL writes a last "
                + "checkpoint before it stops, which takes longer the more there is to write.",
            Inject = static scene => scene.Command("switchover", "--yes"),
            Estimate = Estimate,
        };

    public static Fault Restart { get; } =
        new()
        {
            Name = "restart",
            What = "the leader's PostgreSQL is restarted in place",
            Explanation =
                "`restart --in-place` keeps the leader's role where it is: clients wait until PostgreSQL has stopped and started again.",
            Inject = static scene => scene.Command("restart", "--role", "leader", "--in-place", "--yes"),
        };

    public static Fault Deploy { get; } =
        new()
        {
            Name = "deploy",
            What = "an edit that restarts every member is deployed",
            Explanation =
                "`deploy` replaces one replica after the other and then hands the leader's role over, as `switchover` does, before it "
                + "replaces the former leader.",
            Inject = static scene => scene.DeployEdit(),
            Estimate = Estimate,
        };

    public static IEnumerable<Fault> All { get; } = [Switchover, Restart, Deploy];
}
