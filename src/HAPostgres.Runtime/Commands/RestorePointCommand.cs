using System.CommandLine;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Commands;

/// <summary>Gives a name to this moment, to which the cluster can be restored.</summary>
internal static class RestorePointCommand
{
    private static readonly Argument<string> s_name = new("name")
    {
        Description = "Name of the restore point, for use with 'restore --name'.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "restore-point",
            "Create a named restore point. If several restore points have the same name, recovery stops at the first.",
            RunAsync
        )
        {
            Guard = new(false, InMaintenance.Allowed, false, "it writes one record into the WAL"),
            Arguments = [s_name],
            Examples = ["restore-point before-release-42      create a target for 'restore --name'"],
        };

    private static async Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        string name = parsed.GetValue(s_name)!;
        (string position, string time) = await new RestorePointWriter(context).CreateAsync(name, cancel);
        context.Report.Good("restore point", $"created {name} at {position}, {time} UTC. To restore to it, run 'restore --name {name}'.");
        context.Report.Json(
            new
            {
                name,
                position,
                time,
            }
        );
        return ExitCode.Success;
    }
}
