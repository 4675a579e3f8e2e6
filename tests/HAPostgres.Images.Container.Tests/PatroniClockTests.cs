namespace HAPostgres.Images.Tests;

/// <summary>The host's clock is set while Patroni runs: by hand, by NTP, or because the virtual machine was moved.</summary>
public class PatroniClockTests
{
    [LongTheory]
    [InlineData(-60)]
    [InlineData(60)]
    public async Task Setting_the_hosts_clock_changes_neither_Patronis_loop_nor_its_answer_to_proxies(int seconds)
    {
        string program = $$"""
            import threading, time, types
            import patroni.postgresql  # Before what it imports itself.
            from patroni.__main__ import Patroni
            from patroni.ha import Ha
            dcs = types.SimpleNamespace(loop_wait=50, ttl=50)
            ha = Ha.__new__(Ha)
            ha.__dict__.update(dcs=dcs, _leader_expiry_lock=threading.RLock(), watch=lambda nap: print(0 < nap <= 50, ha.is_leader()))
            patroni = Patroni.__new__(Patroni)
            patroni.__dict__.update(dcs=dcs, ha=ha, next_run=Patroni.run.__globals__['time'].time())
            ha.set_is_leader(True)
            host = time.time
            time.time = lambda: host() + {{seconds}}
            patroni.schedule_next_run()
            """;
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            $"python3 - <<'PYTHON'\n{program}\nPYTHON",
            new Dictionary<string, string>()
        );
        Assert.True(code == 0, output);
        Assert.Equal("True True", output.Trim());
    }
}
