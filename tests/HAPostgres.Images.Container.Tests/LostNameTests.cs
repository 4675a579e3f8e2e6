using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>
/// After hosts have lost each other for seconds, Swarm's DNS lacks the names of the others' containers for up to a minute.
/// </summary>
public class LostNameTests
{
    /// <summary>A DNS that knows every name for three seconds from the first question on, and says then that there is none.</summary>
    private const string Dns = """
        import socket, time
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        server.bind(('127.0.0.1', 5300))
        begin = None
        while True:
            question, client = server.recvfrom(4096)
            begin = begin or time.monotonic()
            known = time.monotonic() < begin + 3
            # The header says one question, and one answer or none; the question stands as it came, up to the end of its type and class.
            asked = question[12:question.index(b'\0', 12) + 5]
            header = question[:2] + (b'\x81\x80' if known else b'\x81\x83') + bytes([0, 1, 0, known, 0, 0, 0, 0])
            answer = b'\xc0\x0c\0\x01\0\x01\0\0\0\0\0\x04\x7f\0\0\x01' if known else b''
            server.sendto(header + asked + answer, client)
        """;

    [LongFact]
    public async Task A_proxy_keeps_members_whose_names_are_gone()
    {
        string resolvers = Regex.Match(Example.Text("haproxy/haproxy.cfg"), "(?s)\nresolvers swarm\n(.*?)\n\n").Groups[1].Value;
        Dictionary<string, string> files = new()
        {
            ["/test/haproxy.cfg"] = $"""
                resolvers swarm
                {resolvers.Replace("127.0.0.11:53", "127.0.0.1:5300", StringComparison.Ordinal)}
                defaults
                {RenderedProxy.Defaults}
                listen members
                  bind 127.0.0.1:5000
                  server known member:5300

                """,
        };
        await using Companion dns = await Companion.Start(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            new Dictionary<string, string>(),
            "python3",
            "-c",
            Dns
        );

        (int code, string output) = await ToolImage.Run(
            $"hapostgres/haproxy:{ProductVersion.Text}",
            """
            timeout 40 haproxy -f /test/haproxy.cfg >/tmp/log 2>&1
            grep -o 'Server members/known .*' /tmp/log || cat /tmp/log
            """,
            files,
            dns.Options
        );

        Assert.True(code == 0, output);
        Assert.Matches(@"\AServer members/known \('member'\) is UP/READY \(resolves again\)\.\n", output);
        Assert.DoesNotContain("maintenance", output, StringComparison.Ordinal);
    }
}
