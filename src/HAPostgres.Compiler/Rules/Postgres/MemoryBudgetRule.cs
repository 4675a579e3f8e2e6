namespace HAPostgres.Rules;

internal sealed class MemoryBudgetRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3006", "PostgreSQL can use more memory than its limit", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        if (context.Session is { } session)
            CheckSession(context, session);
        else if (Exceeds(context))
            CheckServer(context);
    }

    private void CheckServer(RuleContext context)
    {
        ByteSize limit = context.Memory.Limit;
        // The part that is furthest above what the defaults give it comes first.
        Part[] parts = [.. Parts(context).OrderByDescending(p => p.Term.Size.Bytes - (limit * p.Sixteenths / 16).Bytes)];
        // What all follows from a small limit is no mistake.
        if (!parts.SelectMany(static p => p.Term.Paths).Any(context.States))
            return;
        Part worst = parts[0];
        ByteSize total = Total(parts);
        string name = worst.Term.Parameters[0];
        object? fits = worst.Propose(new ByteSize(limit.Bytes - total.Bytes + worst.Term.Size.Bytes));
        string sum = string.Join(" + ", parts.Where(static p => p.Term.Size.Bytes > 0).Select(static p => p.Term.Text));
        context.Report(
            Descriptor,
            fix =>
                $"{sum} = {Gigabytes(total)}, more than {context.Memory.Text}. If all of this memory is used concurrently, the kernel's "
                + $"OOM killer terminates PostgreSQL. The main cause is {worst.Term.Text} = {Gigabytes(worst.Term.Size)}. "
                + fix.Best(
                    fits is null ? null : Fixes.Set(name, fits, "lower", " or less"),
                    name == "shared_buffers" ? SharedMemoryRule.LowerBuffers(context) : null,
                    Fixes.RemoveStated(context, [name], " to use the default"),
                    Fixes.RemoveStated(context, worst.Term.Parameters, Defaults),
                    Fixes.RemoveStated(
                        context,
                        parts.SelectMany(static p => p.Term.Parameters).Where(static p => p != "wal_level"),
                        Defaults
                    )
                )
                + ", or raise the limit",
            [.. parts.SelectMany(static p => p.Term.Paths).Distinct(), context.Memory.Setting]
        );
    }

    private void CheckSession(RuleContext context, SessionScope session)
    {
        PgBouncerTopology pool = context.Topology.PgBouncer;
        PostgresTopology postgres = context.Topology.Postgres;
        // An application uses every pooler. A role for reports or maintenance is assumed to fill one pool.
        int sessions = Math.Min(
            session.Role?.ConnectionLimit ?? session.Database?.ConnectionLimit ?? int.MaxValue,
            (session.Role is { } role ? pool.PoolConnectionsOf(role.Name) : pool.PoolConnections) * (session.IsBroad ? pool.Hosts.Count : 1)
        );
        int busy = Math.Max(1, sessions / Sorting);
        ByteSize buffers = postgres.Memory("shared_buffers", ByteSize.FromMegabytes(128));
        foreach ((string name, int times) in new[] { ("work_mem", busy), ("temp_buffers", busy), ("maintenance_work_mem", 1) })
        {
            ByteSize each = postgres.Memory(name, default);
            if (!context.Memory.IsExceededBy(buffers) && context.Memory.IsExceededBy(buffers + (each * times)))
                context.Report(
                    Descriptor,
                    fix =>
                        $"{times} x {name} {each} + shared_buffers {buffers} = {Gigabytes(buffers + (each * times))}, more than "
                        + $"{context.Memory.Text}. If all of this memory is used concurrently, the kernel's OOM killer terminates "
                        + "PostgreSQL. "
                        + fix.Best(
                            Fixes.Set(
                                name,
                                Resolving.HostSizes.WholeMegabytes(new ByteSize(context.Memory.Limit.Bytes - buffers.Bytes) / times),
                                "lower",
                                " or less"
                            ),
                            Fixes.Remove(name, "remove the setting")
                        )
                        + (times > 1 ? ", or set a lower connectionLimit" : ""),
                    $"postgres.parameters.{name}",
                    context.Memory.Setting
                );
        }
    }

    /// <summary>False where PostgreSQL does not even start.</summary>
    public static bool Exceeds(RuleContext context) =>
        context.Memory.IsExceededBy(new(Parts(context).Sum(static p => p.AtOnce.Bytes)))
        && !TooManyProcessesRule.Of(context.Topology.Postgres)
        && !SharedMemoryRule.Exceeds(context);

    private static ByteSize Total(IEnumerable<Part> parts) =>
        parts.Aggregate(default(ByteSize), static (sum, part) => sum + part.Term.Size);

    private static IEnumerable<Part> Parts(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        PostgresTopology postgres = topology.Postgres;
        int slots = topology.Patroni.Slots.Count(static s => s.Database is not null);
        yield return Sized("shared_buffers", postgres.Memory("shared_buffers", ByteSize.FromMegabytes(128)), 1, 4);
        ByteSize maintenance = postgres.Memory("maintenance_work_mem", ByteSize.FromMegabytes(64));
        int workers = postgres.Setting("autovacuum") == "off" ? 0 : AutovacuumSlotsRule.Workers(postgres);
        // -1, the default, is maintenance_work_mem; its own value leaves that to one command at a time.
        bool own = postgres.Setting("autovacuum_work_mem") != "-1";
        Part vacuums = own
            ? Workers("autovacuum_work_mem", postgres.Memory("autovacuum_work_mem", maintenance), workers)
            : Workers("maintenance_work_mem", maintenance, workers);
        // Few tables have so many dead rows that they fill a worker's memory; who states it for vacuums alone reckons with it.
        yield return vacuums with
        {
            AtOnce = own ? vacuums.Term.Size : vacuums.Term.Size / 2,
        };
        if (own)
            yield return Sized("maintenance_work_mem", maintenance, 1, 1);
        // The default of max_connections is sized for sessions that are mostly idle.
        int connections = context.States("postgres.parameters.max_connections")
            ? postgres.Number("max_connections", 100)
            : UsualConnections;
        Part sessions = Sessions(postgres, connections);
        yield return sessions with
        {
            AtOnce = Larger(sessions.Term.Size / Sorting, s_process * connections),
        };
        // One for each reader of a logical slot.
        if (
            postgres.Memory("logical_decoding_work_mem", default) is { Bytes: > 64 << 20 } decoding
            && postgres.Setting("wal_level") == "logical"
        )
            yield return Sized("logical_decoding_work_mem", decoding, Math.Max(1, slots), 1, "wal_level");
        // Built in: 8MB, of which a session takes what its temporary tables need.
        if (postgres.Memory("temp_buffers", default) is ByteSize buffers && buffers > ByteSize.FromMegabytes(8))
            yield return Sized("temp_buffers", buffers, connections, 1, "max_connections") with
            {
                AtOnce = buffers * connections / Sorting,
            };
    }

    private static Part Workers(string size, ByteSize each, int workers) =>
        workers > 2 * UsualWorkers
            ? Counted("autovacuum_max_workers", workers, $"autovacuum_max_workers {workers} x {size} {each}", each, 3, 1, size)
            : Sized(size, each, workers, 3, "autovacuum_max_workers");

    /// <summary>
    /// Each connection's work_mem, which a hash may exceed: multipliers up to 8, which PostgreSQL's manual calls effective, are not
    /// counted.
    /// </summary>
    private static Part Sessions(PostgresTopology postgres, int connections)
    {
        ByteSize work = postgres.Memory("work_mem", ByteSize.FromMegabytes(4));
        if (work < s_process)
            return Counted(
                "max_connections",
                connections,
                $"{connections} sessions x {s_process}",
                s_process,
                4,
                UsualConnections / 4,
                "work_mem"
            );
        string text = $"{connections} x work_mem {work}";
        if (postgres.Number("hash_mem_multiplier", 2) is > 8 and int multiplier)
        {
            string[] names = work > s_usualWork ? ["work_mem", "hash_mem_multiplier"] : ["hash_mem_multiplier", "work_mem"];
            return new(
                new(() => $"{text} x hash_mem_multiplier {multiplier}", work * connections * multiplier, [.. names, "max_connections"]),
                4,
                static _ => null
            );
        }
        // Of the two factors the one that is further from what is usual.
        return connections * s_usualWork.Bytes > work.Bytes * UsualConnections
            ? Counted("max_connections", connections, text, work, 4, UsualConnections / 4, "work_mem")
            : Sized("work_mem", work, connections, 4, "max_connections");
    }

    private static Part Sized(string name, ByteSize each, int times, int sixteenths, params string[] others) =>
        new(new(() => times == 1 ? $"{name} {each}" : $"{times} x {name} {each}", each * times, [name, .. others]), sixteenths, room =>
            times > 0 && room / times >= ByteSize.FromMegabytes(1) ? Resolving.HostSizes.WholeMegabytes(room / times) : null
        );

    private static Part Counted(string name, int count, string text, ByteSize each, int sixteenths, int least, params string[] others) =>
        new(new(() => text, each * count, [name, .. others]), sixteenths, room =>
            room.Bytes / each.Bytes >= least ? room.Bytes / each.Bytes : null
        );

    private static ByteSize Larger(ByteSize left, ByteSize right) => left > right ? left : right;

    private static string Gigabytes(ByteSize size) => FormattableString.Invariant($"{size.Gigabytes:0.0}GB");

    /// <summary>PostgreSQL's own defaults, and the least that HAPostgres gives.</summary>
    private const int UsualWorkers = 3,
        UsualConnections = Resolving.ParameterDefaults.BusySessions;

    private const string Defaults = " to use the defaults";

    /// <summary>One session in so many sorts at a time.</summary>
    private const int Sorting = 4;

    /// <summary>What a session's own process has after a few queries, without work_mem: measured with PostgreSQL 15.</summary>
    private static readonly ByteSize s_process = ByteSize.FromMegabytes(3);

    private static readonly ByteSize s_usualWork = ByteSize.FromMegabytes(4);

    /// <param name="Term">What it is.</param>
    /// <param name="Sixteenths">Of the limit, what the defaults give it.</param>
    /// <param name="Propose">The first parameter's value for so much room; null where no sensible one fits.</param>
    private sealed record Part(MemoryTerm Term, int Sixteenths, Func<ByteSize, object?> Propose)
    {
        /// <summary>What of it is in use at a time, in a cluster as most are: advice for a whole machine reckons with no more.</summary>
        public ByteSize AtOnce { get; init; } = Term.Size;
    }
}
