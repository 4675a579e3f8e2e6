using System.Diagnostics;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Operates a member on node2 through the manager node1. Both hosts accept only SSH.</summary>
public sealed class SshOnlyTests
{
    private const string Tag = "ssh-only";

    private const string Manifest = """
        {
          "name": "orders",
          "hosts": ["node1", "node2"],
          "etcd": { "members": ["node2"] },
          "postgres": { "parameters": { "shared_buffers": "64MB", "max_connections": 100 } },
          "patroni": {
            "members": ["node2"],
            "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } }
          },
          "pgbouncer": { "maxClientConnections": 500, "defaultPoolSize": 5, "minPoolSize": 0, "reservePoolSize": 0 },
          "haproxy": { "maxConnections": 500 },
          "backup": { "repositories": [{ "host": "node1" }] }
        }
        """;

    /// <summary>The ssh wrapper selects the test's keys.</summary>
    private const string Prepare = """
        build/packages.sh --why "to test ssh:// and a push" openssh-client docker-registry curl
        ssh-keygen -q -t ed25519 -N '' -f "$WORK/key"
        tests/lab/lab.sh ssh "$WORK/key.pub" >"$WORK/known_hosts"
        tests/lab/lab.sh firewall on
        printf '%s\n' "IdentityFile $WORK/key" "UserKnownHostsFile $WORK/known_hosts" >"$WORK/config"
        cat >"$WORK/ssh" <<'END'
        #!/bin/bash
        exec /usr/bin/ssh -F "$WORK/config" "$@"
        END
        chmod +x "$WORK/ssh"
        """;

    /// <summary>The build engine accepts a registry without TLS only on loopback, so each host gets a tunnel to that address.</summary>
    private const string ServeRegistry = """
        echo "{version: 0.1, storage: {filesystem: {rootdirectory: $WORK/registry}}, http: {addr: '$REGISTRY'}}" >"$WORK/registry.yml"
        for host in 11 12; do
          ssh -N -R "$REGISTRY:$REGISTRY" "deploy@$HAPG_LAB_SUBNET.$host" &
        done
        docker-registry serve "$WORK/registry.yml" &>"$WORK/registry.log"
        """;

    private const string RemoveImages =
        "docker image ls --format '{{.Repository}}:{{.Tag}}' | grep :" + Tag + " | xargs -r docker image rm --no-prune";

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(20);

    private readonly Lab _lab = ExampleSwarm.NewLab();
    private Dictionary<string, string> _environment = [];

    [LongFact]
    public async Task Images_backups_and_passwords_are_managed_over_ssh()
    {
        ClusterTests.SkipUnlessWanted();
        string work = Directory.CreateTempSubdirectory("hapostgres-ssh-").FullName;
        _environment = new(_lab.Environment)
        {
            ["WORK"] = work,
            ["REGISTRY"] = $"127.0.0.1:{TestPorts.Reserve()}",
            ["PATH"] = $"{work}:{Environment.GetEnvironmentVariable("PATH")}",
            ["HAPOSTGRES_SECRETS"] = Path.Combine(work, "secrets"),
        };
        try
        {
            await _lab.Up(2, new ExampleSwarm().Images);
            await Bash($"{RemoveImages}\n{Prepare}");
            await Hapg("up");
            await BackUpAndRestore();
            await RotateAPassword();
            await PushToARegistry();
        }
        finally
        {
            await _lab.Down();
            await Bash(RemoveImages);
            Directory.Delete(work, recursive: true);
        }
    }

    private async Task BackUpAndRestore()
    {
        await Sql("CREATE TABLE notes AS SELECT 'kept' AS text");
        await Hapg("backup");
        await Hapg("restore-point", "before");
        await Sql("UPDATE notes SET text = 'lost'");

        await Hapg("restore", "--name", "before", "--confirm", "orders");

        Assert.Contains("kept", await Sql("TABLE notes"), StringComparison.Ordinal);
    }

    private async Task RotateAPassword()
    {
        const string Verifier = "SELECT md5(rolpassword) FROM pg_authid WHERE rolname = 'postgres'";
        string before = await Sql(Verifier);

        await Hapg("secrets", "rotate", "superuser_password");

        Assert.NotEqual(before.Split('\n')[0], (await Sql(Verifier)).Split('\n')[0]);
    }

    private async Task PushToARegistry()
    {
        string manifest = $$"""{ "images": { "registry": "{{_environment["REGISTRY"]}}", "tag": "{{Tag}}" }, {{Manifest[1..]}}""";
        ProcessStartInfo start = new("bash", ["-ec", ServeRegistry]);
        foreach ((string name, string value) in _environment)
            start.Environment[name] = value;
        using Process registry = Process.Start(start)!;
        try
        {
            foreach (string host in (string[])["node1", "node2"])
                await Bash($"tests/lab/lab.sh exec {host} curl -fsS --retry 60 --retry-delay 1 --retry-all-errors http://$REGISTRY/v2/");

            Assert.Contains(": push ", (await Run(manifest, "setup")).Succeeded().Output, StringComparison.Ordinal);

            await Bash($"tests/lab/lab.sh exec node2 docker image inspect $REGISTRY/hapostgres/etcd:{Tag}");
        }
        finally
        {
            registry.Kill(entireProcessTree: true);
        }
    }

    private Task<string> Sql(string statement) => Hapg("psql", "--user", "postgres", "--database", "postgres", "--", "-Atc", statement);

    private async Task<string> Hapg(params string[] arguments) => (await Run(Manifest, arguments)).Succeeded().Output;

    private async Task<ShellResult> Run(string manifest, params string[] arguments)
    {
        using ArtifactsVariant variant = new(new ManifestFile("cluster.hapg.json", manifest));
        string[] line = variant.Command([arguments[0], "--yes", "--host", $"ssh://deploy@{_lab.AddressOf("node1")}", .. arguments[1..]]);
        ShellResult result = await Shell.Run("dotnet", line, s_bound, _environment);
        TestContext.Current.TestOutputHelper?.WriteLine($"{result.Command}\n{result.Output}");
        return result;
    }

    private async Task Bash(string script) => (await Shell.Run("bash", ["-ec", script], s_bound, _environment)).Succeeded();
}
