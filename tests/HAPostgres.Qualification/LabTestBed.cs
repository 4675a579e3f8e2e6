namespace HAPostgres.Qualification;

/// <summary>A lab with three managers for the cluster, and node4 as a spare worker.</summary>
internal sealed class LabTestBed : ITestBed, IAsyncDisposable
{
    private readonly Lab _lab = ExampleSwarm.NewLab();
    private LiveCluster? _cluster;
    private MixedWorkload? _workload;

    public TextWriter Log { get; set; } = TextWriter.Null;

    public Origin? Deployed => _cluster is null ? null : new(_cluster.Release.Commit, _cluster.Topology.Postgres.Version);

    private LiveCluster Cluster => _cluster ?? throw new InvalidOperationException("no cluster is deployed");

    public async Task<string> Deploy(Origin origin)
    {
        Release checkout = await Release.Of(null),
            release = await Release.Of(origin.Commit);
        string[] images =
        [
            .. await checkout.Images(17),
            .. await checkout.Images(origin.Version),
            .. await release.Images(origin.Version),
            .. await release.Images(17),
        ];
        // A scenario can fill these disks without harming the machine.
        _lab.Environment["HAPG_LAB_DISK"] = "6G";
        await _lab.Up(4, [.. images.Distinct()]);
        _cluster = new(_lab, release, line => Log.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {line}"));
        await _cluster.Deploy(origin.Version);
        return (await _lab.Docker("node1", "version", "--format", "{{.Server.Version}}")).Succeeded().Output.Trim();
    }

    public async Task Run(Scenario scenario)
    {
        await Cluster.FindLeader();
        _workload = Cluster.StartWorkload();
        await _workload.WaitUntilWorking();
        await scenario.Run(Cluster);
    }

    public async Task<Interruption[]> Check()
    {
        await Cluster.Writer.Check();
        // A report that started while its replica did not stream can block replay for 30 s, and "verify" would report the stale reads.
        Interruption[] interruptions = await _workload!.Finish();
        await StopWorkload();
        await Cluster.Hapg("verify");
        await Cluster.Hapg("plan");
        return interruptions;
    }

    public async Task Diagnose()
    {
        const string Script = """
            set +e
            eval "$(tests/lab/lab.sh env)"
            timeout 20 docker node ls
            timeout 20 docker stack ps --no-trunc --format '{{.Name}} {{.Node}} {{.CurrentState}} {{.Error}}' orders
            timeout 300 dotnet "$program" doctor --artifacts "$artifacts" || echo "doctor: exit code $?"
            for host in $hosts; do
              timeout 20 tests/lab/lab.sh exec $host sh -c \
                'for c in $(docker ps --all --format {{.Names}}); do echo "== $c"; docker logs --since 15m $c 2>&1; done' |
                grep -vE 'LOG:  (disconnection:|connection (received|auth))'
              echo "== Docker Engine of $host"
              grep -vF '[resolver]' "$HAPG_LAB_RUN/state/$host.log" | tail -n 300
              timeout 20 tests/lab/lab.sh exec $host curl -sS --unix-socket /run/docker.sock 'localhost/debug/pprof/goroutine?debug=1'
            done
            """;
        if (_cluster is not null)
            await _cluster.TryBash(Script);
    }

    public async Task Discard()
    {
        await StopWorkload();
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _cluster = null;
        await _lab.Down();
        ExampleSwarm.ForgetSecrets();
    }

    public async ValueTask DisposeAsync() => await Discard();

    private async Task StopWorkload()
    {
        if (_workload is not null)
            await _workload.DisposeAsync();
        _workload = null;
    }
}
