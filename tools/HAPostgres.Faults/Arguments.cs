using System.Globalization;

namespace HAPostgres.Faults;

/// <summary>What build/faults.sh was asked for.</summary>
/// <param name="HandWritten">Whether <see cref="Running.HandWritten"/> is measured instead of the example.</param>
/// <param name="Mistake">What is wrong with it; null where it can be run.</param>
internal sealed record Arguments(IReadOnlyList<string> Faults, int Runs, int Version, bool HandWritten = false, string? Mistake = null)
{
    private const int MostRuns = 100;
    private const int MostSeed = int.MaxValue - MostRuns;
    private const int MostMinutes = 1000;
    private const int MostFaults = 1000;
    private const string HandWrittenOption = "--hand-written";
    private const string CompareOption = "--compare";
    private const string ResumeOption = "--resume";
    private const string ReleaseOption = "--release";
    private const string EtcdHostPortOption = "--etcd-host-port";
    private const string TransactionPoolingOption = "--transaction-pooling";
    private const string DuringRotationOption = "--during-rotation";

    /// <summary>Of the first series of faults at random, each further run having the next one; null for single ones.</summary>
    public int? Seed { get; private init; }

    /// <summary>How long a series goes on.</summary>
    public int Minutes { get; private init; }

    /// <summary>The number of faults that ends a series instead of <see cref="Minutes"/>.</summary>
    public int? FaultCount { get; private init; }

    /// <summary>Whether etcd's members have <c>etcd.hostPort</c> in a series.</summary>
    public bool EtcdHostPort { get; private init; }

    /// <summary>In place of the example's session pooling.</summary>
    public bool TransactionPooling { get; private init; }

    /// <summary>Whether each fault meets a <see cref="Running.HalfRotation"/>.</summary>
    public bool DuringRotation { get; private init; }

    /// <summary>Whether the runs alternate between HAPostgres and the baseline.</summary>
    public bool Compare { get; private init; }

    /// <summary>Whether the stored runs count toward <see cref="Runs"/>, so that an interrupted comparison continues.</summary>
    public bool Resume { get; private init; }

    /// <summary>The commit of an earlier release that a comparison also measures.</summary>
    public string? Release { get; private init; }

    public string Stack => Results.FaultResult.NameOf(HandWritten, Release);

    /// <summary>The arguments for each cluster, in order.</summary>
    /// <remarks>A comparison reverses the order of the stacks in every second round. Consecutive runs of a stack share a cluster.</remarks>
    public IEnumerable<Arguments> Deployments()
    {
        if (!Compare)
            return [this];
        Arguments product = this with { Runs = 1, Release = null };
        Arguments baseline = product with { HandWritten = true, Faults = [.. Faults.Intersect(Running.HandWritten.Faults)] };
        Arguments[] round = Release is null ? [product, baseline] : [product, product with { Release = Release }, baseline];
        IEnumerable<Arguments> runs = Enumerable.Range(0, Runs).SelectMany(i => i % 2 == 0 ? round : Enumerable.Reverse(round));
        List<Arguments> deployments = [];
        foreach (Arguments run in runs.Where(static a => a.Faults.Count > 0))
        {
            if (deployments is [.., var last] && last.Stack == run.Stack)
                deployments[^1] = last with { Runs = last.Runs + 1 };
            else
                deployments.Add(run);
        }
        return deployments;
    }

    /// <param name="known">The names of all faults, which are run where none is named.</param>
    public static Arguments Parse(IReadOnlyList<string> args, IReadOnlyList<string> known)
    {
        List<string> faults = [];
        Dictionary<string, int> numbers = new(StringComparer.Ordinal);
        string? release = null;
        bool handWritten = args.Contains(HandWrittenOption);
        if (handWritten)
            known = Running.HandWritten.Faults;
        for (int i = 0; i < args.Count; i++)
        {
            string argument = args[i];
            if (argument is "--runs" or "--version" or "--random" or "--minutes" or "--faults")
            {
                string value = ++i < args.Count ? args[i] : "";
                if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number))
                    number = -1;
                string? wrong = argument switch
                {
                    "--runs" when number is < 1 or > MostRuns => $"--runs must be an integer from 1 to {MostRuns}",
                    "--version" when number is not (15 or 17 or 18) => "--version must be 15, 17 or 18",
                    "--random" when number is < 0 or > MostSeed => $"--random must be an integer seed from 0 to {MostSeed}",
                    "--minutes" when number is < 1 or > MostMinutes => $"--minutes must be an integer from 1 to {MostMinutes}",
                    "--faults" when number is < 1 or > MostFaults => $"--faults must be an integer from 1 to {MostFaults}",
                    _ => null,
                };
                if (wrong is not null)
                    return Wrong($"{wrong}, not '{value}'");
                numbers[argument] = number;
            }
            else if (argument is ReleaseOption)
            {
                release = ++i < args.Count ? args[i] : "";
                if (release.Length < 7 || !release.All(char.IsAsciiHexDigitLower))
                    return Wrong($"{ReleaseOption} must be the hash of a commit, such as ff90a361, not '{release}'");
            }
            else if (
                argument
                is CompareOption
                    or ResumeOption
                    or HandWrittenOption
                    or EtcdHostPortOption
                    or TransactionPoolingOption
                    or DuringRotationOption
            )
            {
                continue;
            }
            else if (argument.StartsWith('-'))
            {
                return Wrong(
                    $"unknown option '{argument}'. Options: --runs N, --version 15|17|18, --random SEED, --minutes N, --faults N, "
                        + $"{EtcdHostPortOption}, {TransactionPoolingOption}, {DuringRotationOption}, {HandWrittenOption}, "
                        + $"{CompareOption}, {ResumeOption}, {ReleaseOption} COMMIT, --list and --page"
                );
            }
            else if (!known.Contains(argument))
            {
                return Wrong(
                    handWritten
                        ? $"{HandWrittenOption} does not support the fault '{argument}'. Supported: {string.Join(", ", known)}"
                        : $"unknown fault '{argument}'. Run with --list to see all faults"
                );
            }
            else if (!faults.Contains(argument))
            {
                faults.Add(argument);
            }
        }
        bool compare = args.Contains(CompareOption);
        string? other = args.FirstOrDefault(static a =>
            a is ['-', ..] and not (CompareOption or ResumeOption or ReleaseOption or "--runs")
        );
        if (compare && other is not null)
            return Wrong($"{CompareOption} cannot be combined with {other}");
        if (!compare && args.FirstOrDefault(static a => a is ReleaseOption or ResumeOption) is { } dependent)
            return Wrong($"{dependent} requires {CompareOption}");
        if (compare)
            known = Results.ReliabilitySummary.MainFaults;
        int version = numbers.GetValueOrDefault("--version", 17);
        if (handWritten && version != 17)
            return Wrong($"{HandWrittenOption} runs with PostgreSQL 17 only");
        bool duringRotation = args.Contains(DuringRotationOption);
        if (duringRotation && (handWritten || !faults.All(Running.HalfRotation.Allows)))
            return Wrong(
                $"{DuringRotationOption} cannot be combined with {HandWrittenOption}, or with a deploy, restart or rotation fault"
            );
        if (duringRotation)
            known = [.. known.Where(Running.HalfRotation.Allows)];
        int? seed = numbers.TryGetValue("--random", out int given) ? given : null;
        if (seed is null && numbers.ContainsKey("--minutes"))
            return Wrong("--minutes requires --random SEED");
        int? faultCount = numbers.TryGetValue("--faults", out int count) ? count : null;
        if (faultCount is not null && (seed is null || numbers.ContainsKey("--minutes")))
            return Wrong("--faults requires --random SEED, and cannot be combined with --minutes");
        bool etcdHostPort = args.Contains(EtcdHostPortOption);
        if (seed is null && etcdHostPort)
            return Wrong($"{EtcdHostPortOption} requires --random SEED");
        if (seed is not null && (faults is not [] || handWritten))
            return Wrong($"--random cannot be combined with fault names or {HandWrittenOption}");
        return new(faults is [] ? known : faults, numbers.GetValueOrDefault("--runs", 1), version, handWritten)
        {
            Compare = compare,
            Resume = args.Contains(ResumeOption),
            Release = release,
            Seed = seed,
            Minutes = numbers.GetValueOrDefault("--minutes", 10),
            FaultCount = faultCount,
            EtcdHostPort = etcdHostPort,
            TransactionPooling = args.Contains(TransactionPoolingOption),
            DuringRotation = duringRotation,
        };
    }

    private static Arguments Wrong(string mistake) => new([], 0, 0, Mistake: mistake);
}
