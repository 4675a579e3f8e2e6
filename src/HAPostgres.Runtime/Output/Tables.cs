using System.Globalization;

namespace HAPostgres.Runtime.Output;

/// <summary>Tables in which each column is declared together with its value.</summary>
internal static class Tables
{
    public static void Table<T>(
        this Reporter report,
        string title,
        IEnumerable<T> rows,
        params (string Name, Func<T, object?> Of)[] columns
    ) => report.Table(title, [.. columns.Select(static c => c.Name)], rows.Select(row => columns.Select(c => Cell(c.Of(row))).ToArray()));

    private static string Cell(object? value) =>
        value switch
        {
            bool flag => flag ? "yes" : "no",
            DateTime or DateTimeOffset => $"{value:u}",
            _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
        };
}
