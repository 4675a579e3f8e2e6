using System.Text.Json;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Makes the stack's objects in the swarm, as <c>docker stack deploy</c> would: networks, configs, then services.</summary>
internal sealed class StackApplier(CommandContext context)
{
    private readonly ImagePins _images = new(context);
    private Dictionary<string, string> _networks = [];
    private Dictionary<string, string> _configs = [];
    private SwarmSecrets _secrets = new([]);

    private SwarmClient Swarm => context.Swarm;

    /// <summary>Creates missing networks, and the configs that services will mount; learns the ids of all that services refer to.</summary>
    public async Task PrepareAsync(DesiredState desired, ClusterState before, CancellationToken cancel)
    {
        if (desired.Networks.Values.Where(n => !before.Networks.ContainsKey(n.Name)).ToList() is { Count: > 0 } missing)
            await NetworkCreation.RunAsync(context, missing, cancel);
        HashSet<string> needed = [.. desired.ConfigsFor(Planner.Applied(desired, before))];
        needed.ExceptWith((await ConfigsAsync(cancel)).Keys);
        foreach ((string name, byte[] data) in desired.Configs.Where(c => needed.Contains(c.Key)))
            await CreateConfigAsync(name, data, cancel);
        _networks = (await Swarm.Api.Networks.ListNetworksAsync(new NetworksListParameters(), cancel))
            .Where(static n => n.Scope == "swarm")
            .GroupBy(static n => n.Name ?? "")
            .ToDictionary(static g => g.Key, static g => g.First().ID ?? "");
        _configs = await ConfigsAsync(cancel);
        _secrets = await SwarmSecrets.ReadAsync(Swarm, cancel);
    }

    /// <summary>A config that a one-shot service mounts, and perhaps no other; made where the swarm lacks it.</summary>
    public async Task<SwarmConfigReference> ConfigAsync(DesiredState desired, SwarmConfigReference config, CancellationToken cancel)
    {
        string name = config.ConfigName!;
        if (!(await ConfigsAsync(cancel)).ContainsKey(name))
            await CreateConfigAsync(name, desired.Configs[name], cancel);
        return new()
        {
            ConfigName = name,
            ConfigID = (await ConfigsAsync(cancel))[name],
            File = config.File,
        };
    }

    private async Task<Dictionary<string, string>> ConfigsAsync(CancellationToken cancel) =>
        (await Swarm.Api.Configs.ListConfigsAsync(cancel)).ToDictionary(static c => c.Spec?.Name ?? "", static c => c.ID ?? "");

    private async Task CreateConfigAsync(string name, byte[] data, CancellationToken cancel)
    {
        SwarmConfigSpec spec = new()
        {
            Name = name,
            Data = data,
            Labels = new Dictionary<string, string> { [StackLabels.Namespace] = context.Topology.Name },
        };
        await Swarm.Api.Configs.CreateConfigAsync(new SwarmCreateConfigParameters { Config = spec }, cancel);
        context.Report.Detail("config", $"{name} created");
    }

    public async Task CreateAsync(ServiceSpec wanted, CancellationToken cancel)
    {
        ServiceSpec spec = Resolved(wanted);
        await _images.PinAsync(spec, cancel);
        await Swarm.CreateServiceAsync(spec, cancel);
        context.Report.Detail("service", $"{wanted.Name} created");
    }

    /// <summary>Gives a service its new specification.</summary>
    /// <param name="wait">Waits until all tasks are replaced; null where nobody has to.</param>
    public async Task UpdateAsync(ServiceSpec service, ReadinessWatch? wait, CancellationToken cancel)
    {
        ServiceSpec wanted = Resolved(service);
        string asked = wanted.TaskTemplate!.ContainerSpec!.Image!;
        await _images.PinAsync(wanted, cancel);
        ServiceUpdateWait? turnover = wait is null ? null : await ServiceUpdateWait.BeginAsync(context, wanted.Name!, cancel);
        await Swarm.UpdateServiceAsync(
            wanted.Name!,
            now =>
            {
                // As docker stack deploy does: a forced restart of the past is no change, and an image that was asked for under the same
                // name keeps its digest.
                wanted.TaskTemplate!.ForceUpdate = now.TaskTemplate!.ForceUpdate;
                if (now.Labels?.TryGetValue(StackLabels.Image, out string? before) == true && before == asked)
                    wanted.TaskTemplate.ContainerSpec.Image = KeptDigest(now.TaskTemplate.ContainerSpec!.Image!, asked);
                return wanted;
            },
            cancel
        );
        context.Report.Detail("service", $"{wanted.Name} updated");
        if (turnover is not null)
            await wait!.WaitForTasksAsync(turnover, cancel);
    }

    /// <summary>Removes what the stack owned and nothing needs any more: configs and networks of earlier versions.</summary>
    public async Task RemoveUnusedAsync(IEnumerable<Change> unused, CancellationToken cancel)
    {
        foreach (Change change in unused)
        {
            try
            {
                if (change.Subject == Subject.Config)
                    await Swarm.Api.Configs.RemoveConfigAsync(change.Name, cancel);
                else if (change.Subject == Subject.Network)
                    await Swarm.Api.Networks.DeleteNetworkAsync(change.Name, cancel);
            }
            catch (DockerApiException e)
            {
                context.Report.Warn(change.Name, $"could not be removed: {EngineRefusal.Explain(e)}");
            }
        }
    }

    // Somebody may have set another image by hand under the same label.
    private static string KeptDigest(string current, string asked) =>
        current.StartsWith(asked + "@", StringComparison.Ordinal) ? current : asked;

    private ServiceSpec Resolved(ServiceSpec named)
    {
        ServiceSpec spec = JsonSerializer.Deserialize<ServiceSpec>(JsonSerializer.Serialize(named))!;
        (spec.Labels ??= new Dictionary<string, string>())[StackLabels.Version] = ProductVersion.Full;
        foreach (NetworkAttachmentConfig network in spec.TaskTemplate?.Networks ?? [])
            network.Target = Id(_networks, network.Target, "network");
        foreach (SwarmConfigReference config in spec.TaskTemplate?.ContainerSpec?.Configs ?? [])
            config.ConfigID = Id(_configs, config.ConfigName, "config");
        foreach (SecretReference secret in spec.TaskTemplate?.ContainerSpec?.Secrets ?? [])
        {
            Secret there = _secrets.Find(secret.SecretName!) ?? throw Missing("secret", secret.SecretName);
            (secret.SecretID, secret.SecretName) = (there.ID!, there.Spec!.Name!);
        }
        return spec;
    }

    private static string Id(Dictionary<string, string> ids, string? name, string kind) =>
        ids.TryGetValue(name ?? "", out string? id) ? id : throw Missing(kind, name);

    private static DeployException Missing(string kind, string? name) =>
        new(ExitCode.PreconditionMissing, $"The swarm has no {kind} '{name}'.", "Run 'setup' first.");
}
