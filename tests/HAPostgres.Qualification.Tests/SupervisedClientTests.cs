namespace HAPostgres.Qualification;

public sealed class SupervisedClientTests
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(1);

    private delegate Task Session(Action working, CancellationToken finish);

    [Fact]
    public async Task A_session_that_completes_has_no_interruption() => Assert.Empty(await Errors(s_bound, Completes));

    [Fact]
    public async Task A_cut_that_a_paused_session_notices_only_at_the_finish_is_an_interruption() =>
        Assert.Equal(["cut"], await Errors(s_bound, IsCut, Completes));

    [Fact]
    public async Task Failed_attempts_to_reconnect_belong_to_the_previous_interruption() =>
        Assert.Equal(["cut", "cut"], await Errors(s_bound, IsCut, IsRefused, IsCut, Completes));

    [Fact]
    public async Task A_failure_of_the_first_connection_is_an_interruption() =>
        Assert.Equal(["refused"], await Errors(s_bound, IsRefused, Completes));

    [Fact]
    public async Task A_session_that_hangs_is_an_interruption_even_if_it_ignores_the_abort() =>
        Assert.Equal(["the session hangs"], await Errors(TimeSpan.FromMilliseconds(200), Hangs, Completes));

    [Fact]
    public async Task A_client_that_does_not_work_again_fails_the_check()
    {
        await using SupervisedClient client = new(new ScriptedClient([IsCut, IsRefused]), s_bound, static _ => { });
        await client.WaitUntilWorking(s_bound);

        TimeoutException error = await Assert.ThrowsAsync<TimeoutException>(() => client.Finish(TimeSpan.FromMilliseconds(200)));

        Assert.Contains(nameof(Clients.Export), error.Message, StringComparison.Ordinal);
    }

    private static async Task<string[]> Errors(TimeSpan hangTimeout, params Session[] sessions)
    {
        await using SupervisedClient client = new(new ScriptedClient(sessions), hangTimeout, static _ => { });
        await client.WaitUntilWorking(s_bound);
        return [.. (await client.Finish(s_bound)).Select(static i => i.Error)];
    }

    private static async Task Completes(Action working, CancellationToken finish)
    {
        working();
        await Task.Delay(s_bound, finish).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task IsCut(Action working, CancellationToken finish)
    {
        await Completes(working, finish);
        throw new IOException("cut");
    }

    private static Task IsRefused(Action working, CancellationToken finish) => throw new IOException("refused");

    private static Task Hangs(Action working, CancellationToken finish)
    {
        working();
        return new TaskCompletionSource().Task;
    }

    /// <summary>Runs the sessions in order, and then repeats the last one.</summary>
    private sealed class ScriptedClient(Session[] sessions) : IWorkloadClient
    {
        private int _next;

        public Clients Kind => Clients.Export;

        public Task Run(Action working, CancellationToken finish, CancellationToken abort) =>
            sessions[Math.Min(_next++, sessions.Length - 1)](working, finish);
    }
}
