using System.Text;
using HAPostgres.Resolving;

namespace HAPostgres.Pages;

/// <summary>What is derived from the sizes of hosts, for three of them.</summary>
internal static class SizingPage
{
    public static string Write()
    {
        (string Title, string Host)[] hosts =
        [
            ("4GB, 2 processors", "\"memory\": \"4GB\", \"cpus\": 2"),
            ("32GB, 8, disk 500GB", "\"memory\": \"32GB\", \"cpus\": 8, \"disk\": \"500GB\""),
            ("256GB, 64, disk 4TB", "\"memory\": \"256GB\", \"cpus\": 64, \"disk\": \"4TB\""),
        ];
        ClusterTopology[] clusters = [.. hosts.Select(static h => Compile(h.Host))];
        StringBuilder page = new(
            """
            # Sizes

            What a manifest leaves out is derived from the hosts' `memory`, `cpus` and `disk`. Every member may lead, so the smallest host counts; a host that states
            nothing is taken for one of 4GB and 2 processors. Made from the compiler's own model by tools/HAPostgres.Pages.

            ## Limits

            | service | memory limit | processors |
            |---|---|---|
            | Patroni with PostgreSQL | 5/8 of the host's memory | all of the host's |
            | etcd | 1/16, from 128MB to 2GB | half of the host's, at most 1 |
            | PgBouncer | 1/32, from 64MB to 4GB | half of the host's, at most 2 |
            | HAProxy | 1/32, from 64MB to 1GB | half of the host's, at most 1 |
            | metrics, where `monitoring` is on | 128MB | 0.5 |
            | Prometheus with Alertmanager, where `monitoring.prometheus` names a host | 512MB | 1 |
            | Grafana, where `monitoring.prometheus.grafana` names an image | 512MB | 1 |
            | the status page, with `monitoring.statusPage` | 256MB | 1 |

            The rest is the operating system's. A quarter of each processor limit and half of each memory limit are reserved. What is placed on a host is checked against what it
            has: [HAPG7002](rules/HAPG7002.md) memory, [HAPG7005](rules/HAPG7005.md) reserved processors, [HAPG7009](rules/HAPG7009.md) processors of one service. `/dev/shm` is a quarter
            of the member's memory limit, at least 64MB.

            ## PostgreSQL's parameters


            """.ReplaceLineEndings("\n")
        );
        page.Append(
            $"| parameter | derived as | {string.Join(" | ", hosts.Select(static h => h.Title))} | source |\n|---|---|---|---|---|---|\n"
        );
        foreach (DerivedParameter derived in ParameterDefaults.Derive(SizingInput.Of(clusters[0]), static _ => null))
            page.Append(
                $"| `{derived.Name}` | {derived.Formula} | "
                    + $"{string.Join(" | ", clusters.Select(c => $"`{c.Postgres.FindParameter(derived.Name)!.Value}`"))} | "
                    + $"{derived.Source} |\n"
            );
        page.Append(
            """

            A stated `max_connections`, `max_wal_size`, `max_worker_processes` or `max_parallel_workers` changes what follows from it. The pools come first: PgBouncer's sizes are settings
            with fixed defaults ([settings.md](settings.md)), and `max_connections` is made large enough for them ([HAPG4001](rules/HAPG4001.md) where it cannot be).

            ## Server connections

            Each pooler has a total of server connections for all roles and databases. If the total is in use, clients wait
            ([connecting.md](connecting.md#many-databases-or-roles)). The compiler derives these limits. If they change, `deploy` restarts the poolers.

            | limit on each pooler | derived as | default manifest | `cluster.hapg.json` of the repository |
            |---|---|---|---|
            | all roles together | the expected pools, plus a share of the connections that direct clients can spare | 48 | 150 |
            | one role | its `connectionLimit` / poolers, at most the total and `maxUserConnections`; an undeclared role gets the default | 39 | 150 |
            | one database | `maxDatabaseConnections`, at most its `connectionLimit` / poolers | 100 | 100 |
            | password lookups | fixed, in addition to the total | 2 | 2 |

            The connections outside the expected pools are available on ports 5000 and 5001. The pools can grow into them, but leave a
            quarter of them and at least 30. If fewer than 30 exist, the pools do not grow. If `haproxy.maxDirectConnections` is below its
            default, the pools leave all connections that the proxies may open. The pools also leave up to 10 connections of a role's
            `connectionLimit`, if the limit has that much room beyond the role's pools.

            To raise the total, raise `pgbouncer.expectedPools` or `max_connections`. `doctor` warns if the leader, a role or a database
            uses more than 90 % of its connection limit.

            PostgreSQL can still reject a connection in these cases:

            - Direct clients use more connections than the pools leave, while the pools are full. Lower `haproxy.maxDirectConnections` to
              prevent this.
            - More roles are active on one pooler than its total allows. PgBouncer always lets a role open one connection.
            - A connection limit is lower than the number of poolers, or was set with SQL instead of the manifest.
            - A custom `pgbouncer.image` does not run `share-connections`. Each role is then limited, but the sum of the roles is not.

            """.ReplaceLineEndings("\n")
        );

        return page.ToString();
    }

    private static ClusterTopology Compile(string host) =>
        ManifestCompiler
            .Compile(
                new ManifestFile(
                    "cluster.hapg.json",
                    $$"""{ "name": "orders", "hosts": [{ "name": "a", {{host}} }, { "name": "b", {{host}} }, { "name": "c", {{host}} }] }"""
                )
            )
            .Topology!;
}
