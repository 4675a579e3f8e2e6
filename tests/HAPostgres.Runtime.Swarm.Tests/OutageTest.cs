using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Breaks the cluster, runs the command of doctor's first finding as printed, and checks the cluster and its rows.</summary>
[Collection(nameof(OutageLab))]
public abstract class OutageTest(OutageLab lab) : IAsyncDisposable
{
    private MeasuringWriter? _writer;

    protected OutageLab Lab => lab;

    public async ValueTask DisposeAsync()
    {
        if (_writer is not null)
            await _writer.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected async Task Begin() => _writer = await lab.Begin();

    protected async Task Break(string script)
    {
        await Begin();
        await lab.Bash(script);
    }

    /// <param name="cause">A pattern for the first finding.</param>
    /// <param name="person">A script for what the finding asks a person to do.</param>
    /// <param name="options">Options of doctor.</param>
    /// <param name="shell">A script that runs the printed command, which replaces COMMAND.</param>
    protected async Task Repair(
        string cause,
        string? person = null,
        string options = "",
        string shell = "COMMAND",
        [CallerMemberName] string test = ""
    )
    {
        OutageAttribute outage = GetType().GetMethod(test)!.GetCustomAttribute<OutageAttribute>()!;
        Stopwatch clock = Stopwatch.StartNew();
        JsonElement first = await FirstFinding(options);
        TimeSpan diagnosis = clock.Elapsed;
        string? command = first.GetProperty("command").GetString();

        Assert.Matches(cause, $"{first.GetProperty("where")}: {first.GetProperty("what")}");
        Assert.Contains(
            outage.Command.Replace("hapg", "hapg.dll", StringComparison.Ordinal).TrimEnd('…'),
            command,
            StringComparison.Ordinal
        );
        Assert.Equal(outage.Person is not null, first.GetProperty("needsPerson").GetBoolean());

        if (person is not null)
            await lab.Bash(person);
        clock.Restart();
        await lab.Bash(shell.Replace("COMMAND", command, StringComparison.Ordinal));
        Measured.Note($"{outage.State}: doctor {diagnosis.TotalSeconds:0} s, repair {clock.Elapsed.TotalSeconds:0} s");
        await Verify();
    }

    protected async Task<JsonElement> FirstFinding(string options = "")
    {
        await lab.Bash($"! hapg doctor --json {options} >$work/findings");
        return JsonElement.Parse(await File.ReadAllTextAsync(await lab.Bash("printf $work/findings")))[0];
    }

    protected async Task Verify()
    {
        await lab.Bash("hapg verify");
        await _writer!.WaitForRows(5, OutageLab.Bound);
        await _writer.Stop();
        Assert.Empty(await _writer.LostRows(lab.Cluster.ConnectionString(lab.Swarm.Topology.HAProxy.PrimaryPort)));
        lab.Reusable = true;
    }
}

/// <summary>A row of the table in docs/troubleshooting.md.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class OutageAttribute(string state, string command = "hapg deploy") : Attribute
{
    public string State => state;

    public string Command => command;

    /// <summary>What a person does first.</summary>
    public string? Person { get; set; }
}
