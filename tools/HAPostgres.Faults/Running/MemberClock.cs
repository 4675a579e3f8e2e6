using System.Globalization;

namespace HAPostgres.Faults.Running;

/// <summary>
/// A clock of its own for one member of Patroni and its PostgreSQL. All hosts of the lab share the kernel's, so Debian's libfaketime
/// changes what the member reads. Time that only goes forward (CLOCK_MONOTONIC) stays as it is, as on a real host.
/// </summary>
internal sealed class MemberClock : IAsyncDisposable
{
    private const string Folder = "/var/lib/libfaketime";

    private readonly Scene _scene;
    private readonly string _service;

    private MemberClock(Scene scene, string service) => (_scene, _service) = (scene, service);

    /// <summary>Makes a replica start anew with such a clock, which is right for now, and then the leader.</summary>
    public static async Task<MemberClock> OfNextLeaderAsync(Scene scene)
    {
        string host = scene.Synchronous;
        await scene.OnHost(host, $"mkdir -p {Folder} && cp /usr/lib/*/faketime/libfaketimeMT.so.1 {Folder} && echo +0 >{Folder}/offset");
        MemberClock clock = new(scene, scene.PatroniService(host));
        await scene.DockerOn(
            host,
            [
                .. "service update --quiet --no-resolve-image".Split(' '),
                $"--mount-add=type=bind,source={Folder},target={Folder},readonly",
                $"--env-add=LD_PRELOAD={Folder}/libfaketimeMT.so.1",
                $"--env-add=FAKETIME_TIMESTAMP_FILE={Folder}/offset",
                "--env-add=FAKETIME_CACHE_DURATION=1",
                "--env-add=FAKETIME_DONT_FAKE_MONOTONIC=1",
                clock._service,
            ]
        );
        try
        {
            await scene.UntilHealthy();
            await scene.Command("switchover", "--yes", "--to", scene.PatroniMember(host));
            return clock;
        }
        catch
        {
            // The next fault is to find the member as it was.
            await clock.DisposeAsync();
            throw;
        }
    }

    /// <exception cref="InvalidOperationException">The member's clock is not the one that can be set.</exception>
    public static async Task SetAsync(Scene scene, string host, int ahead)
    {
        await scene.OnHost(host, $"echo {ahead:+0;-0;+0} >{Folder}/new && mv {Folder}/new {Folder}/offset");
        long member = long.Parse(await scene.InPatroni(host, "date +%s"), CultureInfo.InvariantCulture);
        long off = member - DateTimeOffset.UtcNow.ToUnixTimeSeconds() - ahead;
        if (Math.Abs(off) > 5)
            throw new InvalidOperationException($"the clock of {host} should be {ahead} s ahead, but is {off} s off");
    }

    public ValueTask DisposeAsync() => new(_scene.DockerOn(_scene.Leader, "service", "rollback", "--quiet", _service));
}
