using HAPostgres.Client;
using HAPostgres.Faults.Results;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace HAPostgres.Faults.Running;

/// <summary>One application of each kind.</summary>
internal static class Applications
{
    /// <summary>Their application_name.</summary>
    public const string Name = "application";

    public static async Task<IReadOnlyList<Application>> StartAsync(ClusterTopology cluster, string connectionString)
    {
        string pooled = new NpgsqlConnectionStringBuilder(connectionString)
        {
            ApplicationName = Name,
            Pooling = true,
            MaxPoolSize = 2,
            NoResetOnClose = !cluster.PoolsSessions,
        }.ConnectionString;
        var plain = NpgsqlDataSource.Create(pooled);
        await using (NpgsqlCommand create = plain.CreateCommand(UnitRow.Create))
            await create.ExecuteNonQueryAsync();
        HAPostgresDataSource client = OnClient(cluster, pooled),
            entities = OnClient(cluster, pooled);
        DbContextOptions saved = new DbContextOptionsBuilder().UseHAPostgres(entities).Options,
            retried = new DbContextOptionsBuilder().UseNpgsql(pooled, static npgsql => npgsql.EnableRetryOnFailure()).Options;
        Application[] all =
        [
            new(ApplicationKind.Client, client, row =>
                client.RunAsync((connection, cancel) => InsertAsync(new(UnitRow.Insert, connection), row, cancel))
            ),
            new(ApplicationKind.ClientWithEntityFramework, entities, row => SaveAsync(saved, row)),
            new(ApplicationKind.Npgsql, plain, row => InsertAsync(plain.CreateCommand(UnitRow.Insert), row, CancellationToken.None)),
            new(ApplicationKind.EntityFramework, new Rows(retried), row => SaveAsync(retried, row)),
        ];
        foreach (Application application in all)
            application.Start();
        return all;
    }

    private static HAPostgresDataSource OnClient(ClusterTopology cluster, string connectionString)
    {
        string role = cluster.Postgres.MonitorUser;
        return new(new(cluster, role, new(role), RecoveryEstimate.Of(cluster).HostLost), new() { ConnectionString = connectionString });
    }

    private static async Task InsertAsync(NpgsqlCommand command, UnitRow row, CancellationToken cancel)
    {
        await using (command)
        {
            command.Parameters.Add(new() { Value = (int)row.Kind });
            command.Parameters.Add(new() { Value = row.Id });
            await command.ExecuteNonQueryAsync(cancel);
        }
    }

    private static async Task SaveAsync(DbContextOptions options, UnitRow row)
    {
        await using Rows context = new(options);
        context.Add(row);
        await context.SaveChangesAsync();
    }

    private sealed class Rows(DbContextOptions options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<UnitRow>(static row =>
            {
                row.ToTable(UnitRow.Table).HasKey(static r => new { r.Kind, r.Id });
                row.Property(static r => r.Kind).HasColumnName("kind");
                row.Property(static r => r.Id).HasColumnName("id");
            });
    }
}
