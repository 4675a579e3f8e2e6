using System.Globalization;
using HAPostgres.Runtime.Etcd;

namespace HAPostgres.InMemory;

/// <summary>etcd's list of members, and who of them runs.</summary>
/// <param name="runs">Whether a container of a member's service runs.</param>
/// <param name="postgresLeader">The member of Patroni that leads.</param>
internal sealed class InMemoryEtcd(ClusterTopology topology, Func<string, bool> runs, Func<string?> postgresLeader)
{
    private readonly List<Member> _members = [];
    private ulong _lastId = 0x1000;
    private int _transfers;

    public IReadOnlyList<Member> Members => _members;

    public List<string> DeletedKeys { get; } = [];

    /// <summary>Whether the alarm is on with which it refuses every write.</summary>
    public bool Full { get; set; }

    /// <summary>Whether compaction and defragmentation make room.</summary>
    public bool HasRoom { get; set; } = true;

    /// <summary>Gets each key that is written, and its value.</summary>
    public Action<string, string> Written { get; set; } = static (_, _) => { };

    /// <summary>Returns the value of a key.</summary>
    public Func<string, string> Read { get; set; } = static _ => "";

    public bool HasQuorum => _members.Count(m => m.Votes && Healthy(m)) > _members.Count(static m => m.Votes) / 2;

    /// <summary>The first members found the cluster that their settings name.</summary>
    public void Found(string initialCluster)
    {
        if (_members.Count > 0)
            return;
        foreach (string[] member in initialCluster.Split(',').Select(static m => m.Split('=', 2)))
            _members.Add(new Member(++_lastId, member[1]) { Name = member[0] });
    }

    /// <summary>A member that was added learns its name when its container starts.</summary>
    public void Settle()
    {
        foreach (Member member in _members.Where(m => m.Name.Length == 0 && runs(NameIn(m.PeerUrl))))
            member.Name = NameIn(member.PeerUrl);
    }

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
                DeletedKeys.AddRange(keys.Select(key => $"{clear.Prefix}/{key}"));
                return JobAnswer.Done;
            default:
                throw new NotSupportedException($"{request}");
        }
    }

    private string? Apply(EtcdAdministration.MemberChange change)
    {
        switch (change.Action)
        {
            case "add" or "add-learner":
                bool votes = change.Action == "add";
                _members.Add(new Member(++_lastId, change.Urls.Single()) { Votes = votes, StoredAsLearner = !votes });
                return null;
            case "promote":
                Member learner = ById(change.Id!);
                if (!Healthy(learner))
                    return "etcdserver: can only promote a learner member which is in sync with leader";
                learner.Votes = true;
                return null;
            case "update":
                ById(change.Id!).PeerUrls = change.Urls;
                return null;
            case "remove":
                _members.RemoveAll(m => $"{m.Id:x}" == change.Id);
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
            Lead(_members.Where(m => m != leader && m.Votes && Healthy(m)).MaxBy(static m => m.Id) ?? leader);
    }

    private void Lead(Member member)
    {
        if (member == Leader)
            return;
        if (++_transfers > 50)
            throw new InvalidOperationException("etcd's leadership goes back and forth");
        _members.Remove(member);
        _members.Insert(0, member);
    }

    private static string HostIn(string name) => name[(name.IndexOf('-', StringComparison.Ordinal) + 1)..];

    private Member ById(string id) => _members.Single(m => m.Id == ulong.Parse(id, NumberStyles.HexNumber, CultureInfo.InvariantCulture));

    // The first voter that runs leads.
    private Member? Leader => _members.Find(m => m.Votes && Healthy(m));

    private bool Healthy(Member member) => member.Name.Length > 0 && runs(member.Name);

    private EtcdProbe.State? State(string name) =>
        _members.Find(m => m.Name == name && Healthy(m)) is { } member
            ? new(HasQuorum && member.Votes, member == Leader, 20480, "3.5.16", Full ? ["NOSPACE"] : [])
            : null;

    private JobAnswer List(IReadOnlyCollection<string> asked, bool stored)
    {
        Settle();
        List<Member> responding = _members.FindAll(m => asked.Contains(m.Name) && Healthy(m));
        if (responding.Count == 0)
            return JobAnswer.Failure("no etcd member responded");
        var members =
            from m in _members.OrderBy(static m => m.PeerUrl, StringComparer.Ordinal)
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

    private string NameIn(string url) => new Uri(url).Host[..^(topology.Domain.Length + 1)];

    internal sealed class Member(ulong id, string peerUrl)
    {
        public ulong Id => id;

        public string PeerUrl => PeerUrls[0];

        public string[] PeerUrls { get; set; } = [peerUrl];

        public string Name { get; set; } = "";

        public bool Votes { get; set; } = true;

        /// <summary>In the database, where etcd 3.5.16 does not write a promotion.</summary>
        public bool StoredAsLearner { get; set; }
    }
}
