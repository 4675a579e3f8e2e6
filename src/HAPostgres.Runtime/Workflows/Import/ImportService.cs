using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Artifacts.Shared;
using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>
/// Runs hapg_agent/importer. The service and the source's credentials belong to the operation and not to the stack, so they are gone when
/// the import ends.
/// </summary>
internal sealed class ImportService(CommandContext context)
{
    private const string PasswordVariable = EnvEntry.ImportPassword;

    /// <summary>Sufficient for the largest change that importer/stream.py accepts.</summary>
    private const long MemoryLimit = 4L << 30;

    private static readonly (string Parameter, string File)[] s_files =
    [
        ("sslrootcert", "import_ca.crt"),
        ("sslcert", "import_client.crt"),
        ("sslkey", "import_client.key"),
    ];

    private ClusterTopology Topology => context.Topology;

    private static Mount TrialDirectory =>
        new()
        {
            Type = "tmpfs",
            Target = "/var/tmp",
            TmpfsOptions = new() { SizeBytes = MemoryLimit / 2 },
        };

    private string Name => ImportProgress.ServiceOf(Topology);

    private string Backend => $"{Topology.Name}_{Topology.Networks.Backend}";

    /// <param name="deployed">Whether the cluster is running, so that it can be examined too.</param>
    public Task<AgentResult<ImportChecks.Findings>> ExamineAsync(bool deployed, CancellationToken cancel)
    {
        DeclaredChange[] changes = [.. DeclaredChange.Roles(Topology), .. DeclaredChange.Setting(Topology, GivesAccess)];
        return RunAsync(new Examine(ImporterSettings.Of(Topology, "", deployed), changes), deployed, cancel);

        bool GivesAccess(ItemKey key) =>
            key.What == "memberOf" || (DeclaredObjects.IsImported(Topology, key) && key.What.Split(' ') is ["schema" or "rights", ..]);
    }

    /// <returns>The differences of the complete copy, by their IDs.</returns>
    public Task<AgentResult<Dictionary<string, string>>> CompareAsync(CancellationToken cancel) =>
        RunAsync(new Compare(ImporterSettings.Of(Topology, "", deployed: true)), deployed: true, cancel);

    private async Task<AgentResult<T>> RunAsync<T>(IAgentRequest<T> request, bool deployed, CancellationToken cancel)
    {
        List<SecretReference> secrets = await SecretsAsync(Credentials(), [], cancel);
        try
        {
            SwarmJob job = new()
            {
                IsExactImage = true,
                NodeId = (await context.ReadyNodesAsync("haproxy", cancel)).FirstOrDefault(static n => n.Availability == "active")?.Id,
                Mounts = [TrialDirectory],
                Networks = deployed ? [Topology.Networks.Application, Backend] : [Topology.Networks.Application],
                Secrets = secrets,
                Limit = context.Options.Timeout,
            };
            return await new AgentClient(context).RunAsync(request, job, cancel);
        }
        finally
        {
            await Cleanup.TryAsync(context.Report, $"the secret {secrets[0].SecretName} remains in the swarm", () =>
                context.Swarm.Api.Secrets.DeleteAsync(secrets[0].SecretID!, CancellationToken.None)
            );
        }
    }

    public async Task<bool> ExistsAsync(CancellationToken cancel) => await FindAsync(cancel) is not null;

    /// <summary>Whether the service exists with the manifest's current members, roles and databases.</summary>
    public async Task<bool> IsCurrentAsync(string id, CancellationToken cancel)
    {
        if ((await FindAsync(cancel))?.Spec is not { Mode.Replicated.Replicas: 1, TaskTemplate.ContainerSpec.Env: { } environment })
            return false;
        // The service of release aade93c3 has fewer settings, in its only variable. Replacing it would restart an incomplete copy.
        JsonNode present = AgentProtocol.RequestIn(environment) is { Length: > 0 } request
            ? JsonNode.Parse(request)!["arguments"]!["settings"]!
            : JsonNode.Parse(environment[0].Split('=', 2)[1])!;
        JsonNode wanted = JsonSerializer.SerializeToNode(ImporterSettings.Of(Topology, id, deployed: true), AgentProtocol.Json)!;
        return present.AsObject().All(setting => JsonNode.DeepEquals(setting.Value, wanted[setting.Key]));
    }

    /// <summary>Creates or replaces the service, with the credentials that this machine has now.</summary>
    public async Task StartAsync(string id, CancellationToken cancel)
    {
        byte[] credentials = Credentials();
        await RemoveAsync(cancel);
        var environment = AgentProtocol.Environment(
            new Serve(ImporterSettings.Of(Topology, id, deployed: true)),
            await new AgentClient(context).FactsAsync(cancel)
        );
        ServiceSpec spec = new()
        {
            Name = Name,
            Labels = new Dictionary<string, string> { [StackLabels.Cluster] = Topology.Name },
            Mode = new() { Replicated = new() { Replicas = 1 } },
            EndpointSpec = new() { Mode = "dnsrr" },
            TaskTemplate = new()
            {
                RestartPolicy = new() { Condition = "any" },
                Resources = new() { Limits = new() { MemoryBytes = MemoryLimit } },
                Placement = new() { Constraints = [$"node.labels.{Topology.LabelPrefix}haproxy == true"] },
                LogDriver = new()
                {
                    Name = "json-file",
                    Options = new Dictionary<string, string> { ["max-size"] = "10m" },
                },
                Networks =
                [
                    new() { Target = Topology.Networks.Application },
                    new() { Target = Backend, Aliases = [$"{ServiceNames.Import}.{Topology.Domain}"] },
                ],
                ContainerSpec = new()
                {
                    Image = await RunningImage.OfAsync(context, ServiceKind.Patroni, cancel) ?? Topology.Patroni.Image,
                    Command = ["/bin/bash", "-c", AgentProtocol.Script],
                    Env = [.. environment.Select(static e => $"{e.Key}={GoTemplate.Literal(e.Value)}")],
                    Init = true,
                    ReadOnly = true,
                    CapabilityDrop = ["ALL"],
                    Mounts = [new() { Type = "tmpfs", Target = "/tmp" }, TrialDirectory],
                    Secrets = await SecretsAsync(credentials, ["server.crt", "server.crt.key"], cancel),
                },
            },
        };
        await context.Swarm.CreateServiceAsync(spec, cancel);
    }

    public async Task RemoveAsync(CancellationToken cancel)
    {
        if (await ExistsAsync(cancel))
        {
            await ServiceScale.SetAsync(context, Name, 0, cancel);
            await ServiceScale.EndedAsync(context, Name, cancel);
            await context.Swarm.Api.Swarm.RemoveServiceAsync(Name, cancel);
        }
        await RemoveUnusedCredentialsAsync(cancel);
    }

    /// <summary>These include the credentials that a killed command has left.</summary>
    public async Task RemoveUnusedCredentialsAsync(CancellationToken cancel)
    {
        var mounted = (await context.Swarm.AllServicesAsync(cancel)).SelectMany(static s =>
            s.Spec?.TaskTemplate?.ContainerSpec?.Secrets ?? []
        );
        foreach (Secret secret in await context.Swarm.Api.Secrets.ListAsync(cancel))
        {
            if (
                secret.Spec!.Labels?.Contains(new(StackLabels.Cluster, Topology.Name)) == true
                && secret.Spec.Name!.StartsWith($"{Name}.", StringComparison.Ordinal)
                && mounted.All(m => m.SecretID != secret.ID)
            )
                await context.Swarm.Api.Secrets.DeleteAsync(secret.ID!, cancel);
        }
    }

    private async Task<SwarmService?> FindAsync(CancellationToken cancel) =>
        (await context.Swarm.AllServicesAsync(cancel)).FirstOrDefault(s =>
            s.Spec?.Name == Name && s.Spec.Labels?.Contains(new(StackLabels.Cluster, Topology.Name)) == true
        );

    private byte[] Credentials()
    {
        Dictionary<string, string> parameters = s_files
            .Where(f => File.Exists(context.Secrets.TlsFile(f.File)))
            .ToDictionary(static f => f.Parameter, f => File.ReadAllText(context.Secrets.TlsFile(f.File)));
        parameters["password"] = context.ReadEnv()[PasswordVariable]
            ?? throw DeployException.PreconditionMissing(
                $"The password of {Topology.ImportFrom!.User} at {Topology.ImportFrom.Host} is missing.",
                $"Set {PasswordVariable} in {context.Secrets.EnvPath} or in the environment."
            );
        if (parameters["password"].Split().Skip(1).Any(static word => word.StartsWith('#')))
            context.Report.Warn(
                PasswordVariable,
                "the text from # on is part of the password. If it is a comment, move it to its own line"
            );
        return JsonSerializer.SerializeToUtf8Bytes(parameters);
    }

    /// <returns>A new secret with the credentials, followed by the cluster's secrets.</returns>
    private async Task<List<SecretReference>> SecretsAsync(byte[] credentials, string[] more, CancellationToken cancel)
    {
        string[] targets = [.. InternalJob.Superuser, .. more, .. Topology.Postgres.Roles.Select(static r => r.PasswordTarget)];
        var own = InternalJob.References(context.Credentials, targets, await SwarmSecrets.ReadAsync(context.Swarm, cancel));
        SwarmSecretSpec spec = new()
        {
            Name = $"{Name}.{RandomNumberGenerator.GetHexString(8, lowercase: true)}",
            Labels = new Dictionary<string, string> { [StackLabels.Cluster] = Topology.Name },
            Data = credentials,
        };
        return [InternalJob.Reference("import", (await context.Swarm.Api.Secrets.CreateAsync(spec, cancel)).ID, spec.Name), .. own];
    }

    [AgentJob("examine", "importer.jobs.examine")]
    internal sealed record Examine(ImporterSettings Settings, DeclaredChange[] Changes) : IAgentRequest<ImportChecks.Findings>;

    [AgentJob("compare", "importer.jobs.compare")]
    internal sealed record Compare(ImporterSettings Settings) : IAgentRequest<Dictionary<string, string>>;

    [AgentJob("import-service", "importer.jobs.serve")]
    internal sealed record Serve(ImporterSettings Settings) : IAgentRequest<Done>;
}
