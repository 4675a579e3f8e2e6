using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Removal;
using Spectre.Console;

namespace HAPostgres.Runtime.Commands;

/// <summary>Takes the stack away and, only when asked for, its data on every host.</summary>
internal static class RemoveCommand
{
    private static readonly Option<bool> s_keepData = new("--keep-data")
    {
        Description = "Remove only services, networks and configs (default).",
    };
    private static readonly Option<bool> s_etcdVolumes = new("--etcd-volumes")
    {
        Description = "Also remove the etcd volumes. PostgreSQL data is kept.",
    };
    private static readonly Option<bool> s_allData = new("--all-data")
    {
        Description =
            "Also delete all data on every host, the Swarm secrets and the application network. "
            + $"Prompts for the text {ClusterRemoval.Confirmation}.",
    };
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = $"Confirm --all-data with \"{ClusterRemoval.Confirmation}\" instead of a prompt.",
        HelpName = "text",
    };
    private static readonly Option<bool> s_labels = new("--labels") { Description = "Also remove the cluster's labels from the nodes." };

    public static CommandDefinition Definition { get; } =
        new("remove", "Remove the stack. Data is kept by default.", static (context, parsed, cancel) =>
            RunAsync(context, Read(parsed), cancel)
        )
        {
            Guard = new(true, InMaintenance.Allowed, false, "it removes the stack in any state") { WorksStopped = true },
            // Without --all-data the record of an unfinished restore would be removed, and the members' different data would stay.
            LesserGuard = static parsed =>
                parsed.GetValue(s_allData) ? Definition!.Guard with { WhileUnfinished = WhileUnfinished.Allowed } : null,
            Options = [s_keepData, s_etcdVolumes, s_allData, s_confirm, s_labels],
            Examples =
            [
                "remove                               remove the stack and keep all data",
                "remove --all-data                    remove the stack and delete all data",
            ],
        };

    private static RemoveOptions Read(ParseResult parsed)
    {
        bool etcd = parsed.GetValue(s_etcdVolumes),
            all = parsed.GetValue(s_allData),
            keep = parsed.GetValue(s_keepData);
        Usage.RejectConflict(keep && (etcd || all), "--keep-data cannot be combined with --etcd-volumes or --all-data.");
        return new RemoveOptions(etcd || all, all, parsed.GetValue(s_confirm), parsed.GetValue(s_labels));
    }

    public static async Task<ExitCode> RunAsync(CommandContext context, RemoveOptions options, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        // Without the upgrade's record, no manifest could be deployed on the data of two versions.
        if (!options.AllData && await UnfinishedOperation.FindAsync(context, OperationKind.Upgrade, cancel) is { } upgrade)
            throw upgrade.Rejection("remove");
        await new ClusterRemoval(context).RunAsync(options, cancel);
        if (options.AllData && topology.Backup is { } backup)
            context.Report.Line(
                "backups",
                $"kept: {string.Join("; ", backup.Repositories.Select(static r => r.Place))}"
                    + (backup.Encrypted ? $". Keep the passphrase in {context.Secrets.FullPath}, which is required to decrypt them." : "")
            );
        context.Report.Good(
            "removed",
            options.AllData
                ? $"{topology.Name} and all its data. The passwords and certificates in {context.Secrets.FullPath} are kept. Delete "
                    + "them if you no longer need them."
                : $"{topology.Name}. The {(options.EtcdVolumes ? "" : "etcd volumes, ")}PostgreSQL data directories, secrets and "
                    + "application network are kept. Run 'deploy' to recreate the stack."
        );
        context.Report.Json(new { Removed = topology.Name });
        return ExitCode.Success;
    }
}
