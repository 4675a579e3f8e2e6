namespace HAPostgres.Runtime.Planning;

/// <summary>The parts of <see cref="ClusterState"/> that are read on request.</summary>
[Flags]
internal enum StateParts
{
    None = 0,
    Members = 1,
    Etcd = 1 << 1,
    EtcdSteps = 1 << 2,
    Learners = 1 << 3,
    Dynamic = 1 << 4,
    Settings = 1 << 5,
    Database = 1 << 6,
    Poolers = 1 << 7,
    Backups = 1 << 8,
    History = 1 << 9,
    Objects = 1 << 10,
    Certificates = 1 << 11,
    Access = 1 << 12,

    /// <summary>Extends <see cref="Access"/> to the applications' roles, which may need a job.</summary>
    Applications = 1 << 13,
    Record = 1 << 14,
    Errors = 1 << 15,
    Hosts = 1 << 16,
    Overlay = 1 << 17,
    PoolerLogins = 1 << 18,
    Upkeep = 1 << 19,

    /// <summary>Extends <see cref="Upkeep"/>. It is meaningless inside the swarm.</summary>
    OpenPorts = 1 << 20,
    Tests = 1 << 21,

    /// <summary>The pools, the connections, the resource usage and the drills. They are omitted if all services are stopped.</summary>
    Measurements = 1 << 22,

    /// <summary>Lets <see cref="Backups"/> use the facts that a repository has recorded, which may be a few minutes old.</summary>
    RecordedFacts = 1 << 23,
    Rejections = 1 << 24,
    Work = 1 << 26,
    Ports = 1 << 27,

    /// <summary>The nodes, services and tasks again.</summary>
    Swarm = 1 << 28,
    Activity = 1 << 29,
}
