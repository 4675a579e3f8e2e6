using Microsoft.Build.Utilities;
using Xunit;

namespace HAPostgres.Build;

public sealed class RenderArtifactsTests : RenderFolder
{
    [Fact]
    public void A_manifest_is_rendered_beside_itself_and_the_list_names_every_file()
    {
        Assert.True(Render(Manifest("cluster.hapg.json", Orders)));

        string[] listed = [.. File.ReadAllLines(Path.Combine(Root, "obj/files.txt")).Select(static line => line.Replace('|', '/'))];
        IEnumerable<string> written = Directory
            .GetFiles(Path.Combine(Root, "artifacts/orders"), "*", SearchOption.AllDirectories)
            .Where(static f => !f.Contains("/.hapostgres-project-", StringComparison.Ordinal));
        Assert.Equal(written.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Every_rendered_file_is_an_item_that_knows_its_place_in_the_output()
    {
        Assert.True(Render(Manifest("cluster.hapg.json", Orders)));
        ListArtifacts list = new()
        {
            BuildEngine = Log,
            Lines = [.. File.ReadAllLines(Path.Combine(Root, "obj/files.txt")).Select(static line => new TaskItem(line))],
        };

        Assert.True(list.Execute());

        Assert.Equal(
            Directory
                .GetFiles(Path.Combine(Root, "artifacts"), "*", SearchOption.AllDirectories)
                .Select(file => Path.GetRelativePath(Root, file))
                .Where(static file => !file.Contains("/.hapostgres-", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
            list.Artifacts.Select(static item => item.GetMetadata("TargetPath")).Order(StringComparer.Ordinal)
        );
        Assert.All(list.Artifacts, item => Assert.Equal(Path.Combine(Root, item.GetMetadata("TargetPath")), item.ItemSpec));
    }

    [Fact]
    public void A_path_with_what_MSBuild_escapes_comes_out_as_it_went_in()
    {
        ListArtifacts list = new() { BuildEngine = Log, Lines = [new TaskItem("/a%3bb (1)|orders/README.md")] };

        Assert.True(list.Execute());

        Assert.Equal("/a;b (1)/orders/README.md", Assert.Single(list.Artifacts).ItemSpec);
    }

    [Theory]
    [InlineData("/repo/artifacts", "/repo/app/bin/Debug/net11.0/", true)]
    [InlineData("/repo/artifacts", "/repository/bin/", false)]
    [InlineData("/repo/artifacts", "/elsewhere/", false)]
    [InlineData("/repo/deployment", "/repo/app/bin/Debug/net11.0/", false)]
    public void What_a_program_finds_above_itself_is_not_listed_for_its_folder(string root, string program, bool found)
    {
        ListArtifacts list = new()
        {
            BuildEngine = Log,
            ProgramDirectory = program,
            Lines = [new TaskItem($"{root}|orders/README.md")],
        };

        Assert.True(list.Execute());

        Assert.Equal(found ? [] : [$"{root}/orders/README.md"], list.Artifacts.Select(static item => item.ItemSpec));
    }

    [Fact]
    public void Errors_are_logged_at_their_place_and_nothing_is_written()
    {
        Assert.False(
            Render(
                Manifest("good.hapg.json", Orders),
                Manifest("bad.hapg.json", "{\n  \"name\": \"x\", \"hosts\": [\"a\"], \"nonsense\": 1 }")
            )
        );

        Microsoft.Build.Framework.BuildErrorEventArgs error = Assert.Single(Log.Errors);
        Assert.Equal(
            ("HAPG0003", "file:///packages/hapostgres.build/docs/rules/HAPG0003.md", 2, 32),
            (error.Code, error.HelpLink, error.LineNumber, error.ColumnNumber)
        );
        Assert.Null(error.Subcategory);
        Assert.False(Directory.Exists(Path.Combine(Root, "artifacts")));
    }

    [Fact]
    public void SQL_files_lie_among_the_rendered_ones_and_an_edit_reaches_them()
    {
        TaskItem manifest = Manifest("cluster.hapg.json", WithFile("sql/tables.sql"));
        Manifest("sql/tables.sql", "CREATE TABLE a ();\r\n");
        Assert.True(Render(manifest));
        string rendered = Path.Combine(Root, "artifacts/orders/sql/sql/tables.sql");
        Assert.Equal("CREATE TABLE a ();\n", File.ReadAllText(rendered));

        Manifest("sql/tables.sql", "CREATE TABLE b ();\n");
        Assert.True(Render(manifest));
        Assert.Equal("CREATE TABLE b ();\n", File.ReadAllText(rendered));
    }

    [Theory]
    [InlineData("missing.sql", 0, "cannot be read: Could not find file")]
    [InlineData("empty.sql", 0, "is empty")]
    [InlineData("large.sql", 1000 * 1024, "1024000")]
    [InlineData("binary.sql", -1, "UTF-8")]
    public void An_SQL_file_that_cannot_be_used_is_an_error_at_its_place(string file, int size, string reason)
    {
        if (file != "missing.sql")
            File.WriteAllBytes(Path.Combine(Root, file), size < 0 ? [0x41, 0x00] : [.. Enumerable.Repeat((byte)'-', size)]);

        Assert.False(Render(Manifest("cluster.hapg.json", WithFile(file))));

        Microsoft.Build.Framework.BuildErrorEventArgs error = Assert.Single(Log.Errors);
        Assert.Equal(("HAPG0094", 2, 48), (error.Code, error.LineNumber, error.ColumnNumber));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(Root, "artifacts")));
    }

    [Fact]
    public void Findings_in_an_SQL_file_are_logged_at_their_place_in_that_file()
    {
        string path = Path.Combine(Root, "a.sql");
        File.WriteAllText(path, "CREATE ROLE r;\nVACUUM;\n");

        Assert.False(Render(Manifest("cluster.hapg.json", WithFile("a.sql"))));

        Assert.Equal(("HAPG0097", path, 1), Assert.Single(Log.Warnings.Select(static w => (w.Code, w.File, w.LineNumber))));
        Assert.Equal(("HAPG0096", path, 2), Assert.Single(Log.Errors.Select(static e => (e.Code, e.File, e.LineNumber))));
    }

    [Fact]
    public void Invalid_bytes_in_the_manifest_are_an_error()
    {
        var manifest = Manifest("cluster.hapg.json", "");
        File.WriteAllText(Path.Combine(Root, "cluster.hapg.json"), WithFile("ü.sql"), System.Text.Encoding.Latin1);

        Assert.False(Render(manifest));

        Assert.Equal(("HAPG0001", 2, 49), Assert.Single(Log.Errors.Select(static e => (e.Code, e.LineNumber, e.ColumnNumber))));
    }

    private static string WithFile(string file) =>
        $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "postgres": {
              "databases": [{ "name": "shop", "sqlFiles": ["{{file}}"] }] } }
            """;

    [Fact]
    public void A_folder_that_cannot_be_written_is_an_error_that_names_it()
    {
        string inTheWay = Path.Combine(Root, "artifacts/orders");
        Directory.CreateDirectory(Path.GetDirectoryName(inTheWay)!);
        File.WriteAllText(inTheWay, "a file");

        Assert.False(Render(Manifest("a.hapg.json", Orders), Manifest("b.hapg.json", """{ "name": "stock", "hosts": ["x", "y", "z"] }""")));

        string error = Assert.Single(Log.Errors).Message!;
        Assert.StartsWith("HAPostgres could not write the rendered files: ", error, StringComparison.Ordinal);
        Assert.Contains(inTheWay, error, StringComparison.Ordinal);
        Assert.Equal("a file", File.ReadAllText(inTheWay));
    }

    [Fact]
    public void Warnings_are_left_to_the_generator()
    {
        Assert.True(
            Render(
                Manifest(
                    "cluster.hapg.json",
                    """{ "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "statement" } }"""
                )
            )
        );

        Assert.Empty(Log.Warnings);
        Assert.Empty(Log.Errors);
    }

    [Fact]
    public void Two_clusters_of_one_name_and_place_are_an_error()
    {
        Assert.False(Render(Manifest("a.hapg.json", Orders), Manifest("b.hapg.json", Orders)));

        Assert.Equal(("HAPG0092", Path.Combine(Root, "b.hapg.json")), (Assert.Single(Log.Errors).Code, Log.Errors[0].File));
    }

    [Fact]
    public void Two_clusters_that_cannot_both_be_deployed_are_an_error_and_nothing_is_written()
    {
        Assert.False(Render(Manifest("a.hapg.json", Orders), Manifest("b.hapg.json", """{ "name": "stock", "hosts": ["c", "d", "e"] }""")));

        Assert.Equal(["HAPG1101", "HAPG1103"], Log.Errors.Select(static e => e.Code));
        Assert.All(Log.Errors, e => Assert.Equal(Path.Combine(Root, "b.hapg.json"), e.File));
        Assert.False(Directory.Exists(Path.Combine(Root, "artifacts")));
    }

    [Fact]
    public void An_overlay_that_is_not_there_is_an_error()
    {
        TaskItem manifest = Manifest("cluster.hapg.json", Orders);
        manifest.SetMetadata("Overlay", Path.Combine(Root, "cluster.hapg.test.json"));

        Assert.False(Render(manifest));

        Assert.Equal("HAPG0091", Assert.Single(Log.Errors).Code);
    }
}
