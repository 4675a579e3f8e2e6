using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using static System.FormattableString;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>
/// Lists the unlogged rows and the undeclared slots that a planned leader change would lose, and requires their acceptance.
/// </summary>
internal static class LeaderLosses
{
    private const string Subject = "loses";
    private const int MaxListed = 20;
    private const string Unlogged = "\"allowLossOfUnloggedRows\": true";
    private const string Slots = "\"allowLossOfUndeclaredSlots\": true";

    /// <summary>
    /// Call this before a command changes anything. If the leader cannot be read, <see cref="RequireAsync"/> decides later.
    /// </summary>
    public static async Task AnnounceAsync(CommandContext context, string leader, CancellationToken cancel)
    {
        if ((await ReadAsync(context, leader, cancel)).Known is not { } found)
            return;
        // The earlier steps of a deployment may declare a slot.
        Accept(context, Of(found with { Slots = [.. found.Slots.Except(context.Topology.Patroni.Slots.Select(static s => s.Name))] }));
    }

    /// <summary>Call this immediately before the leader changes. It prompts only for losses that have not been accepted.</summary>
    public static async Task RequireAsync(CommandContext context, string leader, CancellationToken cancel) =>
        Accept(
            context,
            (await ReadAsync(context, leader, cancel)).IsSeen(out Found? found, out string? reason)
                ? Of(found)
                :
                [
                    new(
                        "unknown",
                        $"any unlogged rows and undeclared slots of {leader}, which could not be read: {reason}",
                        [Unlogged, Slots]
                    ),
                ]
        );

    private static Task<Observation<Found>> ReadAsync(CommandContext context, string leader, CancellationToken cancel) =>
        Observation.OfAsync(
            async () => (await InternalJob.AsSuperuser(context).RunAsync(new Request(leader), cancel, static _ => true)).Value,
            cancel
        );

    private static IEnumerable<Loss> Of(Found found) =>
        [
            .. found.Unlogged.Select(static r => new Loss($"relation {r.Database} {r.Name}", $"{r}", [Unlogged])),
            .. found.ClosedDatabases.Select(static name => new Loss(
                $"database {name}",
                $"any rows of the unlogged tables in database {name}, which rejects connections",
                [Unlogged]
            )),
            .. found.Slots.Select(static name => new Loss(
                $"slot {name}",
                $"the replication slot {name}, which is not in patroni.slots",
                [Slots]
            )),
        ];

    private static void Accept(CommandContext context, IEnumerable<Loss> losses)
    {
        (string cluster, PatroniTopology manifest) = (context.Topology.Name, context.Manifest.Patroni);
        Loss[] added = [.. losses.Where(l => !context.ConfirmedWork.Contains($"{Subject} {l.Key}"))];
        foreach (Loss loss in added.Take(MaxListed))
            context.Report.Warn(Subject, PlainText.Escape(loss.Text));
        if (added.Length > MaxListed)
            context.Report.Warn(Subject, $"{added.Length - MaxListed} more unlogged relations or slots");
        string[] missing =
        [
            .. added
                .SelectMany(static l => l.Settings)
                .Distinct()
                .Where(s => !(s == Slots ? manifest.AllowLossOfUndeclaredSlots : manifest.AllowLossOfUnloggedRows)),
        ];
        if (missing.Length > 0 && !context.Options.DryRun && !context.Topology.IsDevelopment)
            context.Report.ConfirmTyped(
                $"A leader change loses {PlainText.Escape(added.First(l => l.Settings.Contains(missing[0])).Text)}"
                    + (added.Length > 1 ? ", and the other listed items" : "")
                    + $". To accept that for every leader change, add {string.Join(", ", missing)} to \"patroni\" in the manifest.",
                cluster,
                context.Options.Given(cluster)
            );
        context.ConfirmedWork.UnionWith(added.Select(static l => $"{Subject} {l.Key}"));
    }

    /// <param name="Settings">The lines of the manifest that accept it.</param>
    private sealed record Loss(string Key, string Text, string[] Settings);

    [AgentJob("losses", "postgres.losses.read", Reads = true)]
    internal sealed record Request(string Leader) : IAgentRequest<Found>;

    /// <param name="ClosedDatabases">Databases with unlogged relations that could not be listed.</param>
    internal sealed record Found(Relation[] Unlogged, string[] ClosedDatabases, string[] Slots);

    /// <param name="Rows">The estimate of the statistics, which is 0 if they are missing.</param>
    internal sealed record Relation(string Database, string Name, bool IsSequence, long Bytes, long Rows)
    {
        public override string ToString() =>
            IsSequence
                ? $"the value of the unlogged sequence {Name} in database {Database}"
                : Invariant($"the rows of the unlogged table {Name} in database {Database} (")
                    + (Rows > 0 ? Invariant($"about {Rows:N0}, ") : "")
                    + Invariant($"{Bytes >> 10:N0} kB)");
    }
}
