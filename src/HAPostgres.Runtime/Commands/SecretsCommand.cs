using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Rotation;

namespace HAPostgres.Runtime.Commands;

/// <summary>Changes passwords, and fetches those of a running cluster.</summary>
internal static class SecretsCommand
{
    private const string Fetch = "fetch";

    private static readonly Argument<string> s_action = new("action")
    {
        Description = $"rotate: change passwords. {Fetch}: write what the swarm's secrets hold into the secrets directory of this machine.",
    };
    private static readonly Argument<string[]> s_names = new("name")
    {
        Description =
            "Secrets as in secrets.names, or roles of the manifest. Default: all that only the cluster itself uses; for "
            + $"{Fetch}, the three that deploy, status and verify need.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<bool> s_rollback = new("--rollback")
    {
        Description = "Return to the passwords that the last change from this machine replaced: to all of them, or to those named.",
    };

    static SecretsCommand() => s_action.AcceptOnlyFromAmong("rotate", Fetch);

    public static CommandDefinition Definition { get; } =
        new(
            "secrets",
            "Change passwords everywhere: in PostgreSQL, in the swarm, in what runs, member by member, "
                + "and in .env. One that was cut short goes on where it was. Or fetch secrets for another operator's machine.",
            static (context, parsed, cancel) =>
                (parsed.GetValue(s_action), parsed.GetValue(s_rollback), parsed.GetValue(s_names) ?? []) switch
                {
                    (Fetch, true, _) => throw new DeployException(
                        ExitCode.BadUsage,
                        $"--rollback is for rotate, not {Fetch}.",
                        "Leave it away."
                    ),
                    (Fetch, _, var names) => FetchAsync(context, names, cancel),
                    (_, true, var names) => RollBackAsync(context, names, cancel),
                    (_, _, var names) => RunAsync(context, names, cancel),
                }
        )
        {
            Guard = new(true, InMaintenance.Refused, false, "Patroni does not start the PostgreSQL of a member that was restarted"),
            Arguments = [s_action, s_names],
            Options = [s_rollback],
            // Under the lock no other command changes what is fetched, and 'history' shows who has fetched it.
            LesserGuard = static parsed =>
                parsed.GetValue(s_action) == Fetch ? CommandGuard.Reads with { Locks = true, WorksStopped = true } : null,
            Examples =
            [
                "secrets rotate                       all of the cluster's own passwords",
                "secrets rotate shop                  that of an application's role",
                "ROLE_SHOP_PASSWORD_NEXT_FILE=/dev/stdin ./Deploy secrets rotate shop --yes <new.txt",
                "secrets fetch                        on another operator's machine, before the first deploy",
            ],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, IReadOnlyCollection<string> names, CancellationToken cancel)
    {
        IReadOnlyList<SecretFile> asked = PasswordChoice.Of(context.Topology, names);
        SecretRotation rotation = new(context);
        IReadOnlyList<SecretFile> changed = await rotation.EndBegunAsync(authority: false, cancel);
        changed =
        [
            .. changed,
            .. await FollowedPasswords.AreAsync(context, cancel)
                ? await TakeOverAsync(context, rotation, names.Count > 0 ? asked : [], cancel)
                : await ChangeAsync(context, rotation, [.. asked.Except(changed)], cancel),
        ];
        context.Report.Json(new { Changed = changed.Select(static s => s.Key) });
        return ExitCode.Success;
    }

    private static async Task<ExitCode> FetchAsync(CommandContext context, string[] names, CancellationToken cancel)
    {
        IReadOnlyList<SecretFile> written = await new SecretFetch(context).RunAsync(names, cancel);
        context.Report.Json(new { Changed = written.Select(static s => s.Key) });
        return ExitCode.Success;
    }

    private static async Task<ExitCode> RollBackAsync(CommandContext context, string[] names, CancellationToken cancel)
    {
        IReadOnlyList<SecretFile> asked = names is [] ? [] : PasswordChoice.Of(context.Topology, names);
        if (await FollowedPasswords.AreAsync(context, cancel))
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{context.Topology.Name} has the passwords of {context.Topology.StandbyOf!.Cluster}. Nothing was changed.",
                "Run 'secrets rotate --rollback' for that cluster, then 'secrets rotate' for this one."
            );
        SecretRotation rotation = new(context, back: true);
        // Where that was a rollback, nothing is left to do after it.
        IReadOnlyList<SecretFile> ended = await rotation.EndBegunAsync(authority: false, cancel);
        SecretFile[] chosen = [.. new NewSecrets(context).Replaced.Where(s => names is [] || asked.Contains(s))],
            changed = [.. ended.Union(chosen)];
        if (changed is [] || asked.Except(changed).Any())
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{context.Secrets.EnvPath} has no earlier value of {asked.Except(changed).FirstOrDefault()?.Key ?? "any password"}: "
                    + "it keeps those of the last change alone.",
                "Run it on the machine that made the change, or give the earlier value as NAME_NEXT to 'secrets rotate'."
            );
        await ChangeAsync(context, rotation, chosen, cancel);
        context.Report.Json(new { Changed = changed.Select(static s => s.Key) });
        return ExitCode.Success;
    }

    private static async Task<IReadOnlyList<SecretFile>> ChangeAsync(
        CommandContext context,
        SecretRotation rotation,
        SecretFile[] chosen,
        CancellationToken cancel
    )
    {
        if (chosen is [])
            return [];
        IReadOnlyList<string> followers = chosen.Any(s => FollowedPasswords.IsRole(context.Topology, s))
            ? await Followers.NamesAsync(context, cancel)
            : [];
        await rotation.ChangeAsync(chosen, static () => { }, cancel);
        if (followers.Count > 0)
            context.Report.Warn(
                "secrets",
                $"{string.Join(", ", followers)} of another cluster streams from here with the earlier passwords: run "
                    + "'secrets rotate' for that cluster, too, before its next restart"
            );
        return chosen;
    }

    private static async Task<IReadOnlyList<SecretFile>> TakeOverAsync(
        CommandContext context,
        SecretRotation rotation,
        IReadOnlyList<SecretFile> asked,
        CancellationToken cancel
    )
    {
        FollowedPasswords theirs = FollowedPasswords.Read(context);
        IReadOnlyList<SecretFile> changed = theirs.Changed(context.Topology, asked);
        if (changed.Count > 0)
            await rotation.ChangeAsync(changed, () => theirs.Take(changed), cancel);
        else
            context.Report.Good("secrets", $"{context.Topology.Name} has the passwords of {context.Topology.StandbyOf!.Cluster}");
        return changed;
    }
}
