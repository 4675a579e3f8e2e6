using System.Runtime.CompilerServices;

namespace HAPostgres.Client;

internal static class Poll
{
    /// <summary>Waits for a condition. The time limit only ends a test that hangs.</summary>
    public static async Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(2));
        while (!condition())
        {
            Assert.False(limit.IsCancellationRequested, $"Timed out waiting for {text}");
            await Task.Delay(20, TestContext.Current.CancellationToken);
        }
    }
}
