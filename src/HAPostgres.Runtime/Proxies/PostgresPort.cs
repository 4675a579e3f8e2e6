using System.Net.Sockets;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Proxies;

/// <summary>
/// Asks a port for TLS in PostgreSQL's way. Only a PostgreSQL or a pooler answers; a proxy without a server behind it hangs up.
/// </summary>
internal static class PostgresPort
{
    private static readonly ScaledLimit s_limit = ScaledLimit.Response(TimeSpan.FromSeconds(8));

    // Length 8 and the code of SSLRequest, 80877103.
    private static readonly byte[] s_request = [0, 0, 0, 8, 4, 210, 22, 47];

    /// <returns>Null where it answers; otherwise why it does not.</returns>
    public static async Task<string?> SilenceAsync(CommandContext context, string address, int port, CancellationToken cancel)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(context.Scale.Of(s_limit));
        try
        {
            using Stream stream = await context.Swarm.Transport.ConnectAsync(address, port, limit.Token);
            await stream.WriteAsync(s_request, limit.Token);
            byte[] answer = new byte[1];
            return await stream.ReadAsync(answer, limit.Token) == 1 && answer[0] is (byte)'S' or (byte)'N'
                ? null
                : "connection closed, no backend is available";
        }
        catch (Exception e) when (!cancel.IsCancellationRequested && e is SocketException or IOException or OperationCanceledException)
        {
            return e is OperationCanceledException
                ? $"no response within {context.Scale.Of(s_limit).TotalSeconds:0} s"
                : e.GetBaseException().Message.TrimEnd('.');
        }
    }
}
