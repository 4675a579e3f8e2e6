using System.Runtime.CompilerServices;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Resolving;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Chooses the image references that a job tries, in order, until its node has one of them.</summary>
/// <remarks>
/// Services of earlier releases run images named "hapostgres/…", which an engine would pull from Docker Hub. A job uses such an image by
/// its ID or its local name, and neither is pulled from anywhere. The unqualified name is the last resort, so that a cluster whose hosts
/// each built their own images can still be operated before it is updated.
/// </remarks>
internal sealed class JobImages(SwarmClient swarm, string cluster)
{
    public async IAsyncEnumerable<string> CandidatesAsync(SwarmJob job, [EnumeratorCancellation] CancellationToken cancel)
    {
        List<string> unqualified = [];
        await foreach (string name in NamesAsync(job, cancel).Distinct())
        {
            if (OwnImages.IsUnqualified(name))
                unqualified.Add(name);
            else
                yield return name;
            if (OwnImages.IsUnpublished(name) && await IdOnManagerAsync(OwnImages.Unqualified(name), cancel) is { } id)
                yield return id;
        }
        // The local name may refer to a newer build with the same tag.
        foreach (string name in job.IsExactImage ? unqualified : unqualified.Select(OwnImages.Local).Concat(unqualified))
            yield return name;
    }

    /// <summary>A job for one node prefers the image that runs there, because the manifest's image may not have arrived yet.</summary>
    private async IAsyncEnumerable<string> NamesAsync(SwarmJob job, [EnumeratorCancellation] CancellationToken cancel)
    {
        if (job.IsExactImage || job.NodeId is null)
            yield return job.Image;
        if (job.IsExactImage)
            yield break;
        TaskResponse[] tasks =
        [
            .. (await swarm.StackTasksAsync(cluster, cancel)).Where(t =>
                (job.NodeId is null || t.NodeID == job.NodeId) && OwnImages.RepositoryOf(ImageOf(t)) == OwnImages.RepositoryOf(job.Image)
            ),
        ];
        if (Array.Find(tasks, static t => t.Status?.State == TaskState.Running) is { } running)
            yield return ImageOf(running);
        yield return job.Image;
        // A cluster that is down has no running task.
        if (tasks is [var newest, ..])
            yield return ImageOf(newest);

        static string ImageOf(TaskResponse task) => task.Spec?.ContainerSpec?.Image ?? "";
    }

    /// <returns>Null if the manager does not have the image. A copy that <c>docker load</c> made on another host has the same ID.</returns>
    private async Task<string?> IdOnManagerAsync(string image, CancellationToken cancel)
    {
        try
        {
            return (await swarm.Retries.SendAsync(() => swarm.Api.Images.InspectImageAsync(image, cancel), cancel)).ID;
        }
        catch (DockerImageNotFoundException)
        {
            return null;
        }
    }
}
