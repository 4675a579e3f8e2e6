namespace HAPostgres.Manifests;

internal sealed class ImportSettings
{
    /// <summary>The source's names need not follow the rules for the manifest's names.</summary>
    public const string AnyName = "[^\\u0000-\\u001f]{1,63}";

    public const string AnyNameText = "a PostgreSQL name of at most 63 characters";

    [Setting(
        "The primary server of the source. Its TLS certificate must list this name or address.",
        Required = true,
        Pattern = "(" + NamePatterns.DnsName + "|" + NamePatterns.IPv4Address + ")",
        PatternText = "a DNS name or an IPv4 address, without a port"
    )]
    public string? Host { get; set; }

    [Setting("The source's PostgreSQL port. It must not be the port of a pooler.", Default = "5432", Min = "1", Max = "65535")]
    public int Port { get; set; }

    [Setting(
        "The role at the source. Provide its password in .env as HAPOSTGRES_IMPORT_PASSWORD.",
        Default = "postgres",
        Pattern = AnyName,
        PatternText = AnyNameText
    )]
    public string User { get; set; } = "";

    [Setting(
        "Whether the source may lack TLS. If true, TLS is used if the source offers it, but its certificate is not verified.",
        Default = "false"
    )]
    public bool AllowUnencrypted { get; set; }

    [Setting("The databases to import. Each entry is a name from postgres.databases, or an object.", Required = true)]
    public List<ImportedDatabaseSettings> Databases { get; set; } = [];

    [Setting(
        "The differences from the source that the import may cause without a typed confirmation, by the IDs that `hapg plan` shows.",
        Pattern = "[a-z][a-z-]*:[A-Za-z0-9_.:-]+",
        PatternText = "an ID such as \"locale:shop\""
    )]
    public List<string> AcceptedDifferences { get; set; } = [];
}

[Shorthand(nameof(Name))]
internal sealed class ImportedDatabaseSettings
{
    [Setting(
        "The name in postgres.databases.",
        Required = true,
        Pattern = NamePatterns.DatabaseName,
        PatternText = NamePatterns.DatabaseNameText
    )]
    public string? Name { get; set; }

    [Setting(
        "The name at the source, such as \"postgres\".",
        Derived = "the same name",
        Pattern = ImportSettings.AnyName,
        PatternText = ImportSettings.AnyNameText
    )]
    public string? SourceName { get; set; }
}
