using System.Globalization;
using HAPostgres.Runtime.Etcd;
using Member = HAPostgres.InMemory.EtcdLog.Member;

namespace HAPostgres.InMemory;

/// <summary>etcd's responses to the jobs.</summary>
/// <param name="postgresLeader">The member of Patroni that leads.</param>
internal sealed class InMemoryEtcd(InMemoryRaft raft, Func<string?> postgresLeader)
{
    private int _transfers;

    public IReadOnlyList<Member> Members => raft.Log.Members;

    public List<string> DeletedKeys { get; } = [];

    /// <summary>Whether the alarm is on with which it refuses every write.</summary>
    public bool Full { get; set; }

    /// <summary>Whether compaction and defragmentation make room.</summary>
    public bool HasRoom { get; set; } = true;

    /// <summary>Gets each key that is written, and its value.</summary>
    public Action<string, string> Written { get; set; } = static (_, _) => { };

    /// <summary>Returns the value of a key.</summary>
    public Func<string, string> Read { get; set; } = static _ => "";

    public bool HasQuorum => raft.Serves;

    public JobAnswer Health(EtcdProbe.Request request)
    {
        YieldLeadership();
        return JobAnswer.Of(request.Members.ToDictionary(static name => name, State));
    }

    public JobAnswer FreeRoom()
    {
        Full &= !HasRoom;
        return JobAnswer.Done;
    }

    public JobAnswer Reduce()
    {
        List<Member> healthy = [.. Members.Where(m => m.Votes && raft.Runs(m) && raft.IsPrivate(m.Name))];
        if (Leader is not { } leader || !healthy.Contains(leader))
            return JobAnswer.Failure("etcd has no quorum");
        Member survivor = healthy.MaxBy(m => (healthy.Count(o => Surplus(o) == Surplus(m)), m == leader))!;
        Lead(survivor);
        raft.Commit(log => log.Without(m => m.Id != survivor.Id));
        return JobAnswer.Of(survivor.Name);

        int Surplus(Member member) => raft.VolumeOf(member.Name).Surplus;
    }

    public JobAnswer Administer(object request)
    {
        if (!HasQuorum)
            return JobAnswer.Failure("no etcd member responded");
        YieldLeadership();
        switch (request)
        {
            case EtcdAdministration.ReadMembers read:
                return List(read.Members, read.Stored);
            case EtcdAdministration.ReadKey read:
                return JobAnswer.Of(Read(read.Key));
            case not null when Full:
                return JobAnswer.Failure("etcdserver: mvcc: database space exceeded");
            case EtcdAdministration.ChangeMembers change:
                return Apply(change.Change) is { } refused ? JobAnswer.Failure(refused) : List(change.Members, stored: false);
            case EtcdAdministration.WriteKey write:
                Written(write.Key, write.Value);
                return JobAnswer.Done;
            case EtcdAdministration.ClearKeys clear:
                string[] keys = ["leader", "status", "sync", "failover", "failsafe", "initialize"];
                raft.Commit(static log => log with { Keys = log.Keys.Waive() });
                DeletedKeys.AddRange(keys.Select(key => $"{clear.Prefix}/{key}"));
                return JobAnswer.Done;
            default:
                throw new NotSupportedException($"{request}");
        }
    }

    public void Change(string member, Func<Member, Member> change) =>
        raft.Commit(log => log.With(log.Members.Single(m => m.Name == member).Id, change));

    private string? Apply(EtcdAdministration.MemberChange change)
    {
        switch (change.Action)
        {
            case "add" or "add-learner":
                bool votes = change.Action == "add";
                raft.Commit(log => log with { Members = log.Members.Add(new(raft.NewId(), "", [change.Urls.Single()], votes, !votes)) });
                return null;
            case "promote":
                Member learner = ById(change.Id!);
                if (!raft.Runs(learner))
                    return "etcdserver: can only promote a learner member which is in sync with leader";
                Change(learner.Name, static m => m with { Votes = true });
                return null;
            case "update":
                Change(ById(change.Id!).Name, m => m with { PeerUrls = change.Urls });
                return null;
            case "remove":
                raft.Commit(log => log.Without(m => $"{m.Id:x}" == change.Id));
                return null;
            case "move-leader":
                Lead(ById(change.Id!));
                return null;
            default:
                throw new NotSupportedException(change.Action);
        }
    }

    // As yield-leadership.sh in the image, which looks more often than a job takes. Which member it takes depends on their ids.
    private void YieldLeadership()
    {
        if (Leader is { } leader && postgresLeader() is { } other && HostIn(leader.Name) == HostIn(other))
            Lead(Members.Where(m => m != leader && m.Votes && raft.Runs(m)).MaxBy(static m => m.Id) ?? leader);
    }

    private void Lead(Member member)
    {
        if (member == Leader)
            return;
        if (++_transfers > 50)
            throw new InvalidOperationException("etcd's leadership goes back and forth");
        raft.Lead(member.Name);
    }

    private static string HostIn(string name) => name[(name.IndexOf('-', StringComparison.Ordinal) + 1)..];

    private Member ById(string id) => Members.Single(m => m.Id == ulong.Parse(id, NumberStyles.HexNumber, CultureInfo.InvariantCulture));

    private Member? Leader => Members.FirstOrDefault(m => m.Name == raft.Leader);

    private EtcdProbe.State? State(string name) =>
        Members.FirstOrDefault(m => m.Name == name && raft.Runs(m)) is { } member
            ? new(HasQuorum && member.Votes, member == Leader, 20480, "3.5.16", Full ? ["NOSPACE"] : [], CopyOf(member))
            : null;

    private int? CopyOf(Member member) =>
        HasQuorum && member.Votes && Members.Count(m => m.Votes && raft.Runs(m)) > 1 ? raft.VolumeOf(member.Name).Surplus : null;

    private JobAnswer List(IReadOnlyCollection<string> asked, bool stored)
    {
        List<Member> responding = [.. Members.Where(m => asked.Contains(m.Name) && raft.Runs(m))];
        if (responding.Count == 0)
            return JobAnswer.Failure("no etcd member responded");
        var members =
            from m in Members.OrderBy(static m => m.PeerUrl, StringComparer.Ordinal)
            let healthy = responding.Contains(m)
            select new RegisteredMember($"{m.Id:x}", m.Name, m.PeerUrl, !m.Votes, healthy, healthy && m == Leader)
            {
                StoredAsLearner = stored && m.Votes && m.StoredAsLearner,
                HostUrl = m.PeerUrls.ElementAtOrDefault(1),
            };
        return JobAnswer.Of(
            new EtcdCluster([.. members])
            {
                DatabaseRead = stored,
                Full = Full,
                ForgetsPromotions = true,
            }
        );
    }
}
