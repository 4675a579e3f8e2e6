using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>Parts of the rendered HAProxy configuration, for tests that have servers of their own.</summary>
internal static class RenderedProxy
{
    private static readonly string s_text = Example.Text("haproxy/haproxy.cfg");

    public static string Defaults { get; } = Regex.Match(s_text, "(?s)\ndefaults\n(.*?)\n\n").Groups[1].Value;

    /// <returns>What the backend says before its servers, without the lines that name one.</returns>
    public static string Backend(string name) =>
        Regex.Replace(Regex.Match(s_text, $"(?s)\nbackend {name}\n(.*?)  server ").Groups[1].Value, "(?m)^.*srv_is_up.*\n", "");
}
