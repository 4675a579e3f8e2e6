using System.Globalization;
using System.Text.RegularExpressions;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>What it costs that a Prometheus scrapes the cluster.</summary>
internal static class Exporters
{
    /// <summary>Each run lasts from one scrape to the next. Without monitoring its containers are frozen.</summary>
    public static async Task RunAsync(PgBench bench, Lab lab, ClusterTopology topology)
    {
        List<(string Host, string Id, int FromWay)> containers =
        [
            ("node3", await lab.Container("node3", $"{topology.Name}_prometheus"), 1),
        ];
        foreach (string host in topology.Hosts.Select(static h => h.Name))
            containers.Add((host, await lab.Container(host, $"{topology.Name}_metrics"), host == bench.Host ? 1 : 2));
        // The second is what a host with processors of its own bears at most.
        string[] names = ["without monitoring", "Prometheus and the leader's host", "Prometheus and all three hosts"];
        const int Runs = 9;
        double[][] rates = [.. names.Select(static _ => new double[Runs])];
        double[][] seconds = [.. names.Select(static _ => new double[Runs])];
        for (int run = 0; run < Runs; run++)
        for (int way = 0; way < names.Length; way++)
        {
            foreach ((string host, string id, _) in containers.Where(c => way == 0 || way == c.FromWay))
                (await lab.Docker(host, way == 0 ? "pause" : "unpause", id)).Succeeded();
            // Prometheus makes up for the scrape that it has missed.
            await Task.Delay(TimeSpan.FromSeconds(2));
            const string Timed = "pgbench -n -c 8 -j 2 -T 15 -S sslmode=require && times";
            string said = (await bench.ClientAsync($"patroni-{bench.Host}", 5432, "bash $script", Timed)).Succeeded().Output;
            rates[way][run] = Number(Regex.Match(said, @"tps = ([\d.]+)"));
            seconds[way][run] = Regex.Matches(said, @"0m([\d.]+)s").Sum(Number) * 1000;
        }
        Comparison.Write("reads", "transactions a second", names, rates);
        // Where all processors are busy, this is what the others leave. It varies less than the transactions do.
        Comparison.Write("CPU time that pgbench got", "ms", names, seconds);

        static double Number(Match match) => double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
