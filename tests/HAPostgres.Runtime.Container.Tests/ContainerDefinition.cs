using System.Text;
using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Containers;

/// <summary>Translates a service's task into a plain container. Each node has its own root directory and volumes.</summary>
/// <param name="bridges">In the order of the service's networks; empty for the host's network.</param>
internal sealed class ContainerDefinition(
    Sandbox sandbox,
    ServiceSpec service,
    NodeListResponse node,
    Bridge[] bridges,
    InMemoryObjects objects
)
{
    private readonly MountedFile[] _files = [.. FilesOf(service.TaskTemplate!.ContainerSpec!, objects)];

    public string Service => service.Name!;

    public ContainerSpec Spec => service.TaskTemplate!.ContainerSpec!;

    public bool IsJob => service.TaskTemplate!.RestartPolicy?.Condition == "none";

    /// <summary>The address of a job that is the target of an overlay test.</summary>
    public string? EchoAddress { get; private set; }

    public async Task CreateAsync(string name)
    {
        await Task.WhenAll(bridges.Select(static b => b.Created));
        TaskSpec task = service.TaskTemplate!;
        var ports = (service.EndpointSpec?.Ports ?? []).ToDictionary(
            static p => $"{p.TargetPort}/tcp",
            IList<PortBinding> (p) => [new() { HostIP = node.Status!.Addr!, HostPort = $"{p.PublishedPort}" }]
        );
        var endpoints = bridges.Zip(task.Networks ?? [], (b, n) => (Network: b.Name, Settings: Endpoint(b, n))).ToList();
        CreateContainerParameters container = new()
        {
            Name = name,
            Image = Spec.Image!,
            Hostname = Spec.Hostname!,
            User = Spec.User!,
            Entrypoint = Spec.Command!,
            Cmd = Spec.Args!,
            Env = [.. (Spec.Env ?? []).Select(static e => e.Replace("{{`{{`}}", "{{", StringComparison.Ordinal))],
            StopSignal = Spec.StopSignal,
            ExposedPorts = ports.ToDictionary(static p => p.Key, static _ => default(EmptyStruct)),
            NetworkingConfig = new() { EndpointsConfig = endpoints.Take(1).ToDictionary() },
            HostConfig = new()
            {
                Init = Spec.Init,
                ReadonlyRootfs = Spec.ReadOnly == true,
                CapDrop = Spec.CapabilityDrop!,
                Sysctls = Spec.Sysctls,
                Ulimits = Spec.Ulimits!,
                Memory = task.Resources?.Limits?.MemoryBytes ?? 0,
                Mounts = [.. (Spec.Mounts ?? []).Select(OnNode), .. await WriteFilesAsync($"{sandbox.Root}/{name}")],
                NetworkMode = bridges.FirstOrDefault()?.Name ?? (task.Networks is [_] ? "host" : "none"),
                DNS = [.. bridges.Take(1).Select(static b => b.Gateway)],
                PortBindings = ports,
            },
        };
        await sandbox.Engine.Containers.CreateContainerAsync(container);
        foreach ((string network, EndpointSettings settings) in endpoints.Skip(1))
            await sandbox.Engine.Networks.ConnectNetworkAsync(network, new() { Container = name, EndpointConfig = settings });
    }

    private EndpointSettings Endpoint(Bridge bridge, NetworkAttachmentConfig network) =>
        new()
        {
            Aliases = [Service, $"tasks.{Service}", .. network.Aliases ?? []],
            IPAMConfig =
                !IsJob ? new() { IPv4Address = bridge.NextAddress() }
                : Spec.Labels![StackLabels.JobPurpose] == OverlayTest.Purpose ? new() { IPv4Address = EchoAddress = bridge.NextAddress() }
                : null,
        };

    private Mount OnNode(Mount original)
    {
        Mount mount = InMemorySwarm.Copy(original);
        if (mount.Type == "bind")
            mount.Source = Directory.CreateDirectory($"{sandbox.Root}/{node.ID}").FullName + mount.Source;
        else if (mount.Source is not null)
            mount.Source = $"{sandbox.Name}-{node.ID}-{mount.Source}";
        return mount;
    }

    private async Task<IEnumerable<Mount>> WriteFilesAsync(string directory)
    {
        Directory.CreateDirectory(directory);
        foreach (MountedFile file in _files)
        {
            await File.WriteAllBytesAsync(Source(file), file.Data);
            File.SetUnixFileMode(Source(file), (UnixFileMode)file.Mode);
        }
        foreach (IGrouping<string, string> owner in _files.GroupBy(static f => f.Owner, Source))
            (await Sandbox.RunAsync("chown", [owner.Key, .. owner])).Succeeded();
        return _files.Select(f => new Mount
        {
            Type = "bind",
            Source = Source(f),
            Target = f.Target,
            ReadOnly = true,
        });

        string Source(MountedFile file) => Path.Combine(directory, file.Target.Replace('/', '_'));
    }

    private static IEnumerable<MountedFile> FilesOf(ContainerSpec spec, InMemoryObjects objects)
    {
        IReadOnlyDictionary<string, string> secrets = objects.MountedBy(spec);
        foreach (SecretReferenceFileTarget file in (spec.Secrets ?? []).Select(static s => s.File!))
            yield return new(
                Path.Combine("/run/secrets", file.Name),
                $"{file.UID}:{file.GID}",
                file.Mode,
                Encoding.UTF8.GetBytes(secrets[file.Name])
            );
        foreach ((string id, ConfigReferenceFileTarget file) in (spec.Configs ?? []).Select(static c => (c.ConfigID, c.File!)))
            yield return new(file.Name, $"{file.UID}:{file.GID}", file.Mode, [.. objects.ListConfigs().Single(c => c.ID == id).Spec.Data!]);
    }

    private sealed record MountedFile(string Target, string Owner, uint Mode, byte[] Data);
}
