using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cli;

/// <summary>A command's need for the image of this version. It is the only check of an image's age.</summary>
/// <param name="Kind">The services that the command uses.</param>
/// <param name="ImageOf">Their image in a topology.</param>
internal sealed record CurrentImage(ServiceKind Kind, Func<ClusterTopology, string?> ImageOf)
{
    /// <summary>A verification leaves findings that the repository's own code must act on.</summary>
    public static CurrentImage OfRepositories { get; } = new(ServiceKind.Backup, static t => t.Patroni.Image);

    public static CurrentImage OfPrometheus { get; } = new(ServiceKind.Prometheus, static t => t.Monitoring?.Prometheus?.Image);

    /// <summary>An image is current if the manifest names it, or if this version deployed it before the manifest was edited.</summary>
    /// <exception cref="DeployException">A service has another image.</exception>
    public async Task RequireAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology manifest = context.Topology;
        ClusterState state = await new StateReader(context).StackAsync(cancel);
        // The tag of the program's image is the version, or else images.tag, which every update changes.
        var topologies = state.DeployedTopologies.Where(t => t.CliImage == manifest.CliImage).Append(manifest);
        string[] current = [.. topologies.Select(ImageOf).OfType<string>().Select(NameOf)];
        var outdated =
            from service in state.Specs
            where ServiceKinds.Of(manifest, service.Name!) == Kind
            let image = NameOf(service.TaskTemplate!.ContainerSpec!.Image!)
            where !current.Contains(image)
            select $"{ServiceKinds.KeyOf(manifest, service.Name!)} runs {image}";
        if (outdated.FirstOrDefault() is not { } found)
            return;
        // A major upgrade can itself require a verification.
        int major = state.Running(manifest).Postgres.Version;
        throw DeployException.PreconditionMissing(
            $"The command requires the image of this version of HAPostgres, but {found}. Nothing was changed.",
            (major == manifest.Postgres.Version ? "" : $"Set postgres.version back to {major}, and build. ")
                + "Run 'deploy' first, then run the command again."
        );
    }

    private static string NameOf(string image) => ImageRevisions.Original(image.Split('@')[0]);
}
