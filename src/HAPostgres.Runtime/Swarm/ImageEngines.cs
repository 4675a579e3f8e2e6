using System.Diagnostics;
using System.Runtime.CompilerServices;
using HAPostgres.Runtime.Ssh;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Finds the engine that builds images, and the engines of the nodes.</summary>
/// <param name="manager">The address of the manager's engine.</param>
internal sealed class ImageEngines(ILocalPrograms programs, string manager, string? managerId, ScaledLimit.Scale scale = default)
{
    private const string DockerHost = LocalPrograms.DockerHost;

    private readonly SshHost? _ssh = SshHost.HasScheme(manager) ? SshHost.Parse(manager) : null;

    public ILocalPrograms Programs => programs;

    public bool UsesSsh => _ssh is not null;

    /// <summary>The engine that the docker command selects or, if there is none, the manager's.</summary>
    public async Task<ImageEngine> BuilderAsync(CancellationToken cancel)
    {
        List<string> failures = [];
        foreach (Func<ImageEngine> candidate in (Func<ImageEngine>[])[Selected, () => Direct("the manager", manager)])
        {
            var system = await Observation.OfAsync(
                () => candidate().DockerAsync(["version", "--format", "{{.Server.Os}}"], cancel),
                cancel
            );
            if (system.IsSeen(out string[]? lines, out string? reason) && lines is not ["windows"])
                return candidate();
            failures.Add(reason ?? "the engine runs Windows containers");
        }
        throw DeployException.PreconditionMissing(
            $"Images must be built, but no Docker Engine can be used for that: {string.Join("; ", failures.Distinct())}.",
            "Run the command on a machine that has the docker command."
        );

        ImageEngine Selected()
        {
            if (Environment.GetEnvironmentVariable(DockerHost) is { Length: > 0 } selected && selected != manager)
                return Direct("this machine", selected);
            return EngineContext.Current()?.Host is { } host && SshHost.HasScheme(host) ? Direct(host, host) : Direct("this machine", null);
        }
    }

    /// <summary>Tries each route to the node, and accepts only an engine that reports the node's ID.</summary>
    public async Task<Observation<ImageEngine>> OfAsync(SwarmNode node, CancellationToken cancel)
    {
        List<string> failures = [];
        await foreach ((string route, ImageEngine engine) in RoutesAsync(node, cancel))
        {
            var answer = await Observation.OfAsync(() => engine.DockerAsync(["info", "--format", "{{.Swarm.NodeID}}"], cancel), cancel);
            if (answer.IsSeen(out string[]? lines, out string? reason) && lines.Contains(node.Id))
                return Observation.Seen(engine);
            failures.Add($"{route}: {reason?.ReplaceLineEndings(" ") ?? $"the engine there is not node {node.Id}"}");
        }
        return Observation.NotSeen<ImageEngine>(
            failures.Count > 0 ? string.Join("; ", failures.Distinct()) : $"{manager} is not an SSH address"
        );
    }

    private async IAsyncEnumerable<(string Route, ImageEngine Engine)> RoutesAsync(
        SwarmNode node,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        if (node.Id == managerId)
            yield return _ssh is null ? (manager, Direct(node.Hostname, manager)) : (_ssh.Authority, OverSsh(node, _ssh.Login));
        if (node.Id == managerId || _ssh is null)
            yield break;

        // A node's address is often private, so the route through the manager comes first.
        List<(string Name, string[] Jump, string Host)> routes =
        [
            ($"{node.Address} through the manager", [$"-oProxyJump={_ssh.Authority}"], node.Address),
            (node.Address, [], node.Address),
        ];
        if (Uri.CheckHostName(node.Hostname) == UriHostNameType.Dns)
            routes.Add((node.Hostname, [], node.Hostname));
        string[] options = [.. _ssh.Login.SkipLast(2)];
        SshSettings ofManager = await SettingsAsync(_ssh.Login[^1]),
            defaults = await SettingsAsync("unconfigured.invalid");
        foreach ((string name, string[] jump, string host) in routes)
        {
            if ((await SettingsAsync(host)).Inherit(ofManager, defaults) is [_, ..] inherited)
                yield return (name, OverSsh(node, [.. jump, .. options, .. inherited, "--", host]));
            // The manager's settings may be its own, such as a forwarded port.
            yield return (name, OverSsh(node, [.. jump, .. options, "--", host]));
        }

        async Task<SshSettings> SettingsAsync(string host) =>
            new(await programs.RunAsync(new("ssh", ["-G", .. options, "--", host]), cancel));
    }

    private ImageEngine OverSsh(SwarmNode node, IEnumerable<string> login)
    {
        string[] environment = _ssh!.Socket.Length > 0 ? ["env", $"{DockerHost}=unix://{_ssh.Socket}"] : [];
        return new(programs, node.Hostname, line =>
            new("ssh", [.. SshLogin.Timeouts(10, scale), .. login, .. environment.Concat(line).Select(SshLogin.Quote)])
        );
    }

    /// <param name="endpoint">Null for the engine of the current Docker context.</param>
    private ImageEngine Direct(string name, string? endpoint)
    {
        // Only the context has its TLS certificates.
        if (
            endpoint?.StartsWith("tcp:", StringComparison.Ordinal) == true
            && EngineContext.Current() is { Certificates: not null } context
            && context.Host == endpoint
        )
            endpoint = null;
        string? address = PipeAddress.TryParse(endpoint ?? "")?.ForDocker ?? endpoint;
        return new(programs, name, line => new ProcessStartInfo(line[0], line[1..]) { Environment = { [DockerHost] = address } });
    }
}
