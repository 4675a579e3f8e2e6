using Xunit;

namespace HAPostgres;

/// <summary>Borders of the rules about pg_hba, extensions and limits of roles.</summary>
public class PostgresSettingTests
{
    [Fact]
    public void A_line_without_TLS_is_reported_for_PostgreSQL_15()
    {
        CompilationResult result = Samples.Compile(
            """{ "name": "orders", "hosts": ["a"], "postgres": { "version": 15, "hba": ["host all app samenet scram-sha-256"] } }"""
        );

        Assert.Contains(result.Diagnostics, static d => d.Rule.Id == "HAPG8022");
    }

    [Theory]
    [InlineData("\"hba\": [\"hostssl payroll all samenet reject\", \"hostssl all analyst samenet scram-sha-256 clientcert=verify-full\"]")]
    [InlineData("\"hba\": [\"local all all peer map=staff\"]")]
    [InlineData("\"hba\": [\"local all reporting trust\"]")]
    [InlineData("\"hba\": [\"hostssl all \\\"all\\\" samenet reject\"]")]
    [InlineData("\"hba\": [\"hostnossl all all all reject\"]")]
    [InlineData("\"version\": 15, \"hba\": [\"hostssl all reporting samenet scram-sha-256\"]")]
    [InlineData("\"databases\": [{ \"name\": \"x\", \"extensions\": [\"pg_stat_statements\", \"pg_trgm\"] }]")]
    [InlineData("\"roles\": [{ \"name\": \"x\", \"connectionLimit\": 187 }]")]
    [InlineData("\"parameters\": { \"ssl_max_protocol_version\": \"TLSv1.2\" }")]
    public void What_is_right_is_left_in_peace(string settings) => Assert.Empty(Compile(settings).Diagnostics);

    [Theory]
    [InlineData("HAPG3002", "\"parameters\": { \"synchronized_standby_slots\": \"other\" }")]
    [InlineData("HAPG3002", "\"parameters\": { \"synchronized_standby_slots\": \"\" }")]
    [InlineData("HAPG3047", "\"hba\": [\"hostssl all all samenet ldap ldapserver=x ldapprefix=y\"]")]
    [InlineData("HAPG3047", "\"hba\": [\"hostssl all all samenet scram-sha-256 clientcert=verify-ca\"]")]
    [InlineData("HAPG3047", "\"version\": 15, \"hba\": [\"hostssl all all all reject\"]")]
    [InlineData("HAPG3046", "\"hba\": [\"hostssl all postgres,rewind samenet reject\"]")]
    [InlineData("HAPG3046", "\"hba\": [\"hostssl all x samenet scram-sha-256\", \"hostssl a,b x samenet reject\"]")]
    [InlineData("HAPG3048", "\"hba\": [\"hostssl all x proxy.example.com scram-sha-256\"]")]
    [InlineData("HAPG8020", "\"hba\": [\"hostssl all x samenet ident\"]")]
    [InlineData("HAPG8021", "\"hba\": [\"hostssl all x samenet password\"]")]
    [InlineData("HAPG3043", "\"databases\": [{ \"name\": \"x\", \"extensions\": [\"old_snapshot\"] }]")]
    [InlineData("HAPG3043", "\"databases\": [{ \"name\": \"x\", \"extensions\": [\"pg_trgm\", \"pg_trgm\"] }]")]
    [InlineData("HAPG0006", "\"databases\": [{ \"name\": \"x\", \"extensions\": [\"a; DROP\"] }]")]
    [InlineData("HAPG3042", "\"roles\": [{ \"name\": \"x\", \"connectionLimit\": 588 }]")]
    [InlineData("HAPG0007", "\"roles\": [{ \"name\": \"x\", \"connectionLimit\": 0 }]")]
    public void What_is_wrong_is_reported_once(string id, string settings) =>
        Assert.Equal(id, Assert.Single(Compile(settings).Diagnostics).Rule.Id);

    [Fact]
    public void A_line_that_is_never_reached_names_the_one_above_it_also_behind_one_that_cannot_be_read()
    {
        ManifestDiagnostic unreached = Assert.Single(
            Compile("\"hba\": [\"nonsense\", \"hostssl all x samenet scram-sha-256\", \"hostssl a,b x samenet reject\"]").Diagnostics,
            static d => d.Rule.Id == "HAPG3046"
        );

        Assert.Contains("\"hostssl all x samenet scram-sha-256\"", unreached.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Extensions_of_an_image_of_the_users_own_are_theirs_to_know() =>
        Assert.Empty(
            Samples
                .Compile(
                    $$"""
                    { "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "image": "registry:5000/patroni:1" },
                      "postgres": { "databases": [{ "name": "x", "extensions": ["postgis"] }] }, {{Samples.NoBackup}} }
                    """
                )
                .Diagnostics
        );

    [Fact]
    public void Libraries_follow_from_the_extensions() =>
        Assert.Equal(
            "pg_stat_statements",
            Compile("\"databases\": [{ \"name\": \"x\", \"extensions\": [\"pg_trgm\", \"pg_stat_statements\"] }]")
                .Topology!.Postgres.FindParameter("shared_preload_libraries")!
                .Value
        );

    [Fact]
    public void Slow_queries_and_an_audit_are_logged_by_one_setting_each()
    {
        CompilationResult result = Compile(
            """
            "slowQueries": "500ms", "audit": ["ddl", "role"], "databases": [{ "name": "x", "extensions": ["pg_stat_statements", "citus"] }]
            """
        );
        PostgresTopology postgres = result.Topology!.Postgres;

        Assert.Equal("citus, pg_stat_statements, auto_explain, pgaudit", postgres.FindParameter("shared_preload_libraries")!.Value);
        Assert.Equal("500ms", postgres.FindParameter("auto_explain.log_min_duration")!.Value);
        Assert.Equal("500ms", postgres.FindParameter("log_min_duration_statement")!.Value);
        Assert.Equal("ddl, role", postgres.FindParameter("pgaudit.log")!.Value);
        Assert.Contains("postgresql-17-pgaudit", result.Topology.Patroni.Packages);
        Assert.Equal("postgres.audit", Sizing.Of(result.Topology).Single(static p => p.Name == "pgaudit.log").Origin);
    }

    [Theory]
    [InlineData("\"slowQueries\": \"1s\"", "\"session_preload_libraries\": \"auto_explain\"")]
    [InlineData(
        "\"slowQueries\": \"1s\"",
        "\"shared_preload_libraries\": \"$libdir/auto_explain.so\", \"auto_explain.log_analyze\": \"on\""
    )]
    [InlineData("\"audit\": [\"ddl\"]", "\"shared_preload_libraries\": \"pgaudit\", \"pgaudit.log\": \"ddl, read\"")]
    public void Stated_parameters_go_before_what_these_settings_derive(string setting, string parameters)
    {
        CompilationResult result = Compile($$"""{{setting}}, "parameters": { {{parameters}} }""");
        Assert.Empty(result.Diagnostics);
        Assert.NotEqual("ddl", result.Topology!.Postgres.FindParameter("pgaudit.log")?.Value);
    }

    [Theory]
    [InlineData("\"slowQueries\": \"1s\"", "shared_preload_libraries", "pg_stat_statements", "auto_explain")]
    [InlineData("\"audit\": [\"ddl\"]", "shared_preload_libraries", "auto_explain", "pgaudit")]
    public void A_stated_list_without_their_library_is_reported(string setting, string parameter, string stated, string missing)
    {
        ManifestDiagnostic found = Assert.Single(Compile($$"""{{setting}}, "parameters": { "{{parameter}}": "{{stated}}" }""").Diagnostics);
        Assert.Equal("HAPG3044", found.Rule.Id);
        Assert.Contains($"to \"{stated}, {missing}\"", found.Message, StringComparison.Ordinal);
    }

    private static CompilationResult Compile(string settings) =>
        Samples.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { {{settings}} }, {{Samples.NoBackup}} }""");
}
