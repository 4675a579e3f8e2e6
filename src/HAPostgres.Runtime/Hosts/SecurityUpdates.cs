using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>
/// Which running images lack Debian's security updates. Only <c>doctor --updates</c> asks, since that needs a way from the hosts to the
/// package servers; the swarm keeps the answer for all other commands.
/// </summary>
internal static class SecurityUpdates
{
    public const string Remedy = "Run 'deploy --rebuild' to apply them.";

    /// <summary>Asks in each image, on one host that runs it. Of one that gets no answer the earlier answer stays.</summary>
    /// <returns>What could not be found out, and why.</returns>
    public static async Task<IReadOnlyList<string>> AskAsync(CommandContext context, CancellationToken cancel)
    {
        Dictionary<string, string> running = await RunningAsync(context, cancel);
        if (running.Count == 0)
            return ["security updates: the cluster has no running container (use 'images/build.sh --updates' instead)"];
        List<ImageUpdates> found = [];
        List<string> unseen = [];
        foreach ((string image, string node) in running)
        {
            SwarmJobResult result = await context.Jobs.RunAsync(
                new SwarmJob
                {
                    Purpose = "updates",
                    Image = image,
                    IsExactImage = true,
                    Script = EmbeddedFile.Read("security-updates.sh"),
                    NodeId = node,
                    Networks = ["host"],
                },
                cancel
            );
            if (result.Succeeded)
                found.Add(new(image, context.Clock.GetUtcNow(), result.Lines));
            else
                unseen.Add($"security updates of {image}: {result.Error.Trim().Split('\n')[0]}");
        }
        if (found.Count > 0)
            await Stored(context)
                .ChangeAsync(before => found.UnionBy(before.Where(b => running.ContainsKey(b.Image)), static u => u.Image), cancel);
        return unseen;
    }

    /// <returns>The images that run, and lacked some when they were last asked.</returns>
    public static Task<Observation<IReadOnlyList<ImageUpdates>>> KnownAsync(CommandContext context, CancellationToken cancel) =>
        Observation.OfAsync<IReadOnlyList<ImageUpdates>>(
            async () =>
            {
                Dictionary<string, string> running = await RunningAsync(context, cancel);
                return [.. (await Stored(context).ReadAsync(cancel)).Where(u => u.Packages.Count > 0 && running.ContainsKey(u.Image))];
            },
            cancel
        );

    /// <returns>A line for each of <see cref="KnownAsync"/>.</returns>
    public static async Task<IEnumerable<string>> NotesAsync(CommandContext context, CancellationToken cancel) =>
        (await KnownAsync(context, cancel)).IsSeen(out IReadOnlyList<ImageUpdates>? known, out string? reason)
            ? known.Select(static u => $"{u.Image}: {u.Describe()}. {Remedy}")
            : [$"could not check the images for security updates: {reason}"];

    private static StoredList<ImageUpdates> Stored(CommandContext context) => new(context, "updates");

    /// <returns>A node for each image. The tasks of a lost host count as running, but are not wanted any more.</returns>
    private static async Task<Dictionary<string, string>> RunningAsync(CommandContext context, CancellationToken cancel) =>
        (await context.Swarm.StackTasksAsync(context.Topology.Name, cancel))
            .Where(static t => t is { Status.State: TaskState.Running, DesiredState: TaskState.Running })
            .DistinctBy(static t => t.Spec!.ContainerSpec!.Image)
            .ToDictionary(static t => t.Spec!.ContainerSpec!.Image!, static t => t.NodeID!);
}

/// <param name="At">When Debian's package servers were asked.</param>
internal sealed record ImageUpdates(string Image, DateTimeOffset At, IReadOnlyList<string> Packages)
{
    public string Describe() =>
        string.Create(CultureInfo.InvariantCulture, $"security updates available as of {At:yyyy-MM-dd}: {string.Join(", ", Packages)}");
}
