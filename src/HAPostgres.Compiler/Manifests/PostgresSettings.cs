namespace HAPostgres.Manifests;

internal sealed class PostgresSettings
{
    [Setting("Major version: 15, 17 or 18, or 16 with an image of your own (patroni.image).", Default = "17")]
    public int Version { get; set; }

    [Setting(
        "The superuser's name. Its password is a secret.",
        Default = "postgres",
        Pattern = NamePatterns.RoleName,
        PatternText = NamePatterns.RoleNameText
    )]
    public string Superuser { get; set; } = "";

    [Setting(
        "The role that replicas stream with.",
        Default = "replicator",
        Pattern = NamePatterns.RoleName,
        PatternText = NamePatterns.RoleNameText
    )]
    public string ReplicationUser { get; set; } = "";

    [Setting("Parameters, by name. They go into Patroni's dynamic configuration, so they are the same on every member.")]
    public Dictionary<string, string> Parameters { get; set; } = [];

    [Setting(
        "How long a query may take until it is logged, with its plan (auto_explain). Waits for locks are logged anyway.",
        Derived = "none is logged",
        Min = "1ms",
        Max = "1d"
    )]
    public Duration? SlowQueries { get; set; }

    [Setting(
        "Which statements are logged for an audit, whoever runs them (pgaudit): \"read\", \"write\", \"function\", \"role\", \"ddl\", "
            + "\"misc\", \"misc_set\" or \"all\".",
        Pattern = NamePatterns.Audited,
        PatternText = NamePatterns.AuditedText
    )]
    public List<string> Audit { get; set; } = [];

    [Setting(
        "Lines of pg_hba.conf, for roles that authenticate in another way or may not log in. They stand after the lines "
            + "for the cluster's own roles and before the one that lets every role in with its password."
    )]
    public List<string> Hba { get; set; } = [];

    [Setting(
        "Roles for applications, and groups of them. 'deploy' makes and alters them; their passwords are secrets.",
        Derived = "one role \"app\""
    )]
    public List<RoleSettings>? Roles { get; set; }

    [Setting("Databases. 'deploy' makes and alters them.", Derived = "one database \"app\" of the first role")]
    public List<DatabaseSettings>? Databases { get; set; }
}

[Shorthand(nameof(Name))]
internal sealed class RoleSettings
{
    [Setting("The role's name.", Required = true, Pattern = NamePatterns.RoleName, PatternText = NamePatterns.RoleNameText)]
    public string? Name { get; set; }

    [Setting("Whether the role may create databases (Odoo and other multi-tenant applications need it).", Default = "false")]
    public bool CreateDatabase { get; set; }

    [Setting("Whether the role may create other roles (CREATEROLE).", Default = "false")]
    public bool CreateRole { get; set; }

    [Setting(
        "Whether the role may use logical replication and manage slots (REPLICATION), as change data capture does.",
        Default = "false"
    )]
    public bool Replication { get; set; }

    [Setting(
        "How many connections the role may have at once, through the pools and directly.",
        Derived = "what all pools may open, and half of the direct connections",
        Min = "1",
        Max = "262143"
    )]
    public int? ConnectionLimit { get; set; }

    [Setting("Whether the role can log in. One that cannot is a group: it has rights for its members, and no password.", Default = "true")]
    public bool Login { get; set; }

    [Setting(
        "Whether the role has no password, and loses one that it has. It logs in as postgres.hba allows, and not through the pool.",
        Default = "false"
    )]
    public bool DisablePassword { get; set; }

    [Setting(
        "Roles whose rights it has, too: others of the manifest, or PostgreSQL's own, such as pg_read_all_data.",
        Pattern = NamePatterns.RoleName,
        PatternText = NamePatterns.RoleNameText
    )]
    public List<string> MemberOf { get; set; } = [];

    [Setting(
        "Parameters that its sessions begin with, by name, such as search_path and statement_timeout. They hold through the pools, too."
    )]
    public Dictionary<string, string> Settings { get; set; } = [];

    [Setting(
        "The day, in UTC, from which the role's password is not valid any more.",
        Pattern = NamePatterns.Day,
        PatternText = NamePatterns.DayText
    )]
    public string? ValidUntil { get; set; }

    [Setting(
        "How long the role keeps a server connection of the pool, where that differs from other roles: session, transaction or statement.",
        Derived = "pgbouncer.poolMode"
    )]
    public PoolMode? PoolMode { get; set; }

    [Setting(
        "Server connections of the role, per database and pooler: at most so many, without a reserve.",
        Derived = "pgbouncer.defaultPoolSize and pgbouncer.reservePoolSize",
        Min = "1",
        Max = "10000"
    )]
    public int? PoolSize { get; set; }
}

[Shorthand(nameof(Name))]
internal sealed class DatabaseSettings
{
    [Setting("The database's name.", Required = true, Pattern = NamePatterns.DatabaseName, PatternText = NamePatterns.DatabaseNameText)]
    public string? Name { get; set; }

    [Setting("The role that owns the database.", Derived = "the first role")]
    public string? Owner { get; set; }

    [Setting(
        "Extensions that the database gets, with those that they need. Libraries that must be loaded for them at the start are, unless "
            + "shared_preload_libraries is stated."
    )]
    public List<ExtensionSettings> Extensions { get; set; } = [];

    [Setting(
        "How many connections the database takes at once, from all roles, through the pools and directly.",
        Derived = "as many as the server takes",
        Min = "1",
        Max = "262143"
    )]
    public int? ConnectionLimit { get; set; }

    [Setting(
        "The encoding that the database is made with. It cannot change later, nor can the locale.",
        Derived = "UTF8",
        Pattern = NamePatterns.Encoding,
        PatternText = NamePatterns.EncodingText
    )]
    public string? Encoding { get; set; }

    [Setting("Whose locale it is: that of the C library, or ICU's, which has all languages.", Default = "libc")]
    public LocaleProvider LocaleProvider { get; set; }

    [Setting(
        "The locale that the database is made with, and sorts text by: \"C\" or one such as \"en_US.UTF-8\" of the C library, a language "
            + "tag such as \"de-DE\" of ICU.",
        Derived = "by the codes of characters",
        Pattern = NamePatterns.Locale,
        PatternText = NamePatterns.LocaleText
    )]
    public string? Locale { get; set; }

    [Setting(
        "The database that this one is made as a copy of: template0, template1, or an earlier one of the list.",
        Derived = "template1, which is empty; template0 where an encoding or locale is stated",
        Pattern = NamePatterns.DatabaseName,
        PatternText = NamePatterns.DatabaseNameText
    )]
    public string? Template { get; set; }

    [Setting("Parameters that sessions in the database begin with, by name. Those of a role outrank them.")]
    public Dictionary<string, string> Settings { get; set; } = [];

    [Setting("Schemas that the database gets.")]
    public List<SchemaSettings> Schemas { get; set; } = [];

    [Setting("What other roles than the owner may do in the database. Nobody else may connect to it.")]
    public List<GrantSettings> Grants { get; set; } = [];

    [Setting(
        "SQL files, by their paths from the manifest. 'deploy' runs each of them once, in this order, as the database's owner and in one "
            + "transaction. No place for secrets.",
        Pattern = NamePatterns.SqlFile,
        PatternText = NamePatterns.SqlFileText
    )]
    public List<string> SqlFiles { get; set; } = [];
}

[Shorthand(nameof(Name))]
internal sealed class ExtensionSettings
{
    [Setting(
        "As CREATE EXTENSION takes it.",
        Required = true,
        Pattern = NamePatterns.ExtensionName,
        PatternText = NamePatterns.ExtensionNameText
    )]
    public string? Name { get; set; }

    [Setting(
        "The version that it is created in, or updated to (ALTER EXTENSION UPDATE).",
        Derived = "the image's when it is created, and never updated",
        Pattern = NamePatterns.ExtensionVersion,
        PatternText = NamePatterns.ExtensionVersionText
    )]
    public string? Version { get; set; }

    [Setting(
        "The schema that it is created in, or moved to: public, or one of the database's schemas.",
        Derived = "the one that the extension demands, or public",
        Pattern = NamePatterns.RoleName,
        PatternText = NamePatterns.RoleNameText
    )]
    public string? Schema { get; set; }
}

[Shorthand(nameof(Name))]
internal sealed class SchemaSettings
{
    [Setting("The schema's name.", Required = true, Pattern = NamePatterns.RoleName, PatternText = NamePatterns.RoleNameText)]
    public string? Name { get; set; }

    [Setting("The role that owns the schema.", Derived = "the database's owner")]
    public string? Owner { get; set; }
}

[Shorthand(nameof(Role))]
internal sealed class GrantSettings
{
    [Setting("Who gets the rights: a role or a group of the manifest.", Required = true)]
    public string? Role { get; set; }

    [Setting("The schema, with all tables that it has and will have.", Default = "public")]
    public string Schema { get; set; } = "";

    [Setting("The rights on its tables.", Derived = "\"read\"", Pattern = NamePatterns.Privilege, PatternText = NamePatterns.PrivilegeText)]
    public List<string>? Privileges { get; set; }
}
