using System.Net.Security;
using System.Net.Sockets;
using HAPostgres.Runtime.Swarm;
using Npgsql;

namespace HAPostgres.InMemory;

/// <summary>Fails every connection immediately, with the exception that each client throws for a closed port.</summary>
internal sealed class ClosedPorts : IPortTransport
{
    public Task<Stream> ConnectAsync(string address, int port, CancellationToken cancel) => Task.FromException<Stream>(Refused());

    public HttpMessageHandler CreateHandler(SslClientAuthenticationOptions tls, TimeSpan connectTimeout) => new Handler();

    public Task<NpgsqlConnection> OpenAsync(NpgsqlConnectionStringBuilder settings, CancellationToken cancel) =>
        Task.FromException<NpgsqlConnection>(new NpgsqlException($"Failed to connect to {settings.Host}:{settings.Port}", Refused()));

    private static SocketException Refused() => new((int)SocketError.ConnectionRefused);

    private sealed class Handler : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromException<HttpResponseMessage>(
                new HttpRequestException($"Connection refused ({request.RequestUri!.Authority})", Refused())
            );
    }
}
