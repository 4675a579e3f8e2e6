using System.Text;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Deploys the <see cref="NotificationUrl"/> values. A machine that lacks one must not turn notifications off.</summary>
internal sealed class Notifications(CommandContext context)
{
    public List<Step> Steps { get; } = [];

    public List<string> Notes { get; } = [];

    private ClusterTopology Topology => context.Topology;

    /// <summary>Changes the secrets that the desired Prometheus service mounts.</summary>
    public void AddTo(DesiredState desired, ClusterState before)
    {
        IList<SecretReference>? mounts = NotificationUrl.Mounts(Topology, desired.WithDeployedUrls(Topology, before).Services);
        foreach (NotificationUrl url in NotificationUrl.All)
        {
            SecretReference? deployed = mounts?.FirstOrDefault(m => m.File!.Name == url.Target);
            // Each mount is added again, so that the order does not depend on what this machine sets.
            mounts?.Remove(deployed!);
            if (url.Read(context) is not { } value)
            {
                if (deployed is null)
                    continue;
                mounts!.Add(deployed);
                Notes.Add($"{url.Variable} is not set here, so the deployed URL is kept. To remove it, set it to {NotificationUrl.Off}.");
                continue;
            }
            if (value == NotificationUrl.Off)
                continue;
            if (mounts is null)
                Notes.Add($"{url.Variable} has no effect, because the manifest does not set monitoring.prometheus.");
            else if (url == NotificationUrl.Alert && mounts.Any(static m => m.File!.Name == SecretFile.Alertmanager))
                Notes.Add($"{url.Variable} has no effect, because your {SecretFile.Alertmanager} takes precedence.");
            else
            {
                string name = url.SecretName(context, value);
                mounts.Add(InternalJob.Reference(url.Target, name, name));
                if (!before.Secrets.Contains(name))
                    Steps.Add(
                        new("secret", name, $"store {url.Variable} in the swarm", Effect.Nothing, cancel =>
                            CreateAsync(name, value, cancel)
                        )
                    );
            }
        }
    }

    /// <summary>Keeps the URLs that a rollback needs.</summary>
    public async Task RemoveUnusedAsync(CancellationToken cancel)
    {
        IReadOnlyList<DeploymentRecord> records = await new DeploymentHistory(context).ListAsync(cancel);
        HashSet<string?> needed =
        [
            .. records.SelectMany(r => NotificationUrl.Mounts(Topology, r.State.Services) ?? []).Select(static m => m.SecretName),
        ];
        foreach (Secret secret in await context.Swarm.Api.Secrets.ListAsync(cancel))
        {
            if (
                secret.Spec is { Name: { } name, Labels: { } labels }
                && labels.Contains(new(StackLabels.Cluster, Topology.Name))
                && NotificationUrl.IsSecret(Topology, name)
                && !needed.Contains(name)
            )
                await context.Swarm.Api.Secrets.DeleteAsync(secret.ID!, cancel);
        }
    }

    private Task<SecretCreateResponse> CreateAsync(string name, string value, CancellationToken cancel) =>
        context.Swarm.Api.Secrets.CreateAsync(
            new()
            {
                Name = name,
                Labels = new Dictionary<string, string> { [StackLabels.Cluster] = Topology.Name },
                Data = Encoding.ASCII.GetBytes(value),
            },
            cancel
        );
}
