using System.Reflection;
using System.Text.RegularExpressions;
using Npgsql;

namespace HAPostgres.Cluster.Work;

/// <summary>The connection strings of docs/connecting.md, with the addresses and names of a target.</summary>
internal static partial class ConnectionStrings
{
    private static readonly Lazy<Assembly> s_program = new(static () => Assembly.Load(File.ReadAllBytes(ExampleSwarm.Program)));

    /// <summary>Calls the generated method in the example's program.</summary>
    public static string Npgsql(Target target)
    {
        MethodInfo generated = s_program
            .Value.GetType($"Deploy.SaasodooDbInfra+Endpoints+{target.Endpoint}", throwOnError: true)!
            .GetMethod("ConnectionString", [typeof(string), typeof(string), typeof(string), typeof(string)])!;
        string text = (string)generated.Invoke(null, [Target.Role, Target.Role, target.Password, target.RootCertificate])!;
        return new NpgsqlConnectionStringBuilder(text) { Host = string.Join(',', target.Hosts), Port = target.Port }.ConnectionString;
    }

    public static string Libpq(Target target) => FromManual(LibpqExample(), target);

    public static string Jdbc(Target target) => FromManual(JdbcExample(), target);

    private static string FromManual(Regex example, Target target)
    {
        Match match = example.Match(File.ReadAllText(Path.Combine(Repository.Root, "docs", "connecting.md")));
        if (!match.Success)
            throw new InvalidOperationException($"docs/connecting.md has no line that matches {example}");
        return Placeholder()
            .Replace(match.Groups[1].Value, placeholder => placeholder.Value switch
                {
                    "6432" => $"{target.Port}",
                    "shop" => Target.Role,
                    "ca.crt" => target.RootCertificate,
                    string host => target.Hosts[(host[0] - 'a') % target.Hosts.Length],
                });
    }

    [GeneratedRegex("^psql \"(host=.+)\"$", RegexOptions.Multiline)]
    private static partial Regex LibpqExample();

    [GeneratedRegex("^(jdbc:postgresql:.+)$", RegexOptions.Multiline)]
    private static partial Regex JdbcExample();

    [GeneratedRegex(@"\b([abc]|6432|shop|ca\.crt)\b")]
    private static partial Regex Placeholder();
}
