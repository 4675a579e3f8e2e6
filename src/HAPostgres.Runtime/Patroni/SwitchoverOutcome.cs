using System.Globalization;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Switchovers;

namespace HAPostgres.Runtime.Patroni;

/// <summary>Reads what switchover.sh wrote.</summary>
internal static class SwitchoverOutcome
{
    private const int Refused = 10;
    private const int RefusedByPatroni = 11;
    private const int Late = 12;
    private const string Resumed = "The poolers were resumed. Run 'status' to see the current leader, and 'doctor' to find the cause.";

    public static SwitchoverResult Read(SwarmJobResult result, string from, string to, bool paused)
    {
        string[][] lines = [.. result.Lines.Select(static l => l.Split('|'))];
        string reason = string.Join("; ", Texts(lines, "reason"));
        string answer = lines.FirstOrDefault(static l => l is ["answer", _, _]) is [_, var status, var text]
            ? $"Patroni returned {status}: {text.Trim()}"
            : "";
        if (result.Succeeded)
            return new SwitchoverResult(from, to, paused, Phases(lines), [.. Texts(lines, "warning")]);
        string why = string.Join(". ", new[] { reason, answer, result.Started ? "" : result.Error }.Where(static t => t.Length > 0));
        throw result.ExitCode switch
        {
            Refused => new DeployException(
                ExitCode.Failed,
                $"The switchover from {from} was not started: {why}.",
                "Nothing was changed, and no pooler remains paused. Wait for long-running transactions or terminate them. To switch "
                    + "over anyway and abort them, run 'switchover --no-pause'."
            )
            {
                IsTransient = true,
            },
            Late => new DeployException(ExitCode.TimedOut, $"The switchover from {from} to {to} timed out: {why}.", Resumed),
            RefusedByPatroni => new DeployException(
                ExitCode.Failed,
                $"Patroni rejected the switchover from {from} to {to}: {why}.",
                Resumed
            )
            {
                IsTransient = true,
            },
            // Its end was not seen, so neither was what it left behind.
            < 0 => new DeployException(
                ExitCode.Failed,
                $"The outcome of the switchover from {from} to {to} is unknown: {(why.Length > 0 ? why : result.Error)}.",
                "Run 'status' to see the current leader, and 'doctor' to resume any poolers that are still paused."
            ),
            _ => new DeployException(
                ExitCode.Failed,
                $"The switchover from {from} to {to} failed: {(why.Length > 0 ? why : result.Error)}.",
                Resumed
            ),
        };
    }

    private static IEnumerable<string> Texts(string[][] lines, string kind) =>
        lines.Where(l => l[0] == kind).Select(static l => string.Join('|', l[1..]).Trim());

    // The first mark is "pausing": what was before it took nobody's time.
    private static IReadOnlyList<SwitchoverPhase> Phases(string[][] lines)
    {
        List<(string Name, double At)> marks =
        [
            .. lines
                .Where(static l => l is ["at", _, _])
                .Select(static l => (l[1], double.Parse(l[2], CultureInfo.InvariantCulture)))
                .SkipWhile(static m => m.Item1 != "pausing"),
        ];
        return
        [
            .. marks.Zip(
                marks.Skip(1),
                static (before, after) =>
                    new SwitchoverPhase(after.Name, TimeSpan.FromMilliseconds(Math.Round((after.At - before.At) * 1000)))
            ),
        ];
    }
}
