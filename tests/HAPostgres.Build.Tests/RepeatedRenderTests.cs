using Microsoft.Build.Utilities;
using Xunit;

namespace HAPostgres.Build;

/// <summary>Builds that find the files of an earlier build.</summary>
public sealed class RepeatedRenderTests : RenderFolder
{
    [Fact]
    public void A_manifest_that_left_the_project_takes_its_files_along()
    {
        TaskItem orders = Manifest("orders.hapg.json", Orders);
        TaskItem stock = Manifest("stock.hapg.json", """{ "name": "stock", "hosts": ["x", "y", "z"] }""");
        Assert.True(Render(orders, stock));
        File.WriteAllText(Path.Combine(Root, "artifacts/stock/.env"), ""); // As an older version left it.

        Assert.True(Render(orders));
        Assert.Equal(
            [Path.Combine(Root, "artifacts/stock/.env"), Path.Combine(Root, "artifacts/stock/.gitignore")],
            Directory.GetFiles(Path.Combine(Root, "artifacts/stock"), "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        );

        Assert.True(Render());
        Assert.False(Directory.Exists(Path.Combine(Root, "artifacts/orders")));
    }

    [Fact]
    public void The_last_of_two_projects_with_one_manifest_takes_its_files_along()
    {
        TaskItem orders = Manifest("orders.hapg.json", Orders);
        Assert.True(Build("a/obj", orders) && Build("b/obj", orders));
        string stack = Path.Combine(Root, "artifacts/orders/docker-compose.infra.yml");

        Assert.True(Build("a/obj"));
        Assert.True(File.Exists(stack));

        Assert.True(Build("b/obj"));
        Assert.False(Directory.Exists(Path.Combine(Root, "artifacts")));
    }

    [Fact]
    public void A_project_that_was_deleted_claims_nothing()
    {
        TaskItem orders = Manifest("orders.hapg.json", Orders);
        Assert.True(Build("a/obj", orders) && Build("b/obj", orders));
        Directory.Delete(Path.Combine(Root, "a"), recursive: true);

        Assert.True(Build("b/obj"));
        Assert.False(Directory.Exists(Path.Combine(Root, "artifacts")));
    }

    [Theory]
    [InlineData("""{ "name": "stock", "hosts": ["a", "b", "c"] }""")]
    [InlineData(null)]
    public void A_copied_project_leaves_the_files_of_the_first_one_alone(string? edited)
    {
        Assert.True(Build("first/obj", Manifest("first/cluster.hapg.json", Orders)));
        foreach (string file in Directory.GetFiles(Path.Combine(Root, "first"), "*", SearchOption.AllDirectories))
        {
            string copy = file.Replace("/first/", "/second/", StringComparison.Ordinal);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        Assert.True(edited is null ? Build("second/obj") : Build("second/obj", Manifest("second/cluster.hapg.json", edited)));

        Assert.True(File.Exists(Path.Combine(Root, "first/artifacts/orders/docker-compose.infra.yml")));
    }

    [Fact]
    public void Editing_one_of_several_manifests_writes_only_its_files()
    {
        TaskItem orders = Manifest("orders.hapg.json", Orders),
            stock = Manifest("stock.hapg.json", """{ "name": "stock", "hosts": ["x", "y", "z"] }""");
        Assert.True(Render(orders, stock));
        Assert.Equal(["orders", "stock"], Rendered());
        string[] listed = File.ReadAllLines(Path.Combine(Root, "obj/files.txt"));

        Assert.True(Render(orders, stock));
        Assert.Empty(Rendered());
        Assert.Equal(listed, File.ReadAllLines(Path.Combine(Root, "obj/files.txt")));

        Manifest("stock.hapg.json", """{ "name": "stock", "hosts": ["x", "y", "w"] }""");
        Assert.True(Render(orders, stock));
        Assert.Equal(["stock"], Rendered());
        Assert.True(File.Exists(Path.Combine(Root, "artifacts/stock/patroni/members/w.yml")));
        Assert.False(File.Exists(Path.Combine(Root, "artifacts/stock/patroni/members/z.yml")));
    }

    [Fact]
    public void An_edited_manifest_is_held_against_one_that_nobody_edited()
    {
        TaskItem orders = Manifest("orders.hapg.json", Orders),
            stock = Manifest("stock.hapg.json", """{ "name": "stock", "hosts": ["x", "y", "z"] }""");
        Assert.True(Render(orders, stock));
        Rendered();

        Manifest("orders.hapg.json", """{ "name": "orders", "hosts": ["a", "b", "z"] }""");
        Assert.False(Render(orders, stock));
        Assert.Equal(["HAPG1101", "HAPG1103"], Log.Errors.Select(static e => e.Code));
        Assert.True(File.Exists(Path.Combine(Root, "artifacts/orders/patroni/members/c.yml")));

        // Nothing was written, so that nothing has to be rendered again.
        Log.Errors.Clear();
        Manifest("orders.hapg.json", Orders);
        Assert.True(Render(orders, stock));
        Assert.Empty(Rendered());
    }

    [Fact]
    public void A_rendered_file_that_somebody_changed_or_deleted_is_written_again()
    {
        TaskItem orders = Manifest("orders.hapg.json", Orders);
        Assert.True(Render(orders));
        string stack = Path.Combine(Root, "artifacts/orders/docker-compose.infra.yml");
        string text = File.ReadAllText(stack);
        Rendered();

        File.Delete(stack);
        Assert.True(Render(orders));
        Assert.Equal(["orders"], Rendered());

        File.WriteAllText(stack, "by hand");
        Assert.True(Render(orders));
        Assert.Equal(["orders"], Rendered());
        Assert.Equal(text, File.ReadAllText(stack));
        Assert.Equal(stack, Assert.Single(Log.Warnings).Message!.Split(' ')[1]);

        File.WriteAllText(stack, "an older one");
        File.SetLastWriteTimeUtc(stack, DateTime.UtcNow.AddDays(-1));
        Assert.True(Render(orders));
        Assert.Equal(text, File.ReadAllText(stack));
    }
}
