using System.Text.Json;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>A row of the table in docs/troubleshooting.md. It breaks the cluster, and runs the command that <c>doctor</c> prints.</summary>
/// <param name="command">The expected command. An ellipsis stands for its arguments.</param>
/// <param name="first">What the operator must do before the command.</param>
internal abstract class Outage(string state, string command = "hapg deploy", string? first = null) : Scenario
{
    /// <summary>The engine that the docker command selects supplies the images that no host has.</summary>
    protected const string WithBuildEngine = "eval \"$(build/engine.sh up)\"; COMMAND";

    protected const string OverSsh = "--host ssh://deploy@$HAPG_LAB_SUBNET.11";

    public string TableRow => $"| {state} | {first} | `{command}` |";

    /// <param name="cause">A pattern for the first finding.</param>
    /// <param name="before">A script for what the finding asks the operator to do first.</param>
    /// <param name="options">Options of <c>doctor</c>.</param>
    /// <param name="shell">A script in which the printed command replaces COMMAND.</param>
    protected async Task Repair(LiveCluster cluster, string cause, string? before = null, string options = "", string shell = "COMMAND")
    {
        JsonElement finding = await FirstFinding(cluster, options);
        string? printed = finding.GetProperty("command").GetString();
        Assert.Matches(cause, $"{finding.GetProperty("where")}: {finding.GetProperty("what")}");
        Assert.Contains(command.Replace("hapg", "hapg.dll").TrimEnd('…'), printed, StringComparison.Ordinal);
        Assert.Equal(first is not null, finding.GetProperty("needsPerson").GetBoolean());

        if (before is not null)
            await cluster.Bash(before);
        await cluster.Bash(shell.Replace("COMMAND", printed));
    }

    protected static async Task<JsonElement> FirstFinding(LiveCluster cluster, string options = "")
    {
        ShellResult doctor = await cluster.TryBash($"hapg doctor --json {options}");
        Assert.True(doctor.ExitCode != 0, "doctor found no problem");
        return LiveCluster.Json(doctor)[0];
    }
}
