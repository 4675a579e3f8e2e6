using System.Globalization;
using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Etcd;

/// <summary>Reads and changes etcd's list of members, by etcdctl in a one-shot service on the internal network.</summary>
internal sealed class EtcdAdministration(CommandContext context)
{
    private ClusterTopology Topology => context.Topology;

    public string PeerUrl(EtcdMember member) => $"https://{member.Name}.{Topology.Domain}:{Topology.Etcd.PeerPort}";

    /// <param name="names">Members that may answer: those of the manifest and those whose services exist.</param>
    /// <param name="patience">How long to wait for a quorum.</param>
    /// <param name="stored">Whether to read the members' databases too: each is copied over the network.</param>
    /// <returns>Not seen where no quorum answers.</returns>
    public async Task<Observation<EtcdCluster>> LookAsync(
        IReadOnlyCollection<string> names,
        TimeSpan patience,
        bool stored,
        CancellationToken cancel
    )
    {
        SwarmJobResult result = await RunAsync(names, "", null, patience, stored, cancel);
        return result.Succeeded ? Observation.Seen(Read(result.Lines)) : Observation.NotSeen<EtcdCluster>(result.Error);
    }

    /// <summary>
    /// Makes one change, again and again until etcd takes it: it refuses while its members are not all connected, or a learner is not
    /// caught up.
    /// </summary>
    /// <param name="change">Arguments of etcdctl.</param>
    /// <param name="at">The member to ask; null for any.</param>
    public async Task<EtcdCluster> ChangeAsync(IReadOnlyCollection<string> names, string change, string? at, CancellationToken cancel)
    {
        SwarmJobResult result = await RunAsync(
            names,
            change,
            at,
            context.Options.Timeout < s_changePatience ? context.Options.Timeout : s_changePatience,
            stored: false,
            cancel
        );
        result.ThrowIfFailed(
            $"'etcdctl {change}' failed",
            "No further changes were made. Check etcd with 'status', fix the cause, then run 'deploy' again to resume."
        );
        return Read(result.Lines);
    }

    /// <summary>Makes room in databases that are full, so that etcd takes writes again.</summary>
    /// <exception cref="DeployException">It did not succeed, or what is stored fills them by itself.</exception>
    public async Task<EtcdCluster> FreeRoomAsync(IReadOnlyCollection<string> names, CancellationToken cancel)
    {
        SwarmJobResult result = await RunAsync(Job("free-room", "etcd-free-room.sh", names, []) with { Limit = s_defragmentation }, cancel);
        string? reason = result.Succeeded ? null : result.Error;
        EtcdCluster? live = null;
        if (reason is null && (await LookAsync(names, s_changePatience, stored: false, cancel)).IsSeen(out live, out reason) && live.Full)
            reason = $"the stored data exceeds etcd.quotaBackend ({Topology.Etcd.QuotaBackend})";
        return live is { Full: false }
            ? live
            : throw DeployException.Failed(
                $"The etcd database is full and rejects writes. Could not free any space: {reason}.",
                "If an etcd member is down, bring it back. If the data exceeds the quota, another application is writing to etcd: "
                    + "delete its keys or raise etcd.quotaBackend. Then run 'deploy' again."
            );
    }

    /// <summary>Reads a key whose value is one line, and writes the changed value.</summary>
    public async Task UpdateAsync(string key, Func<string, string> change, CancellationToken cancel)
    {
        string[] names = [.. Topology.Etcd.Members.Select(static m => m.Name)];
        SwarmJobResult result = await RunAsync(names, $"get {key} --print-value-only", null, s_changePatience, stored: false, cancel);
        string? value = ValueOf(result);
        if (value is not null)
            result = await RunAsync(names, $"put {key}", null, s_changePatience, stored: false, cancel, change(value));
        if (value is null || !result.Succeeded)
            throw DeployException.Failed(
                $"Could not update etcd key {key}: {(result.Succeeded ? "it does not exist" : result.Error)}.",
                "Run 'status' to check the etcd members."
            );
    }

    /// <summary>Reads a key whose value is one line, without waiting for a quorum.</summary>
    /// <returns>An empty string if the key does not exist.</returns>
    public async Task<string> GetAsync(string key, CancellationToken cancel)
    {
        string[] names = [.. Topology.Etcd.Members.Select(static m => m.Name)];
        SwarmJobResult result = await RunAsync(names, $"get {key} --print-value-only", null, TimeSpan.Zero, stored: false, cancel);
        result.ThrowIfFailed($"Could not read etcd key {key}", "Run 'status' to check the etcd members.");
        return ValueOf(result) ?? "";
    }

    private static string? ValueOf(SwarmJobResult result) =>
        result.Lines.Select(static l => l.Split('|', 2)).FirstOrDefault(static r => r is ["value", not ""])?[1];

    internal static EtcdCluster Read(IReadOnlyList<string> lines)
    {
        string[][] rows = [.. lines.Select(static l => l.Split('|', 4))];
        string list = rows.First(static r => r[0] == "list")[1];
        List<EtcdMemberState> states =
        [
            .. rows.Where(static r => r is ["member", _, _, { Length: > 0 }]).Select(static r => EtcdMemberState.Read(r[2] == "yes", r[3])),
        ];
        HashSet<string> learners = [.. rows.Where(static r => r[0] == "stored").Select(static r => StoredLearner(r[2])).OfType<string>()];
        using JsonDocument document = JsonDocument.Parse(list);
        return new EtcdCluster([
            .. document
                .RootElement.GetProperty("members")
                .EnumerateArray()
                .Select(m => Member(m, states, learners))
                .OrderBy(static m => m.PeerUrl, StringComparer.Ordinal),
        ])
        {
            DatabaseRead = rows.Any(static r => r[0] == "read"),
            Full = states.Any(static s => s.Full),
            ForgetsPromotions = states.Any(static s => s.ForgetsPromotions),
        };
    }

    // Fields that are empty or false are left out.
    private static RegisteredMember Member(JsonElement member, IReadOnlyList<EtcdMemberState> states, HashSet<string> learners)
    {
        string id = Hex(member.GetProperty("ID").GetUInt64());
        EtcdMemberState? state = states.FirstOrDefault(s => s.Id == id);
        bool learner = IsLearner(member);
        return new RegisteredMember(
            id,
            member.TryGetProperty("name", out JsonElement name) ? name.GetString() ?? "" : "",
            member.GetProperty("peerURLs")[0].GetString() ?? "",
            learner,
            learner ? state is not null : state is { Healthy: true },
            state is { Leads: true }
        )
        {
            StoredAsLearner = !learner && learners.Contains(id),
            HostUrl = member.GetProperty("peerURLs") is var urls && urls.GetArrayLength() > 1 ? urls[1].GetString() : null,
        };
    }

    /// <param name="entry">Of the bucket "members" in a member's database.</param>
    /// <returns>The member's id, where the entry has it as a learner.</returns>
    private static string? StoredLearner(string entry)
    {
        using JsonDocument document = JsonDocument.Parse(entry);
        return IsLearner(document.RootElement) ? Hex(document.RootElement.GetProperty("id").GetUInt64()) : null;
    }

    private static bool IsLearner(JsonElement member) => member.TryGetProperty("isLearner", out JsonElement flag) && flag.GetBoolean();

    // As etcdctl takes and prints it.
    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    private static readonly TimeSpan s_changePatience = TimeSpan.FromSeconds(90);

    /// <summary>All members one after the other, each of up to 8 GB.</summary>
    private static readonly TimeSpan s_defragmentation = TimeSpan.FromMinutes(10);

    private Task<SwarmJobResult> RunAsync(
        IReadOnlyCollection<string> names,
        string change,
        string? at,
        TimeSpan patience,
        bool stored,
        CancellationToken cancel,
        string value = ""
    )
    {
        Dictionary<string, string> environment = new()
        {
            ["HAPG_AT"] = at is null ? "" : Endpoint(at),
            ["HAPG_CHANGE"] = change,
            ["HAPG_VALUE"] = value,
            ["HAPG_STORED"] = stored ? "yes" : "",
            ["HAPG_PATIENCE"] = ((int)patience.TotalSeconds).ToString(CultureInfo.InvariantCulture),
        };
        return RunAsync(Job("members", "etcd-members.sh", names, environment) with { Mounts = stored ? [s_room] : [] }, cancel);
    }

    private Task<SwarmJobResult> RunAsync(SwarmJob job, CancellationToken cancel) =>
        InternalJob.RunAsync(context, ServiceKind.Etcd, job, InternalJob.ClientCertificate, cancel);

    /// <summary>A volume without a name, which goes with the container: there a copy of each member's database has room.</summary>
    private static readonly Mount s_room = new() { Type = "volume", Target = "/var/lib/etcd" };

    private SwarmJob Job(string purpose, string script, IEnumerable<string> names, Dictionary<string, string> environment) =>
        new()
        {
            Purpose = purpose,
            Image = Topology.Etcd.Image,
            Script = SwarmJobScripts.Read(script),
            Environment = new Dictionary<string, string>(environment) { ["HAPG_ENDPOINTS"] = string.Join(' ', names.Select(Endpoint)) },
            Networks = [$"{Topology.Name}_{Topology.Networks.Internal}"],
        };

    private string Endpoint(string name) => $"https://{name}.{Topology.Domain}:{Topology.Etcd.ClientPort}";
}

/// <summary>
/// What one member says of itself, in the JSON of <c>etcdctl endpoint status</c>: its columns of text are other ones in etcd 3.6.
/// </summary>
/// <param name="Healthy">Whether it answers a read that needs the quorum.</param>
/// <param name="Full">Whether the alarm is on with which etcd refuses writes, since the database of a member is full.</param>
/// <param name="ForgetsPromotions">See <see cref="EtcdCluster.ForgetsPromotions"/>.</param>
internal sealed record EtcdMemberState(string Id, bool Healthy, bool Leads, bool Full, bool ForgetsPromotions)
{
    private static readonly System.Version s_firstToForget = new(3, 5, 1);
    private static readonly System.Version s_lastToForget = new(3, 5, 19);

    public static EtcdMemberState Read(bool healthy, string json)
    {
        JsonElement status = JsonElement.Parse(json)[0].GetProperty("Status");
        ulong id = status.GetProperty("header").GetProperty("member_id").GetUInt64();
        return new EtcdMemberState(
            id.ToString("x", CultureInfo.InvariantCulture),
            healthy,
            status.TryGetProperty("leader", out JsonElement leader) && leader.GetUInt64() == id,
            EtcdProbe.Alarms(status).Contains("NOSPACE"),
            status.TryGetProperty("version", out JsonElement version)
                && System.Version.TryParse(version.GetString(), out System.Version? running)
                && running >= s_firstToForget
                && running <= s_lastToForget
        );
    }
}
