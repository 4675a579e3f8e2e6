using HAPostgres.InMemory;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The example cluster on small disks, for tests that break it. If a repair fails, the next test gets a new lab.</summary>
[CollectionDefinition(nameof(OutageLab))]
public sealed class OutageLab : ICollectionFixture<OutageLab>, IAsyncDisposable
{
    /// <summary>The vocabulary of <see cref="Bash"/>.</summary>
    private const string Functions = """
        set -euo pipefail
        hosts='node1 node2 node3'
        on() { tests/lab/lab.sh exec "$@"; }
        container() { on "$1" docker ps --quiet --filter "name=${cluster}_patroni"; }
        member() { on "$1" docker exec "$(container "$1")" entrypoint "${@:2}"; }
        sql() { member "$1" psql --set=ON_ERROR_STOP=1 --command "$2"; }
        hapg() { dotnet src/HAPostgres.Cli/bin/Debug/net10.0/hapg.dll "$@" --artifacts "$artifacts"; }
        reboot() { for host; do tests/lab/lab.sh kill-engine "$host"; done; tests/lab/lab.sh start-engine "$@"; }
        clock() { on "$1" bash -s -- "$2" <tests/lab/clock.sh; }
        await() { until eval "$1" &>/dev/null; do ((SECONDS < 300)) || { echo "timed out: $1"; exit 1; }; sleep 1; done; }
        """;

    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("hapostgres-outage-");
    private readonly ArtifactsVariant _artifacts = ExampleSwarm.Variant();
    private bool _booted;

    internal static TimeSpan Bound { get; } = TimeSpan.FromMinutes(4);

    internal ExampleSwarm Swarm { get; } = new();

    internal LabCluster Cluster => new(Swarm.Lab, Swarm.Topology);

    /// <summary>Whether the next test can use this lab.</summary>
    internal bool Reusable { get; set; }

    /// <summary>The leader's host at the start of the test.</summary>
    internal string Leader { get; private set; } = "";

    /// <summary>Starts a test with a healthy cluster and a writing client.</summary>
    internal async Task<MeasuringWriter> Begin()
    {
        if (!Reusable)
        {
            await Boot();
            await Bash("hapg up --yes");
        }
        Reusable = false;
        await Cluster.WaitUntilHealthy(Bound);
        Leader = await Cluster.LeaderHost();
        return await MeasuringWriter.Start(Cluster.ConnectionString(Swarm.Topology.PgBouncer.Port));
    }

    internal async Task Boot()
    {
        ClusterTests.SkipUnlessWanted();
        (_booted, Reusable) = (true, false);
        await Swarm.Lab.Down();
        ExampleSwarm.ForgetSecrets();
        Swarm.Lab.Environment["HAPG_LAB_DISK"] = "3G";
        await Swarm.Lab.Up(3, Swarm.Images);
    }

    /// <returns>The option that selects the manager over SSH.</returns>
    internal async Task<string> EnableSsh()
    {
        await Bash(
            """
            [[ -e $work/key ]] || ssh-keygen -q -t ed25519 -N '' -f "$work/key"
            tests/lab/lab.sh ssh "$work/key.pub" >"$work/known_hosts"
            printf '%s\n' "IdentityFile $work/key" "UserKnownHostsFile $work/known_hosts" >"$work/config"
            printf '%s\n' '#!/bin/sh' 'exec /usr/bin/ssh -F "$work/config" "$@"' >"$work/ssh"
            chmod +x "$work/ssh"
            """
        );
        return $"--host ssh://deploy@{Swarm.Lab.AddressOf("node1")}";
    }

    internal async Task SetExpiration(bool withCa, Func<DateTimeOffset, DateTimeOffset> end)
    {
        using SwarmClient swarm = await SwarmClient.ConnectAsync(Swarm.Lab.EngineOf("node1"), CancellationToken.None);
        await CertificateEnd.DeployAsync(swarm, Swarm.Topology, Path.Combine(ExampleSwarm.Secrets, "tls"), withCa, end);
    }

    /// <summary>The services start with valid certificates, which then expire.</summary>
    internal async Task Expire(bool withCa)
    {
        TimeSpan left = TimeSpan.FromSeconds(60);
        await SetExpiration(withCa, _ => DateTimeOffset.UtcNow + left);
        await Task.Delay(left);
    }

    /// <summary>Runs a script that must succeed. Its docker command reaches the first host.</summary>
    internal async Task<string> Bash(string script)
    {
        Dictionary<string, string> environment = new(Swarm.Lab.Environment.Concat(ExampleSwarm.Environment(Swarm.Lab.EngineOf("node1"))))
        {
            ["cluster"] = Swarm.Topology.Name,
            ["leader"] = Leader,
            ["artifacts"] = _artifacts.Path,
            ["work"] = _work.FullName,
            ["PATH"] = $"{_work.FullName}:{Environment.GetEnvironmentVariable("PATH")}",
        };
        ShellResult result = await Shell.Run("bash", ["-c", $"{Functions}\n{script}"], TimeSpan.FromMinutes(20), environment);
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {script}\n{result.Output}");
        return (result with { Command = script }).Succeeded().Output;
    }

    public async ValueTask DisposeAsync()
    {
        if (_booted)
            await Swarm.Lab.Down();
        _artifacts.Dispose();
        _work.Delete(recursive: true);
    }
}
