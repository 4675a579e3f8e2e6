using System.Text;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public sealed class EnvFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("export A=x", "x")]
    [InlineData("A: x=y", "x=y")]
    [InlineData("  A = x  # note", "x")]
    [InlineData("A=x\t# it's a note", "x")]
    [InlineData("A='x # y' # note", "x # y")]
    [InlineData("A=\"x\" # see \"y\"", "x")]
    [InlineData("A=\"x\"#note", "x")]
    [InlineData("A= # later", null)]
    [InlineData("A=\nexport A=x", "x")]
    [InlineData("A=x\rexport A\rB", "x")]
    [InlineData("A=\"first line\nYQ==\nlast line\" # note\r\nB=y", "first line\nYQ==\nlast line")]
    public void The_syntax_is_that_of_Docker_Compose(string text, string? value) => Assert.Equal(value, Read(text)["A"]);

    [Theory]
    [InlineData("A=SCRAM-SHA-256$4096:c2E=$a:${b}$$", "SCRAM-SHA-256$4096:c2E=$a:${b}$$")]
    [InlineData("A=#x#y", "#x#y")]
    [InlineData("A=\"x\\n$y\\\"", "x\\n$y\\")]
    [InlineData("A='it's'", "it's")]
    [InlineData("A=\"x\"#y\"", "x\"#y")]
    [InlineData("A='x\nB_PASSWORD=y'", "'x")]
    [InlineData("A=y\nA=x\nexport A=y\nA: z", "x")]
    [InlineData("A=Åà", "Åà")]
    [InlineData("A=\n\uFEFFA=x", "x")]
    [InlineData("HAPOSTGRES_IMPORT_PASSWORD=we are #1", "we are #1")]
    [InlineData("HAPOSTGRES_IMPORT_PASSWORD='a' #b'", "a' #b")]
    public void A_password_of_a_previous_release_keeps_its_value(string text, string value) =>
        Assert.Equal(value, Read(text)[text.Split('=')[0]]);

    [Theory]
    [InlineData("A hunter2", "(2)")]
    [InlineData("hunter2", "(2)")]
    [InlineData("=hunter2", "(2)")]
    [InlineData("set A=hunter2", "(2)")]
    [InlineData("$env:A = 'hunter2'", "(2)")]
    [InlineData("#\0 \0hunter2", "(2)")]
    [InlineData("A=hunter2ü", "(2,10)")]
    [InlineData("A='hunter2\r\nü'", "(3,1)")]
    public void An_invalid_line_is_reported_by_its_position_only(string line, string position)
    {
        DeployException error = Assert.Throws<DeployException>(() => Read($"# für\r\n{line}\r\n", Encoding.Latin1));

        Assert.StartsWith(_path + position, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.Message + error.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public void A_file_with_a_byte_order_mark_can_be_edited(string encoding)
    {
        Read("A=grün", Encoding.GetEncoding(encoding)).Complete(["A", "B"]);

        Assert.Matches("^A=grün\nB=\\w{32}\n$", File.ReadAllText(_path));
    }

    [Fact]
    public void An_edit_preserves_comments_and_line_endings()
    {
        EnvFile env = Read("# für\r\nA=0\r\nexport A=1#2 # grün #3\r\n\r\nB: 2\r\nC = '3'", Encoding.Latin1);

        env.Set(new Dictionary<string, string?> { ["A"] = "x", ["B"] = null });

        Assert.Equal("# für\r\n# grün #3\r\nexport A=x\r\n\r\nC = '3'\r\n", File.ReadAllText(_path, Encoding.Latin1));
    }

    [Fact]
    public void An_edit_preserves_a_truncated_character_and_a_value_with_several_lines()
    {
        const string Text = "# \u00E2\u0082\r\nA='x\r\ny' #\u00C3\r\n";

        Read(Text, Encoding.Latin1).Set(new Dictionary<string, string?> { ["B"] = "z" });

        Assert.Equal(Text + "B=z\r\n", File.ReadAllText(_path, Encoding.Latin1));
    }

    [Fact]
    public void A_value_with_a_replacement_character_must_be_given_in_a_file()
    {
        DeployException error = Assert.Throws<DeployException>(() => Read("A=x\uFFFD"));
        Assert.StartsWith($"{_path}(1,4)", error.Message, StringComparison.Ordinal);
        Assert.Contains("A_FILE", error.Remedy, StringComparison.Ordinal);
        Assert.Throws<DeployException>(() => Read("").Set(new Dictionary<string, string?> { ["A"] = "x\uFFFD" }));

        File.WriteAllText(_path, "x\uFFFD");

        Assert.Equal("x\uFFFD", new GivenSecrets(name => name == "A_FILE" ? _path : null).Password("A"));
    }

    [Fact]
    public void A_written_value_is_read_back()
    {
        Random random = new(1);
        Dictionary<string, string?> values = Enumerable
            .Range(0, 1000)
            .ToDictionary(static i => $"A_{i}", string? (i) => random.GetString("a #'\"\\$=à", 1 + (i % 5)));

        Read("").Set(values);

        Dictionary<string, string> read = EnvFile.Load(_path).Values();
        Assert.All(values, v => Assert.Equal(v.Value, read[v.Key]));
    }

    [Fact]
    public void A_value_with_a_line_break_does_not_damage_the_file()
    {
        Assert.Throws<DeployException>(() => Read("A=x").Set(new Dictionary<string, string?> { ["A"] = "y\nB=z" }));
        Assert.Equal("A=x", File.ReadAllText(_path));
    }

    [Fact]
    public void A_possible_comment_in_the_import_password_causes_a_warning() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ImportRun.AfterAsync(clock);
            cluster.SetPassword($"{InMemoryImport.Password} # old server");

            using StringWriter output = new();
            using CommandContext context = cluster.Open(cluster.Manifest) with
            {
                Report = new(json: false, output, output, redirected: true),
            };

            await Commands.PlanCommand.MakeAsync(context, CancellationToken.None);

            Assert.Contains("part of the password", output.ToString(), StringComparison.Ordinal);
        });

    private EnvFile Read(string text, Encoding? encoding = null)
    {
        File.WriteAllText(_path, text, encoding ?? new UTF8Encoding());
        return EnvFile.Read(_path, new GivenSecrets(static _ => null));
    }
}
