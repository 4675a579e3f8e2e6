namespace HAPostgres.Generator.Emit;

/// <summary>Where applications and people reach the cluster.</summary>
/// <remarks>
/// The connection strings name no target session attributes: every host leads to the right member, and Npgsql's data sources refuse
/// a string that has them.
/// </remarks>
internal static class EndpointsWriter
{
    public static void Write(CodeBuilder code, ClusterEndpoints endpoints) =>
        code.Class("Endpoints", "The cluster's endpoints. Each endpoint uses the same port on all of its hosts.", () =>
            code.Separated([
                () =>
                    WriteDatabase(
                        code,
                        "Pool",
                        "Pooled connections to the leader",
                        endpoints.PoolHosts,
                        endpoints.PoolPort,
                        Pooled(endpoints),
                        () => WriteMode(code, endpoints)
                    ),
                () =>
                    WriteDatabase(
                        code,
                        "Primary",
                        "Direct connections to the leader",
                        endpoints.ProxyHosts,
                        endpoints.PrimaryPort,
                        Literal.Of(Sessions(endpoints.DirectPoolSize))
                    ),
                () =>
                    WriteDatabase(
                        code,
                        "Replicas",
                        "Read-only connections to the replicas",
                        endpoints.ProxyHosts,
                        endpoints.ReplicasPort,
                        Literal.Of(Sessions(endpoints.DirectPoolSize))
                    ),
                () =>
                    code.Class("Stats", $"HAProxy's HTTPS endpoints /stats and /cluster, on {List(endpoints.StatsHosts)}.", () =>
                        code.Separated([
                            () => code.Constant("Port", endpoints.StatsPort, $"{Literal.Of(endpoints.StatsPort)}, https."),
                            () => code.Constant("User", endpoints.StatsUser, "The user name for HTTP basic authentication."),
                        ])
                    ),
                () => WriteConnect(code),
            ])
        );

    /// <summary>Seconds for each host: three hosts are tried within the 15 s that Npgsql has by default for one.</summary>
    private const int ConnectTimeout = 5;

    /// <summary>
    /// Seconds. By default Npgsql asks a host again only 10 s after a session through it broke. A failover breaks the sessions
    /// through every host, and would keep an application out for longer than it takes.
    /// </summary>
    private const int HostRecheck = 1;

    /// <summary>Npgsql opens up to 100 connections to each host by default, and would take what others need.</summary>
    private static string Limit(int connections) => $";Maximum Pool Size={connections}";

    /// <summary>Where each connection holds a session of PostgreSQL, an idle one is given back after 15 s, and not after 300 s.</summary>
    private static string Sessions(int connections) => $"{Limit(connections)};Connection Idle Lifetime=15;Connection Pruning Interval=5";

    /// <summary>An expression: some roles may use the pool in another way than others.</summary>
    private static string Pooled(ClusterEndpoints endpoints)
    {
        string usual = Options(endpoints.PoolUse);
        return endpoints.OddRoles.Count == 0
            ? usual
            : $"({string.Concat(endpoints.OddRoles.GroupBy(static r => r.Use).Select(Choice))}{usual})";

        static string Choice(IGrouping<PoolUse, OddRole> roles) =>
            $"{string.Join(" || ", roles.Select(static r => $"username == {Literal.Of(r.Name)}"))} ? {Options(roles.Key)} : ";

        // Resetting a session is the pooler's business where a session is not the client's for long.
        static string Options(PoolUse use) =>
            Literal.Of(use.KeepsSessions ? Sessions(use.Connections) : $"{Limit(use.Connections)};No Reset On Close=true");
    }

    private static void WriteDatabase(
        CodeBuilder code,
        string name,
        string summary,
        EquatableArray<string> hosts,
        int port,
        string options,
        params Action[] more
    ) =>
        code.Class(name, $"{summary}, on {List(hosts)}.", () =>
            code.Separated([
                () => code.Constant("Port", port, $"{Literal.Of(port)}, TCP."),
                () => code.Constant("Hosts", string.Join(",", hosts), "The hosts that publish the port."),
                () => Verified(code, options),
                () => Unverified(code, options),
                .. more,
            ])
        );

    /// <summary>What the analyzer of applications goes by.</summary>
    private static void WriteMode(CodeBuilder code, ClusterEndpoints endpoints)
    {
        string mode = TypeName.Of(typeof(PoolMode));
        code.Summary("The pool mode, which determines how long a client keeps its server connection.")
            .Line($"public const {mode} Mode = {mode}.{endpoints.PoolMode};")
            .Line()
            .Constant(
                "KeptSettings",
                endpoints.KeptSettings,
                "The session parameters that PgBouncer tracks for each client in every pool mode."
            );
        string sessionRoles = string.Join(",", endpoints.OddRoles.Where(static r => r.Use.KeepsSessions).Select(static r => r.Name));
        if (endpoints.PoolMode != PoolMode.Session && sessionRoles != "")
            code.Line().Constant("SessionRoles", sessionRoles, "The roles that use session pooling.");
    }

    /// <summary>Code without nullable annotations gets no less by passing null.</summary>
    private const string Required = "rootCertificate ?? throw new global::System.ArgumentNullException(nameof(rootCertificate))";

    private static void Verified(CodeBuilder code, string options) =>
        code.Summary(
                "Builds a multi-host Npgsql connection string that tolerates a host failure. The server certificate and host name are "
                    + "verified (SSL Mode VerifyFull)."
            )
            .Line("/// <param name=\"database\">The database to connect to.</param>")
            .Line("/// <param name=\"username\">The role that logs in.</param>")
            .Line("/// <param name=\"password\">The role's password.</param>")
            .Line("/// <param name=\"rootCertificate\">The path of the CA certificate (ca.crt) that setup created.</param>")
            .Line("/// <returns>The connection string.</returns>")
            .Line("public static string ConnectionString(string database, string username, string password, string rootCertificate) =>")
            .Indented(() => code.Line($"Connect(Hosts, Port, database, username, password, {Required}) + {options};"));

    private static void Unverified(CodeBuilder code, string options) =>
        code.Summary(
                "Builds a connection string that encrypts traffic but does not verify the server (SSL Mode Require). The connection is "
                    + "vulnerable to man-in-the-middle attacks."
            )
            .Line("/// <param name=\"database\">The database to connect to.</param>")
            .Line("/// <param name=\"username\">The role that logs in.</param>")
            .Line("/// <param name=\"password\">The role's password.</param>")
            .Line("/// <returns>The connection string.</returns>")
            .Line("public static string UnverifiedConnectionString(string database, string username, string password) =>")
            .Indented(() => code.Line($"Connect(Hosts, Port, database, username, password, null) + {options};"));

    private static void WriteConnect(CodeBuilder code) =>
        code.Line(
                "private static string Connect(string hosts, int port, string database, "
                    + "string username, string password, string? rootCertificate)"
            )
            .Block(() =>
                code.Line("global::System.Data.Common.DbConnectionStringBuilder builder = new()")
                    .Block(
                        () =>
                            code.Line("[\"Host\"] = hosts,")
                                .Line("[\"Port\"] = port,")
                                .Line("[\"Database\"] = database,")
                                .Line("[\"Username\"] = username,")
                                .Line("[\"Password\"] = password,")
                                .Line("[\"SSL Mode\"] = rootCertificate is null ? \"Require\" : \"VerifyFull\",")
                                .Line("[\"Load Balance Hosts\"] = \"true\",")
                                .Line($"[\"Timeout\"] = \"{ConnectTimeout}\",")
                                .Line($"[\"Host Recheck Seconds\"] = \"{HostRecheck}\","),
                        close: "};"
                    )
                    .Line("if (rootCertificate is not null)")
                    .Indented(() => code.Line("builder[\"Root Certificate\"] = rootCertificate;"))
                    .Line("return builder.ConnectionString;")
            );

    private static string List(EquatableArray<string> hosts) => hosts.Count == 0 ? "no host" : string.Join(", ", hosts);
}
