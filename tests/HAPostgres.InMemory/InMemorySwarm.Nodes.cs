using Docker.DotNet.Models;
using static HAPostgres.InMemory.EngineRefusals;

namespace HAPostgres.InMemory;

/// <summary>The nodes of the swarm.</summary>
internal sealed partial class InMemorySwarm
{
    private readonly List<NodeListResponse> _nodes = [];

    /// <summary>Whether the manager lists its nodes, with which every look begins.</summary>
    public bool ManagerAnswers { get; set; } = true;

    public IReadOnlyList<NodeListResponse> Nodes => [.. _nodes];

    /// <summary>A node whose published ports answer nobody on this machine.</summary>
    public void Join(string host) =>
        _nodes.Add(
            new NodeListResponse
            {
                ID = NewId("node"),
                Version = Next(),
                Spec = new NodeUpdateParameters
                {
                    Name = "",
                    Role = "manager",
                    Availability = "active",
                    Labels = new Dictionary<string, string>(),
                },
                Description = new NodeDescription
                {
                    Hostname = host,
                    Platform = new() { OS = "linux", Architecture = "aarch64" },
                    Engine = new EngineDescription { EngineVersion = "28.5.2" },
                    // The size that is assumed for a host without "memory" and "cpus".
                    Resources = new SwarmResources { NanoCPUs = 2_000_000_000, MemoryBytes = 4L << 30 },
                },
                Status = new NodeStatus { State = "ready", Addr = $"127.77.0.{_nodes.Count + 1}" },
                ManagerStatus = new ManagerStatus { Leader = _nodes.Count == 0, Reachability = "reachable" },
            }
        );

    public void RemoveNode(string host) => _nodes.RemoveAll(n => n.Description!.Hostname == host);

    /// <summary>A node that the managers no longer hear of, or hear of again.</summary>
    public void SetState(string host, string state)
    {
        lock (_lock)
        {
            NodeListResponse node = _nodes.Single(n => n.Description!.Hostname == host);
            node.Status!.State = state;
            if (InMemoryTasks.IsReady(node))
                _tasks.Return(node);
            _tasks.Reconcile(_services);
        }
    }

    public IList<NodeListResponse> ListNodes() =>
        ManagerAnswers ? [.. _nodes.Select(Shown)] : throw new HttpRequestException("Connection refused (memory:2376)");

    public NodeListResponse InspectNode(string id) => Shown(Node(id));

    public void UpdateNode(string id, ulong version, NodeUpdateParameters spec) => Change("label", Node(id).Description!.Hostname!, () =>
        {
            NodeListResponse node = Node(id);
            if (node.Version!.Index != version)
                throw OutOfSequence();
            node.Spec = Copy(spec);
            node.Version = Next();
            _tasks.Reconcile(_services);
            return true;
        });

    /// <summary>Copies the parts that the product or the swarm changes in place.</summary>
    private static NodeListResponse Shown(NodeListResponse node) =>
        new()
        {
            ID = node.ID,
            Version = node.Version,
            Spec = Copy(node.Spec),
            Description = node.Description,
            Status = new NodeStatus { State = node.Status!.State, Addr = node.Status.Addr },
            ManagerStatus = node.ManagerStatus,
        };

    private NodeListResponse Node(string id) => _nodes.Find(n => n.ID == id) ?? throw NotFound($"node {id} not found");
}
