using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Ten thousand clients that log in at one pooler, as those of a host that was lost.</summary>
internal static class Logins
{
    public static async Task RunAsync(PgBench bench, Lab lab)
    {
        string script = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "logins.py"));
        string container = await bench.ServerAsync("pgbouncer");
        for (int run = 0; run < 3; run++)
        {
            PoolerState before = await PoolerState.ReadAsync(lab, bench.Host, container);
            string said = (await bench.ClientAsync("pgbouncer", 6432, "python3 $script 10000", script)).Succeeded().Output.Trim();
            TimeSpan used = (await PoolerState.ReadAsync(lab, bench.Host, container)).Processor - before.Processor;
            Console.WriteLine(FormattableString.Invariant($"- {said} and {used.TotalSeconds:0.0} s of PgBouncer's"));
        }
    }
}
