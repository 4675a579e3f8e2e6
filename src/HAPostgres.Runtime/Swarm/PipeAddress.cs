namespace HAPostgres.Runtime.Swarm;

/// <summary>A Windows named pipe. The docker command and the client library each accept only their own spelling.</summary>
internal sealed record PipeAddress(string Server, string Name)
{
    public string ForDocker => $"npipe:////{Server}/pipe/{Name}";

    public Uri ForClient => new($"npipe://{Server}/pipe/{Name}");

    public static PipeAddress? TryParse(string address) =>
        address.Split(['/', '\\'], StringSplitOptions.RemoveEmptyEntries) is ["npipe:", var server, "pipe", var name]
        && (server == "." || Uri.CheckHostName(server) is UriHostNameType.Dns or UriHostNameType.IPv4)
        && Uri.CheckHostName(name) == UriHostNameType.Dns
            ? new(server == "localhost" ? "." : server, name)
            : null;
}
