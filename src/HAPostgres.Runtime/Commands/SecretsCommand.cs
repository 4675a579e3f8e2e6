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
        Description = $"rotate: change passwords. {Fetch}: copy Swarm secrets into the local secrets directory.",
    };
    private static readonly Argument<string[]> s_names = new("name")
    {
        Description =
            $"Keys of secrets.names, or roles in the manifest. Default for rotate: all internal passwords. Default for {Fetch}: the "
            + "three secrets that deploy, status and verify need.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<bool> s_rollback = new("--rollback")
    {
        Description =
            "Restore the passwords that the last rotation from this machine replaced. Specify names to restore only those passwords.",
    };

    static SecretsCommand() => s_action.AcceptOnlyFromAmong("rotate", Fetch);

    public static CommandDefinition Definition { get; } =
        new(
            "secrets",
            "Rotate passwords in PostgreSQL, Swarm secrets and .env, or fetch secrets to this machine. A rotation restarts "
                + "affected services one at a time. Rerun the command to resume an interrupted rotation.",
            static (context, parsed, cancel) =>
                (parsed.GetValue(s_action), parsed.GetValue(s_rollback), parsed.GetValue(s_names) ?? []) switch
                {
                    (Fetch, true, _) => throw new DeployException(
                        ExitCode.BadUsage,
                        $"--rollback cannot be used with 'secrets {Fetch}'.",
                        "Omit --rollback."
                    ),
                    (Fetch, _, var names) => FetchAsync(context, names, cancel),
                    (_, true, var names) => RollBackAsync(context, names, cancel),
                    (_, _, var names) => RunAsync(context, names, cancel),
                }
        )
        {
            Guard = new(true, InMaintenance.Refused, false, "Patroni would not start PostgreSQL on a restarted member"),
            Arguments = [s_action, s_names],
            Options = [s_rollback],
            // Under the lock no other command changes what is fetched, and 'history' shows who has fetched it.
            LesserGuard = static parsed =>
                parsed.GetValue(s_action) == Fetch ? CommandGuard.Reads with { Locks = true, WorksStopped = true } : null,
            Examples =
            [
                "secrets rotate                       rotate all internal passwords",
                "secrets rotate shop                  rotate the password of an application role",
                "ROLE_SHOP_PASSWORD_NEXT_FILE=/dev/stdin hapg secrets rotate shop --yes <new.txt",
                "secrets fetch                        set up another operator's machine",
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
                $"{context.Topology.Name} is a standby cluster and uses the passwords of {context.Topology.StandbyOf!.Cluster}. "
                    + "Nothing was changed.",
                "Run 'secrets rotate --rollback' for the primary cluster, then 'secrets rotate' for this cluster."
            );
        SecretRotation rotation = new(context, back: true);
        // Where that was a rollback, nothing is left to do after it.
        IReadOnlyList<SecretFile> ended = await rotation.EndBegunAsync(authority: false, cancel);
        SecretFile[] chosen = [.. new NewSecrets(context).Replaced.Where(s => names is [] || asked.Contains(s))],
            changed = [.. ended.Union(chosen)];
        if (changed is [] || asked.Except(changed).Any())
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{context.Secrets.EnvPath} has no previous value of "
                    + $"{asked.Except(changed).FirstOrDefault()?.Key ?? "any password"}. It keeps only the values that the last rotation "
                    + "replaced.",
                "Run the command on the machine that performed the rotation, or set NAME_NEXT to the previous value and run "
                    + "'secrets rotate'."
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
                $"another cluster ({string.Join(", ", followers)}) is replicating with the old passwords; run 'secrets rotate' for "
                    + "that cluster before its next restart"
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
            context.Report.Good("secrets", $"{context.Topology.Name} already has the passwords of {context.Topology.StandbyOf!.Cluster}");
        return changed;
    }
}
