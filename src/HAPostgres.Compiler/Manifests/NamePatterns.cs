namespace HAPostgres.Manifests;

/// <summary>The forms that names have.</summary>
internal static class NamePatterns
{
    /// <summary>A DNS label (RFC 1035) that leaves room for "_patroni-" and a host in Swarm's limit of 63 characters.</summary>
    public const string ClusterName = "[a-z]([a-z0-9-]{0,38}[a-z0-9])?";

    public const string ClusterNameText = "lower-case letters, digits and dashes, starting with a letter, at most 40 characters";

    public const string HostName = "[a-zA-Z0-9]([a-zA-Z0-9.-]{0,61}[a-zA-Z0-9])?";

    public const string HostNameText = "letters, digits, dots and dashes, at most 63 characters";

    /// <summary>1 to 65535.</summary>
    public const string Port = "([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])";

    public const string ServiceName = "[a-z]([a-z0-9-]{0,38}[a-z0-9])?";

    /// <summary>What PostgreSQL takes without quotes; NAMEDATALEN is 64.</summary>
    public const string RoleName = "[a-z_][a-z0-9_]{0,62}";

    public const string RoleNameText = "lower-case letters, digits and underscores, at most 63 characters";

    public const string Day = "[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])";

    public const string DayText = "a day, as in \"2027-06-30\"";

    public const string Audited = "read|write|function|role|ddl|misc|misc_set|all";

    public const string AuditedText = "read, write, function, role, ddl, misc, misc_set or all";

    public const string Privilege = "read|write|SELECT|INSERT|UPDATE|DELETE|TRUNCATE|REFERENCES|TRIGGER";

    public const string PrivilegeText =
        "\"read\" (SELECT), \"write\" (SELECT, INSERT, UPDATE, DELETE), or TRUNCATE, REFERENCES and TRIGGER of PostgreSQL";

    public const string DatabaseName = "[a-z_][a-z0-9_-]{0,62}";

    public const string DatabaseNameText = "lower-case letters, digits, underscores and dashes, at most 63 characters";

    /// <summary>Those that a server can have (PostgreSQL's manual, "Character Set Support").</summary>
    public const string Encoding =
        "UTF8|SQL_ASCII|EUC_(CN|JP|KR|TW|JIS_2004)|ISO_8859_[5-8]|KOI8[RU]|LATIN([1-9]|10)|MULE_INTERNAL|WIN(866|874|125[0-8])";

    public const string EncodingText = "an encoding by PostgreSQL's name for it, such as UTF8, LATIN1, WIN1252 or SQL_ASCII";

    public const string Locale = "[a-zA-Z][a-zA-Z0-9._@=-]{0,62}";

    public const string LocaleText = "a locale's name, as in \"de-DE\" or \"C.UTF-8\"";

    public const string SqlFile = "(?!.*\\.\\.)[a-zA-Z0-9_][a-zA-Z0-9_-]*([./][a-zA-Z0-9_-]+)*\\.sql";

    public const string SqlFileText =
        "a file beside the manifest or below it that ends in .sql, of letters, digits, dots, dashes and underscores, "
        + "as in \"sql/tables.sql\"";

    public const string ExtensionVersion = "[a-zA-Z0-9][a-zA-Z0-9._+-]{0,62}";

    public const string ExtensionVersionText = "a version of pg_available_extension_versions, as in \"1.6\"";

    public const string ExtensionName = "[a-zA-Z_][a-zA-Z0-9_-]{0,62}";

    public const string ExtensionNameText = "letters, digits, underscores and dashes, at most 63 characters";

    public const string NetworkName = "[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}";

    public const string NetworkNameText = "letters, digits, dots, dashes and underscores, at most 63 characters";

    private const string Octet = "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";

    public const string Subnet = $"({Octet}\\.){{3}}{Octet}/([89]|[12][0-9]|30)";

    public const string SubnetText = "an IPv4 network, as in \"172.28.1.0/24\"";

    public const string LabelPrefix = "([a-zA-Z0-9]([a-zA-Z0-9.-]*)?)?";

    public const string LabelPrefixText = "letters, digits, dots and dashes, or nothing";

    /// <summary>
    /// A repository, and behind it a tag, a digest or both; as loose as Docker's grammar allows and no looser than YAML and shells allow.
    /// </summary>
    public const string Image = "(?!.*//)[a-zA-Z0-9][a-zA-Z0-9._:/-]{0,639}(@sha256:[0-9a-f]{64})?";

    public const string ImageText = "an image's name, as in \"registry:5000/postgres/patroni:4.0.7\"";

    public const string Registry = "(?!.*//)[a-zA-Z0-9]([a-zA-Z0-9._:/-]{0,510}[a-zA-Z0-9])?";

    public const string RegistryText =
        "a registry's name without \"https://\" and without a slash at its end, as in \"registry:5000/databases\"";

    public const string Tag = "[a-zA-Z0-9_][a-zA-Z0-9._-]{0,119}";

    public const string TagText = "letters, digits, dots, dashes and underscores, at most 120 characters";

    /// <summary>Swarm evaluates "{{" in the source of a mount as a template.</summary>
    public const string AbsolutePath = "/(\\{?[^\\s:{])*(\\{?[^\\s:/{]|\\{)";

    public const string AbsolutePathText = "an absolute path without spaces, colons and \"{{\"";

    /// <summary>pgBackRest refuses two slashes in a row.</summary>
    public const string RepositoryPath = "(/[^\\s:/]+)+";

    public const string RepositoryPathText = "an absolute path without spaces, colons and empty parts";
}
