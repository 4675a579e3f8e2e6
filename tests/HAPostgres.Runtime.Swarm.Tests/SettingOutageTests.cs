namespace HAPostgres.Cluster;

/// <summary>Mistakes in settings, passwords and the stack.</summary>
public sealed class SettingOutageTests(OutageLab lab) : OutageTest(lab)
{
    private const string KillMembers = """
        for host in $hosts; do on $host docker kill "$(container $host)"; done
        for host in $hosts; do await '[[ $(on $host docker logs "$(container $host)" 2>&1) == *"could not access file"* ]]'; done
        """;

    [LongFact, Outage("`ALTER SYSTEM` keeps all members from starting")]
    public async Task Bad_alter_system()
    {
        await Break("for host in $hosts; do sql $host 'ALTER SYSTEM SET shared_preload_libraries = timescaledb'; done");
        await Lab.Bash(KillMembers);
        await Repair("ALTER SYSTEM has set shared_preload_libraries.*could not access file \"timescaledb\"");
    }

    [LongFact, Outage("`ALTER SYSTEM` has made the leader read-only")]
    public async Task Read_only_cluster()
    {
        await Break("sql $leader 'ALTER SYSTEM SET default_transaction_read_only = on'; sql $leader 'SELECT pg_reload_conf()'");
        await Repair("default_transaction_read_only.*rejects writes");
    }

    [LongFact, Outage("`ALTER DATABASE` has made a database read-only", "hapg psql …")]
    public async Task Read_only_database()
    {
        await Break("sql $leader 'ALTER DATABASE odoo SET default_transaction_read_only = on'");
        await Repair("database odoo: .*writes fail");
        await Lab.Bash("hapg doctor");
    }

    [LongFact, Outage("`patronictl edit-config` keeps all members from starting")]
    public async Task Bad_edit_config()
    {
        await Break("member $leader patronictl edit-config --force --quiet --pg shared_preload_libraries=timescaledb");
        await Lab.Bash(KillMembers);
        await Repair(@"changed manually \(shared_preload_libraries.*could not access file");
    }

    [LongFact, Outage("Maintenance mode was left on across a reboot", "hapg resume")]
    public async Task Maintenance_across_a_reboot()
    {
        await Break(
            """
            hapg pause --yes
            reboot $hosts
            await '[[ $(member node1 patronictl list | grep --count stopped) == 3 ]]'
            """
        );
        await Repair("maintenance mode is on");
    }

    [LongFact, Outage("The replication password was changed manually")]
    public async Task Replication_password()
    {
        await Break(
            """
            sql $leader "ALTER ROLE replicator PASSWORD 'other'"
            sql $leader 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication'
            """
        );
        await Repair("role replicator: the password differs");
    }

    [LongFact, Outage("The superuser password was changed manually")]
    public async Task Superuser_password()
    {
        await Break(
            """
            sql $leader "ALTER ROLE postgres PASSWORD 'other'"
            """
        );
        await Repair("role postgres: the password differs");
    }

    [LongFact, Outage("An application's password was changed manually", "hapg secrets rotate …")]
    public async Task Application_password()
    {
        await Break(
            """
            sql $leader "ALTER ROLE odoo PASSWORD 'other'"
            """
        );
        await Repair("role odoo: the password differs");
        await Lab.Bash("hapg doctor");
    }

    [LongFact, Outage("A role or database was closed to logins", "hapg psql …")]
    public async Task Logins_disabled()
    {
        await Break("sql $leader 'ALTER DATABASE odoo ALLOW_CONNECTIONS false'");
        await Repair("database odoo: logins are disabled");
        foreach (
            string change in (string[])
                ["ROLE odoo VALID UNTIL $$2020-01-01$$", "DATABASE odoo CONNECTION LIMIT 0", "ROLE odoo NOLOGIN CONNECTION LIMIT 0"]
        )
        {
            await Lab.Bash($"sql $leader 'ALTER {change}'");
            await Lab.Bash((await FirstFinding()).GetProperty("command").ToString());
        }
        await Lab.Bash("hapg doctor");
    }

    [LongFact, Outage("`ALTER SYSTEM` would keep the members from restarting")]
    public async Task Pending_alter_system()
    {
        await Break("for host in $hosts; do sql $host 'ALTER SYSTEM SET shared_preload_libraries = timescaledb'; done");
        await Repair("ALTER SYSTEM has set shared_preload_libraries");
        await Lab.Bash("! on $leader grep ^shared_preload_libraries /var/lib/patroni/$leader/data/postgresql.auto.conf");
    }

    [LongFact, Outage("`docker stack rm` has removed the services")]
    public async Task Stack_removed()
    {
        await Break(
            """
            docker stack rm $cluster
            for host in $hosts; do await '[[ -z $(on $host docker network ls --quiet --filter name=$cluster) ]]'; done
            """
        );
        await Repair("no services");
    }

    [LongFact, Outage("A node label was removed")]
    public async Task Label_removed()
    {
        await Break(
            """
            docker node update --label-rm patroni $leader
            await '[[ -z $(container $leader) ]]'
            """
        );
        await Repair("missing the labels patroni=");
    }

    [LongFact, Outage("The secrets directory is lost", "hapg secrets fetch …")]
    public async Task Secrets_lost()
    {
        await Break("mv $HAPOSTGRES_SECRETS $work/lost");
        await Repair("secrets are missing on this machine");
        await Lab.Bash("diff <(grep = $work/lost/.env | sort) <(sort $HAPOSTGRES_SECRETS/.env)");
        // Later tests need ca.key.
        await Lab.Bash("cp $work/lost/tls/* $HAPOSTGRES_SECRETS/tls");
    }
}
