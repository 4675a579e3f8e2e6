using System.Text;
using System.Text.Json;
using HAPostgres.Runtime.Dev;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public sealed class UserSecretsTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hapostgres-");

    private string FilePath => Path.Combine(_directory.FullName, "secrets.json");

    private UserSecrets Secrets => new(FilePath, Path.Combine(_directory.FullName, "keys"));

    [Theory, InlineData("utf-8"), InlineData("utf-16")]
    public void The_users_own_secrets_are_kept(string encoding)
    {
        File.WriteAllText(
            FilePath,
            "// mine\r\n{ \"Mail\": { \"Keys\": [\"é\", 2] }, \"db\": { \"port\": 1 }, }",
            Encoding.GetEncoding(encoding)
        );

        Secrets.Write(new Dictionary<string, string> { ["Db:Port"] = "2", ["Db:Old"] = "x" });
        Secrets.Write(new Dictionary<string, string> { ["Db:Port"] = "3" });
        Assert.Equal(["Mail:Keys:0=é", "Mail:Keys:1=2", "Db:Port=3"], Read());
        Secrets.Remove();
        Assert.Equal(["Mail:Keys:0=é", "Mail:Keys:1=2"], Read());
    }

    [Theory, InlineData("{ \"a\": "), InlineData("[]")]
    public void An_invalid_file_is_reported_and_not_changed(string text)
    {
        File.WriteAllText(FilePath, text);

        var error = Assert.Throws<DeployException>(() => Secrets.Write(new Dictionary<string, string> { ["a"] = "b" }));

        Assert.Contains(FilePath, error.Message, StringComparison.Ordinal);
        Assert.Equal(text, File.ReadAllText(FilePath));
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private IEnumerable<string> Read() =>
        JsonSerializer.Deserialize<Dictionary<string, string>>(File.ReadAllText(FilePath))!.Select(static s => $"{s.Key}={s.Value}");
}
