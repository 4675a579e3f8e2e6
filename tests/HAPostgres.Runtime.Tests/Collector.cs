using System.Net;
using System.Text;

namespace HAPostgres.Runtime.Tests;

/// <summary>Takes traces by OTLP over HTTP on the loopback interface, and reads what the tests ask of them.</summary>
internal sealed class Collector : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly List<Span> _spans = [];
    private readonly CancellationTokenSource _end = new();
    private readonly Task _work;

    public Collector()
    {
        Address = $"http://127.0.0.1:{TestPorts.Reserve()}/";
        _listener.Prefixes.Add(Address);
        _listener.Start();
        _work = WorkAsync();
    }

    public string Address { get; }

    /// <summary>Of the sender: service.name and the like.</summary>
    public Dictionary<string, string> Resource { get; } = [];

    public IReadOnlyList<Span> Spans => _spans;

    public void Dispose()
    {
        _end.Cancel();
        _work.Wait();
        _listener.Close();
        _end.Dispose();
    }

    private async Task WorkAsync()
    {
        while (true)
        {
            HttpListenerContext request;
            try
            {
                request = await _listener.GetContextAsync().WaitAsync(_end.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            using MemoryStream body = new();
            await request.Request.InputStream.CopyToAsync(body);
            if (request.Request.Url!.AbsolutePath == "/v1/traces")
                Take(body.ToArray());
            request.Response.Close();
        }
    }

    /// <summary>By the numbers of opentelemetry/proto/collector/trace/v1 and trace/v1.</summary>
    private void Take(byte[] request)
    {
        foreach (byte[] resourceSpans in Fields(request, 1))
        {
            foreach ((string key, string value) in Attributes(Fields(resourceSpans, 1).Single(), 1))
                Resource[key] = value;
            foreach (byte[] span in Fields(resourceSpans, 2).SelectMany(static scope => Fields(scope, 2)))
            {
                byte[] status = Fields(span, 15).SingleOrDefault() ?? [];
                _spans.Add(
                    new Span(
                        Convert.ToHexString(Fields(span, 1).Single()),
                        Convert.ToHexString(Fields(span, 2).Single()),
                        Convert.ToHexString(Fields(span, 4).SingleOrDefault() ?? []),
                        Text(Fields(span, 5)),
                        Attributes(span, 9),
                        Passed: Fields(status, 3).SingleOrDefault() is [1],
                        Text(Fields(status, 2))
                    )
                );
            }
        }
    }

    private static Dictionary<string, string> Attributes(byte[] message, int field) =>
        Fields(message, field).ToDictionary(static a => Text(Fields(a, 1)), static a => Text(Fields(Fields(a, 2).Single(), 1)));

    private static string Text(IEnumerable<byte[]> fields) => Encoding.UTF8.GetString(fields.SingleOrDefault() ?? []);

    /// <returns>The values of one field of a message of Protocol Buffers; of a number its lowest byte.</returns>
    private static IEnumerable<byte[]> Fields(byte[] message, int field)
    {
        int at = 0;
        while (at < message.Length)
        {
            ulong tag = Number();
            byte[] value = (tag & 7) switch
            {
                0 => [(byte)Number()],
                1 => Bytes(8),
                2 => Bytes((int)Number()),
                _ => Bytes(4),
            };
            if ((int)(tag >> 3) == field)
                yield return value;
        }

        ulong Number()
        {
            ulong number = 0;
            for (int shift = 0; ; shift += 7)
            {
                byte next = message[at++];
                number |= (ulong)(next & 0x7f) << shift;
                if (next < 0x80)
                    return number;
            }
        }

        byte[] Bytes(int count) => message[at..(at += count)];
    }

    /// <param name="Failure">What its status says; empty where it says nothing.</param>
    internal sealed record Span(
        string Trace,
        string Id,
        string Parent,
        string Name,
        IReadOnlyDictionary<string, string> Attributes,
        bool Passed,
        string Failure
    );
}
