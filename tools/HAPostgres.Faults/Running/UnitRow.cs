using HAPostgres.Faults.Results;

namespace HAPostgres.Faults.Running;

/// <summary>What an application writes in one unit of work.</summary>
internal sealed class UnitRow
{
    public const string Table = "units_of_work";

    /// <summary>Without a key: a row that was written twice is there twice.</summary>
    public const string Create = $"DROP TABLE IF EXISTS {Table}; CREATE TABLE {Table} (kind int, id bigint)";

    public const string Insert = $"INSERT INTO {Table} VALUES ($1, $2)";

    public ApplicationKind Kind { get; init; }

    public long Id { get; init; }
}
