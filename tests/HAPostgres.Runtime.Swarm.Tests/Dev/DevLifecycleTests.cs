using HAPostgres.Runtime;
using Xunit;

namespace HAPostgres.Cluster.Dev;

[Collection(typeof(Workstation))]
public sealed class DevLifecycleTests(Workstation machine)
{
    private const string Up = "hapg dev up --manifest deploy --yes";
    private const string Down = "hapg dev down --manifest deploy --confirm orders-dev";
    private const string Sql = "hapg dev psql --manifest deploy -U shop -d shop -- -Atc";

    private const string SwarmContents = """
        docker service ls --quiet; docker secret ls --quiet; docker config ls --quiet; docker node inspect self --format '{{.Spec.Labels}}'
        """;

    [LongFact]
    public async Task An_obstacle_is_reported_before_anything_is_created()
    {
        string before = await Begin();
        const string Listen =
            "python3 -c 'import socket, subprocess, sys; s = socket.create_server((\"\", 30002)); sys.exit(subprocess.call(sys.argv[1:]))'";

        await Fails($"{Listen} {Up} --port 30000", ExitCode.PreconditionMissing, "port 30002");
        await Fails($"{Up} --host unix://$HOME/stopped.sock", ExitCode.EngineUnreachable, "Start Docker Engine");
        await Fails($"{Up} --host tcp://127.0.0.1:2375", ExitCode.BadUsage, "local Docker socket");
        await Fails($"{Up} --secrets production", ExitCode.BadUsage, "--secrets");
        await Fails("hapg dev up --manifest deploy", ExitCode.NotConfirmed, "Initialize a single-node swarm?");

        Assert.Equal(before, await machine.Inventory());
    }

    [LongFact]
    public async Task A_foreign_swarm_and_a_foreign_cluster_are_not_changed()
    {
        await Begin();
        string address = machine.Lab.AddressOf(Workstation.Host);
        await machine.Succeed(
            $"docker swarm init --advertise-addr {address}; echo x | docker secret create --label hapostgres.cluster=orders-dev own -"
        );
        string before = await machine.Succeed(SwarmContents);

        await Fails(Up, ExitCode.PreconditionMissing, "'dev up' did not create");
        await machine.Succeed(Down);
        await machine.Lab.StartEngine("node2");
        string token = (await machine.Succeed("docker swarm join-token --quiet worker")).Trim();
        (await machine.Lab.Docker("node2", "swarm", "join", "--token", token, address)).Succeeded();
        await Fails(Up, ExitCode.PreconditionMissing, "other nodes");
        await Fails(Down, ExitCode.PreconditionMissing, "other nodes");
        await Fails($"{Up} --host {machine.Lab.EngineOf("node2")}", ExitCode.PreconditionMissing, "other nodes");
        await machine.Lab.KillEngine("node2");

        Assert.Equal(before, await machine.Succeed(SwarmContents));
    }

    [LongTheory]
    [InlineData("INT", "Waiting for the cluster")]
    [InlineData("INT", "Initializing")]
    [InlineData("KILL", "Inspecting hosts")]
    [InlineData("KILL", "step 3 of")]
    public async Task Down_removes_what_an_interrupted_up_created(string signal, string moment)
    {
        string before = await Begin();

        await Interrupt(signal, moment);
        Assert.NotEqual(before, await machine.Inventory());
        await machine.Succeed(Down);

        Assert.Equal(before, await machine.Inventory());
    }

    [LongFact]
    public async Task A_cluster_keeps_its_data_through_edits_and_a_power_loss_in_the_users_own_swarm()
    {
        await Begin();
        await machine.Succeed($"docker swarm init --advertise-addr {machine.Lab.AddressOf(Workstation.Host)}; docker volume create own");
        string before = await machine.Succeed(SwarmContents);
        await Interrupt("INT", "step 3 of");
        await machine.Succeed($"{Up}; {Sql} 'CREATE TABLE kept AS SELECT 42'; hapg dev logs --manifest deploy");
        Assert.DoesNotContain("advice", await machine.Succeed("hapg dev doctor --manifest deploy"), StringComparison.Ordinal);

        // The logging setting restarts every service.
        await machine.Succeed(
            $"""sed -i 's/"roles": \[/&"reports", /; 1a "logging": \x7b "maxFiles": 9 \x7d,' deploy/cluster.hapg.json; {Up} --port 30000"""
        );
        await machine.Lab.KillEngine(Workstation.Host);
        await machine.Lab.StartEngine(Workstation.Host);

        Assert.Contains("Port=30000", await machine.Succeed(Up), StringComparison.Ordinal);
        await machine.Succeed("cd deploy; hapg dev switchover --yes; hapg dev restart --poolers --yes; hapg dev status");
        Assert.EndsWith(
            "42|reports\n",
            await machine.Succeed($"""{Sql} "SELECT *, 'reports'::regrole FROM kept" """),
            StringComparison.Ordinal
        );
        await Fails("hapg deploy --artifacts .config/hapostgres/.dev/*/artifacts", ExitCode.BadUsage, "development cluster");
        await Fails(
            $"""sed -i 's/"roles":/"version": 18, &/' deploy/cluster.hapg.json; {Up}""",
            ExitCode.PreconditionMissing,
            "PostgreSQL 17"
        );
        await Fails($"rm -r .config/hapostgres; {Up}", ExitCode.PreconditionMissing, "passwords");
        await machine.Succeed(Down);
        Assert.Equal(before + "own\n", await machine.Succeed($"{SwarmContents}; docker volume ls --quiet"));
    }

    [LongFact]
    public async Task Two_test_processes_start_and_share_one_cluster()
    {
        string before = await Begin();
        await machine.Succeed("dotnet new hapg-app --output shop; rm shop/tests/*.cs");
        foreach (string file in Directory.GetFiles(Path.Combine(Repository.Root, "tests/HAPostgres.Runtime.Swarm.Tests/Dev/Scenarios")))
            File.Copy(
                file,
                Path.Combine(machine.Home, Path.GetExtension(file) == ".cs" ? "shop/tests" : "deploy", Path.GetFileName(file)),
                overwrite: true
            );
        await machine.Build("shop/tests");
        const string Tests = "dotnet run --project shop/tests --no-build -- -noColor -showLiveOutput -method";

        string[] outputs =
        [
            await machine.Succeed($"{Tests} '*swarm*'"),
            .. await Task.WhenAll(machine.Succeed($"{Tests} '*declared*'"), machine.Succeed($"{Tests} '*declared*'")),
            await machine.Succeed($"{Tests} '*leader*'"),
            await machine.Succeed($"{Tests} '*edited*'"),
            await machine.Succeed($"{Tests} '*hundred*'"),
        ];
        await machine.Succeed(Down);

        Assert.All(outputs, static o => Assert.Contains("Total: 1, Errors: 0, Failed: 0, Skipped: 0", o, StringComparison.Ordinal));
        Assert.Equal(before, await machine.Inventory());
    }

    private async Task<string> Begin()
    {
        ClusterTests.SkipUnlessWanted();
        await machine.Reset();
        await machine.Succeed("dotnet new hapg --output deploy");
        return await machine.Inventory();
    }

    private Task Interrupt(string signal, string moment) =>
        Fails(
            $"""
            set -m
            : >up.log
            {Up} >up.log 2>&1 &
            trap 'cat up.log' EXIT
            until grep --quiet '{moment}' up.log; do kill -0 $!; sleep 0.05; done
            kill -{signal} $!
            wait $!
            """,
            signal == "INT" ? ExitCode.Cancelled : (ExitCode)137,
            signal == "INT" ? "'dev down'" : moment
        );

    private async Task Fails(string script, ExitCode code, string text)
    {
        ShellResult result = await machine.Run(script);
        Assert.True(
            result.ExitCode == (int)code && result.Output.Contains(text, StringComparison.Ordinal),
            $"{script}: {result.ExitCode}\n{result.Output}"
        );
    }
}
