namespace HAPostgres.Images.Tests;

public class BusySessionTests
{
    [Fact]
    public async Task Only_network_sessions_that_compete_for_a_CPU_lose_their_priority()
    {
        await using MemberContainers containers = await MemberContainers.Open();
        string leader = await containers.StartPatroni(0, "data", ports: 1);
        await MemberContainers.UntilLeader(leader, ports: 1);

        await MemberContainers.Ask(
            leader,
            """
            export PGPORT=5401 PGUSER=postgres PGDATABASE=postgres PGOPTIONS='-c statement_timeout=0' PGPASSWORD=secret
            psql -Xc "CREATE ROLE app LOGIN PASSWORD 'secret'" -c 'GRANT CONNECT ON DATABASE postgres TO app'
            taskset --pid --cpu-list 0 "$(head -n 1 /var/lib/postgresql/data/postmaster.pid)"
            run() { PGAPPNAME=$1 psql -Xc "$2" "${@:3}" &>/dev/null & }
            run idle 'SELECT pg_sleep(600)' -h 127.0.0.1 -U app
            run local "DO 'BEGIN LOOP END LOOP; END'"
            for _ in $(seq 8); do run busy "DO 'BEGIN LOOP END LOOP; END'" -h 127.0.0.1 -U app; done
            """
        );

        const string Priorities = """
            psql -XAt -p 5401 -U postgres -c "
              SELECT string_agg(DISTINCT application_name || '=' || split_part(pg_read_file('/proc/' || pid || '/stat'), ' ', 19), ' ')
              FROM pg_stat_activity WHERE application_name IN ('busy', 'idle', 'local')"
            """;
        await MemberContainers.Until(
            leader,
            "only the busy sessions have a low priority",
            $"[[ $({Priorities}) == 'busy=19 idle=0 local=0' ]]"
        );
        await MemberContainers.UntilLogged(leader, "busy-sessions: lowered the CPU priority");
    }
}
