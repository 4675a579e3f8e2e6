using System.Net;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Removal;

namespace HAPostgres.Runtime.Dev;

/// <summary>Removes what <see cref="DevUp"/> created, wherever it was interrupted. It needs no image and no secret.</summary>
internal sealed class DevDown(DevSession session)
{
    private static readonly ScaledLimit s_removalLimit = ScaledLimit.Docker(TimeSpan.FromSeconds(15));

    private SwarmClient Swarm => session.Engine.Swarm;

    /// <returns>Whether the cluster existed.</returns>
    public async Task<bool> RunAsync(string? confirmation, CancellationToken cancel)
    {
        bool owned = await session.OwnsNameAsync(cancel),
            hasData = (await session.DataVolumesAsync(cancel)).Length > 0;
        if (hasData)
            session.Report.ConfirmTyped($"All databases of {session.Name} will be deleted.", session.Name, confirmation);
        await new DevGateway(Swarm.Api, session.Default).RemoveAsync(cancel);
        if (owned)
            await RemoveServicesAsync(cancel);
        if (owned || (hasData && !session.Engine.HasSwarm))
        {
            if (!await Wait.UntilAsync(Swarm.Clock, session.Options.Timeout, () => RemoveContainersAsync(cancel), cancel))
                throw new DeployException(ExitCode.TimedOut, $"{session.Name} still has containers.", "Run 'dev down' again.");
        }
        if (owned || hasData)
            await RemoveVolumesAsync(cancel);
        if (owned)
            await RemoveObjectsAsync(cancel);
        await session.Engine.LeaveAsync(session.Report, cancel);
        if (Directory.Exists(session.Directory))
        {
            new UserSecrets(session).Remove();
            Directory.Delete(session.Directory, recursive: true);
        }
        return owned || hasData;
    }

    private async Task<SwarmObject[]> ObjectsAsync(CancellationToken cancel) =>
        [.. (await session.Engine.ObjectsAsync(cancel)).Where(o => o.Matches(session.Default))];

    private async Task RemoveServicesAsync(CancellationToken cancel)
    {
        session.Report.Step($"Removing {session.Name}");
        foreach (SwarmObject service in (await ObjectsAsync(cancel)).Where(static o => o.Kind == "service"))
            await Swarm.Api.Swarm.RemoveServiceAsync(service.Name, cancel);
    }

    /// <summary>Kills the containers, because data that is about to be deleted needs no clean shutdown.</summary>
    /// <returns>Whether no container is left, and no task that could start one.</returns>
    private async Task<bool> RemoveContainersAsync(CancellationToken cancel)
    {
        bool mayStart =
            session.Engine.HasSwarm
            && (await Swarm.StackTasksAsync(session.Name, cancel)).Any(static t => t.Status?.State < TaskState.Complete);
        List<ContainerListResponse> containers = [.. await ListAsync(StackLabels.Namespace), .. await ListAsync(StackLabels.SwarmJob)];
        foreach (ContainerListResponse container in containers)
        {
            try
            {
                await Swarm.Api.Containers.RemoveContainerAsync(container.ID, new() { Force = true }, cancel);
            }
            catch (DockerApiException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
            {
                // Swarm is removing it, too.
            }
        }
        return !mayStart && containers.Count == 0;

        Task<IList<ContainerListResponse>> ListAsync(string label) =>
            Swarm.Api.Containers.ListContainersAsync(
                new() { All = true, Filters = Filters.Of("label", $"{label}={session.Name}") },
                cancel
            );
    }

    private async Task RemoveVolumesAsync(CancellationToken cancel)
    {
        IEnumerable<string> work = HostNeeds.WorkVolumes(session.Default, session.Name).Intersect(await session.VolumesAsync(cancel));
        foreach (string volume in work.Concat(await session.DataVolumesAsync(cancel)))
            await Swarm.Api.Volumes.RemoveAsync(volume, cancellationToken: cancel);
    }

    private async Task RemoveObjectsAsync(CancellationToken cancel)
    {
        using CommandContext context = session.Context(session.Default);
        ClusterRemoval removal = new(context);
        await removal.RemoveObjectsAsync(cancel);
        await removal.RemoveSharedAsync(cancel);
        SwarmObject[] left = [];
        // The engine lists a network for a moment after its removal.
        if (
            !await Wait.UntilAsync(
                Swarm.Clock,
                Swarm.Scale.Of(s_removalLimit),
                async () => (left = await ObjectsAsync(cancel)).Length == 0,
                cancel
            )
        )
            throw DeployException.Failed(
                $"The data of {session.Name} was deleted, but the {left[0].Description} is still in use.",
                "Remove the container or service that uses it, then run 'dev down' again."
            );
        await removal.RemoveLabelsAsync(await Swarm.NodesAsync(cancel), cancel);
    }
}
