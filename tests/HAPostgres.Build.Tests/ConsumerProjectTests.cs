using System.Text.Json;
using Xunit;

namespace HAPostgres.Build;

/// <summary>Settings of a user's own project, which the build files have to work with and must not change.</summary>
[Trait("Category", "Build")]
public class ConsumerProjectTests
{
    [LongFact]
    public void A_documentation_file_and_warnings_as_errors_do_not_fail_on_generated_code()
    {
        using ThrowAwayProject project = new(
            program: "/// <summary>The program.</summary>\ninternal static class Program { private static void Main() { } }"
        );
        project.Write("app/cluster.hapg.json", ThrowAwayFolder.Orders);

        project
            .Build("-p:GenerateDocumentationFile=true", "-p:TreatWarningsAsErrors=true", "-p:AnalysisMode=All", "-p:WarningLevel=9999")
            .Succeeded();
    }

    [LongTheory]
    [InlineData(";net11.0")]
    [InlineData(" net11.0 ")]
    [InlineData("\n      net11.0;\n    ")]
    public void A_list_of_frameworks_is_rendered_however_it_is_written(string frameworks)
    {
        using ThrowAwayProject project = new();
        project.Write("app/cluster.hapg.json", ThrowAwayFolder.Orders);
        project.Write(
            "app/app.csproj",
            project
                .Read("app/app.csproj")
                .Replace(
                    "<TargetFramework>net11.0</TargetFramework>",
                    $"<TargetFrameworks>{frameworks}</TargetFrameworks>",
                    StringComparison.Ordinal
                )
        );

        project.Build().Succeeded();

        Assert.True(project.Has("app/artifacts/orders/docker-compose.infra.yml"));
    }

    [LongFact]
    public void A_project_that_is_named_as_its_cluster_is_told_what_the_class_is_called()
    {
        const string Told = "Orders.Orders.Topology";
        using ThrowAwayProject project = new(program: "System.Console.WriteLine(Orders.Topology.Name);");
        project.Write("app/cluster.hapg.json", ThrowAwayFolder.Orders);
        Assert.DoesNotContain(Told, project.Build().Failed().Output, StringComparison.Ordinal);

        Outcome hidden = project.Build("-p:RootNamespace=Orders").Failed();
        Assert.Contains("CS0234", hidden.Output, StringComparison.Ordinal);
        Assert.Contains(Told, hidden.Output, StringComparison.Ordinal);

        project.Write("app/Program.cs", "System.Console.WriteLine(Orders.Orders.Topology.Name);");
        project.Build("-p:RootNamespace=Orders").Succeeded();
        project.Write("app/Program.cs", "System.Console.WriteLine(Orders.Orders.Topology.Domain);");
        Assert.DoesNotContain(Told, project.Build("-p:RootNamespace=Orders").Succeeded().Output, StringComparison.Ordinal);
    }

    [LongFact]
    public void A_project_without_the_package_of_the_types_is_told_to_add_it()
    {
        using ThrowAwayProject project = new();
        project.Write("app/cluster.hapg.json", ThrowAwayFolder.Orders);
        project.Write(
            "app/app.csproj",
            project
                .Read("app/app.csproj")
                .Replace("""<Reference Include="../tasks/HAPostgres.Topology.dll" />""", "", StringComparison.Ordinal)
        );

        Outcome build = project.Build().Failed();

        Assert.Contains("dotnet add package HAPostgres", build.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("error CS", build.Output, StringComparison.Ordinal);
    }

    [LongFact]
    public void The_severities_of_the_project_s_other_warnings_stay_as_they_are()
    {
        using ThrowAwayProject project = new();
        string[] names = ["WarningsAsErrors", "WarningsNotAsErrors", "TreatWarningsAsErrors", "NoWarn", "WarningLevel", "AnalysisLevel"];
        string[] question = ["msbuild", "app", .. names.Select(static name => $"-getProperty:{name}")];
        JsonElement with = Properties(project.Run(question));
        project.Delete("app/Directory.Build.targets");
        JsonElement without = Properties(project.Run(question));

        Assert.All(names, name => Assert.Equal(without.GetProperty(name).GetString(), with.GetProperty(name).GetString()));
        Assert.NotEqual("", with.GetProperty("NoWarn").GetString());
    }

    [LongFact]
    public void A_generator_that_does_not_run_stops_the_build_with_its_reason()
    {
        using ThrowAwayProject project = new();
        project.Write("app/cluster.hapg.json", ThrowAwayFolder.Orders);

        Outcome build = project.Build("-p:WithoutGenerator=true").Failed();

        Assert.Contains("app/cluster.hapg.json(1,1", Assert.Single(build.Diagnostics), StringComparison.Ordinal);
        Assert.Matches("error HAPG0093: .*'orders'", build.Output);
        Assert.Empty(project.FilesBelow("app/artifacts"));
        project.Build("--no-restore").Succeeded();
        Assert.True(project.Has("app/artifacts/orders/docker-compose.infra.yml"));
    }

    [LongFact]
    public void The_link_of_a_rule_leads_to_its_page()
    {
        using ThrowAwayProject project = new();
        project.Write("app/cluster.hapg.json", """{ "name": "orders", "hosts": ["a", "b", "c"], "nonsense": 1 }""");

        project.Build($"-p:ErrorLog={project.PathOf("found.sarif")}%2cversion=2.1").Failed();

        using JsonDocument sarif = JsonDocument.Parse(project.Read("found.sarif"));
        JsonElement rule = sarif
            .RootElement.GetProperty("runs")[0]
            .GetProperty("tool")
            .GetProperty("driver")
            .GetProperty("rules")
            .EnumerateArray()
            .Single(static r => r.GetProperty("id").GetString() == "HAPG0003");
        Uri page = new(rule.GetProperty("helpUri").GetString()!, UriKind.Absolute);
        // Beside the build files, as in the package.
        Assert.Equal(project.PathOf("docs/rules/HAPG0003.md"), page.LocalPath);
    }

    private static JsonElement Properties(Outcome outcome) => JsonElement.Parse(outcome.Succeeded().Output).GetProperty("Properties");
}
