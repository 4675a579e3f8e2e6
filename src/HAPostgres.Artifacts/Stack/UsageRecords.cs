using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Artifacts.Stack;

/// <summary>The volume on each host in which health checks record resource usage (images/shared/record-usage.sh).</summary>
internal static class UsageRecords
{
    public const string Volume = "usage-records";

    public static ComposeMount Mount { get; } = ComposeMount.Volume(Volume, "/run/hapg-usage");
}
