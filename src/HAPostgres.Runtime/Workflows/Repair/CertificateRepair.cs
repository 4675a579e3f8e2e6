using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Replaces expired certificates, and restarts their services at the same time.</summary>
internal sealed class CertificateRepair(CommandContext context, ClusterState state)
{
    public async Task IssueAsync(IReadOnlyList<SecretFile> files, CancellationToken cancel)
    {
        CertificateChoice.RefuseGiven(context, files);
        NewSecrets secrets = new(context);
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        IReadOnlyDictionary<string, string> started = secrets.Started?.Names ?? new Dictionary<string, string>();
        // An interrupted repair may have published the replacements already.
        bool isExpired = state.Mounted.Any(c => c.HasEnded(state.At) && files.Any(f => swarm.Find(f.Name)?.Spec?.Name == c.Secret));
        var names = files.ToDictionary(static s => s.Key, s => started.GetValueOrDefault(s.Key) ?? swarm.NextName(s.Name));
        if (isExpired || files.Any(f => started.ContainsKey(f.Key)))
            await secrets.ReplaceAsync(new(names, Rollback: false), cancel);
    }

    public async Task InstallAsync(CancellationToken cancel)
    {
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        Dictionary<string, Secret> replacements = context
            .Topology.Secrets.Where(static s => s.Kind != SecretKind.Password)
            .DistinctBy(static s => s.Name)
            .SelectMany(s => swarm.Earlier(s.Name).Select(old => (old.ID!, swarm.Find(s.Name)!)))
            .ToDictionary();
        var services = state.Services.Where(s => Outdated(s.Spec!.TaskTemplate!.ContainerSpec!).Any());
        await ServiceRestart.RunAsync(context, services, cancel, Remount);
        foreach ((string secret, string user) in await EarlierSecrets.RemoveAsync(context, cancel))
            context.Report.Warn(user, $"still mounts the outdated secret {secret}");

        IEnumerable<SecretReference> Outdated(ContainerSpec container) =>
            (container.Secrets ?? []).Where(m => replacements.ContainsKey(m.SecretID!));

        void Remount(ContainerSpec container)
        {
            foreach (SecretReference mount in Outdated(container))
                (mount.SecretID, mount.SecretName) = (replacements[mount.SecretID!].ID!, replacements[mount.SecretID!].Spec!.Name!);
        }
    }
}
