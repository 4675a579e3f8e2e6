namespace HAPostgres.Images.Tests;

/// <summary>Databases that an application creates on a server with the image's module.</summary>
public class NewDatabaseTests
{
    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task A_new_database_admits_only_its_owner(int version)
    {
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(version),
            """
            export PGHOST=/tmp PGDATABASE=postgres
            initdb --no-sync -A trust -D /tmp/data >/dev/null
            pg_ctl start -s -D /tmp/data -l /tmp/log -o '-k /tmp -c fsync=off -c local_preload_libraries=hapostgres_commit'
            as() { psql -XAtq -U "$1" -c "$2"; }
            as postgres 'CREATE ROLE app LOGIN CREATEDB NOINHERIT; CREATE ROLE other LOGIN; CREATE ROLE tenant LOGIN ROLE app'
            PGOPTIONS='-c local_preload_libraries=' as app 'CREATE DATABASE existing'
            as app 'CREATE DATABASE "Own one"'
            createdb -U app -T existing copied
            as app 'CREATE DATABASE given OWNER tenant'
            as app 'CREATE DATABASE shared'
            as app 'GRANT CONNECT ON DATABASE shared TO other'
            for database in existing 'Own one' copied given shared; do
              echo "$database:" $(for role in app other tenant; do PGDATABASE=$database as $role 'SELECT current_user' 2>/dev/null; done)
            done
            """,
            new Dictionary<string, string>(),
            "--tmpfs",
            "/tmp:size=1g,mode=1777"
        );

        Assert.Equal((0, "existing: app other tenant\nOwn one: app\ncopied: app\ngiven: tenant\nshared: app other"), (code, output.Trim()));
    }
}
