using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>
/// Patroni's view of the cluster through the proxies' published status port. The server must prove the cluster's own authority; its
/// name is not checked, since an operator may reach a host by any address.
/// </summary>
internal sealed class StatusPort : IDisposable
{
    private readonly HttpClient _http;
    private readonly string _caPath;

    /// <summary>Two while it is replaced.</summary>
    private readonly X509Certificate2Collection _authorities = [];
    private readonly string _user;
    private readonly IReadOnlyList<string> _passwords;

    /// <summary>Why a server's certificate was refused, by address: the exception of the handshake does not say it.</summary>
    private readonly ConcurrentDictionary<string, string> _refused = new();

    /// <param name="caPath">The certificate of the cluster's authority, in PEM.</param>
    /// <param name="passwords">One; two while it changes.</param>
    /// <param name="limit">For one request.</param>
    public StatusPort(IPortTransport transport, string caPath, string user, IReadOnlyList<string> passwords, TimeSpan limit)
    {
        (_user, _passwords) = (user, passwords);
        _caPath = caPath;
        _authorities.ImportFromPemFile(caPath);
        SslClientAuthenticationOptions tls = new()
        {
            RemoteCertificateValidationCallback = (sender, certificate, _, _) => Trusts(((SslStream)sender).TargetHostName, certificate),
        };
        _http = new HttpClient(transport.CreateHandler(tls, limit)) { Timeout = limit };
    }

    public async Task<Observation<ClusterView>> LookAsync(string address, int port, CancellationToken cancel)
    {
        try
        {
            using HttpResponseMessage response = await AskAsync(address, port, cancel);
            return response.StatusCode switch
            {
                HttpStatusCode.OK => Observation.Seen(ClusterView.Parse(await response.Content.ReadAsStringAsync(cancel))),
                HttpStatusCode.Unauthorized => Observation.NotSeen<ClusterView>(
                    "HAPROXY_STATS_PASSWORD in .env was rejected because it differs from the Swarm secret (run 'secrets fetch')"
                ),
                HttpStatusCode.ServiceUnavailable => Observation.NotSeen<ClusterView>(
                    "HTTP 503, the proxy cannot reach any Patroni member"
                ),
                _ => Observation.NotSeen<ClusterView>($"HTTP {(int)response.StatusCode}"),
            };
        }
        catch (Exception e)
            when (!cancel.IsCancellationRequested && e is HttpRequestException or OperationCanceledException or IOException or JsonException
            )
        {
            return Observation.NotSeen<ClusterView>(Reason(address, e));
        }
    }

    private async Task<HttpResponseMessage> AskAsync(string address, int port, CancellationToken cancel)
    {
        for (int attempt = 0; ; attempt++)
        {
            string credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{_user}:{_passwords[attempt]}"));
            using HttpRequestMessage request = new(HttpMethod.Get, new UriBuilder("https", address, port, "/cluster").Uri)
            {
                Headers = { Authorization = new AuthenticationHeaderValue("Basic", credentials) },
            };
            HttpResponseMessage response = await _http.SendAsync(request, cancel);
            if (response.StatusCode != HttpStatusCode.Unauthorized || attempt + 1 == _passwords.Count)
                return response;
            response.Dispose();
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        foreach (X509Certificate2 authority in _authorities)
            authority.Dispose();
    }

    private string Reason(string address, Exception e) =>
        (e, e.GetBaseException()) switch
        {
            // The limit of the connection is as long as that of the request: either may end first.
            (OperationCanceledException, _) or (_, TimeoutException) => $"no response within {_http.Timeout.TotalSeconds:0.#} s",
            (JsonException, _) => "the response is not a Patroni cluster status",
            (_, AuthenticationException) when _refused.TryGetValue(address, out string? why) => why,
            (_, SocketException { SocketErrorCode: SocketError.ConnectionRefused }) => "connection refused",
            (_, var cause) => cause.Message.TrimEnd('.'),
        };

    private bool Trusts(string address, X509Certificate? certificate)
    {
        if (certificate is null)
            return Refuse("the server presented no certificate");
        using X509Chain chain = new();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(_authorities);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        using X509Certificate2 leaf = new(certificate);
        if (chain.Build(leaf))
            return true;
        return Refuse(
            chain.ChainStatus.All(static s => s.Status == X509ChainStatusFlags.NotTimeValid)
                ? $"the server certificate is valid from {leaf.NotBefore.ToUniversalTime():u} to {leaf.NotAfter.ToUniversalTime():u}, "
                    + $"but the time on this machine is {DateTime.UtcNow:u}"
                : $"the server certificate is not signed by {_caPath}"
        );

        bool Refuse(string why)
        {
            _refused[address] = why;
            return false;
        }
    }
}
