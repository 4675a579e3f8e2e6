using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace HAPostgres.Cluster.Manual;

/// <summary>Where a <see cref="NodeWriter"/> runs, and how it resolves the cluster's name.</summary>
/// <param name="Network">The network namespace, as a file.</param>
/// <param name="Project">The directory with the program, and with its <c>hosts</c> and <c>resolv.conf</c> files.</param>
internal sealed record NodeMachine(string Name, string Network, string Project);

/// <summary>A running node/writer.js.</summary>
internal sealed class NodeWriter : IDisposable
{
    private const string WithResolver = """
        mount --bind hosts /etc/hosts
        mount --bind resolv.conf /etc/resolv.conf
        exec node writer.js "$@"
        """;

    private readonly ConcurrentQueue<string> _output = [];
    private readonly Process _process;

    /// <param name="address">The address that the name resolves to first.</param>
    public NodeWriter(NodeMachine machine, string driver, string address)
    {
        (Name, Address) = ($"{driver} {machine.Name}", address);
        _process = Process.Start(
            new ProcessStartInfo(
                "nsenter",
                [$"--net={machine.Network}", "unshare", "--mount", "sh", "-ec", WithResolver, "sh", driver, address]
            )
            {
                WorkingDirectory = machine.Project,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["PGPASSWORD"] = LabCluster.Variable("ROLE_SHOP_PASSWORD"), ["RESOLV_MULTI"] = "on" },
            }
        )!;
        _process.OutputDataReceived += (_, line) => _output.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _output.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Name { get; }

    public string Address { get; }

    /// <summary>The longest time between two rounds in which all writes were acknowledged, in seconds.</summary>
    public double Downtime => Events("written").Max(static seconds => double.Parse(seconds, CultureInfo.InvariantCulture));

    /// <summary>The details of each event of one kind.</summary>
    public string[] Events(string kind) => [.. from line in _output let parts = line.Split(' ', 2) where parts[0] == kind select parts[1]];

    /// <summary>Waits until all writes of that many further rounds are acknowledged.</summary>
    public async Task WaitForRounds(int rounds)
    {
        int expected = Events("written").Length + rounds;
        await LabCluster.Until(
            () => Task.FromResult(_process.HasExited || Events("written").Length >= expected),
            $"{Name} does not write."
        );
        if (_process.HasExited)
            throw new InvalidOperationException($"{Name} exited:\n{string.Join('\n', _output)}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
