using Microsoft.EntityFrameworkCore.Storage;

namespace HAPostgres.Client;

/// <summary>Tells the interceptors why the provider's database creator opens a connection.</summary>
/// <remarks>Applications cast this service to <see cref="RelationalDatabaseCreator"/>, so the decorator derives from that class.</remarks>
internal sealed class DatabaseCreator(RelationalDatabaseCreatorDependencies dependencies, IRelationalDatabaseCreator inner)
    : RelationalDatabaseCreator(dependencies)
{
    public override bool CanConnect() => With(OpenMode.NoWait, () => Task.FromResult(inner.CanConnect())).GetAwaiter().GetResult();

    public override Task<bool> CanConnectAsync(CancellationToken cancellationToken = default) =>
        With(OpenMode.NoWait, () => inner.CanConnectAsync(cancellationToken));

    public override bool Exists() => With(OpenMode.Probe, () => Task.FromResult(inner.Exists())).GetAwaiter().GetResult();

    public override Task<bool> ExistsAsync(CancellationToken cancellationToken = default) =>
        With(OpenMode.Probe, () => inner.ExistsAsync(cancellationToken));

    // The provider calls its own Exists after CREATE DATABASE.
    public override void Create() =>
        With(OpenMode.Probe, () =>
            {
                inner.Create();
                return Task.FromResult(true);
            })
            .GetAwaiter()
            .GetResult();

    public override Task CreateAsync(CancellationToken cancellationToken = default) => With(OpenMode.Probe, async () =>
        {
            await inner.CreateAsync(cancellationToken).ConfigureAwait(false);
            return true;
        });

    public override void Delete() => inner.Delete();

    public override Task DeleteAsync(CancellationToken cancellationToken = default) => inner.DeleteAsync(cancellationToken);

    public override bool HasTables() => inner.HasTables();

    public override Task<bool> HasTablesAsync(CancellationToken cancellationToken = default) => inner.HasTablesAsync(cancellationToken);

    public override void CreateTables() => inner.CreateTables();

    public override Task CreateTablesAsync(CancellationToken cancellationToken = default) => inner.CreateTablesAsync(cancellationToken);

    private async Task<bool> With(OpenMode mode, Func<Task<bool>> operation)
    {
        var session = ContextSession.Of(Dependencies.CurrentContext.Context);
        if (session.Migration is null)
            session.WasClosedAtExists = session.IsClosed;
        (OpenMode previous, session.OpenMode) = (session.OpenMode, mode);
        try
        {
            return await operation().ConfigureAwait(false);
        }
        finally
        {
            session.OpenMode = previous;
        }
    }
}
