using System.Collections.Immutable;
using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Agent;
using Xunit;
using Report = HAPostgres.InMemory.Comparison.Report;

namespace HAPostgres.Runtime.Tests;

/// <summary>The simulator's election gives the same results as the functions of hapg_agent/election.</summary>
public class ElectionModelTests
{
    private const int Term = 2;

    private static readonly string[] s_members = CommandRun.Members;

    private static readonly string[] s_voters = ["a", "b", "c", "d"];

    private static readonly Report?[] s_reports =
    [
        null,
        new(0, 0, [], 1) { Empty = true, Waiting = true },
        new(0, 0, [], 1),
        new(1, 5, [], 1) { Waiting = true },
        new(1, 5, [], 1, Primary: true),
        new(1, 5, [], 2),
        new(1, 9, [], 0),
        new(2, 7, ["1\t5"], 1) { Waiting = true },
        new(2, 7, ["1\t6"], 1),
        new(2, 8, ["1\t5"], 1) { Diverged = true, Waiting = true },
    ];

    [Fact]
    public Task The_simulator_elects_as_the_image_does() =>
        CompareAsync(
            from a in s_reports
            from b in s_reports
            from c in s_reports
            select s_members
                .Zip([a, b, c])
                .Where(static r => r.Second is not null)
                .ToDictionary(static r => r.First, static r => r.Second!),
            static reports => Text(Comparison.Decide(s_members, reports)),
            """
            def evaluate(case):
                return text(comparison.decide(MEMBERS, {name: report(value) for name, value in case.items()}))
            """
        );

    [Fact]
    public Task The_simulator_reads_and_confirms_a_record_as_the_image_does()
    {
        Random random = new(1);
        return CompareAsync(
            Enumerable.Range(0, 300).Select(_ => RandomKeys()),
            static keys =>
                string.Join(
                    ' ',
                    [
                        keys.Read(s_members, "").Lost,
                        .. keys.Read(s_members, "").Verified.Order(),
                        .. s_members.Select(m => keys.IsConfirmed(m, Term, s_members)).Cast<object>(),
                        Text(keys.Verdict(s_members)),
                    ]
                ),
            """
            def evaluate(case):
                values = {
                    'status': '{}' if case['exists'] else None, 'leader': case['leader'], record.DECISION: case['decision'],
                    'config': json.dumps({record.MEMBERS: MEMBERS}) if case['hasConfiguration'] else None,
                    'initialize': '1' if case['isInitialized'] else None, record.CONFIRMATION: '' if case['hasConfirmation'] else None,
                    **{f'members/{name}': '{}' for name in case['members']},
                    **{record.REPORTS + name: json.dumps(report(value)) for name, value in case['reports'].items()},
                    **{record.WITNESSES + name: json.dumps(value) for name, value in case['witnesses'].items()},
                }
                revisions = {'create_revision': 1, 'mod_revision': 1}
                kvs = [{'key': encode(f'/p/{k}'), 'value': encode(v), **revisions} for k, v in values.items() if v is not None]
                found = record.Record(lambda *_, **__: {'header': {'raft_term': TERM, 'revision': 1}, 'kvs': kvs}, 'p')
                jobs.open_record = lambda *_: found
                result = real_read(types.SimpleNamespace(members=MEMBERS), [], '')
                confirmed = (str(found.is_confirmed(name)) for name in MEMBERS)
                return ' '.join([str(result['lost']), *sorted(result['verified']), *confirmed, text(found.verdict(MEMBERS))])
            """
        );

        bool Chance(int oneIn) => random.Next(oneIn) == 0;

        RecordKeys RandomKeys() =>
            new()
            {
                Exists = Chance(2),
                Leader = Chance(3) ? s_members[0] : null,
                HasConfiguration = !Chance(4),
                IsInitialized = Chance(2),
                HasConfirmation = Chance(8),
                Decision = random.GetItems<string?>([null, "", s_members[1]], 1)[0],
                Members = [.. s_members.Where(_ => Chance(4))],
                Reports = s_members
                    .Where(_ => Chance(2))
                    .ToImmutableSortedDictionary(static m => m, _ => s_reports[random.Next(1, s_reports.Length)]!, StringComparer.Ordinal),
                Witnesses = s_members
                    .Where(_ => !Chance(4))
                    .ToImmutableDictionary(
                        static m => m,
                        _ => new Witness(0, Chance(3), Diverged: Chance(3) ? "why" : "", Term: Chance(3) ? Term : 1, Confirmed: Chance(3))
                    ),
            };
    }

    [Fact]
    public Task The_simulator_compares_witnesses_as_the_image_does() =>
        CompareAsync(
            from unverified in (bool[])[false, true]
            from count in Enumerable.Range(2, 5)
            from seen in Enumerable.Range(2, 7)
            from own in (ImmutableDictionary<string, int>[])
                [
                    [],
                    ImmutableDictionary<string, int>.Empty.Add("a", 3),
                ]
            let before = new Witness.Earlier(7, seen == 2 ? [] : ImmutableDictionary<string, int>.Empty.Add("a", seen))
            select new
            {
                Disk = new Witness(4, unverified) { Seen = own },
                Stored = count == 2 ? null : new Witness(count) { Before = before },
            },
            static c =>
                $"{c.Disk.IsForgotten(c.Stored)} {c.Disk.IsRestored(c.Stored)} {c.Disk.Advance(c.Stored).Count} "
                + $"{c.Disk.Doubt(3).Before.Timeline} {c.Disk.Doubt(3).TimelineKnownTo("a", c.Stored)}",
            """
            def evaluate(case):
                stored = case['stored'] or {}
                fields = {name: case['disk'][name] for name in ('count', 'seen', 'unverified')}
                own, advanced, doubted = (witness.Witness(**fields) for _ in range(3))
                advanced.advance(stored)
                doubted.doubt(3)
                known = doubted.timeline_known_to('a', stored)
                return f"{own.is_forgotten(stored)} {own.is_restored(stored)} {advanced.count} {doubted.before['timeline']} {known}"
            """
        );

    [Fact]
    public Task The_runtime_requires_the_same_voters_as_the_image()
    {
        string[][] subsets = [.. Enumerable.Range(0, 16).Select(static set => s_voters.Where((_, i) => (set >> i & 1) == 1).ToArray())];
        return CompareAsync(
            from names in subsets
            from copies in Enumerable.Range(0, names.Length + 1)
            from present in subsets
            select new { Voters = new Etcd.Voters("leader", names, copies), Present = present },
            static c => $"{c.Voters.AreRepresentedBy(c.Present)}",
            """
            def evaluate(case):
                recorded = voters.Voters(frozenset(case['voters']['names']), case['voters']['copies'])
                return str(recorded.are_represented_by(set(case['present'])))
            """
        );
    }

    private static string Text(Comparison.Verdict verdict) =>
        string.Join(' ', [verdict.Candidate, .. verdict.Obstacles.Keys, .. verdict.Obstacles.Values]);

    /// <param name="python">Defines the function 'evaluate'.</param>
    private static async Task CompareAsync<T>(IEnumerable<T> cases, Func<T, string> simulate, string python)
    {
        List<T> all = [.. cases];
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(all, JsonSerializerOptions.Web), TestContext.Current.CancellationToken);
        // The request only carries the agent's modules. Its function is replaced.
        string setup = $$"""
            import json, pathlib, types
            from hapg_agent.common.etcd import encode
            from hapg_agent.election import comparison, record, voters, witness
            from hapg_agent.patroni import election as jobs
            MEMBERS, TERM, real_read = {{JsonSerializer.Serialize(s_members)}}, {{Term}}, jobs.read
            def report(value):
                return value | {'error': '', 'system': '', 'members': MEMBERS}
            def text(verdict):
                return ' '.join([verdict.candidate or '', *verdict.obstacles.keys(), *verdict.obstacles.values()])
            {{python}}
            def read(file: str) -> list[str]:
                return [evaluate(case) for case in json.loads(pathlib.Path(file).read_text())]
            jobs.read = read
            """;

        var real = await LocalAgent.RunAsync(new Evaluate(file), setup);

        File.Delete(file);
        Assert.Equal(real.Value, all.Select(simulate));
    }

    [AgentJob("evaluate", "patroni.election.read")]
    private sealed record Evaluate(string File) : IAgentRequest<string[]>;
}
