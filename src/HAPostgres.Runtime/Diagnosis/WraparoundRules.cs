using HAPostgres.Runtime.Planning;
using static System.FormattableString;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Vacuum must be able to freeze old rows. postgres/facts.py selects the ages that are too high.</summary>
internal sealed class WraparoundRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    /// <summary>The same threshold as in the alert WraparoundNear.</summary>
    private const long Near = 1_500_000_000;

    public override IEnumerable<Finding> Find() =>
        State.Database.Known is { } facts ? [.. facts.Holders.Select(Of), .. facts.OldDatabases.Select(d => Of(d, facts))] : [];

    private Finding Of(HorizonHolder holder) =>
        Warning("vacuum-held", holder.Name, Invariant($"it keeps vacuum from freezing the rows of the last {holder.Age:N0} transactions"))
            .Advise(
                Manifest.Patroni.Members.FirstOrDefault(m => m.SlotName == holder.Slot) is { } member
                    ? $"If {member.Name} is down, bring it back. Otherwise, end its oldest query, or advance the oldest logical slot."
                : Manifest.Patroni.Slots.Any(s => s.Name == holder.Slot)
                    ? "Let its consumer catch up, or remove it from patroni.slots and deploy."
                : $"If it is not needed, run this as the superuser in the database {holder.Database}: {holder.Sql}"
            );

    private Finding Of(OldDatabase database, DatabaseFacts facts) =>
        new Finding(
            "wraparound",
            database.Age > Near ? Severity.Problem : Severity.Warning,
            $"database {database.Name}",
            Invariant($"its oldest {database.Counter} has the age {database.Age:N0}, and writes stop at about 2.1 billion")
        )
            .Advise(facts.Holders is [] ? "" : $"First, release {List(facts.Holders.Select(static h => h.Name))}.")
            .Advise($"Run VACUUM in that database as the superuser{(View is { IsStandby: true } ? ", on the primary cluster" : "")}.");
}
