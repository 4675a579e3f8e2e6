using System.CommandLine;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Commands;

/// <summary>Takes a backup now, in every repository, as its service would.</summary>
internal static class BackupCommand
{
    private const string TakeOver = "take-over";

    private static readonly Argument<string?> s_action = new("action")
    {
        Description =
            "check: verify that WAL is archived to every repository. take-over: take ownership of the archive of a permanently "
            + "lost cluster in another swarm. Neither action takes a backup.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<bool> s_full = new("--full") { Description = "Take a full backup." };
    private static readonly Option<bool> s_differential = new("--diff")
    {
        Description = "Take a differential backup: changes since the last full backup.",
    };
    private static readonly Option<bool> s_incremental = new("--incr")
    {
        Description = "Take an incremental backup: changes since the last backup of any type (default).",
    };

    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm take-over with the cluster name instead of a prompt.",
        HelpName = "cluster",
    };

    static BackupCommand() => s_action.AcceptOnlyFromAmong("check", TakeOver);

    public static CommandDefinition Definition { get; } =
        new("backup", "Take a backup in every repository.", static (context, parsed, cancel) => Kinds(parsed) switch
            {
                [] when parsed.GetValue(s_action) is TakeOver => TakeOverCommand.RunAsync(context, parsed.GetValue(s_confirm), cancel),
                [] when parsed.GetValue(s_action) is not null => BackupCheckCommand.RunAsync(context, cancel),
                [] => RunAsync(context, "incr", cancel),
                [var kind] when parsed.GetValue(s_action) is null => RunAsync(context, kind, cancel),
                _ => throw DeployException.BadUsage(
                    "check, take-over, --full, --diff and --incr are mutually exclusive.",
                    "Specify only one of them, or none for an incremental backup."
                ),
            })
        {
            Guard = new(false, InMaintenance.Allowed, false, "it only reads data, and pgBackRest prevents concurrent backups")
            {
                Needs = CurrentImage.OfRepositories,
            },
            Arguments = [s_action],
            Options = [s_full, s_differential, s_incremental, s_confirm],
            Examples =
            [
                "backup --full                        take a full backup",
                "backup check                         check WAL archiving",
                "backup take-over                     take over the archive after disaster recovery",
            ],
        };

    private static IReadOnlyList<string> Kinds(ParseResult parsed) =>
        [
            .. new[] { (s_full, "full"), (s_differential, "diff"), (s_incremental, "incr") }
                .Where(k => parsed.GetValue(k.Item1))
                .Select(static k => k.Item2),
        ];

    /// <param name="kind">"full", "diff" or "incr".</param>
    public static async Task<ExitCode> RunAsync(CommandContext context, string kind, CancellationToken cancel)
    {
        BackupTopology backup = BackupProbe.Stated(context.Topology);
        IReadOnlyList<StoredBackup> newest = await ManualBackup.RunAsync(context, kind, cancel);
        if (context.Options.Json)
            context.Report.Json(newest);
        else
            BackupsCommand.Table(context, newest);
        context.Report.Good("backup", $"completed in {string.Join(", ", backup.Repositories.Select(static r => r.Name))}");
        return ExitCode.Success;
    }
}
