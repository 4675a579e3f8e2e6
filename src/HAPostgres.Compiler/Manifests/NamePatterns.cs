namespace HAPostgres.Manifests;

/// <summary>The forms that names have.</summary>
internal static class NamePatterns
{
    /// <summary>A DNS label (RFC 1035) that leaves room for "_patroni-" and a host in Swarm's limit of 63 characters.</summary>
    public const string ClusterName = "[a-z]([a-z0-9-]{0,38}[a-z0-9])?";

    public const string ClusterNameText = "lowercase letters, digits and hyphens, starting with a letter, at most 40 characters";

    public const string HostName = "[a-zA-Z0-9]([a-zA-Z0-9.-]{0,61}[a-zA-Z0-9])?";

    public const string HostNameText = "letters, digits, dots and hyphens, at most 63 characters";

    /// <summary>The last label starts with a letter, so that no name can be parsed as an address.</summary>
    public const string DnsName = "(?!.{254})([a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?\\.)*[a-zA-Z]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?";

    /// <summary>1 to 65535.</summary>
    public const string Port = "([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])";

    public const string ServiceName = "[a-z]([a-z0-9-]{0,38}[a-z0-9])?";

    /// <summary>What PostgreSQL takes without quotes; NAMEDATALEN is 64.</summary>
    public const string RoleName = "[a-z_][a-z0-9_]{0,62}";

    public const string RoleNameText = "lowercase letters, digits and underscores, at most 63 characters";

    public const string Day = "[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])";

    public const string DayText = "a date, such as \"2027-06-30\"";

    public const string Audited = "read|write|function|role|ddl|misc|misc_set|all";

    public const string AuditedText = "read, write, function, role, ddl, misc, misc_set or all";

    public const string Privilege = "read|write|SELECT|INSERT|UPDATE|DELETE|TRUNCATE|REFERENCES|TRIGGER";

    public const string PrivilegeText =
        "\"read\" (SELECT), \"write\" (SELECT, INSERT, UPDATE, DELETE), or one of SELECT, INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES "
        + "and TRIGGER";

    public const string DatabaseName = "[a-z_][a-z0-9_-]{0,62}";

    public const string DatabaseNameText = "lowercase letters, digits, underscores and hyphens, at most 63 characters";

    /// <summary>Those that a server can have (PostgreSQL's manual, "Character Set Support").</summary>
    public const string Encoding =
        "UTF8|SQL_ASCII|EUC_(CN|JP|KR|TW|JIS_2004)|ISO_8859_[5-8]|KOI8[RU]|LATIN([1-9]|10)|MULE_INTERNAL|WIN(866|874|125[0-8])";

    public const string EncodingText = "a PostgreSQL encoding name, such as UTF8, LATIN1, WIN1252 or SQL_ASCII";

    public const string Locale = "[a-zA-Z][a-zA-Z0-9._@=-]{0,62}";

    public const string LocaleText = "a locale name, such as \"de-DE\" or \"C.UTF-8\"";

    public const string SqlFile = "(?!.*\\.\\.)[a-zA-Z0-9_][a-zA-Z0-9_-]*([./][a-zA-Z0-9_-]+)*\\.sql";

    public const string SqlFileText =
        "the relative path of a .sql file in or below the manifest's directory, using letters, digits, dots, hyphens and underscores, "
        + "such as \"sql/tables.sql\"";

    public const string ExtensionVersion = "[a-zA-Z0-9][a-zA-Z0-9._+-]{0,62}";

    public const string ExtensionVersionText = "a version listed in pg_available_extension_versions, such as \"1.6\"";

    public const string ExtensionName = "[a-zA-Z_][a-zA-Z0-9_-]{0,62}";

    public const string ExtensionNameText = "letters, digits, underscores and hyphens, at most 63 characters";

    public const string NetworkName = "[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}";

    public const string NetworkNameText = "letters, digits, dots, hyphens and underscores, at most 63 characters";

    private const string Octet = "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";

    public const string IPv4Address = $"({Octet}\\.){{3}}{Octet}";

    public const string Subnet = $"{IPv4Address}/([89]|[12][0-9]|30)";

    public const string SubnetText = "an IPv4 network, such as \"172.28.1.0/24\"";

    public const string LabelPrefix = "([a-zA-Z0-9]([a-zA-Z0-9.-]*)?)?";

    public const string LabelPrefixText = "letters, digits, dots and hyphens, or an empty string";

    /// <summary>
    /// A repository, and behind it a tag, a digest or both; as loose as Docker's grammar allows and no looser than YAML and shells allow.
    /// </summary>
    public const string Image = "(?!.*//)[a-zA-Z0-9][a-zA-Z0-9._:/-]{0,639}(@sha256:[0-9a-f]{64})?";

    public const string ImageText = "an image reference, such as \"registry:5000/team/image:1.0\"";

    public const string Registry = "(?!.*//)(?![^/]*/.*[A-Z:])[a-zA-Z0-9]([a-zA-Z0-9._:/-]{0,510}[a-zA-Z0-9])?";

    public const string RegistryText =
        "a registry name with an optional lowercase path, without \"https://\", a tag or a trailing slash, "
        + "such as \"registry:5000/databases\"";

    public const string Tag = "[a-zA-Z0-9_][a-zA-Z0-9._-]{0,119}";

    public const string TagText = "letters, digits, dots, hyphens and underscores, at most 120 characters";

    /// <summary>Swarm evaluates "{{" in the source of a mount as a template.</summary>
    public const string AbsolutePath = "/(\\{?[^\\s:{])*(\\{?[^\\s:/{]|\\{)";

    public const string AbsolutePathText = "an absolute path without spaces, colons or \"{{\"";

    /// <summary>pgBackRest refuses two slashes in a row.</summary>
    public const string RepositoryPath = "(/[^\\s:/]+)+";

    public const string RepositoryPathText = "an absolute path without spaces, colons or empty segments";
}
