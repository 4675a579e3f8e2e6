using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Statements must not wait long for locks. postgres/locks.py selects the queues that do not advance.</summary>
internal sealed class LockRules(ClusterTopology manifest, ClusterState state) : ActivityRules(manifest, state)
{
    // If only WAL replay waits, the replica lags, but its clients can work.
    public override IEnumerable<Finding> Find() =>
        from member in Members
        from queue in member.Value.Queues
        where queue is not { Head.IsReplay: true, Waiters: 1 }
        select Remedy(Of(member.Key, queue), queue);

    private static Finding Of(string member, LockQueue queue)
    {
        Backend holder = queue.Holders[0];
        string waiters = queue.Waiters == 1 ? "1 session has" : $"{queue.Waiters} sessions have",
            relation = queue.Relation is null ? "" : $" on {PlainText.Escape(queue.Relation)}",
            elsewhere = holder.Member == member ? "" : $" on {holder.Member}",
            others = queue.Holders.Count == 1 ? "" : $", followed by {Plural.Of(queue.Holders.Count - 1, "other")}",
            head = queue is { HeadIsDdl: true, Waiters: > 1 } ? "The waiters are queued behind" : "The first waiter is";
        string what =
            $"{waiters} waited up to {Seconds(queue.LongestWaitSeconds)} for a lock{relation}. "
            + $"Its first holder is {Describe(holder)}{elsewhere}{others}. {head} {Describe(queue.Head)}";
        return queue.Waiters > 1 || queue.BlocksTable
            ? Finding.Outage("lock-queue", member, what)
            : Finding.Warning("lock-queue", member, what);
    }

    private Finding Remedy(Finding finding, LockQueue queue)
    {
        Backend holder = queue.Holders[0];
        // Autovacuum has no role. If it does not yield, it prevents a wraparound, and would start again.
        long[] sessions = [.. queue.Holders.Where(static h => h is { Prepared: null, Role: not null }).Select(static h => h.Pid)];
        if (holder.IsReplay)
            return finding.Advise("End the transaction that holds this lock on the primary.");
        foreach (Backend prepared in queue.Holders.Where(static h => h.Prepared is not null))
            finding = finding.First(
                "If its transaction manager has abandoned the prepared transaction, run this as the superuser in the leader's database "
                    + $"{PlainText.Escape(prepared.Database!)}: ROLLBACK PREPARED {Literal(prepared.Prepared!)}."
            );
        if (sessions is [] && holder.Prepared is null)
            finding = finding.Advise("The holder is not a client's session, so wait until it finishes.");
        if (sessions.Length > 0)
        {
            string purpose = sessions.Length == 1 ? "To roll back the holder's transaction" : "To roll back the holders' transactions";
            finding = RunOn(
                holder.Member,
                finding,
                purpose,
                $"SELECT {List(sessions.Select(static pid => $"pg_terminate_backend({pid})"))}"
            );
        }
        return queue is { HeadIsDdl: true, Head.IsReplay: false }
            ? RunOn(queue.Head.Member, finding, "To cancel only the waiting statement", $"SELECT pg_cancel_backend({queue.Head.Pid})")
                .Advise("Set lock_timeout before you retry it.")
            : finding;
    }

    /// <summary>Control characters become escapes that both a terminal and PostgreSQL accept.</summary>
    private static string Literal(string text)
    {
        string escaped = PlainText.Escape(text.Replace(@"\", @"\\", StringComparison.Ordinal));
        return $"{(escaped == text ? "" : "E")}'{escaped.Replace("'", "''", StringComparison.Ordinal)}'";
    }
}
