using System.Net.Security;
using System.Net.Sockets;
using HAPostgres.Runtime.Swarm;
using Npgsql;

namespace HAPostgres.InMemory;

/// <summary>Fails every connection immediately, with the exception that each client throws for a closed port.</summary>
internal sealed class ClosedPorts : IPortTransport
{
    public bool IsLocal(string address) => false;

    public string? SourceFor(string address) => "127.77.0.200";

    public Task<Stream> ConnectAsync(string address, int port, CancellationToken cancel) => Fail<Stream>(Refused(), cancel);

    public HttpMessageHandler CreateHandler(SslClientAuthenticationOptions tls, TimeSpan connectTimeout) => new Handler();

    public Task<NpgsqlConnection> OpenAsync(NpgsqlConnectionStringBuilder settings, CancellationToken cancel) =>
        Fail<NpgsqlConnection>(new NpgsqlException($"Failed to connect to {settings.Host}:{settings.Port}", Refused()), cancel);

    private static Task<T> Fail<T>(Exception failure, CancellationToken cancel) =>
        cancel.IsCancellationRequested ? Task.FromCanceled<T>(cancel) : Task.FromException<T>(failure);

    private static SocketException Refused() => new((int)SocketError.ConnectionRefused);

    private sealed class Handler : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Fail<HttpResponseMessage>(
                new HttpRequestException($"Connection refused ({request.RequestUri!.Authority})", Refused()),
                cancellationToken
            );
    }
}
