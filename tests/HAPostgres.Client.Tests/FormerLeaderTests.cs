namespace HAPostgres.Client;

/// <summary>The outcome query reaches a former leader that still runs as a primary after its successor was promoted.</summary>
[Trait("Category", "LocalServer")]
public sealed class FormerLeaderTests(Servers servers) : IClassFixture<Servers>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>With debug messages, the server sends the result before it waits. With a timeout of -1, Npgsql does not cancel.</summary>
    [Theory]
    [InlineData(true, "")]
    [InlineData(false, "")]
    [InlineData(true, "Options=-c synchronous_commit=local")]
    [InlineData(false, "Options=-c synchronous_commit=off")]
    [InlineData(true, "Options=-c client_min_messages=debug5;Cancellation Timeout=-1")]
    public async Task A_former_leader_reports_no_outcome(bool isOnFormerLeader, string settings)
    {
        HAPostgresOptions options = servers.Options(TimeSpan.FromSeconds(1));
        options.ConnectionString += $"{Servers.LongTimeouts};{settings}";
        await using HAPostgresDataSource shop = servers.Connect(),
            impatient = new(Servers.Shop, options);
        await shop.RunAsync("SELECT 1");
        Server former = servers.Overlap();
        Guid token = Commit(isOnFormerLeader ? former : servers.LeadingServer);

        Exception? error = await Record.ExceptionAsync(() => impatient.ResolveAsync(token, Cancel));
        servers.EndOverlap();

        Assert.IsType<CommitOutcomeUnknownException>(error);
        Assert.Equal(!isOnFormerLeader, await shop.ResolveAsync(token, Cancel));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_query_that_waits_on_the_former_leader_gets_the_outcome_from_the_successor(bool isOnFormerLeader)
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("SELECT 1");
        Server former = servers.Overlap();
        Guid token = Commit(isOnFormerLeader ? former : servers.LeadingServer);

        Task<bool> committed = shop.ResolveAsync(token, Cancel);
        former.Until("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'", "1");
        servers.EndOverlap();

        Assert.Equal(!isOnFormerLeader, await committed);
    }

    /// <summary>Leaves the same state as a commit whose wait for a replica was canceled.</summary>
    private static Guid Commit(Server server)
    {
        var token = Guid.CreateVersion7();
        server.Sql($"SET synchronous_commit = local; INSERT INTO hapostgres.outcome VALUES ('{token}', true)", "shop");
        return token;
    }
}
