using System.Diagnostics;
using Xunit;

namespace HAPostgres.Build;

/// <summary>The real client: somebody else's project, which has the packages and a manifest of one line.</summary>
[Trait("Category", "Build")]
[Collection(typeof(PackedProjects))]
public sealed class PackageTests(PackedProjects packed)
{
    private readonly ThrowAwayFolder _folder = packed.Folder;
    private readonly string _version = packed.Version;

    [LongFact]
    public void Packages_have_what_a_registry_shows() => PackageContents.AreComplete(_folder);

    [LongFact]
    public void An_application_has_the_client_and_nothing_of_the_deployment()
    {
        _folder.Write("infra/cluster.hapg.json", ThrowAwayFolder.Shop);
        _folder.Write(
            "web/Directory.Packages.props",
            $"""
            <Project>
              <PropertyGroup>
                <ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally>
              </PropertyGroup>
              <ItemGroup>
                <PackageVersion Include="HAPostgres.Client.EntityFrameworkCore;HAPostgres.Build" Version="{_version}" />
              </ItemGroup>
            </Project>
            """
        );
        _folder.Write(
            "web/web.csproj",
            """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <RootNamespace>Acme</RootNamespace>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <UseAppHost>false</UseAppHost>
                <GenerateDocumentationFile>true</GenerateDocumentationFile>
                <HAPostgresRender>false</HAPostgresRender>
                <RestoreAdditionalProjectSources>../feed</RestoreAdditionalProjectSources>
              </PropertyGroup>
              <ItemGroup>
                <HAPostgresManifest Include="../infra/cluster.hapg.json" />
                <PackageReference Include="HAPostgres.Client.EntityFrameworkCore" />
                <PackageReference Include="HAPostgres.Build" PrivateAssets="all" />
              </ItemGroup>
            </Project>
            """
        );
        _folder.Write(
            "web/Program.cs",
            """
            using HAPostgres.Client;
            using Microsoft.EntityFrameworkCore;
            await using HAPostgresDataSource shop = new(Acme.Orders.Databases.Shop, new() { Password = "x", RootCertificate = "ca.crt" });
            await using DbContext context = new(new DbContextOptionsBuilder().UseHAPostgres(shop).Options);
            Console.WriteLine($"{shop.Pool.ConnectionString} {context.Database.CreateExecutionStrategy().RetriesOnFailure}");
            """
        );

        _folder.Run("build", "web").Succeeded();

        OnlyOfTheClient("web/bin/Debug/net11.0", "HAPostgres.Client.EntityFrameworkCore.dll");
        Assert.Matches("Database=shop.* True", _folder.Run("web/bin/Debug/net11.0/web.dll").Succeeded().Output);
        Assert.Empty(_folder.FilesBelow("infra/artifacts"));
    }

    /// <summary>The test project has no package of the product: it gets what it needs by the library.</summary>
    [LongFact]
    public void A_project_of_tests_has_the_classes_of_a_library()
    {
        _folder.Write("library/cluster.hapg.json", ThrowAwayFolder.Shop);
        _folder.Write(
            "library/library.csproj",
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <RootNamespace>Acme</RootNamespace>
                <HAPostgresRender>false</HAPostgresRender>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="HAPostgres.Client" Version="{_version}" />
                <PackageReference Include="HAPostgres.Build" Version="{_version}" PrivateAssets="all" />
              </ItemGroup>
            </Project>
            """
        );
        _folder.Write(
            "tests/tests.csproj",
            """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="xunit.v3" Version="4.0.4" />
                <ProjectReference Include="../library/library.csproj" />
              </ItemGroup>
            </Project>
            """
        );
        _folder.Write(
            "tests/ShopTests.cs",
            """
            public class ShopTests
            {
                [Xunit.Fact]
                public void Tests_have_a_server_of_their_own()
                {
                    using HAPostgres.Client.HAPostgresDataSource shop =
                        new(Acme.Orders.Databases.Shop, new() { ConnectionString = "Host=here" });
                    Xunit.Assert.Contains("Host=here", shop.Pool.ConnectionString);
                }
            }
            """
        );

        _folder.Run("build", "tests", "-warnaserror", $"-p:RestoreAdditionalProjectSources={_folder.PathOf("feed")}").Succeeded();

        Assert.Contains("Total: 1, Errors: 0, Failed: 0", _folder.Run("tests/bin/Debug/net11.0/tests.dll", "-noColor").Succeeded().Output);
        OnlyOfTheClient("tests/bin/Debug/net11.0");
    }

    /// <summary>Every warning of the trimmer and of the native compiler is an error.</summary>
    [LongTheory]
    [InlineData("PublishAot")]
    [InlineData("PublishTrimmed")]
    public void An_application_can_be_published_without_what_it_does_not_use(string way)
    {
        _folder.Write($"{way}/cluster.hapg.json", ThrowAwayFolder.Shop);
        _folder.Write(
            $"{way}/worker.csproj",
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <RootNamespace>Acme</RootNamespace>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <{way}>true</{way}>
                <CppCompilerAndLinker>gcc</CppCompilerAndLinker>
                <HAPostgresRender>false</HAPostgresRender>
                <RestoreAdditionalProjectSources>../feed</RestoreAdditionalProjectSources>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Microsoft.Extensions.Hosting" Version="11.0.1" />
                <PackageReference Include="HAPostgres.Client" Version="{_version}" />
                <PackageReference Include="HAPostgres.Build" Version="{_version}" PrivateAssets="all" />
              </ItemGroup>
            </Project>
            """
        );
        _folder.Write(
            $"{way}/Program.cs",
            """
            using HAPostgres.Client;
            using Microsoft.Extensions.DependencyInjection;
            using Microsoft.Extensions.Hosting;
            HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
            builder.AddHAPostgres(Acme.Orders.Databases.Shop);
            using IHost host = builder.Build();
            Console.WriteLine(host.Services.GetRequiredService<HAPostgresDataSource>().Pool.ConnectionString);
            """
        );

        _folder.Run("publish", way, "--use-current-runtime", "--output", $"{way}/out").Succeeded();

        ProcessStartInfo start = new(_folder.PathOf($"{way}/out/worker")) { RedirectStandardOutput = true };
        start.Environment["HAPostgres__orders__RootCertificate"] = "ca.crt";
        using Process worker = Process.Start(start)!;
        Assert.Contains("Database=shop", worker.StandardOutput.ReadToEnd(), StringComparison.Ordinal);
    }

    /// <summary>With the package for Entity Framework alone, which brings the client's analyzer.</summary>
    [LongFact]
    public void An_application_is_told_what_cannot_work_through_the_pool()
    {
        _folder.Write(
            "listener/cluster.hapg.json",
            """{ "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "transaction" }, "suppress": [{ "rule": "HAPG9104", "reason": "test" }] }"""
        );
        _folder.Write(
            "listener/listener.csproj",
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <RootNamespace>Acme</RootNamespace>
                <HAPostgresRender>false</HAPostgresRender>
                <RestoreAdditionalProjectSources>../feed</RestoreAdditionalProjectSources>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="HAPostgres.Client.EntityFrameworkCore" Version="{_version}" />
                <PackageReference Include="HAPostgres.Build" Version="{_version}" PrivateAssets="all" />
              </ItemGroup>
            </Project>
            """
        );
        _folder.Write(
            "listener/Listener.cs",
            """
            public static class Listener
            {
                public static object Listen(HAPostgres.Client.HAPostgresDataSource shop) => shop.Pool.CreateCommand("LISTEN orders");
            }
            """
        );

        Outcome build = _folder.Run("build", "listener", $"-p:ErrorLog={_folder.PathOf("found.sarif")}%2cversion=2.1").Succeeded();

        Assert.EndsWith("listener/Listener.cs(3,105): warning HAPG4501: ", Assert.Single(build.Diagnostics), StringComparison.Ordinal);
        string page = _folder
            .FilesBelow($"packages/hapostgres.build/{_version}")
            .Single(static f => f.EndsWith("HAPG4501.md", StringComparison.Ordinal));
        Assert.Contains(new Uri(_folder.PathOf(page)).AbsoluteUri, _folder.Read("found.sarif"), StringComparison.Ordinal);
    }

    [LongFact]
    public void Dotnet_new_makes_a_deployment_and_an_application_that_build()
    {
        packed.New("hapg", "--output", "deploy", "--cluster", "my-orders", "--hosts", "a, b,c");
        packed.New("hapg-app", "--output", "notes", "--cluster", "my-orders");

        foreach (string project in new[] { "deploy", "notes" })
            _folder.Run("build", project, "-warnaserror", $"-p:RestoreAdditionalProjectSources={_folder.PathOf("feed")}").Succeeded();
        Assert.True(_folder.Has("deploy/artifacts/my-orders/docker-compose.infra.yml"));
        Assert.Contains(
            string.Join(",\n", "abc".Select(static h => $$"""    { "name": "{{h}}", "memory": "4GB", "cpus": 2 }""")),
            _folder.Read("deploy/cluster.hapg.json"),
            StringComparison.Ordinal
        );
        OnlyOfTheClient("notes/bin/Debug/net11.0", "HAPostgres.Client.EntityFrameworkCore.dll");
    }

    /// <summary>Nothing of the deployment lies in an application's output.</summary>
    private void OnlyOfTheClient(string output, params string[] more)
    {
        string[] files = [.. _folder.FilesBelow(output).Select(static f => Path.GetFileName(f)!)];
        Assert.Equal(
            [.. more, "HAPostgres.Client.dll", "HAPostgres.Topology.dll"],
            files.Where(static f => f.Contains("HAPostgres", StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal)
        );
        Assert.DoesNotContain(files, static f => Path.GetExtension(f) is ".sh" or ".yml" or ".txt");
    }

    [LongFact]
    public void A_stranger_s_project_builds_renders_and_runs_with_the_packages_alone()
    {
        _folder.Write(
            "app/app.csproj",
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <RootNamespace>Acme</RootNamespace>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <RestoreAdditionalProjectSources>../feed</RestoreAdditionalProjectSources>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="HAPostgres" Version="{_version}" />
                <PackageReference Include="HAPostgres.Testing" Version="{_version}" />
                <PackageReference Include="HAPostgres.Build" Version="{_version}" PrivateAssets="all" />
              </ItemGroup>
            </Project>
            """
        );
        _folder.Write(
            "app/Program.cs",
            """
            if (args is ["where"])
                System.Console.WriteLine($"{Acme.Orders.Members.B.Name} {Acme.Orders.Topology.Hosts.Count} {Acme.Orders.Endpoints.Pool.ConnectionString("shop", "app", "x", "ca.crt")}");
            else
                return await HAPostgres.Runtime.DeployProgram.RunAsync(Acme.Orders.Topology, args);
            return 0;
            """
        );
        _folder.Write("app/cluster.hapg.json", ThrowAwayFolder.Orders);

        Outcome first = _folder.Build().Succeeded();
        Assert.True(first.Rendered, first.Output);
        Assert.True(_folder.Has("app/artifacts/orders/docker-compose.infra.yml"));
        Assert.Contains(
            "patroni-b 3 Host=a,b,c;Port=6432;",
            _folder.Run("app/bin/Debug/net11.0/app.dll", "where").Succeeded().Output,
            StringComparison.Ordinal
        );
        // The files and the program fit; only an engine is missing.
        Outcome deploy = _folder.Run("app/bin/Debug/net11.0/app.dll", "deploy", "--host", "unix:///nonexistent/docker.sock");
        Assert.Equal(4, deploy.ExitCode);
        Assert.Contains("/nonexistent/docker.sock", deploy.Output, StringComparison.Ordinal);

        Outcome second = _folder.Build("--no-restore").Succeeded();
        Assert.False(second.Compiled || second.Rendered, second.Output);

        _folder.Write(
            "app/cluster.hapg.json",
            """
            {
              "name": "orders",
              "hosts": ["a", "b", "c"],
              "nonsense": 1,
              "backup": { "repositories": [{ "host": "c" }] }
            }
            """
        );
        Assert.EndsWith(
            "app/cluster.hapg.json(4,3): error HAPG0003: ",
            Assert.Single(_folder.Build("--no-restore").Failed().Diagnostics),
            StringComparison.Ordinal
        );

        string other = _folder.Pack("HAPostgres.Topology", "HAPostgres.Runtime");
        _folder.Write("app/cluster.hapg.json", ThrowAwayFolder.Orders);
        _folder.Write(
            "app/app.csproj",
            _folder
                .Read("app/app.csproj")
                .Replace($"\"HAPostgres\" Version=\"{_version}", $"\"HAPostgres\" Version=\"{other}", StringComparison.Ordinal)
        );
        string output = _folder.Build().Failed().Output;
        Assert.Contains($"HAPostgres has version {other}", output, StringComparison.Ordinal);
        Assert.Contains($"HAPostgres.Build has version {_version}", output, StringComparison.Ordinal);
    }
}
