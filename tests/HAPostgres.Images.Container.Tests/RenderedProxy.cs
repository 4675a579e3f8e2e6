using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>Parts of the rendered HAProxy configuration, for tests that have servers of their own.</summary>
internal static class RenderedProxy
{
    private static readonly string s_text = Example.Text(
        "haproxy/haproxy.cfg",
        Example.Topology with
        {
            PgBouncer = Example.Topology.PgBouncer with { ReadPools = true },
        }
    );

    /// <summary>The configuration file that the image's entrypoint adds.</summary>
    public const string Scripts = "/usr/local/share/hapostgres/scripts.cfg";

    public static string Defaults { get; } = Regex.Match(s_text, "(?s)\ndefaults\n(.*?)\n\n").Groups[1].Value;

    /// <returns>What the backend says before its servers, without the lines that name one.</returns>
    public static string Backend(string name) =>
        Regex.Replace(Regex.Match(s_text, $"(?s)\nbackend {name}\n(.*?)  server ").Groups[1].Value, "(?m)^.*srv_is_up.*\n", "");

    /// <summary>Returns when HAProxy listens.</summary>
    public static async Task<Companion> Start(string configuration)
    {
        Companion proxy = await Companion.Start(
            $"hapostgres/haproxy:{ProductVersion.Text}",
            new Dictionary<string, string> { ["/test/haproxy.cfg"] = configuration },
            "bash",
            "-c",
            "haproxy -D -f /test/haproxy.cfg && touch /tmp/ready && sleep infinity"
        );
        await proxy.Read("/tmp/ready");
        return proxy;
    }
}
