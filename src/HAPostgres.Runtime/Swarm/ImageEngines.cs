using System.Diagnostics;
using HAPostgres.Runtime.Ssh;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Finds the engine that builds images, and the engines of the nodes.</summary>
/// <param name="manager">The address of the manager's engine.</param>
internal sealed class ImageEngines(ILocalPrograms programs, string manager, string? managerId)
{
    private const string DockerHost = "DOCKER_HOST";

    private readonly SshHost? _ssh = SshHost.HasScheme(manager) ? SshHost.Parse(manager) : null;

    public ILocalPrograms Programs => programs;

    public bool UsesSsh => _ssh is not null;

    /// <summary>The engine that the docker command selects or, if there is none, the manager's.</summary>
    public async Task<ImageEngine> BuilderAsync(CancellationToken cancel)
    {
        string? selected = Environment.GetEnvironmentVariable(DockerHost);
        ImageEngine[] candidates = [Direct("this machine", selected == manager ? null : selected), Direct("the manager", manager)];
        string? reason = null;
        foreach (ImageEngine engine in candidates)
        {
            if ((await Observation.OfAsync(() => engine.DockerAsync(["version"], cancel), cancel)).IsSeen(out _, out reason))
                return engine;
        }
        throw DeployException.PreconditionMissing(
            $"Images must be built, but no Docker Engine can be used for that: {reason}.",
            "Run the command on a machine that has the docker command and Bash."
        );
    }

    /// <summary>Tries each route to the node, and accepts only an engine that reports the node's ID.</summary>
    public async Task<Observation<ImageEngine>> OfAsync(SwarmNode node, CancellationToken cancel)
    {
        List<string> failures = [];
        foreach ((string route, ImageEngine engine) in Routes(node))
        {
            var answer = await Observation.OfAsync(() => engine.DockerAsync(["info", "--format", "{{.Swarm.NodeID}}"], cancel), cancel);
            if (answer.IsSeen(out string[]? lines, out string? reason) && lines.Contains(node.Id))
                return Observation.Seen(engine);
            failures.Add($"{route}: {reason?.ReplaceLineEndings(" ") ?? $"the engine there is not node {node.Id}"}");
        }
        return Observation.NotSeen<ImageEngine>(failures.Count > 0 ? string.Join("; ", failures) : $"{manager} is not an SSH address");
    }

    private IEnumerable<(string Route, ImageEngine Engine)> Routes(SwarmNode node)
    {
        if (_ssh is null)
            return node.Id == managerId ? [(manager, Direct(node.Hostname, manager))] : [];
        if (node.Id == managerId)
            return [(_ssh.Authority, OverSsh(node, _ssh.Login))];
        string[] login = [.. _ssh.Login.SkipLast(1)];
        string[] direct = Uri.CheckHostName(node.Hostname) == UriHostNameType.Dns ? [node.Address, node.Hostname] : [node.Address];
        // A node's address is often private, so the route through the manager comes first.
        return
        [
            ($"{node.Address} through the manager", OverSsh(node, ["-J", _ssh.Authority, .. login, node.Address])),
            .. direct.Select(host => (host, OverSsh(node, [.. login, host]))),
        ];
    }

    private ImageEngine OverSsh(SwarmNode node, IEnumerable<string> login)
    {
        string[] options = ["-T", "-oBatchMode=yes", "-oConnectTimeout=10", "-oServerAliveInterval=15", .. login];
        string[] environment = _ssh!.Socket.Length > 0 ? ["env", $"{DockerHost}=unix://{_ssh.Socket}"] : [];
        return new(programs, node.Hostname, line => new("ssh", [.. options, .. environment.Concat(line).Select(Quoted)]));

        static string Quoted(string word) => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    /// <param name="endpoint">Null for the engine of the current Docker context.</param>
    private ImageEngine Direct(string name, string? endpoint) =>
        new(programs, name, line => new ProcessStartInfo(line[0], line[1..]) { Environment = { [DockerHost] = endpoint } });
}
