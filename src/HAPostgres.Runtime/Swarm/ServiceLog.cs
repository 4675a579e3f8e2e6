using Docker.DotNet.Models;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Reads logs of services, of any host, through the manager.</summary>
internal static class ServiceLog
{
    /// <summary>
    /// What Docker.DotNet says of the stream in which a manager tells why it has no log (Systemerr of Docker's stdcopy). It does not hand
    /// on what the stream says.
    /// </summary>
    private const string Refusal = "Unknown stream type: '3'";

    /// <summary>How long a manager may take to hand on what it has.</summary>
    public static readonly ScaledLimit Limit = ScaledLimit.Docker(TimeSpan.FromSeconds(15));

    /// <summary>
    /// The ID with which <c>GetServiceLogsAsync</c> requests <c>/tasks/ID/logs</c>. Docker.DotNet has no method for that endpoint.
    /// </summary>
    public static string SourceOf(TaskResponse task) => $"../tasks/{task.ID}";

    /// <exception cref="DeployException">The manager gets no log from a host of the service.</exception>
    public static async Task<T> ReadAsync<T>(string service, Func<Task<T>> read)
    {
        try
        {
            return await read();
        }
        catch (IOException e) when (e.GetBaseException().Message.Contains(Refusal, StringComparison.Ordinal))
        {
            throw DeployException.Failed(
                $"The Swarm manager could not get the logs of {service} from a host. The host is down, or the manager considers it down "
                    + "(moby/moby#35011).",
                "Check the hosts with 'docker node ls'. If the host is 'Ready', use 'docker service logs --follow' as a workaround, or "
                    + "restart its Docker Engine to fix the problem.",
                e
            );
        }
    }
}
