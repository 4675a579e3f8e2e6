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
    [InlineData("USE shop;", "no command USE")]
    [InlineData("CREATE TABLE `t` (a int);", "backticks")]
    [InlineData("CREATE TABLE t (a int AUTO_INCREMENT);", "IDENTITY")]
    [InlineData("CREATE TABLE t (a int,);", "comma")]
    [InlineData("CREATE TABLE t (a int) CREATE TABLE u (a int);", "semicolon")]
    [InlineData("CREATE TYPE IF NOT EXISTS e AS ENUM ('a');", "no IF NOT EXISTS")]
    [InlineData("CREATE TABLE ${prefix}_t (a int);", "placeholders")]
    [InlineData("CREATE TABLE hr.t (a int); CREATE VIEW hr.v AS SELECT 1;", "schema \"hr\"")]
    [InlineData("CREATE TABLE admin.t (a int);", "cannot create objects")]
    [InlineData("CREATE TABLE t (a int, e vector(3));", "extension \"vector\"")]
    [InlineData("CREATE TABLE t (a uuid DEFAULT uuid_generate_v4());", "\"uuid-ossp\"")]
    [InlineData("CREATE TABLE t (a int); CREATE TABLE T (b int);", "already creates")]
    [InlineData("CREATE TABLE t (a int REFERENCES u); CREATE TABLE u (a int PRIMARY KEY);", "before it exists")]
    [InlineData("ALTER DEFAULT PRIVILEGES FOR ROLE postgres GRANT SELECT ON TABLES TO app;", "not a member")]
    [InlineData("ALTER ROLE postgres SET work_mem = '8MB';", "alter another role")]
    [InlineData("GRANT pg_read_all_data TO app;", "grant a role")]
    [InlineData("GRANT SELECT ON t TO app, reader WITH GRANT OPTION;", "no role \"reader\"")]
    [InlineData("CREATE POLICY p ON t TO tenant USING (true);", "no role \"tenant\"")]
    [InlineData("CREATE FUNCTION f() RETURNS int LANGUAGE plpython3u AS 'return 1';", "untrusted")]
    [InlineData("COMMENT ON EXTENSION hstore IS 'a';", "superuser")]
    [InlineData("SET LOCAL session_replication_role = replica;", "superuser")]
    [InlineData("SET shared_buffers TO '1GB';", "postgres.parameters")]
    [InlineData("SET foreign_key_checks = 0;", "no parameter")]
    [InlineData("CREATE SCHEMA public;", "already exists")]
    [InlineData("CREATE TABLE t (a datetime);", "timestamptz")]
    [InlineData("SELECT cron.schedule('0 1 * * *', 'ANALYZE');", "pg_cron")]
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
    [InlineData("CREATE SCHEMA hr; CREATE TABLE hr.t (a hstore, vector text, auto_increment int); CREATE TABLE sales.t (a int);")]
    [InlineData("DO $$ BEGIN CREATE SCHEMA hr; END $$; CREATE TABLE hr.t (a int);")]
    [InlineData("\\if :x\nCREATE SCHEMA hr;\n\\endif\nCREATE TABLE hr.t (a int);")]
    [InlineData("CREATE DOMAIN vector AS real[]; CREATE EXTENSION citext; CREATE TABLE t (a vector, b citext);")]
    [InlineData("CREATE TABLE t (a int PRIMARY KEY, b int REFERENCES t); DROP TABLE t; CREATE TABLE t (a int);")]
    [InlineData("WITH a AS (SELECT '{1,}') INSERT INTO t SELECT * FROM a; (SELECT 1);")]
    [InlineData("SET TimeZone = 'UTC'; SET app.a = 1; SET ROLE NONE; ALTER ROLE app SET work_mem = '8MB';")]
    [InlineData("CREATE POLICY p ON t USING (a SIMILAR TO b); GRANT SELECT (a, b) ON t TO app, :reader;")]
    [InlineData("DROP SCHEMA public CASCADE; CREATE SCHEMA public; ALTER SCHEMA public OWNER TO pg_database_owner;")]
    public void A_valid_file_has_no_finding(string sql)
    {
        SqlFiles files = Read(sql);

        Assert.Empty(files.Errors.Concat(files.Warnings));
    }

    [Fact]
    public void A_file_is_checked_against_the_files_before_it()
    {
        SqlFiles files = Read("CREATE SCHEMA hr; INSERT INTO hr.t VALUES (1);", second: "CREATE TABLE hr.t (a int);");

        ManifestDiagnostic found = Assert.Single(files.Warnings);
        Assert.Equal($"{Path.Combine(_directory, "b.sql")}(1,1)", found.Location.ToString());
        Assert.Contains("order", found.Message, StringComparison.Ordinal);
    }

    private SqlFiles Read(string sql, string suppress = "", string second = "ANALYZE;")
    {
        File.WriteAllText(Path.Combine(_directory, "a.sql"), sql);
        File.WriteAllText(Path.Combine(_directory, "b.sql"), second);
        var manifest = new ManifestFile(
            Path.Combine(_directory, "cluster.hapg.json"),
            $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "suppress": [{ "rule": "HAPG9104", "reason": "a test" }{{suppress}}],
              "postgres": { "databases": [{ "name": "shop", "schemas": ["sales", { "name": "admin", "owner": "postgres" }],
                "extensions": ["hstore"], "sqlFiles": ["a.sql", "b.sql"] }] } }
            """
        );
        CompilationResult result = ManifestCompiler.Compile(manifest);
        Assert.Empty(result.Diagnostics);
        return SqlFiles.Read(result.Topology!, manifest, overlay: null);
    }
}
