using System.Text.Json;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.DatabaseRestore;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Leaders;
using HAPostgres.Runtime.Workflows.Members;
using HAPostgres.Runtime.Workflows.Restore;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.InMemory;

/// <summary>Cases that the real agent and the in-memory swarm must both pass, on a healthy three-host cluster with a repository.</summary>
internal sealed class AgentContract(CommandContext context, CancellationToken cancel)
{
    private readonly List<string> _violations = [];

    private ClusterTopology Topology => context.Topology;

    private InternalJob Job =>
        new(context)
        {
            Secrets = [.. PatroniApi.Secrets, .. RolePassword.Own(Topology).Select(static r => r.Target)],
            Networks = [Topology.Networks.Application, $"{Topology.Name}_{Topology.Networks.Internal}"],
        };

    /// <returns>The cases that failed, with their responses.</returns>
    public async Task<IReadOnlyList<string>> RunAsync()
    {
        ClusterView view = (await MemberProbe.LookAsync(context, cancel)).Need("The cluster", "");
        await PatroniAsync(view.Leader!.Name, [.. view.Replicas.Select(static m => m.Name)]);
        await EtcdAsync([.. Topology.Etcd.Members.Select(static m => m.Name)]);
        await PostgresAsync(view.Leader.Name, Topology.Postgres.Databases[0]);
        await StorageAsync(Topology.Patroni.Members[0]);
        return _violations;
    }

    private async Task PatroniAsync(string leader, string[] replicas)
    {
        await ReturnsAsync(new MemberProbe.Request([leader, replicas[0], "absent"]), r =>
            r.States.Values[leader] == new MemberLife(true, "primary, running")
            && !r.States.Values[replicas[0]].Leads
            && r.States.Errors.Keys.SequenceEqual(["absent"])
            && r.Views.Values.Count == 2
        );
        await ReturnsAsync(new PatroniApi.Request([leader, replicas[0]], Each: false, "POST", "/reinitialize", "{}", 30), r =>
            r.SequenceEqual([new(leader, 503, "I am the leader, can not reinitialize")])
        );
        await FailsAsync(new PatroniApi.Request(["absent"], Each: false, "GET", "/patroni", "", 5), PatroniApi.NotSent);
        await FailsAsync(new Switchover.Move(replicas[0], replicas[1], Standby: false, Hold: true, Drain: false, 60, 120), "rejected");
        await ReturnsAsync(new Poolers.Request(Resume: false), static r => r.Values.Values.Count(static p => p.State == "active") == 3);
        await ReturnsAsync(new ReplayRelease.Request(replicas[0]), static warnings => warnings is []);
        await FailsAsync(new ImportProgress.Request("status"), "failed");
    }

    private async Task EtcdAsync(string[] members)
    {
        await ReturnsAsync(new EtcdProbe.Request([.. members, "absent"], members, 30), r =>
            r["absent"] is null && members.All(m => r[m] is { Healthy: true, Alarms: [], Size: > 0, Copy: 0 })
        );
        await ReturnsAsync(new EtcdAdministration.ReadMembers(members, Stored: false, 30), r =>
            r is { DatabaseRead: false, Full: false }
            && r.Voters.Where(static m => m.Healthy).Select(static m => m.Name).SequenceEqual(members)
        );
        await ReturnsAsync(new EtcdAdministration.ChangeMembers(members, new("remove", "1"), 30), static r => r.Members.Count == 3);
        await ReturnsAsync(new ClusterRecord.Request(members, new EtcdAdministration(context).Prefix), static r =>
            r is { Lost: false, Configuration.Length: > 0 }
        );
        await ReturnsAsync(new EtcdAdministration.ReadKey(members, "/absent", 30), static r => r.Length == 0);
    }

    private async Task PostgresAsync(string leader, DatabaseTopology database)
    {
        Dictionary<string, string> wrong = new() { [Topology.Postgres.MonitorUser] = "rewind_password" };
        await ReturnsAsync(new ServerAccess.Request(wrong, [database.Name]), r =>
            r.Single(static s => s.Primary) is { Barriers: [] } primary
            && primary.Name == leader
            && primary.WrongPasswords.SequenceEqual(wrong.Keys)
        );
        await ReturnsAsync(new MemberWork.Request(), static r => r.Values.Values.Count(static w => !w.ReplayPaused) == 3);
        await ReturnsAsync(new LeaderLosses.Request(leader), static r => r is { ClosedDatabases: [], Slots: [] });
        await ReturnsAsync(new MemberActivity.Request(), r =>
            r.Values.Count == 3 && r.Values.All(m => m.Value.Primary == (m.Key == leader) && m.Value.Queues is [])
        );
        await ReturnsAsync(new ServerSettings.Request(), static r =>
            r.Values.Values.Count(static s => s["max_connections"] is { NeedsRestart: true, PendingRestart: false, Altered: false }) == 3
        );
        await ReturnsAsync(new DeclaredObjects.ReadObjects([], [database.Name], Standby: false), r =>
            r.Contains(new("database", database.Name, "owner", "", database.Owner))
        );
        await ReturnsAsync(new ObjectRemoval.Request(["absent"], [database.Name], Drop: false), static r =>
            r is [{ Kind: "database", Size: not null }]
        );
        await FailsAsync(new PasswordChange.Request(leader, new() { ["absent"] = "rewind_password" }, Waits: false, "", ""), "failed");
        await ReturnsAsync(new FinalWal.Switch(), r => r == leader);
        await ReturnsAsync(new DatabaseJobs.ListDatabases(), static r =>
            r.Length > 0 && r.All(static d => d is { Oid: > 0, Attached: [] })
        );
        await FailsAsync(new DatabaseJobs.Publish(0, "absent", null, ""), "lost");
    }

    private async Task StorageAsync(PatroniMember member)
    {
        await ReturnsAsync(new ResourceProbe.ReadRecords(), r =>
            r.Values[member.Name].Count(u => u.Memory > 0 && (u.Service == member.Name || u.Service == ServiceNames.PgBouncer)) == 2
        );
        AgentClient agent = new(context);
        SwarmJob host = HostJob.On(await BackupProbe.NodeAsync(context, "patroni", member.Host, cancel));
        HostProbe.Request probe = new([], ["absent"], [member.DataDirectory, "/absent"]);
        Check(probe, await agent.RunAsync(probe, host, cancel), r =>
            r is { EngineReached: true, Volumes: [], Directories: [{ Content: "postgres", Ready: true } data, { Content: "missing" }] }
            && data.Mark == new DirectoryMark(Topology.Name, member.Name)
        );
        MemberData.Discard discard = new();
        Check(discard, await agent.RunAsync(discard, await new MemberData(context).JobAsync(member.Name, cancel), cancel), static r =>
            r is []
        );
        ArchiveOwnership.Request owner = new(["show"], context.Swarm.SwarmId);
        RepositoryJob repository = new(context, Topology.Backup!.Repositories[0]);
        Check(owner, await repository.RunAsync(owner, TimeSpan.FromMinutes(3), cancel), static r => r == "ours");
    }

    private async Task ReturnsAsync<T>(IAgentRequest<T> request, Predicate<T> expected) =>
        Check(request, await Job.RunAsync(request, cancel), expected);

    private async Task FailsAsync<T>(IAgentRequest<T> request, string code)
    {
        if (await Job.RunAsync(request, cancel) is var result && result.Code != code)
            Check(request, result, static _ => false);
    }

    private void Check<T>(IAgentRequest<T> request, AgentResult<T> result, Predicate<T> expected)
    {
        string function = AgentJobAttribute.Of(request).Function;
        if (!result.Succeeded)
            _violations.Add($"{function} failed with '{result.Code}': {result.Error}");
        else if (!expected(result.Value))
            _violations.Add($"{function} returned {JsonSerializer.Serialize(result.Value)}");
    }
}
