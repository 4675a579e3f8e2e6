namespace HAPostgres.Manifests;

internal sealed class StandbySettings
{
    [Setting(
        "The name of the primary cluster. Roles are replicated with the data, so the standby cluster uses the primary cluster's "
            + "passwords and CA.",
        Required = true,
        Pattern = NamePatterns.ClusterName,
        PatternText = NamePatterns.ClusterNameText
    )]
    public string? Cluster { get; set; }

    [Setting(
        "Host names or addresses of the primary cluster. They must be reachable from this cluster. No certificate needs to list "
            + "them. The standby cluster streams from the current leader.",
        Pattern = NamePatterns.HostName,
        PatternText = NamePatterns.HostNameText
    )]
    public List<string>? Hosts { get; set; }

    [Setting("The primary cluster's haproxy.primaryPort.", Default = "5000", Min = "1", Max = "65535")]
    public int Port { get; set; }

    [Setting(
        "A physical slot from the primary cluster's patroni.slots. It retains WAL while the standby cluster is disconnected.",
        Pattern = "[a-z0-9_]{1,63}",
        PatternText = "lowercase letters, digits and underscores, at most 63 characters"
    )]
    public string? Slot { get; set; }

    [Setting(
        "An S3, Azure or SFTP repository of the primary cluster. The standby cluster is initialized from the newest backup and reads "
            + "archived WAL whenever it is not streaming. If \"hosts\" is omitted, it uses only the archive."
    )]
    public StandbyRepositorySettings Repository { get; set; } = new();
}

internal sealed class StandbyRepositorySettings
{
    [Setting(
        "The S3 settings from the primary cluster's backup.repositories. Provide the credentials in .env as HAPOSTGRES_UPSTREAM_KEY and "
            + "HAPOSTGRES_UPSTREAM_SECRET. Read access is sufficient."
    )]
    public S3RepositorySettings S3 { get; set; } = new();

    [Setting(
        "The Azure settings from the primary cluster's backup.repositories. Provide an account key or a SAS token in .env as "
            + "HAPOSTGRES_UPSTREAM_CREDENTIAL. Read and list permissions are sufficient."
    )]
    public AzureRepositorySettings Azure { get; set; } = new();

    [Setting("The SFTP settings from the primary cluster's backup.repositories. Provide the private key as tls/upstream_ssh.key.")]
    public SftpRepositorySettings Sftp { get; set; } = new();

    [Setting(
        "The primary cluster's backup.encrypted value. Provide its passphrase in .env as HAPOSTGRES_BACKUP_PASSPHRASE.",
        Default = "true"
    )]
    public bool Encrypted { get; set; }
}
