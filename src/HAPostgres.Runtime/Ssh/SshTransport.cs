using Docker.DotNet.Handler.Abstractions;
using Microsoft.Extensions.Logging;

namespace HAPostgres.Runtime.Ssh;

/// <summary>Sends the Docker client's requests over a pool of SSH connections.</summary>
internal sealed class SshTransport : IDockerHandlerFactory<SshHost>
{
    private static readonly ScaledLimit s_loginLimit = ScaledLimit.Docker(TimeSpan.FromMinutes(1));

    /// <summary>A placeholder for request URLs. The name is never resolved.</summary>
    public static Uri Endpoint { get; } = new("http://docker.invalid");

    public ResolvedTransport CreateHandler(SshHost transportOptions, ResolvedClientOptions clientOptions, ILogger logger) =>
        new(new Handler(transportOptions), Endpoint);

    public ResolvedTransport CreateHandler(ResolvedClientOptions clientOptions, ILogger logger) => throw new NotSupportedException();

    public Task<WriteClosableStream> HijackStreamAsync(HttpContent content) => DuplexStream.OfAsync(content);

    private sealed class Handler : DelegatingHandler
    {
        private readonly CancellationTokenSource _lifetime = new();
        private bool _connected;

        public Handler(SshHost host)
        {
            CancellationToken lifetime = _lifetime.Token;
            InnerHandler = new SocketsHttpHandler
            {
                UseProxy = false,
                // .NET would cancel a login 5 s after another connection has served its request. On a slow host, the abandoned logins
                // accumulate until sshd rejects this machine.
                ConnectCallback = async (_, _) =>
                {
                    using CancellationTokenSource limit = new(host.Scale.Of(s_loginLimit));
                    return await SshConnection.OpenAsync(host, [], lifetime, limit.Token);
                },
            };
        }

        // After the first response, a failed login is a lost connection, which callers handle as for any other transport.
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
                _connected = true;
                return response;
            }
            catch (HttpRequestException e) when (!_connected && e.InnerException is DeployException failure)
            {
                throw failure;
            }
        }

        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            if (!disposing || _lifetime.IsCancellationRequested)
                return;
            _lifetime.Cancel();
            _lifetime.Dispose();
        }
    }
}
