using Xunit;

namespace HAPostgres;

public sealed class SqlFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hapostgres-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("create unique index /* x */ concurrently i on t (a);", "CREATE INDEX CONCURRENTLY")]
    [InlineData("REINDEX TABLE CONCURRENTLY t;", "REINDEX CONCURRENTLY")]
    [InlineData("ALTER TABLE t DETACH PARTITION p CONCURRENTLY;", "DETACH PARTITION")]
    [InlineData("VACUUM ANALYZE t", "VACUUM")]
    [InlineData("CREATE DATABASE d;", "postgres.databases")]
    [InlineData("ALTER SYSTEM SET work_mem = '8MB';", "postgres.parameters")]
    [InlineData("COMMIT; SELECT 1;", "COMMIT ends the transaction")]
    [InlineData("CREATE TABLE u (a int; SELECT 1;", "parentheses")]
    [InlineData("ROLLBACK;", "ROLLBACK ends the transaction")]
    [InlineData("\\c other\nSELECT 1;", "\\connect")]
    [InlineData("'open; SELECT 1;", "never closed")]
    [InlineData("/* a /* b */ SELECT 1;", "never closed")]
    public void A_statement_that_cannot_run_is_an_error_at_its_place(string statement, string message)
    {
        ManifestDiagnostic found = Assert.Single(Read($"CREATE TABLE t (a int);\r\n  {statement}").Errors);

        Assert.Equal(("HAPG0096", $"{Path.Combine(_directory, "a.sql")}(2,3)"), (found.Rule.Id, found.Location.ToString()));
        Assert.Contains(message, found.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CREATE USER bob PASSWORD 'x';", "password")]
    [InlineData("DO $$ BEGIN PERFORM 1; COMMIT; END $$;", "cannot commit")]
    [InlineData("ALTER ROLE app SUPERUSER;", "superuser")]
    [InlineData("SET ROLE postgres;", "superuser")]
    [InlineData("CREATE ROLE readers;", "cannot create roles")]
    [InlineData("CREATE EXTENSION IF NOT EXISTS postgis;", "superuser")]
    [InlineData("CREATE EXTENSION hstore;", "already exists")]
    [InlineData("CREATE SCHEMA \"sales\";", "already exists")]
    [InlineData("ALTER TABLE t OWNER TO postgres;", "superuser")]
    [InlineData("GRANT SELECT ON t TO reader;", "no role \"reader\"")]
    [InlineData("COPY t FROM '/tmp/t.csv';", "superuser")]
    [InlineData("\\i other.sql", "another file")]
    public void A_statement_that_is_likely_to_fail_is_a_warning_that_can_be_suppressed(string sql, string message)
    {
        SqlFiles files = Read(sql);

        Assert.Empty(files.Errors);
        Assert.Contains(message, Assert.Single(files.Warnings).Message, StringComparison.Ordinal);
        Assert.Empty(Read(sql, """, { "rule": "HAPG0097", "reason": "a test" }""").Warnings);
    }

    [Theory]
    [InlineData("-- a\nBEGIN;\nCREATE TABLE t (a int);\nCOMMIT;\n-- b\n")]
    [InlineData("BEGIN; SELECT 1 AS case; DO $$ BEGIN CREATE TEMP TABLE u () ON COMMIT DROP; END $$; COMMIT;")]
    [InlineData("START TRANSACTION; SAVEPOINT s; ROLLBACK TO SAVEPOINT s; END;")]
    [InlineData("CREATE PROCEDURE p() LANGUAGE plpgsql AS $b$ BEGIN PERFORM $$;$$; COMMIT; END; $b$;")]
    [InlineData("CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT CASE WHEN true THEN 1 END; END; SELECT 1;")]
    [InlineData("SELECT 'a''; VACUUM', E'\\'; VACUUM', \"; VACUUM\", a$b$ FROM t; -- ; VACUUM")]
    [InlineData("COPY t FROM stdin;\nit's; VACUUM;\n\\.\n\\copy t from stdin\n'\n\\.\nANALYZE t;")]
    [InlineData("\\if :never\nVACUUM;\n\\endif\nSELECT 1 AS a \\gset\nREFRESH MATERIALIZED VIEW CONCURRENTLY v;")]
    [InlineData("CREATE EXTENSION pgcrypto; CREATE EXTENSION IF NOT EXISTS hstore; CREATE SCHEMA IF NOT EXISTS sales;")]
    [InlineData("GRANT SELECT ON t TO PUBLIC; ALTER TABLE t OWNER TO app; CREATE TEMP TABLE u (a int) ON COMMIT DROP;")]
    public void A_valid_file_has_no_finding(string sql)
    {
        SqlFiles files = Read(sql);

        Assert.Empty(files.Errors.Concat(files.Warnings));
    }

    private SqlFiles Read(string sql, string suppress = "")
    {
        File.WriteAllText(Path.Combine(_directory, "a.sql"), sql);
        var manifest = new ManifestFile(
            Path.Combine(_directory, "cluster.hapg.json"),
            $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "suppress": [{ "rule": "HAPG9104", "reason": "a test" }{{suppress}}],
              "postgres": { "databases": [{ "name": "shop", "schemas": ["sales"], "extensions": ["hstore"], "sqlFiles": ["a.sql"] }] } }
            """
        );
        CompilationResult result = ManifestCompiler.Compile(manifest);
        Assert.Empty(result.Diagnostics);
        return SqlFiles.Read(result.Topology!, manifest, overlay: null);
    }
}
