using HAPostgres.Generator;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Xunit;

namespace HAPostgres.Client.Analyzers;

/// <summary>Compiles an application on a cluster, and runs the analyzer over it.</summary>
internal static class Application
{
    private const string Around = """
        global using System;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Acme;
        global using Dapper;
        global using HAPostgres.Client;
        global using Microsoft.EntityFrameworkCore;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        global using Npgsql;
        global using Polly;
        global using Polly.Retry;

        public sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
        {
            public DbSet<Order> Orders => Set<Order>();
        }

        public sealed class Order
        {
            public long Id { get; set; }
            public string Item { get; set; } = "";
        }
        """;

    /// <summary>What a sample has without declaring it.</summary>
    public const string Before = """
        IHostApplicationBuilder builder = null!;
        HAPostgresDataSource shop = null!;
        Shop context = null!;
        IDbContextFactory<Shop> contexts = null!;
        string password = "";
        #line 1
        """;

    private static readonly CSharpCompilation s_empty = GeneratedCode
        .Compilation(Around)
        .WithOptions(new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable));

    /// <returns>The findings, with an exception of the analyzer among them.</returns>
    public static Diagnostic[] Check(string code, string poolMode = "transaction") =>
        Check([Before + "\n" + code], Cluster("orders", poolMode));

    public static Diagnostic[] Check(string[] sources, string[] clusters)
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        // Added to one compilation, which has read what it references already.
        CSharpCompilation compilation = s_empty.AddSyntaxTrees([
            .. clusters.Concat(sources).Select(source => CSharpSyntaxTree.ParseText(source, cancellationToken: cancel)),
        ]);
        ILookup<bool, Diagnostic> found = compilation
            .WithAnalyzers([new ApplicationAnalyzer()])
            .GetAllDiagnosticsAsync(cancel)
            .GetAwaiter()
            .GetResult()
            .ToLookup(static d => d.Id.StartsWith("CS", StringComparison.Ordinal));
        Assert.DoesNotContain(found[true], static d => d.Severity == DiagnosticSeverity.Error);
        return [.. found[false]];
    }

    /// <summary>The class of a cluster, as its generator writes it.</summary>
    public static string[] Cluster(string name, string poolMode, string? ofJobs = null)
    {
        string manifest = $$"""
            {
              "name": "{{name}}", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "{{poolMode}}" },
              "postgres": { "roles": ["shop", { "name": "jobs", "poolMode": "{{ofJobs
                ?? poolMode}}" }], "databases": [{ "name": "shop", "owner": "shop" }] }
            }
            """;
        return GeneratedCode.Write(ManifestCompiler.Compile(new("cluster.hapg.json", manifest)).Topology!);
    }
}
