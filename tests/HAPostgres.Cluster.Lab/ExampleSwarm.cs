using System.Diagnostics;
using HAPostgres.Runtime;

namespace HAPostgres.Cluster;

/// <summary>A swarm of three hosts with the images on it, and the program compiled for the example cluster in the lab's sizes.</summary>
internal sealed class ExampleSwarm
{
    /// <summary>The longest command is a deployment that removes two members of five: eight minutes on two cores.</summary>
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(20);

    static ExampleSwarm() => AppDomain.CurrentDomain.ProcessExit += static (_, _) => ForgetSecrets();

    /// <summary>The secrets directory: the tests' own, and never that of who runs them.</summary>
    public static string Secrets { get; } = Path.Combine(Path.GetTempPath(), $"hapostgres-secrets-{System.Environment.ProcessId}");

    /// <summary>
    /// HAPG_LAB and HAPG_LAB_SUBNET name another lab, as for tests/lab/lab.sh: two working copies can then test at the same time.
    /// </summary>
    public static Lab NewLab() => new(Variable("HAPG_LAB", "lab"), Variable("HAPG_LAB_SUBNET", "198.51.100"));

    public Lab Lab { get; } = NewLab();

    public ClusterTopology Topology { get; } =
        ManifestCompiler.Compile(Manifest("cluster.hapg.json"), Manifest("cluster.hapg.lab.json")).Topology!;

    public string ArtifactsDirectory => Path.Combine(Repository.Root, "artifacts", Topology.Name);

    public string[] Images => [Topology.Etcd.Image, Topology.Patroni.Image, Topology.PgBouncer.Image, Topology.HAProxy.Image];

    public async Task Boot()
    {
        Task<ShellResult> build = Shell.Run("dotnet", ["build", "src/Deploy", "-p:HAPostgresEnvironment=lab"], s_bound);
        await Task.WhenAll(Lab.Up(3, Images), build);
        (await build).Succeeded();
        ForgetSecrets();
    }

    /// <summary>A swarm that is new has none of the secrets that an earlier one was given.</summary>
    public static void ForgetSecrets()
    {
        if (Directory.Exists(Secrets))
            Directory.Delete(Secrets, recursive: true);
    }

    /// <summary>All that the cluster has on the swarm, and its backups, which <c>remove</c> never deletes.</summary>
    public async Task RemoveAll()
    {
        (await Deploy("remove", "--all-data", "--yes", "--confirm", "DELETE ALL DATA", "--labels")).Succeeded();
        await RemoveBackups();
    }

    /// <summary>A cluster that is founded anew may not write into the repository of the one before.</summary>
    public async Task RemoveBackups()
    {
        foreach (BackupRepository repository in Topology.Backup!.Repositories)
            (await Lab.Exec(repository.Host!, "rm", "-rf", repository.Directory!)).Succeeded();
    }

    /// <summary>
    /// Once the manager has forgotten a service, its node takes the container away: nobody else can tell when that is done.
    /// </summary>
    public async Task UntilNoContainerIsLeft(string host, TimeSpan bound)
    {
        string left = "";
        bool none = await Wait.UntilAsync(
            TimeProvider.System,
            bound,
            async () =>
            {
                left = (await Lab.Docker(host, "ps", "--all", "--format", "{{.Names}}: {{.Status}}")).Succeeded().Output;
                return left.Length == 0;
            },
            CancellationToken.None
        );
        if (!none)
            throw new TimeoutException($"on {host} after {bound}: {left}");
    }

    /// <summary>Runs the program against the first host's engine.</summary>
    public Task<ShellResult> Deploy(params string[] arguments) =>
        Shell.Run("dotnet", [Program, .. arguments], s_bound, Environment(Lab.EngineOf("node1")));

    /// <summary>What <c>dotnet run</c> starts; started directly, so that a signal reaches the program and nothing between.</summary>
    public static string Program => Path.Combine(Repository.Root, "src", "Deploy", "bin", "Debug", "net11.0", "Deploy.dll");

    public static Dictionary<string, string> Environment(string engine) =>
        new() { ["DOCKER_HOST"] = engine, ["HAPOSTGRES_SECRETS"] = Secrets };

    /// <summary>Each member needs a new task for its memory, and PostgreSQL a restart for its buffers.</summary>
    public static (string Text, string Instead)[] EveryMemberRestarts { get; } =
    [
        ("\"shared_buffers\": \"128MB\"", "\"shared_buffers\": \"160MB\""),
        ("\"limits\": { \"cpus\": 2, \"memory\": \"2GB\" }", "\"limits\": { \"cpus\": 2, \"memory\": \"2100MB\" }"),
    ];

    /// <summary>The example with another text in its manifests, rendered.</summary>
    /// <exception cref="InvalidOperationException">An edit changes nothing, or the manifest has an error then.</exception>
    public static ArtifactsVariant Variant(params (string Text, string Instead)[] edits)
    {
        ManifestFile[] files = [Manifest("cluster.hapg.json"), Manifest("cluster.hapg.lab.json")];
        foreach ((string text, string instead) in edits)
        {
            if (!files.Any(f => f.Text.Contains(text, StringComparison.Ordinal)))
                throw new InvalidOperationException($"no manifest has the text {text}");
            files = [.. files.Select(f => f with { Text = f.Text.Replace(text, instead, StringComparison.Ordinal) })];
        }
        return new ArtifactsVariant(files);
    }

    /// <summary>Runs the program of a variant against the first host's engine.</summary>
    public Task<ShellResult> Run(ArtifactsVariant variant, params string[] arguments) =>
        Shell.Run("dotnet", variant.Command(arguments), s_bound, Environment(Lab.EngineOf("node1")));

    /// <summary>The same, for who reads its output meanwhile, or ends it.</summary>
    public Process Start(ArtifactsVariant variant, params string[] arguments)
    {
        ProcessStartInfo start = new("dotnet", variant.Command(arguments)) { RedirectStandardOutput = true };
        foreach ((string name, string value) in Environment(Lab.EngineOf("node1")))
            start.Environment[name] = value;
        return Process.Start(start)!;
    }

    private static string Variable(string name, string otherwise) =>
        System.Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : otherwise;

    private static ManifestFile Manifest(string name) => new(name, File.ReadAllText(Path.Combine(Repository.Root, name)));
}
