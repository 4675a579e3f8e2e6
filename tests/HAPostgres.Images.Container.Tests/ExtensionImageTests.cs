using HAPostgres.Artifacts.Writing;
using HAPostgres.Objects;
using HAPostgres.Parameters;

namespace HAPostgres.Images.Tests;

/// <summary>The image of a cluster has its manifest's extensions, and PostgreSQL creates them with what the compiler derives.</summary>
public class ExtensionImageTests
{
    [LongFact]
    public async Task An_image_has_the_extensions_that_the_manifest_names() => await Created(17, ["vector", "pgaudit"]);

    [LongFact]
    public async Task A_slow_query_comes_with_its_plan_and_an_audited_statement_with_its_class()
    {
        ClusterTopology topology = Example.Compile(
            """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "slowQueries": "500ms", "audit": ["ddl"] } }"""
        );
        string[] parameters = ["shared_preload_libraries", "auto_explain.log_min_duration", "log_min_duration_statement", "pgaudit.log"];
        string options = string.Join(' ', parameters.Select(p => $"-c {p}='{topology.Postgres.FindParameter(p)!.Value}'"));
        string log = await InImageOf(
            topology,
            $"""
            initdb --pgdata=/tmp/data --username=postgres --auth=trust --no-sync >/dev/null
            pg_ctl --pgdata=/tmp/data --log=/tmp/log --options="{options} -c listen_addresses= -c unix_socket_directories=/tmp" --wait start >/dev/null
            psql -qXAt -h /tmp -U postgres -c 'SELECT 1' -c 'SELECT pg_sleep(0.6)' -c 'CREATE TABLE audited ()' >/dev/null
            cat /tmp/log
            """
        );
        Assert.Matches(@"plan:\s+Query Text: SELECT pg_sleep\(0\.6\)\s+Result ", log);
        Assert.DoesNotContain("SELECT 1", log, StringComparison.Ordinal);
        Assert.Contains("AUDIT: SESSION,1,1,DDL,CREATE TABLE,", log, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task An_image_has_every_locale_that_the_compiler_knows_where_a_database_names_one()
    {
        ClusterTopology topology = Example.Compile(
            """{ "name": "orders", "hosts": ["a"], "postgres": { "databases": [{ "name": "app", "locale": "sv_SE.UTF-8" }] } }"""
        );
        string output = await InImageOf(
            topology,
            $"""
            initdb --pgdata=/tmp/data --username=postgres --auth=trust --no-sync >/dev/null
            pg_ctl --pgdata=/tmp/data --log=/tmp/log --options="-c listen_addresses= -k /tmp" --wait start >/dev/null
            psql -qXAt -h /tmp -U postgres -c "CREATE DATABASE app {DeclaredLocale.Options(topology.Postgres.Databases[0])}" -c '\c app' \
              -c "SELECT string_agg(word, ' ' ORDER BY word) FROM unnest(ARRAY['ö', 'Z', 'a']) word" --file=/locales
            """,
            ("/locales", string.Concat(DebianPackages.Of(17)!.Locales.Select(static l => $"SET lc_time = '{l}';\n")))
        );
        Assert.Equal("a Z ö\n", output);
    }

    [LongTheory, MemberData(nameof(Versions))]
    public async Task Every_extension_that_the_compiler_knows_of_Debian_can_be_created(int version) =>
        await Created(version, [.. DebianPackages.Of(version)!.Extensions]);

    public static TheoryData<int> Versions { get; } =
    [.. ImageInventory.Versions.Select(static v => new TheoryDataRow<int>(v) { Skip = LongTests.Skip })];

    private static async Task Created(int version, string[] extensions)
    {
        ClusterTopology topology = Compile(version, extensions);
        string servers = string.Join(
            '\n',
            extensions
                .Select(e => (Name: e, Libraries: Compile(version, [e]).Postgres.Setting("shared_preload_libraries")))
                // One server for all without a library.
                .OrderBy(static e => e.Libraries, StringComparer.Ordinal)
                .Select(static e => $"{e.Name}|{e.Libraries}")
        );
        string output = await InImageOf(topology, Script, ("/servers", servers + "\n"));
        Assert.True(output == $"{extensions.Length} created\n", output);
    }

    /// <summary>Builds the image of the cluster's own members, and runs a script in it.</summary>
    private static Task<string> InImageOf(ClusterTopology topology, string script, params (string Path, string Text)[] files) =>
        WithImageOf(topology, async () =>
        {
            (int code, string output) = await ToolImage.Run(
                topology.Patroni.Image,
                script,
                files.ToDictionary(static f => f.Path, static f => f.Text),
                ["--tmpfs", "/tmp:exec,mode=1777,size=1g"]
            );
            Assert.True(code == 0, output);
            return output;
        });

    internal static async Task<string> WithImageOf(ClusterTopology topology, Func<Task<string>> use)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("hapostgres-");
        try
        {
            ArtifactWriter.Write(folder.FullName, ArtifactRenderer.Render(topology));
            (int built, string said) = await ToolImage.Command(
                "bash",
                [$"{folder.FullName}/images/build.sh", "--pg", $"{topology.Postgres.Version}", "patroni"]
            );
            Assert.True(built == 0, said);
            Assert.StartsWith(topology.Patroni.Image + " ", said, StringComparison.Ordinal);
            return await use();
        }
        finally
        {
            folder.Delete(recursive: true);
            await ToolImage.Docker("image", "rm", topology.Patroni.Image);
        }
    }

    internal static ClusterTopology Compile(int version, string[] extensions)
    {
        string names = string.Join(", ", extensions.Select(static e => $"\"{e}\""));
        CompilationResult result = ManifestCompiler.Compile(
            new(
                "cluster.hapg.json",
                $$"""
                {
                  "name": "orders",
                  "hosts": ["a", "b", "c"],
                  "postgres": {
                    "version": {{version}},
                    "databases": [{ "name": "app", "extensions": [{{names}}] }],
                    "parameters": { "wal_level": "logical"{{(extensions.Contains("pg_cron") ? ", \"cron.database_name\": \"app\"" : "")}} }
                  }
                }
                """
            )
        );
        Assert.DoesNotContain(result.Diagnostics, static d => d.Rule.Severity == RuleSeverity.Error);
        return result.Topology!;
    }

    private const string Script = """
        set -eu
        initdb --pgdata=/tmp/empty --username=postgres --auth=trust --encoding=UTF8 --locale=C --no-sync >/dev/null
        running=none
        count=0
        while IFS='|' read -r extension libraries; do
          if [[ -n $libraries || $running == none ]]; then
            [[ $running == none ]] || pg_ctl --pgdata=/tmp/data --mode=immediate --wait stop >/dev/null
            # Without a database to drop: the workers of pglogical and pgautofailover would hold that up for ever.
            rm -rf /tmp/data && cp -a /tmp/empty /tmp/data
            options="-c shared_preload_libraries='$libraries' -c cron.database_name=app -c wal_level=logical -c max_worker_processes=64"
            options+=" -c fsync=off -c listen_addresses= -c unix_socket_directories=/tmp"
            pg_ctl --pgdata=/tmp/data --log=/tmp/log --wait start -o "$options" >/dev/null || { tail /tmp/log; exit 1; }
            running=$libraries
          fi
          run() { psql -XAtq --set=ON_ERROR_STOP=1 --host=/tmp --username=postgres --dbname="$1" --command="$2"; }
          run postgres 'DROP DATABASE IF EXISTS app WITH (FORCE)' 2>/dev/null
          run postgres 'CREATE DATABASE app'
          create="SET client_min_messages = warning; CREATE EXTENSION \"$extension\" CASCADE"
          run app "$create" 2>&1 || { echo "$extension fails"; continue; }
          count=$((count + 1))
        done </servers
        echo "$count created"
        """;
}
