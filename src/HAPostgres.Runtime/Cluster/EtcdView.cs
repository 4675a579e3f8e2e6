namespace HAPostgres.Runtime.Cluster;

/// <param name="Healthy">Whether it answers a read that needs the quorum.</param>
public sealed record EtcdView(string Name, string Host, bool Healthy, bool Leader, ByteSize? DatabaseSize, string Version)
{
    /// <summary>Alarms that are on, whichever member raised them: NOSPACE, CORRUPT. Until they are ended etcd takes no writes.</summary>
    public EquatableArray<string> Alarms { get; init; }

    /// <summary>Members with the same data have the same number. It is null if the member was not compared with another one.</summary>
    internal int? Copy { get; init; }
}
