using System.Globalization;

namespace HAPostgres.Load;

/// <summary>Rates of several ways, measured in turn, since the machine gets faster and slower.</summary>
internal static class Comparison
{
    /// <summary>Writes a table: the median as a share of the first way's, and all runs.</summary>
    public static async Task RunAsync(string load, (string Name, Func<Task<double>> Measure)[] ways, int runs = 5)
    {
        double[][] rates = [.. ways.Select(_ => new double[runs])];
        for (int run = 0; run < runs; run++)
        for (int way = 0; way < ways.Length; way++)
            rates[way][run] = await ways[way].Measure();
        Write(load, "transactions a second", [.. ways.Select(static w => w.Name)], rates);
    }

    public static void Write(string load, string unit, string[] ways, double[][] rates)
    {
        Console.WriteLine($"\n| {load} | of the first | {unit}, all runs |\n|---|---|---|");
        for (int way = 0; way < ways.Length; way++)
        {
            string share = (Median(rates[way]) / Median(rates[0])).ToString("0.000", CultureInfo.InvariantCulture);
            string all = string.Join(", ", rates[way].Select(static r => r.ToString("0", CultureInfo.InvariantCulture)));
            Console.WriteLine($"| {ways[way]} | {share} | {all} |");
        }
    }

    private static double Median(double[] values) => values.Order().ElementAt(values.Length / 2);
}
