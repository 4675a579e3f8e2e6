using System.Net;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.InMemory;

/// <summary>Models hapg_agent/patroni/switchover.py.</summary>
/// <param name="proxies">Addresses of the proxies that run.</param>
internal sealed class InMemorySwitchover(
    InMemoryPatroni patroni,
    InMemoryPatroniApi api,
    InMemoryPoolers poolers,
    Func<IReadOnlyList<string>> proxies
)
{
    private const double PhaseSeconds = 0.5;

    public JobAnswer Run(Switchover.Move request)
    {
        if (patroni.Leader is null || proxies().Count == 0)
            return JobAnswer.Failure("no proxy can reach the leader", "refused");
        if (!patroni.Runs(request.Leader))
            return JobAnswer.Failure($"the leader {request.Leader} could not complete a checkpoint: Connection refused", "refused");
        InMemoryWork work = patroni.Work;
        if (work.Paused.Contains(request.Candidate))
            return JobAnswer.Failure($"WAL replay on {request.Candidate} is paused", "paused");
        if (work.FallingBehind.Contains(request.Candidate))
            return JobAnswer.Failure($"{request.Candidate} is not catching up", "behind");
        string[] canceled = [.. request.Followers.Prepend(request.Candidate).SelectMany(work.Release)];
        var pooled = work.Sessions.Where(s => request.Pooled.Contains(s.Member) && work.Pooled.Contains(s.Session.Pid)).ToList();
        if (pooled.Exists(s => !request.Confirmed.Contains($"{s.Member} {s.Session.Pid} {s.Session.Started}")))
            return JobAnswer.Failure("the poolers would hold all clients until long-running transactions end", "refused");
        work.Sessions.RemoveAll(pooled.Contains);
        string[] held = request.Hold ? [.. poolers.Addresses.Except(poolers.Silent)] : [];
        string[] busy = request.Drain ? [.. held.Intersect(poolers.Busy)] : [];
        foreach (string pooler in held.Except(busy))
            poolers.Pause(pooler);
        JobAnswer answer = busy is [var first, ..]
            ? JobAnswer.Failure($"the pooler at {first} could not be paused within 5 s because of long-running transactions", "refused")
            : Move(request, canceled);
        poolers.Paused.ExceptWith(held);
        return answer;
    }

    private JobAnswer Move(Switchover.Move request, string[] canceled)
    {
        (HttpStatusCode status, string text) = api.Switchover(request.Leader, request.Candidate);
        if (status != HttpStatusCode.OK)
            return JobAnswer.Failure($"Patroni returned {(int)status}: {text}", "rejected");
        string[] names = ["paused", "asked", "promoted", "moved", "resumed"];
        var phases = names.Skip(request.Drain ? 0 : 1).Select(static name => new Switchover.Phase(name, PhaseSeconds));
        var warnings =
            from pooler in poolers.Addresses
            where request.Hold && poolers.Silent.Contains(pooler)
            select $"the server at {pooler} is unreachable or could not be verified as a pooler, and was not paused: Connection refused";
        return JobAnswer.Of(new Switchover.Response([.. phases], [.. warnings, .. canceled]));
    }
}
