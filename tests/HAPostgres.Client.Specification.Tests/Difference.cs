namespace HAPostgres.Client.Specification;

/// <summary>A deliberate difference between UseHAPostgres and UseNpgsql. The documentation of the client lists each one.</summary>
/// <param name="Error">Text that the failure with UseHAPostgres contains, so that the entry excuses no other failure.</param>
/// <param name="Methods">All cases of these test methods differ, in every suite that has them.</param>
internal sealed record Difference(string Reason, string Error, params string[] Methods)
{
    private const string Buffering =
        "Query results are buffered so that a query can be retried, as with EnableRetryOnFailure. "
        + "The readers that these tests supply cannot be read to their end.";

    public static Difference[] Deliberate { get; } =
    [
        new(
            "Committing a transaction in which a statement has failed throws. With UseNpgsql, the commit returns normally and "
                + "PostgreSQL rolls the transaction back; these tests then fail because their rows are missing.",
            "25P02",
            "SaveChanges_can_be_used_with_no_savepoint",
            "Savepoint_can_be_released"
        ),
        new(Buffering, "The underlying reader doesn't have as many fields as expected", "Intercept_query_to_suppress_execution"),
        new(
            Buffering,
            // The expected failure of these specification tests.
            nameof(NotImplementedException),
            "Intercept_query_to_replace_result",
            "Intercept_query_with_explicitly_composed_app_interceptor",
            "Intercept_query_with_one_app_and_one_injected_interceptor",
            "Intercept_query_with_two_injected_interceptors"
        ),
    ];

    public static string MethodOf(Result result) => result.Test.Split('(')[0];

    /// <returns>What is wrong with the two results of a case, or null if they are as expected.</returns>
    public static string? Check(Result plain, Result client)
    {
        bool same = plain.Outcome == client.Outcome;
        string? problem = Array.Find(Deliberate, d => d.Methods.Contains(MethodOf(plain))) switch
        {
            null => same ? null : "the results differ",
            _ when same => "the results no longer differ; remove the method from the deliberate differences and the documentation",
            { } listed => client.Outcome.Contains(listed.Error, StringComparison.Ordinal)
                ? null
                : $"expected a failure with \"{listed.Error}\". {listed.Reason}",
        };
        return problem is null
            ? null
            : $"{plain.Test}: {problem}\nUseNpgsql: {plain.Outcome}\nUseHAPostgres: {client.Outcome}\n{client.StackTrace}";
    }
}
