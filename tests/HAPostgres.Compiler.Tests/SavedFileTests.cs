using System.Text;
using Xunit;

namespace HAPostgres;

/// <summary>The encodings and sizes of manifests, overlays and SQL files.</summary>
public sealed class SavedFileTests : IDisposable
{
    private const string Start = $$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{Samples.NoBackup}},""";
    private const string Umlaut = Start + "\n\"postgres\": { \"parameters\": { \"app.city\": \"München\" } } }";

    private readonly string _directory = Directory.CreateTempSubdirectory("hapostgres-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Invalid_bytes_in_a_value_are_an_error_at_their_position()
    {
        ManifestFile file = ManifestFile.Read(Save("a.json", Umlaut, "latin1"));

        AssertRejected(file, "(2,45)", "UTF-8");
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public void A_byte_order_mark_selects_the_encoding(string encoding)
    {
        CompilationResult result = ManifestCompiler.Compile(ManifestFile.Read(Save("a.json", Umlaut, encoding)));

        Assert.Equal("München", result.Topology!.Postgres.FindParameter("app.city")!.Value);
        Assert.Equal("SELECT 'ü';", ReadSql("SELECT 'ü';", encoding).Texts["a.sql"]);
    }

    [Fact]
    public void A_replacement_character_in_a_value_must_be_escaped()
    {
        AssertRejected(ManifestFile.Read(Save("a.json", Umlaut.Replace('ü', '\uFFFD'), "utf-8")), "(2,45)", @"write \\ufffd");
        Assert.Matches("U.FFFD", Assert.Single(ReadSql("SELECT '\uFFFD';", "utf-8").Errors).Message);

        ClusterTopology escaped = Samples.Compile(Umlaut.Replace("ü", "\\ufffd", StringComparison.Ordinal)).Topology!;

        Assert.Equal("M\uFFFDnchen", TopologyJson.Read(TopologyJson.Write(escaped), null).Postgres.FindParameter("app.city")!.Value);
        Assert.Equal("\"\\ufffd\"", ManifestEdit.ToJson("\uFFFD"));
        Assert.Empty(ReadSql(@"SELECT U&'\FFFD';", "utf-8").Errors);
    }

    [Fact]
    public void Invalid_bytes_in_a_comment_are_ignored()
    {
        Assert.Empty(ManifestCompiler.Compile(ManifestFile.Read(Save("a.json", $"// café\n{Start} /* é*/ }}", "latin1"))).Diagnostics);
        Assert.Equal("-- caf?\nSELECT /* ?*/ 1;", ReadSql("-- café\nSELECT /* é*/ 1;", "latin1").Texts["a.sql"]);
    }

    [Theory]
    [InlineData("-- é\nSELECT '-- é';", "(2,12)")]
    [InlineData("SELECT 1 AS café", "(1,16)")]
    [InlineData("COPY t FROM stdin;\n-- é\n\\.\n", "(2,4)")]
    public void Invalid_bytes_in_SQL_are_an_error_at_their_position(string sql, string position) =>
        Assert.EndsWith($"a.sql{position}", Assert.Single(ReadSql(sql, "latin1", 2).Errors).Location.ToString(), StringComparison.Ordinal);

    [Fact]
    public void An_SQL_file_must_be_usable_after_its_conversion()
    {
        Assert.Matches("UTF-16", Assert.Single(ReadSql("-\0-\0", "latin1").Errors).Message);
        Assert.Matches("Split", Assert.Single(ReadSql("--" + new string('語', 400_000), "utf-16").Errors).Message);
    }

    [Fact]
    public void A_long_file_is_rejected_without_being_read_completely()
    {
        string path = Save("a.json", (Start + "}").PadRight(ManifestFile.MaxLength), "utf-8");
        Assert.Empty(ManifestCompiler.Compile(ManifestFile.Read(path)).Diagnostics);
        using (FileStream stream = File.OpenWrite(path))
            stream.SetLength(40_000_000);

        ManifestFile file = ManifestFile.Read(path);

        Assert.InRange(file.Text.Length, 0, 20_000_000);
        AssertRejected(file, "(1,1)", "limit");
    }

    [Fact]
    public void Too_many_roles_are_rejected_before_the_rules_run()
    {
        string roles = string.Join(',', Enumerable.Range(0, 20_000).Select(static i => $"\"r{i}\""));

        Assert.Equal(
            "HAPG0095",
            Assert.Single(Samples.Compile($$"""{{Start}} "postgres": { "roles": [{{roles}}] } }""").Diagnostics).Rule.Id
        );
    }

    [Fact]
    public void A_shared_SQL_file_is_parsed_once()
    {
        string sql = string.Concat(Enumerable.Repeat("INSERT INTO t (a, b) VALUES (1, 'one'), (2, 'two');\n", 4000));
        AllocatedBytes(1);

        Assert.InRange(AllocatedBytes(20), 0, 2 * AllocatedBytes(1));

        long AllocatedBytes(int databases)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Empty(ReadSql(sql, "utf-8", databases).Errors);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void A_shared_SQL_file_is_checked_for_each_database() =>
        Assert.Matches("schema \"s0\"", Assert.Single(ReadSql("CREATE TABLE s0.t ();", "utf-8", 2).Warnings).Message);

    /// <summary>Compiles the file as a manifest and as an overlay.</summary>
    private static void AssertRejected(ManifestFile file, string position, string words) =>
        Assert.All([ManifestCompiler.Compile(file), ManifestCompiler.Compile(Samples.Example, file)], result =>
        {
            ManifestDiagnostic found = Assert.Single(result.Diagnostics);
            Assert.Equal((RuleSeverity.Error, file.Path + position), (found.Rule.Severity, found.Location.ToString()));
            Assert.Matches(words, found.Message);
        });

    private string Save(string name, string text, string encoding)
    {
        string path = Path.Combine(_directory, name);
        File.WriteAllText(path, text, Encoding.GetEncoding(encoding));
        return path;
    }

    private SqlFiles ReadSql(string sql, string encoding, int databases = 1)
    {
        Save("a.sql", sql, encoding);
        var list = Enumerable
            .Range(0, databases)
            .Select(static i => $$"""{ "name": "d{{i}}", "schemas": ["s{{i}}"], "sqlFiles": ["a.sql"] }""");
        ManifestFile manifest = new(
            Path.Combine(_directory, "a.json"),
            $$"""{{Start}} "postgres": { "databases": [{{string.Join(',', list)}}] } }"""
        );
        return SqlFiles.Read(ManifestCompiler.Compile(manifest).Topology!, manifest, overlay: null);
    }
}
